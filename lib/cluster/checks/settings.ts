import type * as z from "zod";
import { checkCommonValue } from "../common-config";
import { checkConfigKey, checkNesting, holdsSecret, isKnownKey, mayBeNewer } from "../config-keys";
import { GRACEFUL_STOP } from "../drain";
import type { Family } from "../families";
import { fieldOf } from "../schema/field";
import { images, settings } from "../schema/settings";
import { COMMON_IMAGES } from "../families/images";
import { LIMITS } from "../limits";
import { minioOf } from "../pool";
import type { ClusterSpec, ClusterSpecInput, ConfigValue, Problem } from "../spec";
import { checkRegistry } from "../validators";
import { error, errorIf, fieldErrors, warning } from "./problem";

export function checkSettings(input: ClusterSpecInput, spec: ClusterSpec): Problem[] {
  const registry = input.registry === undefined ? undefined : checkRegistry(input.registry);
  return [
    ...errorIf("registry", registry),
    ...(registry === undefined ? checkRegistryHost(input.registry) : []),
    ...errorIf("config", checkSize(spec)),
    ...(registry ? [] : fieldErrors(images, spec.images, "images")),
  ];
}

/** Docker takes a name without a dot or a port for a user of Docker Hub. This is only a warning, because the images may come from an archive. */
function checkRegistryHost(registry: string | undefined): Problem[] {
  const [host = ""] = registry?.split("/") ?? [];
  if (host === "" || /[.:A-Z]/.test(host) || host === "localhost") return [];
  return [
    warning(
      "registry",
      `Docker looks for "${host}" on Docker Hub, because it has neither a dot nor a port; write its full name, or ${host}:443`,
    ),
  ];
}

/** Only `config` can make a spec too large: everything else has its own limits. */
function checkSize(spec: ClusterSpec): string | undefined {
  const { length } = JSON.stringify(spec);
  if (length <= LIMITS.spec) return undefined;
  return `with it, the cluster's specification has ${length} characters, and at most ${LIMITS.spec} are accepted; leave something out`;
}

/** MinIO's own images, which its makers deleted or closed in autumn 2026 (milvus-io/milvus#53430). Copies in other registries still work. */
const WITHDRAWN = /^((index\.)?docker\.io\/|quay\.io\/)?minio\/minio[:@]/;

/** Warns of an image that new VMs can't pull any more. */
export function checkMinioImage(spec: ClusterSpec): Problem[] {
  const { minio } = spec.images;
  if (!minioOf(spec) || !WITHDRAWN.test(minio)) return [];
  const message =
    `${minio} was withdrawn: VMs that don't have it can't pull it, and it gets no more security fixes. ` +
    `Remove images.minio to get its successor ${COMMON_IMAGES.minio}, which uses the same data`;
  return [{ severity: "warning", path: "images.minio", message, lasting: true }];
}

/** Settings that this version of Milvus doesn't have. */
export function checkMilvusKeys(spec: ClusterSpec, family: Family): Problem[] {
  const given = Object.entries(settings.shape).filter(
    ([name]) => spec[name as keyof ClusterSpec] !== undefined,
  );
  return given.flatMap(([name, field]) => {
    const { milvusKey } = fieldOf(field as z.ZodType);
    if (milvusKey === undefined || isKnownKey(milvusKey, family)) return [];
    return [error(name, `Milvus ${family.line} has no such setting; leave it out, or use a newer version`)];
  });
}

export function checkDrainTimeout({ drainTimeoutSeconds, config }: ClusterSpec): Problem[] {
  if (drainTimeoutSeconds === undefined || config[GRACEFUL_STOP] === undefined) return [];
  return [
    error(`config["${GRACEFUL_STOP}"]`, "conflicts with drainTimeoutSeconds, which sets it; remove it"),
  ];
}

type Config = Pick<ClusterSpec, "config" | "secretConfig" | "version">;

export function checkConfig(spec: Config, family: Family): Problem[] {
  const open = Object.entries(spec.config).flatMap(([key, value]) => {
    const path = `config["${key}"]`;
    const found = checkKey(path, key, spec, family);
    if (found.length > 0) return found;
    const message = checkCommonValue(key, value) ?? checkFinite(value);
    if (message !== undefined) return [error(path, message)];
    return holdsSecret(key) ? [{ ...warning(path, EXPOSED), lasting: true } as const] : [];
  });
  const secret = (spec.secretConfig ?? []).flatMap((key) => {
    const path = `secretConfig["${key}"]`;
    if (Object.hasOwn(spec.config, key)) return [error(path, "config has the same key; remove it there")];
    return checkKey(path, key, spec, family);
  });
  return [...open, ...secret];
}

const EXPOSED = "anyone who sees a plan can read this value; set it in secretConfig instead";

function checkKey(path: string, key: string, spec: Config, family: Family): Problem[] {
  const { version, config, secretConfig = [] } = spec;
  const nesting = checkNesting(key, [...Object.keys(config), ...secretConfig], family);
  if (nesting !== undefined) return [error(path, nesting)];
  if (!mayBeNewer(key, version, family)) return errorIf(path, checkConfigKey(key, family));
  return [warning(path, `this release doesn't know the key; Milvus ignores it if ${version} doesn't either`)];
}

function checkFinite(value: ConfigValue): string | undefined {
  if (typeof value !== "number" || Number.isFinite(value)) return undefined;
  return `${value} is not a number that YAML can hold`;
}
