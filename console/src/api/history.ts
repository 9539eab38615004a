// What the brokers remember of topics and groups, as samples like those that a page takes itself.
import { useMemo } from "preact/hooks";
import { type Sample, usePoll } from "./poll";
import type { Int64, Steps } from "./types";

/** A step has ten seconds, and a list of all can be long. */
const pause = (tookMs: number) => Math.max(5000, 20 * tookMs);

export const timesOf = ({ stepMs, count, endMs }: Steps) =>
  Array.from({ length: count }, (_, i) => Number(endMs) - (count - 1 - i) * stepMs);

/** A topic without a series was neither written nor read. */
export const ratesOf = ({ stepMs, count }: Steps, counts?: Int64[]) =>
  Array.from({ length: count }, (_, i) => (1000 * Number(counts?.[i] ?? 0)) / stepMs);

/** Of one topic, or the last minutes of all. */
export function useTopicHistory(topic?: string) {
  const polled = usePoll("GetTopicHistory", { topic }, pause);
  const { answer } = polled;
  const byName = useMemo(() => new Map(answer?.topics.map((t) => [t.name, t])), [answer]);
  return { ...polled, byName };
}

export interface Lag {
  records?: number;
  ms?: number;
}

/** Gives what puts a group's remembered lag before the samples that the page has taken. */
export function useEarlierLag(group?: string) {
  const { answer } = usePoll("GetGroupHistory", { group }, pause);
  const byName = useMemo(() => new Map(answer?.groups.map((g) => [g.name, g])), [answer]);
  const known = (n?: Int64, unit = 1) => (Number(n) >= 0 ? Number(n) * unit : undefined);
  return (name: string, own: Sample<Lag>[]): Sample<Lag>[] => {
    const series = byName.get(name);
    const earlier = (answer && series ? timesOf(answer.steps) : []).map((at, i) => ({
      at,
      value: { records: known(series?.lag[i]), ms: known(series?.lagSeconds[i], 1000) },
    }));
    return [...earlier.filter(({ at }) => at < (own[0]?.at ?? Infinity)), ...own];
  };
}
