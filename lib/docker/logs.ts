import { finished, PassThrough, type Readable } from "node:stream";
import type Dockerode from "dockerode";
import type { LogOptions } from "./interface";

/** A container's output, read no faster than the result is. dockerode's own `logs` holds all of it in memory, unless it follows. */
export async function containerLogs(docker: Dockerode, name: string, o: LogOptions): Promise<Readable> {
  const { tail, follow, sinceSeconds, signal } = o;
  const since = sinceSeconds === undefined ? 0 : Math.max(0, Math.floor(Date.now() / 1_000) - sinceSeconds);
  const request = {
    method: "GET",
    path: `/containers/${name}/logs?`,
    options: { stdout: true, stderr: true, tail, follow, since },
    statusCodes: { 200: true, 404: "no such container", 500: "server error" },
    isStream: true,
    abortSignal: signal,
  } as const;
  const source = await new Promise<Readable>((resolve, reject) =>
    docker.modem.dial(request, (error, stream) => (error ? reject(error) : resolve(stream as Readable))),
  );
  const text = new PassThrough();
  docker.modem.demuxStream(source, text, text);
  source.on("data", () => text.writableNeedDrain && source.pause());
  text.on("drain", () => source.resume());
  finished(source, (error) => {
    if (error && !signal.aborted)
      text.destroy(new Error(`Docker closed the log stream of ${name}`, { cause: error }));
    else text.end();
  });
  signal.addEventListener("abort", () => source.destroy(), { once: true });
  return text;
}
