// From the groups of a query by time to the lines of a chart. The broker omits empty buckets.
import type { Group } from "./api";
import type { Period } from "./view";

/**
 * The buckets that have groups, and the empty ones beside them and at the ends of the period. A
 * line through these is the same as one through all buckets.
 */
export function bucketsOf(groups: Group[], step: number, { from, to }: Period): number[] {
  const filled = [...new Set(groups.map(({ time = "" }) => Date.parse(time)))].sort(
    (a, b) => a - b,
  );
  const [oldest = 0, newest = 0] = [filled[0], filled.at(-1)];
  const bucketOf = (ms: number) => oldest + Math.floor((ms - oldest) / step) * step;
  const first = from ? Math.min(oldest, bucketOf(from)) : oldest;
  const last = from ? Math.max(newest, bucketOf(to - 1)) : newest;
  const all = new Set([first, last, ...filled.flatMap((time) => [time - step, time, time + step])]);
  return [...all].filter((time) => time >= first && time <= last).sort((a, b) => a - b);
}

/** Whether the statistic is 0 without lines. An average is unknown then. */
export const isAdditive = (stat: string, query: string): boolean => {
  const escaped = stat.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  const named = new RegExp(`(\\w+)\\s*\\([^()]*\\)\\s*(?:as\\s+)?"?${escaped}(?![\\w(])`, "i");
  return /^(count|count_uniq|sum|rate)(\(|$)/i.test(named.exec(query)?.[1] ?? stat);
};
