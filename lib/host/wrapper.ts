import { CONFIG_DIR, DAEMON_CONTAINER, HOST_CLI, HOST_CLI_LINK } from "../cluster/paths";
import { type Machine, quote } from "./machine";

/** Environment of the containers that the wrapper starts: their own image, and the user's working directory. */
export const WRAPPER_IMAGE = "MILVUS_ONPREM_IMAGE";
export const WRAPPER_CWD = "MILVUS_ONPREM_CWD";

/** Commands that change or inspect the VM itself. */
export const VM_COMMANDS = ["init", "join", "preflight", "teardown", "bundle"] as const;

/**
 * The least that a container needs to run programs on the host (nsenter into process 1), much less than --privileged. These programs see the
 * host's files and Docker's socket, so nothing is mounted.
 */
// prettier-ignore
const ON_THE_HOST = [
  "--pid", "host", "--network", "host", "--userns", "host",
  "--cap-add", "SYS_ADMIN", "--cap-add", "SYS_CHROOT", "--cap-add", "SYS_PTRACE", "--cap-add", "DAC_READ_SEARCH",
  // The image's own init is not the first process here, and would print a warning.
  "--env", "TINI_SUBREAPER=1",
  "--security-opt", "seccomp=unconfined", "--security-opt", "apparmor=unconfined", "--security-opt", "label=disable",
];

/**
 * Text of the `milvus-onprem` command on a VM. It runs the CLI from its image, in the daemon's container if there is one, and needs nothing
 * but a POSIX shell and Docker.
 */
export function hostWrapper(image: string): string {
  return `#!/bin/sh
# Runs the milvus-onprem CLI from its image; made by: docker run --rm ${image} wrapper ${image}
image=${quote(image)}
tty=
if [ -t 0 ] && [ -t 1 ]; then tty=-t; fi
case \${1-} in
  ${VM_COMMANDS.join(" | ")})
    exec docker run --rm -i $tty ${ON_THE_HOST.join(" ")} --env SUDO_USER \\
      -e ${WRAPPER_IMAGE}="$image" -e ${WRAPPER_CWD}="$PWD" "$image" "$@" ;;
esac
# The daemon's memory limit doesn't apply here, because a command may read a large plan.
if [ "$(docker inspect --type container --format '{{.State.Running}}' ${DAEMON_CONTAINER} 2>/dev/null)" = true ]; then
  exec docker exec -i $tty --env NODE_OPTIONS= --env SUDO_USER ${DAEMON_CONTAINER} milvus-onprem "$@"
fi
# Without a daemon, commands that need one say so.
exec docker run --rm -i $tty --network host --security-opt label=disable \\
  $([ ! -d ${CONFIG_DIR} ] || echo --volume ${CONFIG_DIR}:${CONFIG_DIR}:ro) "$image" "$@"
`;
}

/** Installs the text in $wrapper as the command. The link is optional: /usr may be read-only. */
export const PLACE_COMMAND = `
printf '%s' "$wrapper" > ${HOST_CLI}.new || exit
chmod 755 ${HOST_CLI}.new && mv -f ${HOST_CLI}.new ${HOST_CLI} || exit
[ -e ${HOST_CLI_LINK} ] || ln -s ${HOST_CLI} ${HOST_CLI_LINK} 2>/dev/null || :
`;

/** Installs the `milvus-onprem` command on a host that has its image. */
export async function placeCommand(host: Machine, image: string): Promise<void> {
  await host.check(`wrapper=${quote(hostWrapper(image))}\n${PLACE_COMMAND}`, { what: `write ${HOST_CLI}` });
}
