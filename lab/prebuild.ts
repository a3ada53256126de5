/**
 * Builds the images of the demo, or with `--tests` those of `npm run test:lab`. bootstrap.sh runs this while npm is still installing, so
 * nothing that it imports may need a package.
 */
import { buildAll } from "./build";
import { vmRecipe } from "./images/catalogue";
import { ensureRegistry } from "./registry";

const forTests = process.argv.includes("--tests");

Promise.all([
  ensureRegistry(forTests ? ["2.3.5", "2.6.27"] : ["2.3.5"]),
  buildAll([vmRecipe(13, true), ...(forTests ? [vmRecipe(12, true)] : [])]),
]).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
