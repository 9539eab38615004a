// Replays dead letters. The broker says what each becomes, as it would for `rollway dlq replay`.
import { call } from "../api/call";
import type { ByPartition, Replay, Topic } from "../api/types";

const PAGE_LETTERS = 100;

/** What this browser has replayed of a topic: all before `next`, and `singles` behind it. */
export interface Progress {
  next: ByPartition;
  singles: string[];
}

export interface Tally {
  sent: number;
  /** They name no source, or have no copy of their record. */
  impossible: number;
  targets: Set<string>;
}

export const noProgress = (): Progress => ({ next: {}, singles: [] });

export const noTally = (): Tally => ({ sent: 0, impossible: 0, targets: new Set() });

const keyOf = ({ id }: Topic) => `rollway.replayed.${id}`;

const idOf = ({ record: { partition, offset } }: Replay) => `${partition}/${offset}`;

/** For a browser that forbids storage, until the page is loaded again. */
const unstored = new Map<string, Progress>();

export function progressOf(topic: Topic): Progress {
  try {
    const stored = JSON.parse(localStorage.getItem(keyOf(topic)) ?? "null") as Progress | null;
    return unstored.get(topic.id) ?? stored ?? noProgress();
  } catch {
    return unstored.get(topic.id) ?? noProgress();
  }
}

export function saveProgress(topic: Topic, progress: Progress): void {
  try {
    localStorage.setItem(keyOf(topic), JSON.stringify(progress));
  } catch {
    unstored.set(topic.id, progress);
  }
}

export function wasReplayed(topic: Topic, partition: number, offset: string): boolean {
  const { next, singles } = progressOf(topic);
  return (
    Number(offset) < Number(next[partition] ?? 0) || singles.includes(`${partition}/${offset}`)
  );
}

async function read(topic: Topic, partition: number, from: number, limit: number) {
  const offsets = { [partition]: from };
  const request = { topic: topic.name, partitions: [partition], offsets, limit, replay: true };
  const { replays, next } = await call("Read", request);
  return { replays, next: Number(next[partition]) };
}

/** Neighbours that go to the same partition are stored together, or not at all. */
function runsOf(replays: Replay[]): Replay[][] {
  const runs: Replay[][] = [];
  for (const replay of replays) {
    const last = runs.at(-1);
    if (last?.[0]?.topic === replay.topic && last[0].partition === replay.partition)
      last.push(replay);
    else runs.push([replay]);
  }
  return runs;
}

async function send(run: Replay[], tally: Tally): Promise<void> {
  const { topic, partition } = run[0] as Replay;
  if (!topic) return void (tally.impossible += run.length);
  await call("Produce", { topic, partition, records: run.map((r) => r.record), mustExist: true });
  tally.sent += run.length;
  tally.targets.add(topic);
}

export async function replayOne(topic: Topic, partition: number, offset: string): Promise<Tally> {
  const tally = noTally();
  const [replay] = (await read(topic, partition, Number(offset), 1)).replays;
  if (replay?.record.offset !== offset) return { ...tally, impossible: 1 };
  await send([replay], tally);
  const { next, singles } = progressOf(topic);
  if (tally.sent) saveProgress(topic, { next, singles: [...singles, idOf(replay)] });
  return tally;
}

/**
 * All that were there at the start and are not replayed yet, those of a partition in their order.
 * It counts in `tally`, and calls `tell` with the share that is done. An abort ends it after the
 * write that is under way, so that the progress is exact.
 */
export async function replayAll(
  topic: Topic,
  tally: Tally,
  tell: (share: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const { starts, ends } = await call("Read", {
    topic: topic.name,
    start: { edge: "EDGE_NEWEST" },
  });
  const placeOf = (p: number, { next } = progressOf(topic)) =>
    Math.max(Number(starts[p]), Number(next[p] ?? 0));
  const partitions = Object.keys(ends).map(Number);
  const left = (progress = progressOf(topic)) =>
    partitions.reduce((n, p) => n + Math.max(0, Number(ends[p]) - placeOf(p, progress)), 0);
  const all = left();
  const advance = (p: number, to: number) => {
    const { next, singles } = progressOf(topic);
    saveProgress(topic, { next: { ...next, [p]: `${Math.max(to, placeOf(p))}` }, singles });
    tell(1 - left() / all);
  };
  for (const p of partitions)
    while (placeOf(p) < Number(ends[p]) && !signal.aborted) {
      const { replays, next } = await read(topic, p, placeOf(p), PAGE_LETTERS);
      const singles = new Set(progressOf(topic).singles);
      const due = replays.filter(
        (r) => Number(r.record.offset) < Number(ends[p]) && !singles.has(idOf(r)),
      );
      for (const run of runsOf(due)) {
        if (signal.aborted) return;
        await send(run, tally);
        advance(p, Number(run.at(-1)?.record.offset) + 1);
      }
      advance(p, Math.min(next, Number(ends[p])));
    }
}
