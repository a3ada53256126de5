import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { LocalHost } from "./support";

/**
 * A fake docker command that keeps images and containers as files. The lab's tests use the real one. An image's file has its id, the
 * container's file has one line: image id, label, and whether it runs.
 */
const FAKE_DOCKER = `
[ "$1" != --config ] || { config=$2; shift 2; }
printf '%s\\n' "$*" >> "$DIR/docker.log"
file() { echo "$DIR/image-$(printf %s "$1" | tr '/:@' '___')"; }
for last; do :; done
case "$1 $2" in
  "image inspect") cat "$(file "$last")" 2>/dev/null ;;
  "image rm") rm "$(file "$last")" ;;
  "login "*) cat > "$config/password"; cp -r "$config" "$DIR/config-seen"; ls -ld "$config" > "$DIR/config-mode" ;;
  "pull "*) [ ! -e "$(file "$last").missing" ] || { echo "manifest for $last not found" >&2; exit 1; }; [ ! -e "$DIR/pull-error" ] || { cat "$DIR/pull-error" >&2; exit 1; }; echo "$config" > "$DIR/pull-config"; echo sha256:pulled > "$(file "$last")" ;;
  "load "*) cat > "$DIR/loaded"; [ -s "$DIR/loaded" ] || { echo "unexpected EOF" >&2; exit 1; }; echo "Loaded image: example/daemon:1"; cat "$DIR/load-output" 2>/dev/null; echo "sha256:$(sha256sum < "$DIR/loaded" | cut -c 1-8)" > "$(file example/daemon:1)" ;;
  "build "*) [ ! -e "$DIR/build-error" ] || { cat "$DIR/build-error" >&2; exit 1; }
    for a; do case $a in milvus-onprem.build=*) echo "build=\${a#*=}" > "$DIR/image-build" ;; esac; done
    rm -rf "$DIR/built"; cp -a "$last" "$DIR/built"; echo "$http_proxy" > "$DIR/build-proxy"
    for a; do [ "$before" != --tag ] || echo sha256:made > "$(file "$a")"; before=$a; done ;;
  "save "*) [ ! -e "$DIR/save-error" ] || { cat "$DIR/save-error" >&2; exit 1; }; echo "archive: $*" ;;
  "version "*) echo "27.0.0 " ;;
  "info "*) cat "$DIR/engine-proxy" 2>/dev/null ;;
  "inspect "*) case "$*" in *milvus-onprem.build*) cat "$DIR/$3-build" 2>/dev/null; exit ;; esac; cat "$DIR/container" 2>/dev/null ;;
  "run --rm") [ ! -e "$DIR/nft-error" ] || { cat "$DIR/nft-error" >&2; exit 1; } ;;
  "run "*) case "$*" in *"--name milvus-onprem-keeper "*) exit ;; esac
    for a; do case $a in milvus-onprem.arguments=*) label=\${a#*=} ;; esac; done
    for a; do [ "$a" != daemon ] || break; image=$a; done
    echo "$(cat "$(file "$image")") $label true" > "$DIR/container" ;;
  "rm "*) case "$*" in *2222 | *-keeper) exit ;; esac; [ -e "$DIR/container" ] || { echo "Error: No such container: milvus-onprem" >&2; exit 1; }; rm "$DIR/container" ;;
  "start "*) sed -i 's/false$/true/' "$DIR/container" ;;
  "ps "*) case "$*" in *name=*) [ -e "$DIR/container" ] && echo 1111 ;; *project*) echo 2222 ;; esac; true ;;
esac
`;

export interface FakeDocker {
  /** Every docker command line, in order. */
  log(): string[];
  /** Commands since the last call that change something. */
  changes(): string[];
}

export function fakeDocker(local: LocalHost): FakeDocker {
  local.program("docker", FAKE_DOCKER);
  const file = join(local.dir, "docker.log");
  const log = (): string[] => (existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : []);
  let seen = 0;
  return {
    log,
    changes: () => {
      const all = log();
      const fresh = all
        .slice(seen)
        .filter((line) => /^(run|rm|stop|start|restart|load|pull|login|build)\b/.test(line));
      seen = all.length;
      return fresh.map((line) => line.split(" ")[0] ?? "");
    },
  };
}
