import { defaultImages } from "../../../lib/cluster/defaults";
import { usesRegistryAuth } from "../../../lib/cluster/registry-login";
import type { Images } from "../../../lib/cluster/spec";
import { familyOf } from "../../../lib/cluster/version";

const version = "v2.6.27";
const HUB = ["daemon", "milvus", "minio", "nginx", "pulsar"];

test.each<[string, string | undefined, Partial<Images>, string[]]>([
  ["default images", undefined, {}, HUB],
  ["another tag of a default image", undefined, { etcd: "quay.io/coreos/etcd:v3.5.21" }, HUB],
  ["a private image on Docker Hub", undefined, { milvus: "docker.io/acme/milvus:1" }, HUB],
  ["a private Milvus image", undefined, { milvus: "r.example:5000/milvus:1" }, ["milvus"]],
  [
    "two private registries",
    undefined,
    { milvus: "z.example/milvus:1", etcd: "a.example/etcd:1" },
    ["milvus"],
  ],
  ["a registry", "r.example", {}, ["etcd", ...HUB]],
  [
    "a registry, and Milvus from elsewhere",
    "r.example",
    { milvus: "z.example/milvus:1" },
    ["daemon", "etcd", "minio", "nginx", "pulsar"],
  ],
])("with %s, the login goes to one registry", (_, registry, own, expected) => {
  const images = { ...defaultImages(familyOf(version), version, registry), ...own };
  const names = Object.entries(images).filter(([, image]) => usesRegistryAuth({ version, images }, image));
  expect(names.map(([name]) => name).sort()).toEqual([...expected].sort());
});
