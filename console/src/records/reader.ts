// Reads a stretch of a topic's partitions, and more of it on request, or follows them.
import { useEffect, useRef, useState } from "preact/hooks";
import { call, type Failure, failureOf, stream } from "../api/call";
import type { ByPartition, StoredRecord } from "../api/types";

const EACH_MAX = 100;
const ROUND_RECORDS = 2000;
const ROUND_BYTES = 32e6;
export const LIVE_MAX = 2000;
const LIVE_BYTES = 64e6;
const PAINT_MS = 100;
const RECONNECT_MS = 1000;

export interface Wish {
  topic: string;
  partitions: number[];
  direction: "back" | "forth" | "live";
  /** With "forth": the Start of the API, and offsets that count before it. */
  start?: object;
  offsets?: ByPartition;
}

export interface Reading {
  state: "reading" | "done" | "live" | "reconnecting";
  records: StoredRecord[];
  hasMore: boolean;
  /** The records were so large that some of the stretch were left out. */
  isCut: boolean;
  failure?: Failure;
}

const nothing = (): Reading => ({ state: "reading", records: [], hasMore: false, isCut: false });

const weightOf = ({ key = "", value = "" }: StoredRecord) => key.length + value.length;

const mapped = (offsets: ByPartition, change: (offset: number, partition: string) => number) =>
  Object.fromEntries(Object.entries(offsets).map(([p, at]) => [p, `${change(Number(at), p)}`]));

const behind = (offsets: ByPartition, bounds: ByPartition) =>
  Object.keys(offsets).filter((p) => Number(offsets[p]) < Number(bounds[p]));

/** How many records of each partition one round reads. */
export const eachOf = (partitions: number) =>
  Math.max(1, Math.min(EACH_MAX, Math.floor(ROUND_RECORDS / partitions)));

class Reader {
  private reading = nothing();
  private readonly controller = new AbortController();
  /** Where the next round begins, or ends when it goes back. */
  private edge?: ByPartition;
  private starts: ByPartition = {};

  constructor(
    private readonly wish: Wish,
    private readonly show: (reading: Reading) => void,
  ) {}

  async more() {
    this.update({ state: "reading", failure: undefined });
    try {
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
    return call("Read", all, this.controller.signal);
  }

  private async forth() {
    const { start, offsets } = this.wish;
    const { records, next, ends } = await this.read({ start, offsets: this.edge ?? offsets });
    this.edge = next;
    return {
      records: this.reading.records.concat(records),
      hasMore: behind(next, ends).length > 0,
    };
  }

  // The broker reads only forwards, and cuts an answer by its size: the newest records come last.
  private async back() {
    if (!this.edge)
      ({ ends: this.edge, starts: this.starts } = await this.read({
        start: { edge: "EDGE_NEWEST" },
      }));
    const { edge, starts } = this;
    const each = eachOf(this.wish.partitions.length);
    const from = mapped(edge, (end, p) => Math.max(Number(starts[p]), end - each));
    const records = [...this.reading.records];
    const at = { ...from };
    let bytes = 0;
    for (let open; (open = behind(at, edge)).length && bytes < ROUND_BYTES;) {
      const offsets = Object.fromEntries(open.map((p) => [p, at[p]]));
      const page = await this.read({ partitions: open.map(Number), offsets });
      if (open.every((p) => page.next[p] === at[p])) break;
      for (const record of page.records) {
        bytes += weightOf(record);
        if (Number(record.offset) < Number(edge[record.partition])) records.push(record);
      }
      Object.assign(at, page.next);
    }
    this.edge = from;
    const isCut = this.reading.isCut || behind(at, edge).length > 0;
    return { records, isCut, hasMore: behind(starts, from).length > 0 };
  }

  private async live() {
    const { signal } = this.controller;
    const { topic, partitions } = this.wish;
    const start = { last: Math.ceil(eachOf(partitions.length) / 10) };
    const offsets: ByPartition = {};
    const kept: StoredRecord[] = [];
    let [bytes, timer] = [0, 0];
    const paint = () => {
      timer = 0;
      this.update({ records: [...kept].reverse() });
    };
    while (!signal.aborted) {
      try {
        for await (const news of stream("Consume", { topic, partitions, start, offsets }, signal)) {
          Object.assign(offsets, news.next);
          for (const record of news.records) {
            kept.push(record);
            bytes += weightOf(record);
            while (kept.length > LIVE_MAX || (bytes > LIVE_BYTES && kept.length > 1))
              bytes -= weightOf(kept.shift() as StoredRecord);
          }
          if (this.reading.state !== "live") this.update({ state: "live" });
          timer ||= window.setTimeout(paint, PAINT_MS);
        }
      } catch (error) {
        if (failureOf(error).code !== "unavailable") throw error;
      }
      this.update({ state: "reconnecting" });
      await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
    }
    return {};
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
