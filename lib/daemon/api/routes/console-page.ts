import { type Assets, consoleAssets } from "../../console/assets";
import { route, type Route } from "../route";

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join("; ");

const HEADERS = {
  "content-security-policy": POLICY,
  "cross-origin-opener-policy": "same-origin",
  "referrer-policy": "no-referrer",
};

const PAGE = `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <title>Milvus console</title>
    <link rel="icon" href="data:,">
    <link rel="stylesheet" href="/console/app.css">
    <script type="module" src="/console/app.js"></script>
  </head>
  <body><noscript>The console needs JavaScript. Without it, use: milvus-onprem status</noscript></body>
</html>
`;

/** The console's static files. They contain nothing about the cluster. */
export function consolePageRoutes(): Route[] {
  let assets: Promise<Assets> | undefined;
  const asset = (name: keyof Assets) => async () => (await (assets ??= consoleAssets()))[name];
  return [
    file("/", "The console", "text/html", async () => PAGE),
    file("/console/app.js", "The console's script", "text/javascript", asset("js")),
    file("/console/app.css", "The console's style sheet", "text/css", asset("css")),
  ];
}

function file(path: string, summary: string, type: string, content: () => Promise<string>): Route {
  return route({
    method: "GET",
    path,
    summary,
    tag: "console",
    access: "open",
    replies: { 200: { description: "The file", contentType: `${type}; charset=utf-8` } },
    handle: async () => ({ headers: HEADERS, body: await content() }),
  });
}
