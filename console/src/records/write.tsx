// Writes a record by hand, or one that is there again, edited.
import { useMemo, useState } from "preact/hooks";
import { call, mistake } from "../api/call";
import type { StoredRecord } from "../api/types";
import { Action, Choice, Field, Lines, type Values } from "../ui/action";
import { size } from "../ui/format";
import { base64Of, bytesOf } from "./bytes";
import {
  encoded,
  type Encoding,
  encodingFor,
  ENCODINGS,
  headerLine,
  headersOf,
  typedAs,
} from "./encode";

/** Tells the list of records to read again. */
export const written = new EventTarget();

type Part = "key" | "value";
type Way = Encoding | "file" | "null" | "same";

const LABELS = { key: "Key", value: "Value" };
const NULLS = { key: "null", value: "null, which deletes the key from a compacted topic" };

const isTyped = (way: string): way is Encoding => way in ENCODINGS;

function PartFields({ part, record }: { part: Part; record?: StoredRecord }) {
  const base64 = record?.[part];
  const old = useMemo(() => (base64 === undefined ? undefined : bytesOf(base64)), [base64]);
  const first = (): Way => {
    if (!old) return record && part === "value" ? "null" : "text";
    return old.length ? (encodingFor(old) ?? "same") : "same";
  };
  const [way, setWay] = useState(first);
  const [edited, setEdited] = useState<string>();
  // Until something is typed, the field has the old bytes, in those ways that can show them.
  const shown = (as: Encoding) => edited ?? (old?.length ? typedAs(old, as) : "");
  const ways = Object.entries(ENCODINGS).map(([as, name]) => [
    as,
    shown(as as Encoding) === undefined ? `${name}, typed anew` : name,
  ]);
  return (
    <>
      <Choice
        label={`Write the ${part} as`}
        name={`${part}Way`}
        value={way}
        options={{
          ...(old && { same: `it is: ${size(old.length)}` }),
          ...Object.fromEntries(ways),
          file: "the bytes of a file",
          null: NULLS[part],
        }}
        onChange={(event) => setWay(event.currentTarget.value as Way)}
      />
      {way === "file" && <Field label={LABELS[part]} name={part} type="file" required />}
      {isTyped(way) && (
        <Lines
          label={LABELS[part]}
          name={part}
          rows={part === "key" ? 1 : 6}
          placeholder={part === "key" && way === "text" ? "none" : ""}
          value={shown(way) ?? ""}
          onInput={(event) => setEdited(event.currentTarget.value)}
        />
      )}
    </>
  );
}

async function partOf(values: Values, part: Part, record?: StoredRecord) {
  const [way = "", typed = ""] = [values[`${part}Way`], values[part]];
  if (way === "same") return record?.[part];
  if (way === "file") {
    const bytes = await (typed as unknown as File).arrayBuffer().catch(() => {
      throw mistake(`The file for the ${part} cannot be read.`);
    });
    return base64Of(new Uint8Array(bytes));
  }
  const isNone = part === "key" && way === "text" && !typed;
  return isTyped(way) && !isNone ? base64Of(encoded(typed, way)) : undefined;
}

function Fields({ record }: { record?: StoredRecord }) {
  const headers = useMemo(() => record?.headers.map(headerLine).join("\n"), [record]);
  return (
    <>
      {record && <p>This adds a record with the present time. The old one stays.</p>}
      <PartFields part="key" record={record} />
      <PartFields part="value" record={record} />
      <Lines
        label="Headers, one on each line"
        name="headers"
        placeholder={"name=text\nname:hex=00 ff\nname:null="}
        defaultValue={headers}
      />
      <Field
        label="Partition"
        name="partition"
        type="number"
        min={0}
        placeholder={record ? `${record.partition}, unless you change the key` : "by the key"}
      />
    </>
  );
}

export function WriteRecord({ topic, record }: { topic: string; record?: StoredRecord }) {
  const write = async (values: Values) => {
    const key = await partOf(values, "key", record);
    const value = await partOf(values, "value", record);
    const headers = headersOf(values.headers ?? "", record?.headers);
    const same = key === record?.key ? record?.partition : undefined;
    const { partitions, offsets } = await call("Produce", {
      topic,
      records: [{ key, value, headers }],
      partition: values.partition ? Number(values.partition) : same,
    });
    written.dispatchEvent(new Event("record"));
    return `Written to partition ${partitions[0]} at offset ${offsets[0]}.`;
  };
  return (
    <Action
      label={record ? "Edit and write again" : "Write a record"}
      needs="topic:write"
      submit="Write"
      primary={!record}
      run={write}
    >
      <Fields record={record} />
    </Action>
  );
}
