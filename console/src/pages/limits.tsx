// The limits on the topics of each prefix. The broker reads and checks what is typed.
import { call, mistake } from "../api/call";
import type { PrefixLimits } from "../api/types";
import { Action, Field, type Values } from "../ui/action";
import { size, UNKNOWN } from "../ui/format";
import { Badge } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { amountOf, exactly, type Scale, SIZE, TIME } from "../ui/units";

interface Kind {
  key: string;
  label: string;
  scale?: Scale;
}

const KINDS: Kind[] = [
  { key: "partitions", label: "Most partitions" },
  { key: "bytes", label: "Most stored", scale: { ...SIZE, example: "500 MB or 10 GiB" } },
  { key: "retention", label: "Longest retention", scale: { ...TIME, example: "12 h or 7 d" } },
  { key: "replicas", label: "Fewest replicas" },
  { key: "min-isr", label: "Lowest minimum ISR" },
];

const limitText = ({ key, scale }: Kind, row?: PrefixLimits) => {
  const value = row?.limits[key] ?? "";
  return scale ? exactly(value, scale) : value;
};

const LimitFields = ({ row }: { row?: PrefixLimits }) => (
  <>
    {KINDS.map((kind) => (
      <Field
        key={kind.key}
        label={kind.label}
        name={kind.key}
        defaultValue={limitText(kind, row)}
        placeholder={kind.scale ? `no limit; or ${kind.scale.example}` : "no limit"}
      />
    ))}
    {row && <p>To remove a limit, empty its field.</p>}
  </>
);

async function save(prefix: string, changed: Values) {
  const limits = KINDS.filter(({ key }) => key in changed).map(({ key, scale }) => {
    const text = changed[key]?.trim() ?? "";
    return [key, scale ? amountOf(text, scale) : text];
  });
  if (!limits.length) throw mistake("Give or change at least one limit.");
  await call("SetLimits", { prefix, limits: Object.fromEntries(limits), keepOthers: true });
  return `Saved the limits of ${prefix}.`;
}

const AddLimits = () => (
  <Action
    label="Add limits"
    needs="cluster:alter-configs"
    submit="Add"
    primary
    run={({ prefix = "" }, { changed }) => save(prefix.trim(), changed)}
  >
    <Field label="Prefix" name="prefix" placeholder="shop.*" required />
    <LimitFields />
  </Action>
);

const ChangeLimits = ({ row }: { row: PrefixLimits }) => (
  <Action
    label={`Change the limits of ${row.prefix}`}
    needs="cluster:alter-configs"
    text="Change"
    submit="Save"
    run={(_, { changed }) => save(row.prefix, changed)}
  >
    <LimitFields row={row} />
  </Action>
);

const COLUMNS: Column<PrefixLimits>[] = [
  {
    name: "Prefix",
    key: (row) => row.prefix,
    cell: (row) => (
      <>
        {row.prefix} {row.full && <Badge tone="bad">writes rejected</Badge>}
      </>
    ),
  },
  {
    name: "Partitions",
    class: "number",
    width: 110,
    key: (row) => Number(row.partitions),
    cell: (row) => row.partitions,
  },
  {
    name: "Stored",
    class: "number",
    width: 110,
    key: (row) => Number(row.bytes ?? 0),
    cell: (row) => (row.bytes === undefined ? UNKNOWN : size(Number(row.bytes))),
  },
  {
    name: "Limits",
    cell: (row) =>
      KINDS.filter(({ key }) => key in row.limits)
        .map((kind) => `${kind.label} ${limitText(kind, row)}`)
        .join(", "),
  },
  { name: "Actions", class: "actions", width: 90, cell: (row) => <ChangeLimits row={row} /> },
];

export const Limits = ({ prefixes }: { prefixes: PrefixLimits[] }) => (
  <>
    <div class="tools">
      <Filter label="Filter prefixes" />
      <AddLimits />
    </div>
    <Table
      label="Limits"
      columns={COLUMNS}
      rows={useFiltered(prefixes, (row) => row.prefix)}
      idOf={(row) => row.prefix}
      empty={prefixes.length ? "No prefix has such a name." : "No prefix has limits."}
    />
  </>
);
