// The Records tab: where to read or what to search for, the list, and the open record.
import { useEffect, useMemo, useState } from "preact/hooks";
import { type Address, amend, Link, useAddress, visit } from "../address";
import type { Partition, StoredRecord, TopicDetail } from "../api/types";
import { split } from "../search/query";
import { useResults } from "../search/results";
import { withLocalZone } from "../search/zone";
import { count, counted, formatTime, readableJson, TIME_FIELD } from "../ui/format";
import { useHeld } from "../ui/hold";
import { Caveat, Problems } from "../ui/page";
import { type Format, previewOf } from "./decode";
import { FORMAT_KEYS, RecordDetail } from "./detail";
import { base64KeyOf, KeySample } from "./keys";
import { ReplayAll } from "./letters";
import { type Item, RecordList } from "./list";
import { LIVE_MAX, useFollowing } from "./live";
import { eachOf, useReading, type Wish } from "./reader";
import { written } from "./write";

const FOUND_MAX = 1000;
const LIST = ".split .table";
const FROM = {
  "": "Newest",
  oldest: "Oldest",
  offset: "From an offset",
  time: "From a time",
  live: "Live",
};

interface ListProps {
  detail: TopicDetail;
  /** Those that are chosen and have a leader. */
  partitions: Partition[];
  keys: Keys;
}

interface Keys {
  sample: KeySample;
  /** Passes their format on to the open record. */
  tell: (format?: Format) => void;
}

function useKeyFormat({ sample, tell }: Keys, keys: (string | undefined)[]): string | undefined {
  const guess = sample.add(keys);
  useEffect(() => tell(guess), [guess]);
  return useAddress()[FORMAT_KEYS.key] || guess;
}

function Tools({ partitions, again }: { partitions: Partition[]; again: () => void }) {
  const address = useAddress();
  const { from = "", start = "", partition = "", q = "" } = address;
  const go = (change: Address) => visit({ ...address, record: "", ...change });
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const typed = `${form.get("start") ?? start}`;
    const time = from === "time" && form.has("start") && `${Date.parse(typed) || ""}`;
    go({ q: withLocalZone(`${form.get("q")}`), start: time || typed });
    again();
  };
  return (
    <form class="tools" onSubmit={submit}>
      <select
        aria-label="Start"
        value={q && from !== "live" ? "" : from}
        onChange={(event) => go({ from: event.currentTarget.value, start: "" })}
      >
        {Object.entries(FROM).map(([value, text]) => (
          <option value={value} disabled={!!q && !!value && value !== "live"}>
            {text}
          </option>
        ))}
      </select>
      {!q && from === "offset" && (
        <input
          key={start}
          name="start"
          aria-label="Offset"
          type="number"
          min={0}
          placeholder="0"
          defaultValue={start}
        />
      )}
      {!q && from === "time" && (
        <input
          key={start}
          name="start"
          aria-label="Local time"
          {...TIME_FIELD}
          defaultValue={start && formatTime(Number(start)).slice(0, 19)}
        />
      )}
      {partitions.length > 1 && (
        <input
          aria-label="Partition"
          type="number"
          min={0}
          max={partitions.length - 1}
          placeholder="All partitions"
          value={partition}
          onInput={(event) => amend({ partition: event.currentTarget.value })}
        />
      )}
      <input
        key={`q${q}`}
        id="query"
        name="q"
        type="search"
        aria-label="Search in this topic"
        placeholder='Search in this topic: word, "a phrase", field:value'
        spellcheck={false}
        defaultValue={q}
      />
      <button>Show</button>
    </form>
  );
}

/** A partition that lacks the wanted offset begins at the nearest one. */
function wishOf(topic: string, partitions: Partition[], { from, start = "0" }: Address): Wish {
  const all = { topic, partitions: partitions.map(({ index }) => index) };
  if (from === "oldest") return { ...all, direction: "forth" };
  if (from === "time") return { ...all, direction: "forth", start: { timeMs: start } };
  if (from !== "offset") return { ...all, direction: "back" };
  const nearest = (p: Partition) =>
    Math.min(Math.max(Number(start), Number(p.start ?? 0)), Number(p.end ?? start));
  const offsets = Object.fromEntries(partitions.map((p) => [p.index, `${nearest(p)}`]));
  return { ...all, direction: "forth", offsets };
}

/** A format that was chosen counts before the schema, and one that was guessed behind it. */
const shownOf = (
  base64?: string,
  json?: string,
  chosen?: string,
  guessed?: string,
): string | undefined =>
  json && !chosen ? readableJson(json) : base64 && previewOf(base64, chosen || guessed);

