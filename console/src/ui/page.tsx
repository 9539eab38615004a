// The parts that pages are made of.
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { type Address, Link } from "../address";
import type { Polled } from "../api/poll";
import { printable } from "./format";

interface Parent {
  children?: ComponentChildren;
}

export type Tone = "good" | "warn" | "bad" | "none";

/** A state in words, with a dot in its colour. */
export const Badge = ({ tone, children }: Parent & { tone: Tone }) => (
  <span class={`badge is-${tone}`}>{children}</span>
);

/** `children` are what can be done here. */
export function Title({ text, up, children }: Parent & { text: string; up?: [string, Address] }) {
  useEffect(() => void (document.title = `${printable(text)} - Rollway`), [text]);
  return (
    <div class="title">
      <h1>
        {up && (
          <span class="dim">
            <Link to={up[1]}>{up[0]}</Link> /{" "}
          </span>
        )}
        {printable(text)}
      </h1>
      {children}
    </div>
  );
}

/** `tabs` has the names by the address's `tab`; the first is "". */
export function Tabs(props: { at: Address; tabs: Record<string, string>; tab?: string }) {
  return (
    <nav class="tabs" aria-label="Sections">
      {Object.entries(props.tabs).map(([tab, name]) => (
        <Link to={{ ...props.at, tab }} current={tab === (props.tab ?? "")}>
          {name}
        </Link>
      ))}
    </nav>
  );
}

export const Facts = ({ facts }: { facts: Record<string, ComponentChildren> }) => (
  <dl class="facts">
    {Object.entries(facts).map(([name, value]) => (
      <div class="card">
        <dt class="dim">{name}</dt>
        <dd>{value}</dd>
      </div>
    ))}
  </dl>
);

export const Problems = ({ problems }: { problems: string[] }) =>
  problems.length ? (
    <div role="alert">
      {problems.map((text) => (
        <p>{printable(text)}</p>
      ))}
    </div>
  ) : null;

/** Shows an answer once it is there. One that could not be renewed stays, and says so. */
export function Loaded<T>(props: { from: Polled<T>; children: (answer: T) => ComponentChildren }) {
  const { failure } = props.from;
  const answer = failure?.code === "not_found" ? undefined : props.from.answer;
  const stale = answer ? ["What follows is out of date."] : [];
  return (
    <>
      <Problems problems={failure ? [failure.message, ...stale] : []} />
      {answer ? props.children(answer) : !failure && <p class="empty">Loading…</p>}
    </>
  );
}

export const TopicLink = ({ topic }: { topic: string }) => (
  <Link to={{ page: "topics", topic }}>{topic}</Link>
);

/** Whether a number has risen or fallen of late, as a small line and in words. */
export function Trend({ values }: { values: (number | undefined)[] }) {
  const known = values.filter((n) => n !== undefined);
  if (known.length < 2) return null;
  const [low, high] = [Math.min(...known), Math.max(...known)];
  const points = known.map(
    (n, i) =>
      `${(60 * i) / (known.length - 1)},${high > low ? 15 - (14 * (n - low)) / (high - low) : 8}`,
  );
  const word = ["falling", "steady", "rising"][
    Math.sign((known.at(-1) ?? 0) - (known[0] ?? 0)) + 1
  ];
  return (
    <span class={`trend ${word}`}>
      <svg width="60" height="16" aria-hidden>
        <polyline points={points.join(" ")} />
      </svg>
      {word}
    </span>
  );
}
