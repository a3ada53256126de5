import type { Machine, RunResult } from "./machine";
import { registryOf } from "../cluster/registry-login";
import { isFromNear, splitHostPort } from "./network";

/** A proxy through which a VM reaches the internet. */
export interface ProxyOptions {
  /** `http://[user:password@]host[:port]`. A secret: it may hold a password. */
  readonly url: string;
  /** Hosts, addresses and networks that need no proxy, such as the peers. */
  readonly noProxy: readonly string[];
}

/** Hosts that need no proxy: loopback, the peers ("host" or "host:port"), and the image's registry if it is in their network. */
export function directHosts(peers: readonly string[], image: string): string[] {
  const near = isFromNear(image) ? [splitHostPort(registryOf(image)).host] : [];
  return [...new Set(["localhost", "127.0.0.1", "::1", ...peers.map((p) => splitHostPort(p).host), ...near])];
}

/** Where systemd looks for settings of the engine. */
const FOLDER = "/etc/systemd/system/docker.service.d";
const PROXY_DROP_IN = `${FOLDER}/milvus-onprem-proxy.conf`;
/** Holds the proxy's URL: `systemctl show docker` prints a unit's Environment= to every user, but no EnvironmentFile= (systemd.exec(5)). */
const PROXY_FILE = `${FOLDER}/milvus-onprem-proxy.env`;
const NAMES_PROXY_FILE = `EnvironmentFile=-${PROXY_FILE}`;

/**
 * Standard input of the script that installs Docker: the URL, the hosts that need no proxy, and the engine's environment. Empty without a
 * proxy. Never in a command line, which everybody on the host can see.
 */
export function proxyInput(proxy: ProxyOptions | undefined): string {
  if (proxy === undefined) return "";
  return `${proxy.url}\n${proxy.noProxy.join(",")}\n${environment(proxy)}`;
}

/** Variables that tell the engine which proxy to use (systemd.exec(5), EnvironmentFile=). */
function environment({ url, noProxy }: ProxyOptions): string {
  const variables = { HTTP_PROXY: url, HTTPS_PROXY: url, NO_PROXY: noProxy.join(",") };
  const lines = Object.entries(variables).map(
    ([name, value]) => `${name}="${value.replace(/["\\]/g, "\\$&")}"`,
  );
  return `${lines.join("\n")}\n`;
}

/** The output of a package manager, without the password in the proxy's URL. */
export function withoutSecrets(result: RunResult, url: string | undefined): RunResult {
  const secrets = url === undefined ? [] : secretsOf(url);
  const hide = (text: string): string => secrets.reduce((t, secret) => t.replaceAll(secret, "***"), text);
  return { ...result, stdout: hide(result.stdout), stderr: hide(result.stderr) };
}

/** User and password as they are in the URL, and the password decoded. */
function secretsOf(url: string): string[] {
  const login = /:\/\/([^/]*)@/.exec(url)?.[1];
  if (login === undefined) return [];
  const password = login.slice(login.indexOf(":") + 1);
  return [login, password, decoded(password)].filter((secret) => secret !== "");
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * Reads what proxyInput returns. It writes the engine's settings before the engine is installed, because some packages start it at once. If the
 * installation fails, it removes them.
 */
export const PROXY_SCRIPT = `
use_proxy() {
  IFS= read -r proxy || return 0
  IFS= read -r no_proxy
  export http_proxy="$proxy" https_proxy="$proxy" no_proxy
  has systemctl || return 0
  mkdir -p ${FOLDER} || return
  trap '[ -n "$installed" ] || rm -f ${PROXY_DROP_IN} ${PROXY_FILE}' EXIT
  trap 'exit 1' HUP INT TERM
  (umask 077; cat > ${PROXY_FILE}) || return
  printf '%s\\n' '# Made by milvus-onprem when it installed Docker.' '[Service]' '${NAMES_PROXY_FILE}' > ${PROXY_DROP_IN}
}
`;

/**
 * Release 0.1.0 wrote the engine's proxy into its unit, where every user can read the password. This moves it into a file that only root
 * can read. Docker keeps running, and reads the file at its next start.
 */
export async function hideProxy(host: Machine): Promise<void> {
  await host.check(HIDE_SCRIPT, { what: "hide the password of Docker's proxy" });
}

/** Environment="NAME=value" and Environment=NAME=value, in extended regular expressions: people have edited the unit. */
const QUOTED = String.raw`^Environment="([A-Za-z_]+)=(([^"\\]|\\.)*)"$`;
const PLAIN = String.raw`^Environment=([A-Za-z_]+)=([^" ]*)$`;

/** In a unit, %% stands for %. If a name is in the file twice, the last one counts: that is what was added to the unit later. */
const HIDE_SCRIPT = String.raw`
unit=${PROXY_DROP_IN}
grep -qsE -e '${QUOTED}' -e '${PLAIN}' "$unit" || exit 0
umask 077
sed -nE -e 's/${QUOTED}/\1="\2"/p' -e 's/${PLAIN}/\1="\2"/p' "$unit" | sed 's/%%/%/g' >> ${PROXY_FILE} || exit
sed -E -e '/${QUOTED}/d' -e '/${PLAIN}/d' -e '\|^${NAMES_PROXY_FILE}$|d' -e 's|^\[Service\]$|&\n${NAMES_PROXY_FILE}|' "$unit" > "$unit.new" || exit
mv "$unit.new" "$unit" && systemctl daemon-reload
`;
