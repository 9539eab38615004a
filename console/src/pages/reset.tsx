// Moves a group's offsets. The first press shows what would change, the second does it.
import { useState } from "preact/hooks";
import { call } from "../api/call";
import type { Answers, GroupDetail } from "../api/types";
import { Action, Choice, type Values } from "../ui/action";
import { count, UNKNOWN } from "../ui/format";
import { partitionsOf, PlaceFields, placeOf } from "../ui/place";
import { type Column, Table } from "../ui/table";

const KINDS = {
  oldest: "the oldest record",
  newest: "the end",
  time: "a time",
  offset: "an offset",
};

function Preview({ plan: { before, after } }: { plan: Answers["ResetOffsets"] }) {
  const effect = (partition: string) => {
    const step = Number(after[partition]) - Number(before[partition]);
    if (Number.isNaN(step)) return "begins here";
    return step ? `${step > 0 ? "skips" : "repeats"} ${count(Math.abs(step))}` : "none";
  };
  const columns: Column<string>[] = [
    { name: "Partition", cell: (partition) => partition },
    { name: "Now", class: "number", cell: (partition) => before[partition] ?? UNKNOWN },
    { name: "Then", class: "number", cell: (partition) => after[partition] },
    { name: "Effect", class: "number", width: 130, cell: effect },
  ];
  return <Table label="Preview" columns={columns} rows={Object.keys(after)} idOf={String} />;
}

export function ResetOffsets({ detail: { group, members } }: { detail: GroupDetail }) {
  const [preview, setPreview] = useState<{ of: string; plan: Answers["ResetOffsets"] }>();
  const run = async (values: Values) => {
    // The form may have changed while its preview was on the way.
    const dryRun = preview?.of !== JSON.stringify(values);
    const plan = await call("ResetOffsets", {
      group: group.name,
      topic: values.topic,
      partitions: partitionsOf(values),
      to: placeOf(values),
      dryRun,
    });
    setPreview({ of: JSON.stringify(values), plan });
    return dryRun ? undefined : `Moved ${group.name} in ${values.topic}.`;
  };
  return (
    <Action
      label="Reset offsets"
      needs="group:read"
      submit={preview ? "Reset" : "Preview"}
      run={run}
      live
      onOpen={() => setPreview(undefined)}
      onEdit={() => setPreview(undefined)}
    >
      {members.length > 0 && <p>The group has members. Stop them before you reset it.</p>}
      <Choice label="Topic" name="topic" options={group.topics} />
      <PlaceFields label="Move to" kinds={KINDS} />
      {preview && <Preview plan={preview.plan} />}
    </Action>
  );
}
