// The line above the results: how the search goes, and what can be done with it.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { CopyButton } from "../ui/copy";
import { size } from "../ui/format";
import { Caveat } from "../ui/page";
import { CreateAlert } from "./alert";
import { type Params, SEARCH_URL } from "./api";
import { timeTermsOf } from "./query";
import { type Results, ROWS_MAX, stopSearches } from "./results";
import { hasOwnTime, type Navigate, type Period, rangeOf, urlOf, type View } from "./view";

function summary({ state, rows, groups, cost, error }: Results) {
  const shown = `${(rows.length + groups.length).toLocaleString()} shown`;
  const work = cost
    ? ` · ${size(cost.bytes_scanned)} read, ${size(cost.bytes_skipped)} skipped`
    : "";
  return {
    running: `Searching${work}`,
    done: `${shown} in ${Math.ceil((cost?.elapsed_us ?? 0) / 1000)} ms${work}`,
    stopped: `Stopped, ${shown}`,
    failed: "Failed",
    live: `Live, ${shown}`,
    reconnecting: `Reconnecting: ${error}`,
  }[state];
}

/** Shows where in the query the mistake is, if the broker names a place. */
export function Failure({ error = "", query }: { error?: string; query: string }) {
  const at = Number(/^character (\d+)/.exec(error)?.[1]) - 1;
  const characters = [...query];
  return (
    <p role="alert">
      {error}
      {at >= 0 && (
        <code>
          {characters.slice(0, at).join("")}
          <mark>{characters[at] ?? " "}</mark>
          {characters.slice(at + 1).join("")}
        </code>
      )}
    </p>
  );
}

interface Props {
  results: Results;
  params: Params;
  period: Period;
  /** When the search ran. */
  now: number;
  /** The button that pauses a live search. */
  children: ComponentChildren;
  view: View;
  go: Navigate;
}

export function Status({ results, params, period, view, go, ...props }: Props) {
  const { state, cost, rows, groups } = results;
  const [explain, setExplain] = useState(false);
  const limit = Number(view.limit);
  const hasMore = state === "done" && rows.length + groups.length >= limit && limit < ROWS_MAX;
  const range = hasOwnTime(view) ? view.range : rangeOf(period.from, period.to);
  const now = timeTermsOf(view.q).length ? `${props.now}` : "";
  const permalink = () => urlOf({ ...view, live: "", range, now });
  return (
    <>
      <div class="bar">
        <span role="status" class="dim" aria-live={state === "live" ? "off" : "polite"}>
          {summary(results)}
        </span>
        {state === "running" && (
          <progress aria-label="Progress" value={cost?.records_done} max={cost?.records_total} />
        )}
        {state === "running" && <button onClick={stopSearches}>Stop</button>}
        {props.children}
        {hasMore && (
          <button onClick={() => go({ limit: `${Math.min(limit * 10, ROWS_MAX)}` })}>
            Show more
          </button>
        )}
        {cost?.explain && (
          <button aria-pressed={explain} onClick={() => setExplain(!explain)}>
            Explain
          </button>
        )}
        <button aria-pressed={!!view.utc} onClick={() => go({ utc: view.utc ? "" : "1" })}>
          UTC
        </button>
        <CreateAlert query={view.q} />
        <CopyButton label="Copy link" text={permalink} />
        {["csv", "ndjson"].map((format) => (
          <a
            download={`logs.${format}`}
            title="Download all matches"
            href={`${SEARCH_URL}?${new URLSearchParams({ ...params, format })}`}
          >
            {format.toUpperCase()}
          </a>
        ))}
      </div>
      <Caveat text={results.warning} />
      {results.advice && (
        <p role="note" class="dim">
          If another system's query was meant: {results.advice}
        </p>
      )}
      {explain && cost?.explain && (
        <pre class="explain" tabIndex={0}>
          {cost.explain}
        </pre>
      )}
    </>
  );
}
