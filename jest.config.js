/** Long tests are in files named *.long.test.ts, or have [long] in their title. */
const long = process.env.MILVUS_ONPREM_LONG === "1";

const project = (displayName) => ({
  displayName,
  testMatch: [`<rootDir>/test/${displayName}/**/*.test.ts`],
  testPathIgnorePatterns: long ? [] : ["\\.long\\.test\\.ts$"],
  setupFilesAfterEnv: displayName === "cluster" ? ["<rootDir>/test/cluster/setup.ts"] : [],
  modulePathIgnorePatterns: ["<rootDir>/.cache", "<rootDir>/dist", "cdktf.out"],
  transform: {
    "\\.[jt]s$": [
      "@swc/jest",
      {
        jsc: { target: "es2022", parser: { syntax: "typescript" } },
        // Loads only what a test uses: Milvus' SDK alone takes longer to load than most tests run.
        module: { type: "commonjs", lazy: true },
      },
    ],
  },
  moduleNameMapper: {
    "^cdktf-milvus-onprem$": "<rootDir>/constructs/index.ts",
    "^\\./bulkwriter$": "<rootDir>/test/support/unused.ts", // of Milvus' SDK, as in tools/bundle.ts
    "^(\\.{1,2}/.*)\\.js$": "$1", // a lazy import() of a module of ours has to say .js
  },
  // These come as ES modules, which Jest cannot require: they are transformed like our own code.
  transformIgnorePatterns: ["/node_modules/(?!uuid/|hyparquet|age-encryption/|@noble/|@scure/)"],
  testEnvironment: "node",
  slowTestThreshold: 0, // prints the time of every file
});

module.exports = {
  // A busy machine is no failure: what has a deadline of its own says so itself.
  testTimeout: 30_000,
  testNamePattern: long ? undefined : "^(?![^]*\\[long\\])",
  projects: ["unit", "integration", "provider", "services", "cluster", "lab", "faults"].map(project),
};
