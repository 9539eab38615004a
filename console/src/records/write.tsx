// Writes a record by hand.
import { call } from "../api/call";
import { Action, Choice, Field, Lines, pairsOf, type Values } from "../ui/action";
import { base64Of } from "./bytes";

/** Tells the list of records to read again. */
export const written = new EventTarget();

const EMPTY = {
  empty: "an empty value",
  null: "null, which deletes the key from a compacted topic",
};

export function WriteRecord({ topic }: { topic: string }) {
  const write = async ({ key, value = "", empty, headers, partition }: Values) => {
    const record = {
      key: key ? base64Of(key) : undefined,
      value: !value && empty === "null" ? undefined : base64Of(value),
      headers: pairsOf(headers).map(([name, text]) => ({ name, value: base64Of(text) })),
    };
    const { partitions, offsets } = await call("Produce", {
      topic,
      records: [record],
      partition: partition ? Number(partition) : undefined,
    });
    written.dispatchEvent(new Event("record"));
    return `Written to partition ${partitions[0]} at offset ${offsets[0]}.`;
  };
  return (
    <Action label="Write a record" submit="Write" primary run={write}>
      <Field label="Key" name="key" placeholder="none" />
      <Lines label="Value" name="value" />
      <Choice label="Without text, write" name="empty" options={EMPTY} />
      <Lines label="Headers, one on each line" name="headers" placeholder="name=value" />
      <Field label="Partition" name="partition" type="number" min={0} placeholder="by the key" />
    </Action>
  );
}
