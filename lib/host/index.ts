/** A VM, reached over SSH or from a container on it: inspect it, prepare it, clean it. */
export { saveBundle, type Bundle } from "./archive";
export { cleanHost } from "./clean";
export {
  daemonAnswers,
  daemonRunning,
  daemonState,
  ensureKeeper,
  startDaemon,
  stopDaemon,
  type DaemonOptions,
} from "./daemon";
export { ensureDocker } from "./docker";
export { directHosts, hideProxy, type ProxyOptions } from "./docker-proxy";
export { HostError } from "./errors";
export { Host } from "./host";
export {
  caKeyFile,
  certificateFiles,
  claimFile,
  hasCertificates,
  hasIdentity,
  identityFile,
  identityFiles,
  unrecordedFile,
  type PeerPapers,
} from "./identity";
export {
  copyImage,
  ensureImage,
  presentImage,
  pullImage,
  type ImageOptions,
  type ImageResult,
  type ImageSource,
} from "./image";
export { LocalHost } from "./local";
export { Machine, quote, type HostFile, type RunOptions, type RunResult } from "./machine";
export { isFromNear, nearRegistry } from "./network";
export type { LoginOptions, SshOptions } from "./options";
export { findPeer, lookFor, missingParts, occupantOf, type FoundPeer, type Occupant } from "./peer-on-vm";
export { ensureDataDirs, ensureMounted, ensureMountFolders } from "./places";
export { assess } from "./preflight/assess";
export { compareHosts, type PeerFacts } from "./preflight/compare";
export type { DataDirFacts, HostFacts, MountFacts } from "./preflight/facts";
export { findingText, type Finding } from "./preflight/finding";
export { preflight, type PreflightOptions } from "./preflight/preflight";
export type { Requirements } from "./preflight/requirements";
export { ensureReboot } from "./reboot";
export { hostWrapper, placeCommand, VM_COMMANDS, WRAPPER_CWD, WRAPPER_IMAGE } from "./wrapper";
export { updateOwnImage } from "./own-image";
