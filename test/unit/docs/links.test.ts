import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { ROOT } from "../../../tools/exec";
import { anchorOf } from "../../../tools/reference/markdown";

const filesIn = (folder: string, pattern: RegExp): string[] =>
  readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (/^(\.|node_modules$|cdktf\.out$)/.test(entry.name)) return [];
    if (entry.isDirectory()) return filesIn(path, pattern);
    return pattern.test(path) ? [path] : [];
  });

const MANUAL = filesIn("docs", /\.md$/);
const PAGES = [
  "README.md",
  "CONTRIBUTING.md",
  "CHANGELOG.md",
  "SECURITY.md",
  "lab/README.md",
  "bench/README.md",
  "examples/README.md",
  "lab/images/milvus-standin/README.md",
  "lab/woodpecker/README.md",
  ...MANUAL,
];

/** Without blocks of code, in which a # begins a comment. */
const textOf = (path: string): string => readFileSync(path, "utf8").replace(/^```.*?^```/gms, "");

const headings = (path: string): string[] =>
  [...textOf(path).matchAll(/^#+ (.+)$/gm)].map(([, heading]) => anchorOf(heading!));

/** Whether the file and the heading of a link exist. */
function leads(page: string, link: string): boolean {
  const [file, heading] = link.split("#");
  const target = file ? resolve(ROOT, dirname(page), file) : join(ROOT, page);
  return existsSync(target) && (heading === undefined || headings(target).includes(heading));
}

test.each(PAGES)("every link of %s works", (page) => {
  const links = [...textOf(join(ROOT, page)).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link]) => link!);
  const own = links.filter((link) => !/^https?:/.test(link));
  expect(own.filter((link) => !leads(page, link))).toEqual([]);
});

test("the README links to every page of the manual", () => {
  const readme = textOf(join(ROOT, "README.md"));
  expect(MANUAL.filter((page) => !readme.includes(`](${page})`))).toEqual([]);
});

/** Comments also cite other projects' docs: those paths follow a host name, or have capitals or underscores. */
const DOCS_PATH = /(?<!\w\/)docs\/[a-z/-]+\.md(#[\w-]+)?/g;

test.each(["constructs", "lib", "tools", "examples", "test/support", "test/lab", "test/services"])(
  "every page that is named in %s exists",
  (folder) => {
    const named = filesIn(folder, /\.(tsx?|tf|sh)$/).flatMap((file) =>
      [...readFileSync(join(ROOT, file), "utf8").matchAll(DOCS_PATH)].map(([path]) => ({ file, path })),
    );
    expect(named).not.toEqual([]);
    expect(named.filter(({ path }) => !leads("README.md", path))).toEqual([]);
  },
);
