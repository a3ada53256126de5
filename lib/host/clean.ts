import {
  COMPOSE_PROJECT,
  CONFIG_DIR,
  DAEMON_CONTAINER,
  HOST_CLI,
  HOST_CLI_LINK,
  KEEPER_CONTAINER,
  MOUNT_FOLDER,
  RENDER_DIR,
  RUN_DIR,
  stateFile,
  supervisorFile,
  VIRTUAL_IP_FILE,
  WATCHDOG_FILE,
} from "../cluster/paths";
import { FIREWALL_TABLE, NFTABLES_CONF } from "../render/nftables";
import { NO_SUCH_TABLE } from "../util/nft";
import { type Machine, quote } from "./machine";
import { DATA_ROOT_MARKER, PLACES_FILE, refuseSystemDirectory } from "./places";
import { FORBID_REBOOT } from "./reboot";

interface CleanOptions {
  /** Also delete all data, for good: in the data directory, in our folders on mount points, and in data directories elsewhere. */
  readonly deleteData: boolean;
  readonly dataRoot: string;
  /** Leave the milvus-onprem command on the VM. @default false */
  readonly keepCommand?: boolean;
}

const CLEAN_MS = 10 * 60_000;
const NFT_IMAGE_FILE = `${CONFIG_DIR}/nft-image`;

/**
 * Removes everything of ours from a VM, in one round trip: containers (first those that restart others), the firewall, the configuration with its secrets,
 * and the command. Images stay. Idempotent. Throws a HostError, for example before it would delete data from a directory that had other files
 * when we got it.
 */
export async function cleanHost(host: Machine, o: CleanOptions): Promise<void> {
  refuseSystemDirectory(host.target, o.dataRoot);
  const script = [
    `data=${quote(o.dataRoot)}`,
    `state=${quote(stateFile(o.dataRoot))}`,
    `supervisor=${quote(supervisorFile(o.dataRoot))}`,
    `delete=${o.deleteData ? "yes" : "no"}`,
    `command=${o.keepCommand ? "keep" : "remove"}`,
    CLEAN_SCRIPT,
  ];
  await host.check(script.join("\n"), {
    what: "clean the host",
    deadlineMs: CLEAN_MS,
    fix: "Fix this, and run it again: it continues where it stopped",
  });
}

/**
 * Mount points in the data directory (drives of their own) are emptied, not removed. The data directory and the directories of components may
 * be links to another disk: their targets are emptied. Deeper links belong to the components, and aren't followed.
 */
const CLEAN_SCRIPT = `
empty() ( # DIRECTORY
  cd "$1" || exit
  find . -mindepth 1 ! -type d ! -path ./${DATA_ROOT_MARKER} -delete || exit
  find . -mindepth 1 -depth -type d -exec rmdir {} + 2>/dev/null
  exit 0
)
empty_links() { # PATH...
  for path; do
    [ -L "$path" ] || continue
    [ -d "$path" ] || { echo "$path is a link to $(readlink "$path"), which does not exist, so the data on its disk cannot be deleted" >&2; return 1; }
    empty "$path" || return
  done
}
empty_place() { # mount|dir PATH
  place=$2
  if [ "$1" = mount ]; then
    mountpoint -q "$2" || { echo "$2 is not mounted, so the data on its disk cannot be deleted" >&2; return 1; }
    place=$2/${MOUNT_FOLDER}
    rm -f "$2/${DATA_ROOT_MARKER}" || return
  fi
  empty_links "$place" || return
  [ -L "$place" ] || [ ! -d "$place" ] || { empty "$place" && rmdir "$place"; }
}
if [ "$delete" = yes ] && [ -d "$data" ] && [ ! -e "$data/${DATA_ROOT_MARKER}" ] && [ -n "$(find "$data/" ! -type d | head -n 1)" ]; then
  echo "$data is not marked as ours (no ${DATA_ROOT_MARKER} in it): it held other files before; delete it manually" >&2
  exit 1
fi
if command -v docker >/dev/null 2>&1; then
  # The file keeps the image for the next attempt, when the container is gone.
  if [ -e ${RENDER_DIR}/${NFTABLES_CONF} ] && image=$(docker inspect --type container --format '{{.Image}}' ${DAEMON_CONTAINER} 2>/dev/null); then
    echo "$image" > ${NFT_IMAGE_FILE} || exit
  fi
  for filter in name=^/?${KEEPER_CONTAINER}$ name=^/?${DAEMON_CONTAINER}$ label=com.docker.compose.project=${COMPOSE_PROJECT}; do
    ids=$(docker ps --all --quiet --filter "$filter") || exit
    [ -z "$ids" ] || docker rm --force --volumes $ids >/dev/null || exit
  done
  # The host may have no nft, so this uses the daemon's.
  if [ -e ${NFT_IMAGE_FILE} ] && ! said=$(docker run --rm --network host --cap-add NET_ADMIN --security-opt label=disable --entrypoint nft "$(cat ${NFT_IMAGE_FILE})" delete table ${FIREWALL_TABLE} 2>&1); then
    echo "$said" | grep -Eq ${quote(NO_SUCH_TABLE)} || { echo "cannot remove the firewall: $said. To do it manually: nft delete table ${FIREWALL_TABLE}; rm ${NFT_IMAGE_FILE}" >&2; exit 1; }
  fi
fi
# A daemon that was killed has left the virtual IP.
if place=$(cat ${RUN_DIR}/${VIRTUAL_IP_FILE} 2>/dev/null) && [ -n "$(ip -oneline address show to $place)" ]; then
  ip address delete $place || exit
fi
if [ "$delete" = yes ] && [ -e ${PLACES_FILE} ]; then
  while read -r kind path; do
    empty_place "$kind" "$path" || exit
  done < ${PLACES_FILE}
fi
${FORBID_REBOOT}
rm -rf ${CONFIG_DIR} || exit
[ "$command" = keep ] || rm -f ${HOST_CLI} || exit
[ "$command" = keep ] || [ "$(readlink ${HOST_CLI_LINK})" != ${HOST_CLI} ] || rm -f ${HOST_CLI_LINK} || exit
rm -f "$state" "$supervisor" ${RUN_DIR}/${WATCHDOG_FILE} ${RUN_DIR}/${VIRTUAL_IP_FILE} || exit
if [ "$delete" = yes ] && [ -d "$data" ]; then
  empty_links "$data"/minio/* "$data"/milvus/* "$data"/etcd "$data"/minio "$data"/milvus "$data"/pulsar "$data"/pulsar.* || exit
  empty "$data" || exit
  rm -f "$data/${DATA_ROOT_MARKER}"
  rmdir "$data" 2>/dev/null
fi
exit 0
`;
