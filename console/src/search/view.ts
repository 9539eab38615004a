// Everything that the page shows follows from a View, and the View is the URL.
import { type Address, hrefOf, readAddress, replace, useAddress, visit } from "../address";
import { timeTermsOf, withoutWindow } from "./query";

const DEFAULTS = {
  q: "",
  range: "1h", // a key of RANGES, or two Unix times in ms: "from-to"
  live: "",
  now: "", // of a copied link: the Unix time in ms from which the query's relative times count
  limit: "1000",
  utc: "",
  columns: "",
  json: "",
  at: "", // the open record
};

export type View = typeof DEFAULTS;
export type Navigate = (change: Partial<View>) => void;

/** `from` is 0 for all time. */
export interface Period {
  from: number;
  to: number;
}

export const RANGES = new Map([
  ["5m", { label: "Last 5 minutes", minutes: 5 }],
  ["15m", { label: "Last 15 minutes", minutes: 15 }],
  ["1h", { label: "Last hour", minutes: 60 }],
  ["6h", { label: "Last 6 hours", minutes: 360 }],
  ["24h", { label: "Last 24 hours", minutes: 1440 }],
  ["7d", { label: "Last 7 days", minutes: 10080 }],
  ["30d", { label: "Last 30 days", minutes: 43200 }],
  ["all", { label: "All time", minutes: Infinity }],
]);

export const rangeOf = (from: number, to: number) =>
  `${Math.max(0, Math.floor(from))}-${Math.ceil(to)}`;

/** A _time filter in the query takes the place of a relative range. */
export const hasOwnTime = (view: View) => RANGES.has(view.range) && timeTermsOf(view.q).length > 0;

const MINUTES_OF: Record<string, number> = { m: 1, h: 60, d: 1440 };

/** How far the query's own filter goes back, where that is plain to see. */
function ownMinutes(query: string) {
  const [, count, unit = ""] = /^(?:[^"'`(|]*\s)?_time:(\d+)([mhd])(?:\s|$)/.exec(query) ?? [];
  const minutes = Number(count) * (MINUTES_OF[unit] ?? 0);
  return minutes && !/\b(OR|NOT)\b|\|\|/.test(query) ? minutes : Infinity;
}

export function periodOf(view: View, now: number): Period {
  const minutes = hasOwnTime(view) ? ownMinutes(view.q) : RANGES.get(view.range)?.minutes;
  const [from = 0, to = now] = minutes
    ? [now - minutes * 60000]
    : view.range.split("-").map(Number);
  return { from: Math.max(0, from), to };
}

/** Relative ranges have no end, because a sender's clock may be ahead of this one. */
export function boundsOf(view: View, { from, to }: Period) {
  return {
    start: new Date(hasOwnTime(view) ? 0 : from).toISOString(),
    end: RANGES.has(view.range) && !view.now ? "" : new Date(to).toISOString(),
    ...(view.now && { now: new Date(Number(view.now)).toISOString() }),
  };
}

/** The address of a view names only what differs from the defaults. */
const addressOf = (view: View): Address => ({
  page: "search",
  ...Object.fromEntries(
    Object.entries(view).filter(([key, value]) => value !== DEFAULTS[key as keyof View]),
  ),
});

export const urlOf = (view: View) => hrefOf(addressOf(view));

function viewOf(address: Address): View {
  const view = { ...DEFAULTS, ...address };
  const valid = RANGES.has(view.range) || /^\d{1,13}-\d{1,13}$/.test(view.range);
  const now = /^\d{1,13}$/.test(view.now) && !view.live ? view.now : "";
  return { ...view, now, range: valid ? view.range : DEFAULTS.range };
}

const navigate: Navigate = (change) => {
  const old = viewOf(readAddress());
  const next = { ...old, ...change };
  // A _time filter that is new counts before the period that was zoomed into.
  const isNew = (term: string) => !timeTermsOf(old.q).includes(term);
  if (timeTermsOf(next.q).some(isNew) && next.range === old.range && !RANGES.has(old.range))
    next.range = DEFAULTS.range;
  // And a period that is new replaces a filter such as _time:15m, which would cut it short.
  else if (next.range !== old.range && !RANGES.has(next.range)) next.q = withoutWindow(next.q);
  const isNewSearch = next.q !== old.q || next.range !== old.range;
  (isNewSearch ? visit : replace)(addressOf(next));
};

export const useView = (): [View, Navigate] => [viewOf(useAddress()), navigate];
