import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { logIn } from "./api";
import { Problem } from "./parts";

/** `code` is from the link's fragment, which browsers don't send. */
export function Login({ code }: { code: string | undefined }): VNode {
  const [error, setError] = useState<string>();
  const submit = (secret: string): Promise<void> =>
    logIn(secret).catch(({ message }: Error) => setError(message));
  useEffect(() => {
    if (code !== undefined) void submit(code).then(() => location.replace("#/overview"));
  }, [code]);
  if (code !== undefined) return <main class="muted">Logging in…</main>;
  return (
    <main class="narrow">
      <form
        class="card stack"
        onSubmit={(event) => {
          event.preventDefault();
          void submit((new FormData(event.currentTarget).get("secret") as string).trim());
        }}
      >
        <h1>Log in to the Milvus console</h1>
        <p>
          Run <code>milvus-onprem console</code> and open its link, or enter a token. Sessions end when this
          peer's daemon restarts.
        </p>
        <label>
          Token <input name="secret" type="password" autocomplete="off" required autofocus />
        </label>
        {error && <Problem>Login failed: {error}.</Problem>}
        <button>Log in</button>
      </form>
    </main>
  );
}
