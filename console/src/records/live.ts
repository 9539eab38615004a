// Follows a topic's partitions. It polls, because a browser has six connections for all of its
// tabs, and a stream would keep one of them.
import { useEffect, useMemo, useState } from "preact/hooks";
import { call, type Failure, failureOf } from "../api/call";
import type { Answers, ByPartition, StoredRecord } from "../api/types";
import { weightOf } from "./newest";
import { boundsOf, eachOf, notBefore } from "./reader";

export const LIVE_MAX = 2000;
const LIVE_BYTES = 64e6;
const GAPS_MAX = 3;
const PAUSE_MS = 300;
const BOUNDS_MS = 5000;

export interface Following {
  state: "reading" | "live" | "reconnecting" | "done";
  /** The newest first. */
  records: StoredRecord[];
  /** Sentences about the last offsets that were passed over. */
  gaps: string[];
  heldBack?: number;
  failure?: Failure;
}

const nothing = (): Following => ({ state: "reading", records: [], gaps: [] });

/** It outlasts changes of the partitions that can be read, and continues in each where it was. */
class Follower {
  private now = nothing();
  private next: ByPartition = {};
  private boundsDueAt = 0;

  /** Partitions from `known` on are added later, so all of their records are new. */
  constructor(
    private readonly topic: string,
    private readonly known: number,
  ) {}

  async follow(partitions: number[], show: (now: Following) => void, signal: AbortSignal) {
    const read = (request: object) =>
      call("Read", { topic: this.topic, partitions, maxBytes: 8e6, ...request }, signal);
    for (const p of partitions) if (p >= this.known) this.next[p] ??= "0";
    while (!signal.aborted && this.now.state !== "done") {
      const before = this.now;
      try {
        if (partitions.length) await this.readRound(partitions, read);
        this.update({ state: partitions.length ? "live" : "reconnecting" });
      } catch (error) {
        if (!signal.aborted) this.fail(failureOf(error));
      }
      if (this.now !== before && !signal.aborted) show(this.now);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }

  private update(change: Partial<Following>): void {
    const differs = ([key, value]: [string, unknown]) => this.now[key as keyof Following] !== value;
    if (Object.entries(change).some(differs)) this.now = { ...this.now, ...change };
  }

  private fail(failure: Failure): void {
    this.boundsDueAt = 0;
    if (failure.code === "out_of_range") return; // the bounds tell what was deleted
    const passes = failure.code === "unavailable" || failure.code === "deadline_exceeded";
    this.update(passes ? { state: "reconnecting" } : { state: "done", failure });
  }

  private async readRound(
    partitions: number[],
    read: (request: object) => Promise<Answers["Read"]>,
  ) {
    if (Date.now() >= this.boundsDueAt) {
      const { starts, ends, heldBack } = await boundsOf(read);
      this.boundsDueAt = Date.now() + BOUNDS_MS;
      this.update({ heldBack });
      this.skip(notBefore(starts, this.next), "were deleted before they were read");
      for (const p of partitions)
        if (Number(this.next[p]) > Number(ends[p])) this.rewind(p, ends[p] as string);
    }
    const { records, next, ends } = await read({
      start: { last: Math.ceil(eachOf(partitions.length) / 10) },
      offsets: Object.fromEntries(
        partitions.flatMap((p) => (this.next[p] ? [[p, this.next[p]]] : [])),
      ),
      limit: Math.ceil(LIVE_MAX / partitions.length),
      decode: true,
    });
    Object.assign(this.next, next);
    this.keep(records);
    const far = partitions.filter((p) => Number(ends[p]) - Number(next[p]) > LIVE_MAX);
    const nearer = far.map((p) => [p, `${Number(ends[p]) - eachOf(partitions.length)}`]);
    this.skip(Object.fromEntries(nearer), "were skipped to keep up");
  }

  private noteGap(sentence: string): void {
    this.update({ gaps: [...this.now.gaps, sentence].slice(-GAPS_MAX) });
  }

  private skip(to: ByPartition, why: string): void {
    for (const [p, offset] of Object.entries(to)) {
      if (offset === this.next[p]) continue;
      this.noteGap(`Offsets ${this.next[p]} to ${Number(offset) - 1} of partition ${p} ${why}.`);
      this.next[p] = offset;
    }
  }

  /** After an unclean election, a partition may end before what was read. */
  private rewind(p: number, end: string): void {
    this.noteGap(`Partition ${p} has lost its records from offset ${end} on.`);
    this.update({
      records: this.now.records.filter((r) => r.partition !== p || Number(r.offset) < Number(end)),
    });
    this.next[p] = end;
  }

  private keep(news: StoredRecord[]): void {
    if (!news.length) return;
    let bytes = 0;
    const fits = (record: StoredRecord, i: number) =>
      (bytes += weightOf(record)) <= LIVE_BYTES || i === 0;
    this.update({
      records: news.reverse().concat(this.now.records).slice(0, LIVE_MAX).filter(fits),
    });
  }
}

/** `partitions` are those that have a leader now, of `count` in the topic. */
export function useFollowing(topic: string, partitions: number[], count: number): Following {
  const [following, setFollowing] = useState(nothing);
  const follower = useMemo(() => new Follower(topic, count), [topic]);
  useEffect(() => {
    const controller = new AbortController();
    void follower.follow(partitions, setFollowing, controller.signal);
    return () => controller.abort();
  }, [follower, partitions.join()]);
  return following;
}
