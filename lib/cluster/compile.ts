import type * as z from "zod";
import { checkBackups } from "./checks/backups";
import { checkDisks } from "./checks/disks";
import { checkPeers } from "./checks/peers";
import { checkCollisions } from "./checks/ports";
import { errorIf, fieldErrors } from "./checks/problem";
import { checkQueue } from "./checks/queue";
import { checkResources } from "./checks/resources";
import { checkRoles } from "./checks/roles";
import { checkSecurity } from "./checks/security";
import {
  checkConfig,
  checkDrainTimeout,
  checkMilvusKeys,
  checkMinioImage,
  checkSettings,
} from "./checks/settings";
import { checkStorage } from "./checks/storage";
import { checkVirtualIp } from "./checks/virtual-ip";
import { checkMilvus } from "./checks/version";
import { defaultImages } from "./defaults";
import { RECOMMENDED, type Family } from "./families";
import { queueSpec } from "./queue";
import { roleNames } from "./roles";
import { filled } from "./schema/field";
import { settings } from "./schema/settings";
import type {
  ClusterSpec,
  ClusterSpecInput,
  CompileResult,
  PeerInput,
  PeerSpec,
  Problem,
  SecretsMark,
} from "./spec";
import { backupsSpec } from "./backups";
import { storageSpec } from "./storage";
import { checkGeneration, checkName } from "./validators";
import { findFamily } from "./version";

/** Fills in all defaults, and reports all problems at once. */
export function compileSpec(input: ClusterSpecInput): CompileResult {
  const family = findFamily(input.version);
  const spec = specOf(input, family ?? RECOMMENDED);
  const problems: Problem[] = [
    ...errorIf("name", checkName(spec.name)),
    ...checkMilvus(spec, family),
    ...checkPeers(spec.peers),
    ...(family ? checkRoles(input, spec, family) : []),
    ...checkStorage(input, spec),
    ...(family ? checkQueue(input, spec, family) : []),
    ...checkSecurity(spec, family),
    ...fieldErrors(settings, spec),
    ...checkDisks(spec),
    ...(family && spec.peers.length > 0 ? checkCollisions(spec, family) : []),
    ...checkSettings(input, spec),
    ...checkVirtualIp(spec),
    ...checkMinioImage(spec),
    ...(family ? checkResources(spec, family) : []),
    ...errorIf("secretsGeneration", checkGeneration(spec.secrets?.generation ?? 1)),
    ...checkBackups(input, spec),
    ...(family ? checkMilvusKeys(spec, family) : []),
    ...checkDrainTimeout(spec),
    ...(family ? checkConfig(spec, family) : []),
  ];
  return problems.some((p) => p.severity === "error") ? { problems } : { spec, problems };
}

function specOf(input: ClusterSpecInput, family: Family): ClusterSpec {
  const common = filled(settings, settingsOf(input));
  return {
    ...common,
    name: input.name,
    version: input.version,
    peers: input.peers.map((peer) => peerSpec(peer, family)),
    storage: storageSpec(input.storage),
    queue: queueSpec(input.queue, family, common.mode),
    images: replaced(defaultImages(family, input.version, input.registry), input.images),
    config: { ...input.config },
    ...(input.secretConfig?.length ? { secretConfig: [...input.secretConfig].sort() } : {}),
    ...(input.virtualIp === undefined ? {} : { virtualIp: input.virtualIp }),
    ...secretsMark(input),
    ...(input.backups ? { backups: backupsSpec(input.backups, input.name) } : {}),
  };
}

/** The settings that an input and a spec have in common. */
function settingsOf(input: ClusterSpecInput): z.input<typeof settings> {
  const names = Object.keys(settings.shape) as (keyof typeof settings.shape)[];
  return Object.fromEntries(names.map((name) => [name, input[name]]));
}

/** A cluster that still has its first secrets has no mark. */
function secretsMark(input: ClusterSpecInput): Pick<ClusterSpec, "secrets"> {
  const { secretsGeneration: generation = 1, outsideSecrets: outside, backupSecrets: backups } = input;
  if (generation === 1 && outside === undefined && backups === undefined) return {};
  return { secrets: replaced<SecretsMark>({ generation }, { outside, backups }) };
}

/** Replaces defaults by the values that are given. Undefined ones don't count. */
function replaced<T extends object>(defaults: T, given: Partial<T> = {}): T {
  const set = Object.entries(given).filter(([, value]) => value !== undefined);
  return { ...defaults, ...Object.fromEntries(set) };
}

/** Roles are always in the version's order. */
function peerSpec({ name, address, roles }: PeerInput, family: Family): PeerSpec {
  const all = roleNames(family);
  return { name, address, roles: roles ? all.filter((role) => roles.includes(role)) : all };
}
