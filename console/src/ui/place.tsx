// Fields for a place in a topic's partitions, as trimming and resetting ask for it.
import { useState } from "preact/hooks";
import { Choice, Field, type Values } from "./action";
import { TIME_FIELD } from "./format";

export function PlaceFields({ label, kinds }: { label: string; kinds: Record<string, string> }) {
  const [kind, setKind] = useState(Object.keys(kinds)[0]);
  return (
    <>
      <Choice
        label={label}
        name="kind"
        options={kinds}
        onChange={(event) => setKind(event.currentTarget.value)}
      />
      {kind === "offset" && <Field label="Offset" name="offset" type="number" min={0} required />}
      {kind === "time" && <Field label="Local time" name="time" {...TIME_FIELD} required />}
      <Field label="Partition" name="partition" type="number" min={0} placeholder="all" />
    </>
  );
}

export function placeOf({ kind = "", offset, time = "" }: Values) {
  if (kind === "offset") return { offset };
  return kind === "time" ? { timeMs: Date.parse(time) } : { edge: `EDGE_${kind.toUpperCase()}` };
}

export const partitionsOf = ({ partition }: Values) => (partition ? [Number(partition)] : []);
