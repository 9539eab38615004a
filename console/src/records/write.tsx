// Writes a record by hand, or one that is there again, edited.
import { createContext } from "preact";
import { useContext, useMemo, useState } from "preact/hooks";
import { call, mistake } from "../api/call";
import type { StoredRecord, TopicDetail } from "../api/types";
import { Action, Choice, Field, Lines, type Values } from "../ui/action";
import { indented, readableJson, size } from "../ui/format";
import { base64Of, bytesOf } from "./bytes";
import { guessFormat } from "./decode";
import {
  EDITED_CHARACTERS_MAX,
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

/** The topic's page provides it, for the schemas. */
export const TopicContext = createContext<TopicDetail | undefined>(undefined);

type Part = "key" | "value";
type Way = Encoding | "schema" | "file" | "null" | "same";

const LABELS = { key: "Key", value: "Value" };
const NULLS = { key: "null", value: "null, which deletes the key from a compacted topic" };

const isTyped = (way: string): way is Encoding => way in ENCODINGS;

/** The decoded key or value as the form shows it; undefined if there is none, or it is too long. */
function editableJson(part: Part, record?: StoredRecord): string | undefined {
  const json = record?.[`${part}Json`];
  if (!json || json.length > EDITED_CHARACTERS_MAX) return undefined;
  return readableJson(indented(json) ?? json);
}

function PartFields({ part, record }: { part: Part; record?: StoredRecord }) {
  const base64 = record?.[part];
  const old = useMemo(() => (base64 === undefined ? undefined : bytesOf(base64)), [base64]);
  const json = useMemo(() => editableJson(part, record), [part, record]);
  const latestId = useContext(TopicContext)?.[`${part}SchemaId`];
  const schemaId = record?.[`${part}Json`] ? record[`${part}SchemaId`] : latestId;
  const hasSchema = schemaId !== undefined;
  const first = (): Way => {
    if (!old) return record && part === "value" ? "null" : hasSchema ? "schema" : "text";
    if (record?.[`${part}Json`]) return json && hasSchema ? "schema" : "same";
    if (hasSchema && part === "value" && guessFormat(old) === "json") return "schema";
    return old.length ? (encodingFor(old) ?? "same") : "same";
  };
  const [way, setWay] = useState(first);
  const [edited, setEdited] = useState<string>();
  // Until something is typed, the field has the old bytes, in those ways that can show them.
  const shown = (as: Encoding) => edited ?? (old?.length ? typedAs(old, as) : "");
  const ways = Object.entries(ENCODINGS).map(([as, name]) => [
    as,
    shown(as as Encoding) === undefined ? `${name}, retyped` : name,
  ]);
  return (
    <>
      <Choice
        label={`Write the ${part} as`}
        name={`${part}Way`}
        value={way}
        options={{
          ...(old && { same: `it is: ${size(old.length)}` }),
          ...(hasSchema && { schema: `JSON, encoded by schema ${schemaId}` }),
          ...Object.fromEntries(ways),
          file: "the bytes of a file",
          null: NULLS[part],
        }}
        onChange={(event) => setWay(event.currentTarget.value as Way)}
      />
      {way === "file" && <Field label={LABELS[part]} name={part} type="file" required />}
      {hasSchema && (isTyped(way) || way === "file") && (
        <p role="note">These bytes are not encoded by the schema, so consumers may fail on them.</p>
      )}
      {(isTyped(way) || way === "schema") && (
        <Lines
          label={LABELS[part]}
          name={part}
          rows={part === "value" ? 6 : way === "schema" ? 3 : 1}
          placeholder={part === "key" && (way === "text" || way === "schema") ? "none" : ""}
          value={(way === "schema" ? (edited ?? json ?? shown("text")) : shown(way)) ?? ""}
          onInput={(event) => setEdited(event.currentTarget.value)}
        />
      )}
    </>
  );
}

async function bytesFrom(values: Values, part: Part, record?: StoredRecord) {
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

/** The members of the new record that give its key or its value. */
async function partOf(
  values: Values,
  part: Part,
  record?: StoredRecord,
): Promise<Partial<StoredRecord>> {
  if (values[`${part}Way`] !== "schema") return { [part]: await bytesFrom(values, part, record) };
  const typed = (values[part] ?? "").replaceAll("\r\n", "\n");
  // Encoding it again could give other bytes, and so another key.
  if (typed === editableJson(part, record)) return { [part]: record?.[part] };
  if (!typed.trim() && part === "key") return {};
  if (!typed.trim()) throw mistake("Type the value as JSON, or write it as null.");
  const decoded = record?.[`${part}Json`] ? record : undefined;
  return {
    [`${part}Json`]: typed.trim(),
    [`${part}SchemaId`]: decoded?.[`${part}SchemaId`],
    [`${part}Message`]: decoded?.[`${part}Message`],
    [`${part}Original`]: decoded?.[part],
  };
}

function Fields({ record }: { record?: StoredRecord }) {
  const headers = useMemo(() => record?.headers.map(headerLine).join("\n"), [record]);
  return (
    <>
      {record && <p>This adds a record with the current time. The old one stays.</p>}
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
    const same = !key.keyJson && key.key === record?.key ? record?.partition : undefined;
    const { partitions, offsets } = await call("Produce", {
      topic,
      records: [{ ...key, ...value, headers }],
      partition: values.partition ? Number(values.partition) : same,
      mustExist: true,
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
