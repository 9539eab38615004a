// The limits on the rates of users, client ids and addresses.
import { useState } from "preact/hooks";
import { call, mistake } from "../api/call";
import type { Quota } from "../api/types";
import { Action, Choice, Field, type Submission, type Values } from "../ui/action";
import { printable, UNKNOWN } from "../ui/format";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { amountOf, exactly, SIZE } from "../ui/units";

const BYTES = { ...SIZE, example: "500 kB or 10 MiB" };
const NAMES: Record<string, string> = { user: "User", "client-id": "Client id", ip: "Address" };
const KINDS = {
  user: "a user",
  "client-id": "a client id",
  "user,client-id": "a user with one client id",
  ip: "an address",
};

const RATES = [
  { key: "producer_byte_rate", column: "Writes", label: "Bytes written per second", unit: "/s" },
  { key: "consumer_byte_rate", column: "Reads", label: "Bytes read per second", unit: "/s" },
  { key: "request_percentage", column: "Time", label: "Per cent of a thread's time", unit: " %" },
  {
    key: "controller_mutation_rate",
    column: "Partitions",
    label: "Partitions created or deleted per second",
    unit: "/s",
  },
  {
    key: "connection_creation_rate",
    column: "Connections",
    label: "New connections per second",
    unit: "/s",
  },
];

const isBytes = (key: string) => key.endsWith("_byte_rate");

const rateText = (key: string, value = "") => (isBytes(key) ? exactly(value, BYTES) : value);

const whose = ({ entity }: Quota) =>
  entity
    .map(({ type, name }) => {
      const kind = NAMES[type]?.toLowerCase();
      return name === undefined ? `each ${kind}` : `${kind} ${name}`;
    })
    .join(" with ");

const ratesFor = (isAddress: boolean) =>
  RATES.filter(({ key }) => isAddress === (key === "connection_creation_rate"));

const RateFields = ({ isAddress, quota }: { isAddress: boolean; quota?: Quota }) => (
  <>
    {ratesFor(isAddress).map(({ key, label }) => (
      <Field
        key={key}
        label={label}
        name={key}
        defaultValue={rateText(key, quota?.rates[key])}
        placeholder={isBytes(key) ? `no limit; or ${BYTES.example}` : "no limit"}
      />
    ))}
    <p>Each node allows these rates.</p>
  </>
);

/** A rate whose field was emptied goes. With `typedEntity`, the broker interprets the names. */
async function save(entity: Quota["entity"], changed: Values, typedEntity = false) {
  const typed = RATES.filter(({ key }) => key in changed).map(
    ({ key }) => [key, changed[key]?.trim() ?? ""] as const,
  );
  if (!typed.length) throw mistake("Give or change at least one rate.");
  const set = typed
    .filter(([, text]) => text)
    .map(([key, text]) => [key, isBytes(key) ? amountOf(text, BYTES) : text]);
  const unset = typed.filter(([, text]) => !text).map(([key]) => key);
  const rates = { set: Object.fromEntries(set), unset, typedRates: true };
  await call("SetQuota", { entity, typedEntity, ...rates });
  return "Saved the quota.";
}

function NewFields() {
  const [kind, setKind] = useState("user");
  return (
    <>
      <Choice
        label="For"
        name="kind"
        options={KINDS}
        onChange={(event) => setKind(event.currentTarget.value)}
      />
      {kind.split(",").map((type) => (
        <Field
          key={type}
          label={NAMES[type] ?? ""}
          name={type}
          placeholder="* or empty: each without its own quota"
        />
      ))}
      <RateFields isAddress={kind === "ip"} />
    </>
  );
}

function AddQuota() {
  const add = (values: Values, { changed }: Submission) => {
    const types = values.kind?.split(",") ?? [];
    const entity = types.map((type) => ({ type, name: values[type] || undefined }));
    return save(entity, changed, true);
  };
  return (
    <Action label="Add quota" needs="cluster:alter-configs" submit="Add" primary run={add}>
      <NewFields />
    </Action>
  );
}

const ChangeQuota = ({ quota }: { quota: Quota }) => (
  <Action
    label={`Change the quota of ${whose(quota)}`}
    needs="cluster:alter-configs"
    text="Change"
    submit="Save"
    run={(_, { changed }) => save(quota.entity, changed)}
  >
    <RateFields isAddress={quota.entity[0]?.type === "ip"} quota={quota} />
    <p>To delete the quota, empty all fields.</p>
  </Action>
);

const limitOf = ({ rates }: Quota, { key, unit }: (typeof RATES)[number]) =>
  key in rates ? rateText(key, rates[key]) + unit : "";

const COLUMNS: Column<Quota>[] = [
  { name: "For", key: whose, cell: (quota) => printable(whose(quota)) },
  ...RATES.map((rate) => ({
    name: rate.column,
    class: "number wide",
    width: 120,
    key: ({ rates }: Quota) => Number(rates[rate.key] ?? 0),
    cell: (quota: Quota) => limitOf(quota, rate) || UNKNOWN,
  })),
  {
    name: "Limits",
    class: "narrow",
    cell: (quota) =>
      RATES.filter(({ key }) => key in quota.rates)
        .map((rate) => `${rate.column} ${limitOf(quota, rate)}`)
        .join(", "),
  },
  { name: "Actions", class: "actions", width: 90, cell: (quota) => <ChangeQuota quota={quota} /> },
];

export const Quotas = ({ quotas }: { quotas: Quota[] }) => (
  <>
    <div class="tools">
      <Filter label="Filter quotas" />
      <AddQuota />
    </div>
    <Table
      label="Quotas"
      columns={COLUMNS}
      rows={useFiltered(quotas, whose)}
      idOf={({ entity }) => JSON.stringify(entity)}
      empty={quotas.length ? "No quota has such a name." : "There are no quotas."}
    />
  </>
);