const itemOf = (record: StoredRecord, address: Address, keyAs?: string): Item => ({
  partition: record.partition,
  offset: Number(record.offset),
  timeMs: Number(record.timeMs),
  key: () => shownOf(record.key, record.keyJson, address[FORMAT_KEYS.key], keyAs),
  value: () => shownOf(record.value, record.valueJson, address[FORMAT_KEYS.value]),
  reason: record.deadLetter?.reason,
});

/** One partition stays in its own order; several are merged by time. */
function itemsOf(
  records: StoredRecord[],
  { direction, partitions }: Wish,
  address: Address,
  keyAs?: string,
) {
  const items = records.map((record) => itemOf(record, address, keyAs));
  const sign = direction === "back" ? -1 : 1;
  const byTime = (a: Item, b: Item) => (partitions.length > 1 ? a.timeMs - b.timeMs : 0);
  return items.sort((a, b) => sign * (byTime(a, b) || a.offset - b.offset));
}

/** Without those that were trimmed since they were read. */
function useStored<T extends { partition: number; offset: string | number }>(
  all: T[],
  { partitions }: TopicDetail,
): T[] {
  return useMemo(
    () => all.filter((one) => Number(one.offset) >= Number(partitions[one.partition]?.start ?? 0)),
    [all, partitions.map(({ start }) => start).join()],
  );
}

function Caveats({ records, heldBack = 0 }: { records: StoredRecord[]; heldBack?: number }) {
  const held = `an open transaction holds back ${counted(heldBack, "newer record")}`;
  const undecoded = records.filter(({ decodeError }) => decodeError).length;
  const asBytes = `${counted(undecoded, "record")} did not decode: open one to see why`;
  return (
    <>
      <Caveat text={heldBack > 0 ? held : undefined} />
      <Caveat text={undecoded > 0 ? asBytes : undefined} />
    </>
  );
}

const Letters = ({
  detail: { topic },
  records,
}: {
  detail: TopicDetail;
  records: StoredRecord[];
}) =>
  topic.deadLetters || records.some(({ deadLetter }) => deadLetter) ? (
    <ReplayAll topic={topic} />
  ) : null;

function Stretch({ detail, partitions, run, keys }: ListProps & { run: number }) {
  const address = useAddress();
  // The ends move with every answer about the topic, which must not start the reading again.
  const chosen = partitions.map(({ index }) => index).join();
  const wish = useMemo(
    () => wishOf(detail.topic.name, partitions, address),
    [address.from, address.start, chosen, run],
  );
  const { state, failure, isCut, hasMore, heldBack, more, ...reading } = useReading(wish, run);
  const records = useStored(reading.records, detail);
  const keyAs = useKeyFormat(
    keys,
    records.map(({ key }) => key),
  );
  const items = useMemo(() => itemsOf(records, wish, address, keyAs), [records, address, keyAs]);
  const cut = "These records are large, and some partitions are left out. Choose one to see it.";
  const each = `, up to ${eachOf(partitions.length)} at a time from each partition`;
  const shown = counted(records.length, "record") + (hasMore && partitions.length > 1 ? each : "");
  return (
    <>
      <Problems problems={failure ? [failure.message] : isCut ? [cut] : []} />
      <Caveats records={records} heldBack={heldBack} />
      <div class="tools">
        <span role="status" class="dim" aria-live="polite">
          {state === "reading" ? "Reading…" : shown}
        </span>
        <Letters detail={detail} records={records} />
        {hasMore && (
          <button onClick={() => state === "done" && more()}>
            {wish.direction === "back" ? "Older" : "Newer"}
          </button>
        )}
      </div>
      <RecordList
        items={items}
        empty={state === "reading" || failure ? "" : "No records are here."}
      />
    </>
  );
}

function Live({ detail, partitions, keys }: ListProps) {
  const address = useAddress();
  const indexes = partitions.map(({ index }) => index);
  const following = useFollowing(detail.topic.name, indexes, detail.partitions.length);
  const { state, gaps, heldBack, failure } = following;
  const records = useStored(following.records, detail);
  const { held, control } = useHeld(records, state === "live" || state === "reconnecting", LIST);
  const keyAs = useKeyFormat(
    keys,
    held.map(({ key }) => key),
  );
  const items = useMemo(() => held.map((r) => itemOf(r, address, keyAs)), [held, address, keyAs]);
  const shown = counted(records.length, "record");
  const summary = {
    reading: "Reading…",
    live: records.length < LIVE_MAX ? `Live, ${shown}` : `Live, the last ${shown}`,
    reconnecting: "Reconnecting…",
    done: shown,
  }[state];
  return (
    <>
      <Problems problems={failure ? [failure.message] : []} />
      <Caveats records={records} heldBack={heldBack} />
      <Caveat text={gaps.join(" ")} />
      <div class="tools">
        <span role="status" class="dim" aria-live={state === "live" ? "off" : "polite"}>
          {summary}
        </span>
        {control}
      </div>
      <RecordList items={items} empty={state === "live" && "No records are here."} />
    </>
  );
}

