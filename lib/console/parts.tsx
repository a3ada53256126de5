/** Small components that several pages use. */
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { duration } from "../cli/format";
import { type Resource, useIsStale, useNow } from "./hooks";

export type Tone = "good" | "warn" | "bad" | "idle";

/** A shape as well as a colour. */
export const MARKS: Readonly<Record<Tone, string>> = { good: "✓", warn: "!", bad: "✕", idle: "–" };

export const TONES: Readonly<Record<string, Tone>> = {
  ...{ ok: "good", healthy: "good", succeeded: "good", done: "good", complete: "good" },
  ...{ degraded: "warn", starting: "warn", warning: "warn", running: "warn", unfinished: "warn" },
  ...{ down: "bad", unhealthy: "bad", missing: "bad", failed: "bad", critical: "bad", damaged: "bad" },
};

export function Badge({ text, tone = TONES[text] ?? "idle" }: { text: string; tone?: Tone }): VNode {
  return (
    <span class={`badge ${tone}`}>
      <span aria-hidden="true">{text === "running" ? "▶" : MARKS[tone]}</span> {text}
    </span>
  );
}

export function Card({ title, children }: { title: string; children: ComponentChildren }): VNode {
  return (
    <section class="card" aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

export function Table({ head, children }: { head: readonly string[]; children: ComponentChildren }): VNode {
  return (
    <div class="scroll" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {head.map((name) => (
              <th scope="col">{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

export const utc = (at: string | number): string => new Date(at).toISOString().slice(0, 19).replace("T", " ");

export function Ago({ at }: { at: string }): VNode {
  const ms = Math.max(10_000, useNow() - Date.parse(at));
  return (
    <time dateTime={at} title={`${utc(at)} UTC`}>
      {ms === 10_000 ? "just now" : `${duration(ms)} ago`}
    </time>
  );
}

/** Text with commands in backticks. */
export function Advice({ text }: { text: string }): VNode {
  return <p>{text.split("`").map((part, i) => (i % 2 === 1 ? <code>{part}</code> : part))}</p>;
}

export function Problem({ children }: { children: ComponentChildren }): VNode {
  return (
    <p class="notice bad" role="alert">
      {children}
    </p>
  );
}

/** Shows a resource's data, and greys it out once it is stale. */
export function Live<T>({
  of,
  children,
}: {
  of: Resource<T>;
  children: (data: T) => ComponentChildren;
}): VNode {
  const { data, error, atMs = 0 } = of;
  const isStale = useIsStale(of);
  if (data === undefined) return error ? <Problem>{error}</Problem> : <p class="muted">Loading…</p>;
  return (
    <>
      {isStale && (
        <p class="notice stale-notice" role="status">
          <strong>Stale data,</strong> from {utc(atMs)} UTC ({duration(Date.now() - atMs)} ago):{" "}
          {error ?? "no response"}.
        </p>
      )}
      <div class={isStale ? "stack stale" : "stack"}>{children(data)}</div>
    </>
  );
}

/** Asks `question` first, and shows why the action has failed. */
export function Action(props: { label: string; question: string; run: () => Promise<void> }): VNode {
  const [state, setState] = useState<{ isBusy?: boolean; error?: string }>({});
  const onClick = (): void => {
    if (!confirm(props.question)) return;
    setState({ isBusy: true });
    props.run().then(
      () => setState({}),
      ({ message }: Error) => setState({ error: message }),
    );
  };
  return (
    <>
      <button disabled={state.isBusy} onClick={onClick}>
        {props.label}
      </button>
      {state.error && <Problem>{state.error}</Problem>}
    </>
  );
}

export function Filter({ value, onInput }: { value: string; onInput: (text: string) => void }): VNode {
  return (
    <label>
      Filter <input type="search" value={value} onInput={(event) => onInput(event.currentTarget.value)} />
    </label>
  );
}

export const matches = (text: string, filter: string): boolean =>
  text.toLowerCase().includes(filter.toLowerCase());
