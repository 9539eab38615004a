// Reads a stretch of a topic's partitions, and more of it on request.
import { useEffect, useRef, useState } from "preact/hooks";
import { call, type Failure, failureOf } from "../api/call";
import type { Answers, ByPartition, StoredRecord } from "../api/types";
import { newestOf } from "./newest";

const EACH_MAX = 100;
const ROUND_RECORDS = 2000;
const NEWEST = { edge: "EDGE_NEWEST" };

export interface Wish {
  topic: string;
  partitions: number[];
  direction: "back" | "forth";
  /** With "forth": the Start of the API, and offsets that count before it. */
  start?: object;
  offsets?: ByPartition;
}

export interface Reading {
  state: "reading" | "done";
  records: StoredRecord[];
  hasMore: boolean;
  /** The records were so large that some partitions were not reached. */
  isCut: boolean;
  heldBack?: number;
  failure?: Failure;
}

const nothing = (): Reading => ({ state: "reading", records: [], hasMore: false, isCut: false });

const behind = (offsets: ByPartition, bounds: ByPartition) =>
  Object.keys(offsets).filter((p) => Number(offsets[p]) < Number(bounds[p]));

/** How many records of each partition one round reads. */
export const eachOf = (partitions: number) =>
  Math.max(1, Math.min(EACH_MAX, Math.floor(ROUND_RECORDS / partitions)));

/** Offsets that were trimmed become the oldest that are left. */
export const notBefore = (starts: ByPartition, offsets: ByPartition): ByPartition => ({
  ...offsets,
  ...Object.fromEntries(behind(offsets, starts).map((p) => [p, starts[p] as string])),
});

/** `heldBack` is how many offsets cannot be read before an open transaction ends. */
export async function boundsOf(read: (request: object) => Promise<Answers["Read"]>) {
  // In this order, records that arrive between the two calls do not count.
  const { ends: all } = await read({ start: NEWEST, uncommitted: true });
  const { starts, ends } = await read({ start: NEWEST });
  const counts = behind(ends, all).map((p) => Number(all[p]) - Number(ends[p]));
  return { starts, ends, heldBack: counts.reduce((sum, n) => sum + n, 0) };
}

class Reader {
  private reading = nothing();
  private readonly controller = new AbortController();
  /** Where the next round begins, or ends when it goes back. */
  private edge?: ByPartition;
  private starts: ByPartition = {};
  /** As they were at first. */
  private ends?: ByPartition;

  constructor(
    private readonly wish: Wish,
    private readonly show: (reading: Reading) => void,
  ) {}

  async more() {
    this.update({ state: "reading", failure: undefined });
    try {
      const { starts, ends, heldBack } = await boundsOf((request) => this.read(request));
      [this.starts, this.ends] = [starts, this.ends ?? ends];
      this.update({ heldBack });
      this.update({ ...(await this[this.wish.direction]()), state: "done" });
    } catch (error) {
      this.update({ failure: failureOf(error), state: "done" });
    }
  }

  close() {
    this.controller.abort();
  }

  private update(change: Partial<Reading>) {
    this.reading = { ...this.reading, ...change };
    if (!this.controller.signal.aborted) this.show(this.reading);
  }

  private read(request: object) {
    const { topic, partitions } = this.wish;
    const all = { topic, partitions, limit: eachOf(partitions.length), maxBytes: 8e6, ...request };
    return call("Read", { ...all, decode: true }, this.controller.signal);
  }

  private async forth() {
    const { start, offsets } = this.wish;
    const from = notBefore(this.starts, this.edge ?? offsets ?? {});
    const { records, next, ends } = await this.read({ start, offsets: from });
    this.edge = next;
    return {
      records: this.reading.records.concat(records),
      hasMore: behind(next, ends).length > 0,
    };
  }

  private async back() {
    const { records, edges, isCut } = await newestOf(
      (offsets, limit) =>
        this.read({ partitions: Object.keys(offsets).map(Number), offsets, limit }),
      this.starts,
      this.edge ?? this.ends ?? {},
      eachOf(this.wish.partitions.length),
    );
    this.edge = edges;
    return {
      records: this.reading.records.concat(records),
      isCut: this.reading.isCut || isCut,
      hasMore: behind(this.starts, edges).length > 0,
    };
  }
}

/** Reads anew when `wish` or `run` change. */
export function useReading(wish: Wish, run: number) {
  const [reading, setReading] = useState(nothing);
  const reader = useRef<Reader | undefined>(undefined);
  useEffect(() => {
    const own = (reader.current = new Reader(wish, setReading));
    void own.more();
    return () => own.close();
  }, [JSON.stringify(wish), run]);
  return { ...reading, more: () => void reader.current?.more() };
}
