import * as backups from "./backups";
import { cleanUp } from "./clean-up";
import * as containers from "./containers";
import * as credentials from "./credentials";
import * as etcd from "./etcd";
import * as faults from "./faults";
import * as pulsar from "./pulsar";
import type { PeerTask } from "./task";
import * as vm from "./vm";

const TASKS = [
  credentials.adoptToken,
  credentials.reportToken,
  credentials.reportCertificates,
  credentials.installCertificates,
  credentials.renewOwnCertificates,
  credentials.takeSecrets,
  credentials.forgetSecrets,
  vm.reportBoot,
  vm.rebootVm,
  vm.reportFullDisks,
  vm.reportTakenPorts,
  vm.reportObstacle,
  vm.awaitFirewall,
  cleanUp,
  backups.probeBackups,
  backups.fetchEtcdSnapshot,
  backups.retainEtcdSnapshots,
  backups.removeJobContainers,
  pulsar.reportPulsarData,
  pulsar.fetchPulsarData,
  pulsar.releasePulsarData,
  pulsar.adoptPulsarData,
  containers.pullImages,
  containers.recreate,
  containers.reportComponents,
  containers.reportMade,
  containers.repairPeer,
  containers.writeFiles,
  containers.stopServices,
  containers.dismissPeer,
  etcd.beginEtcd,
  etcd.lookForEtcdData,
  etcd.reportEtcdLog,
  etcd.forgetEtcd,
  faults.isolatePeer,
  faults.removeIsolation,
  faults.killCoordinator,
] as unknown as PeerTask[];

/** All tasks that a peer can do for a job, by name. */
export const PEER_TASKS: ReadonlyMap<string, PeerTask> = new Map(TASKS.map((task) => [task.name, task]));