function Found({ detail, run, keys }: Omit<ListProps, "partitions"> & { run: number }) {
  const topic = detail.topic.name;
  const { q = "", partition, from } = useAddress();
  // Words are looked for in the bytes of a key, which do not spell a binary number.
  const meant = /^\d+$/.test(q.trim()) ? `${q} OR _key:=${q.trim()}` : q;
  const [filters, pipes] = split(meant);
  // A filter on the partition also keeps out the lines that routes have stored in other topics.
  const place = partition
    ? `_partition:>=${partition} _partition:<=${partition}`
    : "_partition:>=0";
  const query = `(${filters}) ${place} ${pipes}`;
  const { groups, state, error, cost, warning, ...results } = useResults(
    { query, topic, limit: `${FOUND_MAX}`, ...(from === "live" && { follow: "1" }) },
    run,
  );
  const all = useStored(results.rows, detail);
  const { held: rows, control } = useHeld(all, state === "live" || state === "reconnecting", LIST);
  const exactKeys = rows.map(base64KeyOf);
  const keyAs = useKeyFormat(keys, exactKeys);
  const items = rows.map(({ partition, offset, time, line, fields }, i) => ({
    partition,
    offset,
    timeMs: Date.parse(time),
    key: () => exactKeys[i] && previewOf(exactKeys[i], keyAs),
    value: () =>
      line === undefined
        ? JSON.stringify(fields)
        : /^\s*[{[]/.test(line)
          ? readableJson(line)
          : line,
  }));
  const found = `${rows.length < FOUND_MAX ? "" : "The newest "}${count(rows.length)} found`;
  const took = `${found} in ${Math.ceil((cost?.elapsed_us ?? 0) / 1000)} ms`;
  const summary = {
    running: "Searching…",
    done: took,
    live: `Live, ${count(all.length)} found`,
    reconnecting: "Reconnecting…",
    stopped: "",
    failed: "",
  }[state];
  const none = groups.length ? "This query aggregates: open it in Search." : "No records match.";
  return (
    <>
      <Problems problems={state === "failed" ? [error ?? ""] : []} />
      <Caveat text={warning} />
      {detail.settings.some(({ name, value }) => name === "rollway.routes" && value) && (
        <Caveat text='Routes store some lines in other topics. "Open in Search" finds those too.' />
      )}
      <div class="tools">
        <span role="status" class="dim" aria-live={state === "live" ? "off" : "polite"}>
          {summary}
        </span>
        {control}
        <Link
          to={{ page: "search", q: `topic:=${topic} (${filters}) ${pipes}`.trim(), range: "all" }}
        >
          Open in Search
        </Link>
      </div>
      <RecordList items={items} empty={(state === "done" || state === "live") && none} />
    </>
  );
}

export function Records({ detail }: { detail: TopicDetail }) {
  const { q, partition, record, from } = useAddress();
  const [run, setRun] = useState(0);
  const [keyFormat, tell] = useState<Format>();
  const keys = useMemo(() => ({ sample: new KeySample(), tell }), [detail.topic.id]);
  const again = () => setRun((n) => n + 1);
  useEffect(() => {
    if (from === "live") return;
    written.addEventListener("record", again);
    return () => written.removeEventListener("record", again);
  }, [from]);
  const wanted = detail.partitions.filter(({ index }) => !partition || `${index}` === partition);
  const led = wanted.filter(({ leader }) => leader !== undefined);
  const left = `Left out: ${counted(wanted.length - led.length, "partition")} without a leader.`;
  const list = () => {
    const common = { detail, keys, partitions: led };
    if (q) return <Found {...common} run={run} />;
    if (from === "live") return <Live key={`${detail.topic.id} ${partition} ${run}`} {...common} />;
    return led.length > 0 && <Stretch key={detail.topic.id} {...common} run={run} />;
  };
  return (
    <>
      <Tools partitions={detail.partitions} again={again} />
      <div class="split">
        <div>
          {!wanted.length && <Problems problems={[`There is no partition ${partition}.`]} />}
          {!q && led.length < wanted.length && <Problems problems={[left]} />}
          {wanted.length > 0 && list()}
        </div>
        {record && <RecordDetail detail={detail} id={record} keyFormat={keyFormat} />}
      </div>
    </>
  );
}
