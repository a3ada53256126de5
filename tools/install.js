/** Installs the npm packages unless they match the lock file. Plain JavaScript, because it runs before tsx is there. */
const { spawnSync } = require("node:child_process");
const { createHash } = require("node:crypto");
const { existsSync, readFileSync, writeFileSync } = require("node:fs");
const { join } = require("node:path");

const root = join(__dirname, "..");
const marker = join(root, "node_modules/.installed-for");
const lock = createHash("sha256")
  .update(readFileSync(join(root, "package-lock.json")))
  .digest("hex");

/** @type {(args: string[], stdio: import("node:child_process").StdioOptions) => boolean} */
const npm = (args, stdio) => spawnSync("npm", args, { cwd: root, stdio, timeout: 15 * 60_000 }).status === 0;

/** @returns {boolean} */
function install() {
  console.log("installing npm packages");
  // Install scripts would compile optional native modules.
  const options = ["--ignore-scripts", "--include=dev", "--loglevel=error"];
  // npm ci fails if the registry lacks packages of other platforms. npm install uses the same versions.
  return npm(["ci", ...options], "ignore") || npm(["install", "--no-save", ...options], ["ignore", 2, 2]);
}

const isCurrent = existsSync(marker)
  ? readFileSync(marker, "utf8") === lock
  : npm(["ls", "--depth=0"], "ignore");
if (isCurrent || install()) writeFileSync(marker, lock);
else {
  console.error(
    "can't install the npm packages: see npm's output above, and check the access to your registry",
  );
  process.exitCode = 1;
}
