/** The layers of lib/, lowest first. A folder may import its own layer and those below it. */
const LAYERS = [
  ["cluster"],
  ["render"],
  ["plan", "pki"],
  ["util"],
  ["api", "host"],
  ["docker", "etcd", "minio", "milvus", "pulsar"],
  ["backups"],
  ["objects"],
  ["daemon"],
  ["provider"],
  ["cli"],
  ["console"],
];

const within = (folders) => `^(${folders.join("|")})/`;
const lib = (folders) => within(folders.map((folder) => `lib/${folder}`));

const layers = LAYERS.slice(0, -1).map((folders, i) => ({
  name: `${folders.join(", ")}: import only lower layers`,
  severity: "error",
  from: { path: lib(folders) },
  to: { path: lib(LAYERS.slice(i + 1).flat()) },
}));

const PURE = lib(["cluster", "render", "plan"]);

export default {
  forbidden: [
    { name: "no import circles", severity: "error", from: {}, to: { circular: true } },
    ...layers,
    {
      name: "fakes are for tests only",
      severity: "error",
      from: {},
      to: { path: "^lib/[^/]+/fake\\.ts$" },
    },
    {
      name: "lib: constructs are for users only",
      severity: "error",
      from: { path: "^lib/" },
      to: { path: "^constructs/" },
    },
    {
      name: "constructs: import only lib/cluster",
      severity: "error",
      from: { path: "^constructs/" },
      to: { path: "^lib/", pathNot: "^lib/cluster/" },
    },
    {
      name: "cluster, render, plan: no modules that do I/O",
      severity: "error",
      from: { path: PURE },
      to: { dependencyTypes: ["core"] },
    },
    {
      name: "cluster, render, plan: only pure packages",
      severity: "error",
      from: { path: PURE },
      to: { path: "node_modules/", pathNot: "node_modules/(@noble/hashes|croner|yaml|zod)/" },
    },
  ],
  options: {
    // Type-only imports count, too.
    tsPreCompilationDeps: true,
    doNotFollow: { path: "node_modules" },
  },
};
