// The Search page: layout and shortcuts.
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { useHeld } from "../ui/hold";
import { Detail } from "./detail";
import { Facets, useFields } from "./facets";
import { Groups } from "./groups";
import { Help, NoRecords, showHelp } from "./help";
import { Histogram } from "./histogram";
import { type AddFilter, isGroupedByTime, selectionOf, split, withFilter } from "./query";
import { ROWS_MAX, stopSearches, useResults } from "./results";
import { Rows } from "./rows";
import { SearchBar, toggledLive } from "./search-bar";
import { Failure, Status } from "./status";
import {
  boundsOf,
  hasOwnTime,
  type Navigate,
  type Period,
  periodOf,
  rangeOf,
  useView,
  type View,
} from "./view";

const LIVE_COUNTS_MS = 5000;

const focus = (id: string) => document.getElementById(id)?.focus();

function closeRecord(go: Navigate) {
  go({ at: "" });
  focus("rows");
}

function useShortcuts(view: View, { from, to }: Period, go: Navigate) {
  const half = (to - from) / 2;
  const move = (start: number, end: number) => () =>
    from && go({ range: rangeOf(from + start, to + end), live: "" });
  const actions: Record<string, () => unknown> = {
    "?": showHelp,
    "[": move(-half, -half),
    "]": move(half, half),
    z: move(-half, half),
    t: () => go(toggledLive(view)),
    j: () => focus("rows"),
    k: () => focus("rows"),
    Escape: () => {
      if (!view.at) stopSearches();
      closeRecord(go);
    },
  };
  useLayoutEffect(() => {
    document.onkeydown = (event) => {
      const busy = (event.target as Element).closest(
        event.key === "Escape" ? "dialog" : "dialog, input, select",
      );
      const action = actions[event.key];
      if (!action || busy || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      action();
    };
    return () => void (document.onkeydown = null);
  });
}

/** The time for the histogram and the facets, which moves on while the page follows. */
function useNow(started: number, live: string) {
  const [now, setNow] = useState(0);
  useEffect(() => {
    const timer = live
      ? setInterval(() => document.hidden || setNow(Date.now()), LIVE_COUNTS_MS)
      : undefined;
    return () => clearInterval(timer);
  }, [live]);
  return Math.max(now, started);
}

/** A chart needs all groups, however few the table shows. */
const extrasOf = (view: View) => ({
  limit: isGroupedByTime(view.q) ? `${ROWS_MAX}` : view.limit,
  progress: "1",
  [view.live ? "follow" : "explain"]: "1",
  ...(view.columns && { fields: "1" }),
});

/** `scope` is for the counts beside the results. */
function useSearch(view: View, submits: number) {
  const ran = useMemo(Date.now, [view.q, view.range, view.live, view.now, submits]);
  const moving = useNow(ran, view.live);
  const [started, now] = [Number(view.now) || ran, Number(view.now) || moving];
  const period = periodOf(view, now);
  const [filters, pipes] = split(view.q);
  const params = { query: `${filters} ${pipes}`, ...boundsOf(view, periodOf(view, started)) };
  const scope = { query: selectionOf(view.q), ...boundsOf(view, period) };
  const results = useResults({ ...params, ...extrasOf(view) }, started);
  return { started, now, period, params, scope, results };
}

export function SearchPage() {
  const [view, go] = useView();
  const [submits, setSubmits] = useState(0);
  const [showsFields, setShowsFields] = useState(false);
  const { started, now, period, params, scope, results } = useSearch(view, submits);
  const isLive = results.state === "live" || results.state === "reconnecting";
  const { held, control } = useHeld(results, isLive, "#rows");
  const listed = { ...results, groups: results.groups.slice(0, Number(view.limit)) };
  const fields = useFields(scope, now);
  const isEmpty = results.state === "done" && !results.rows.length && !results.groups.length;
  const isRefused = results.state === "failed" && !results.rows.length;
  useShortcuts(view, period, go);
  useEffect(
    () => void (document.title = view.q ? `${view.q} - Rollway` : "Search - Rollway"),
    [view.q],
  );

  const filter: AddFilter = (...term) => {
    go({ q: withFilter(view.q, ...term) });
    setShowsFields(false);
  };
  const search: Navigate = (change) => {
    go({ ...change, now: "" });
    setSubmits(submits + 1);
  };
  return (
    <main class={`search ${showsFields ? "with-fields" : ""}`}>
      <div class="top">
        <h1 class="unseen">Search</h1>
        <SearchBar view={view} period={period} fields={fields} search={search} />
        <button
          class="narrow"
          aria-pressed={showsFields}
          onClick={() => setShowsFields(!showsFields)}
        >
          Fields
        </button>
        <button class="wide" aria-label="Help" onClick={showHelp}>
          ?
        </button>
      </div>
      <div class="found">
        {results.state === "failed" && <Failure error={results.error} query={params.query} />}
        {!isRefused && <Histogram scope={scope} period={period} view={view} go={go} />}
        {!isRefused && (
          <Status results={listed} params={params} period={period} now={now} view={view} go={go}>
            {control}
          </Status>
        )}
        {held.rows.length > 0 && <Rows key={started} results={held} view={view} go={go} />}
        {results.groups.length > 0 && (
          <Groups results={results} period={period} view={view} go={go} />
        )}
        {isEmpty && (
          <NoRecords
            widen={period.from && !hasOwnTime(view) ? () => go({ range: "all" }) : undefined}
          />
        )}
      </div>
      {view.at && <Detail view={view} go={go} filter={filter} close={() => closeRecord(go)} />}
      <Facets names={isRefused ? [] : [...fields.keys()]} scope={scope} run={now} filter={filter} />
      <Help />
    </main>
  );
}
