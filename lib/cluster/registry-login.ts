import { defaultImages } from "./defaults";
import type { ClusterSpec } from "./spec";
import { familyOf } from "./version";

/** Host of an image's registry; empty for Docker Hub. */
export function registryOf(reference: string): string {
  const first = reference.split("/")[0] ?? "";
  const isHost = reference.includes("/") && (/[.:]/.test(first) || first === "localhost");
  return isHost ? first : "";
}

const DOCKER_HUB = /^((index|registry-1)\.)?docker\.io$/;
const hostOf = (reference: string): string => registryOf(reference).replace(DOCKER_HUB, "");

/** Without tag and digest. A colon before a slash belongs to the port of a registry. */
export function repositoryOf(reference: string): string {
  return reference.split("@")[0]!.replace(/:[^/:]*$/, "");
}

/**
 * Whether `registryAuth` is sent to the registry of an image. It belongs to one registry: the one that has most of the images which the
 * user has moved there, or Docker Hub if there is none.
 */
export function usesRegistryAuth(spec: Pick<ClusterSpec, "images" | "version">, reference: string): boolean {
  const defaults = Object.values(defaultImages(familyOf(spec.version), spec.version)).map(repositoryOf);
  const moved = Object.values(spec.images).filter((image) => !defaults.includes(repositoryOf(image)));
  const hosts = moved.map(hostOf).filter((host) => host !== "");
  const count = (host: string): number => hosts.filter((other) => other === host).length;
  const isMilvus = (host: string): number => Number(host === hostOf(spec.images.milvus));
  const [own = ""] = [...hosts].sort(
    (a, b) => count(b) - count(a) || isMilvus(b) - isMilvus(a) || a.localeCompare(b),
  );
  return hostOf(reference) === own;
}
