import { type ConsoleSession, CSRF_HEADER } from "../api/observability";
import type { ProblemReply } from "../api/wire";

const STORAGE_KEY = "session";
const TIMEOUT_MS = 15_000;

/** The session's cookie is HttpOnly. This is the rest of it. */
export function storedSession(): ConsoleSession | undefined {
  return (JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null") as ConsoleSession | null) ?? undefined;
}

function store(session: ConsoleSession | undefined): void {
  if (session) localStorage.setItem(STORAGE_KEY, JSON.stringify(session));
  else localStorage.removeItem(STORAGE_KEY);
  // Browsers only tell other tabs.
  dispatchEvent(new Event("storage"));
}

export async function logIn(secret: string): Promise<void> {
  store(await post<ConsoleSession>("/console/login", { secret }));
}

export async function logOut(): Promise<void> {
  await request("/console/logout", AbortSignal.timeout(TIMEOUT_MS), {}).finally(() => store(undefined));
}

export async function get<T>(path: string, signal: AbortSignal, timeoutMs = TIMEOUT_MS): Promise<T> {
  return (
    await request(path, AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]))
  ).json() as Promise<T>;
}

export async function post<T>(path: string, body: object = {}): Promise<T> {
  return (await request(path, AbortSignal.timeout(TIMEOUT_MS), body)).json() as Promise<T>;
}

/** Complete lines of a stream, in batches. The first batch is empty, and means that it is open. */
export async function* lines(path: string, signal: AbortSignal): AsyncGenerator<string[]> {
  const reader = (await request(path, signal)).body!.pipeThrough(new TextDecoderStream()).getReader();
  yield [];
  let rest = "";
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    const batch = (rest + next.value).split("\n");
    rest = batch.pop()!;
    yield batch;
  }
}

async function request(path: string, signal: AbortSignal, body?: object): Promise<Response> {
  const csrfToken = storedSession()?.csrfToken ?? "";
  const headers = { [CSRF_HEADER]: csrfToken, ...(body && { "content-type": "application/json" }) };
  const init = { method: body ? "POST" : "GET", headers, body: body && JSON.stringify(body), signal };
  const response = await fetch(path, init).catch((cause: unknown) => {
    throw new Error(`${location.host} is unreachable`, { cause });
  });
  if (response.ok) return response;
  // A login may have replaced the session meanwhile.
  const hasEnded = response.status === 401 && path !== "/console/login";
  if (hasEnded && storedSession()?.csrfToken === csrfToken) store(undefined);
  throw new Error(((await response.json()) as ProblemReply).detail);
}
