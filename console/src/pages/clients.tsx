// Who uses the cluster: connections and traffic by user, client id, software and topic.
import { amend, Link, useAddress } from "../address";
import { usePoll } from "../api/poll";
import type { Answers, ClientUsage } from "../api/types";
import { count, printable, size, UNKNOWN } from "../ui/format";
import { Badge, Caveat, Loaded, Tabs, Title } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";

const PAUSE_MS = 5000;

/** The brokers' names for the keys, with the field that each fills. */
const KEYS = {
  user: { name: "User", field: "user" },
  "client-id": { name: "Client id", field: "clientId" },
  software: { name: "Software", field: "software" },
  topic: { name: "Topic", field: "topic" },
} as const;

type Key = keyof typeof KEYS;

const TABS = { "": "Clients", users: "Users", software: "Software", topics: "Topics" };
const DETAIL: Key[] = ["user", "client-id", "software"];
const GROUPINGS = new Map<string, Key[]>([
  ["users", ["user"]],
  ["software", ["software"]],
  ["topics", ["topic"]],
]);

/** A name is a link that narrows the page to it. */
function NameLink({ field, text }: { field: string; text: string }) {
  const to = { ...useAddress(), tab: "", filter: "", [field]: text };
  return text ? <Link to={to}>{printable(text)}</Link> : <>{UNKNOWN}</>;
}

function nameColumn(key: Key): Column<ClientUsage> {
  const { name, field } = KEYS[key];
  const cell = (row: ClientUsage) => <NameLink field={field} text={row[field]} />;
  return { name, key: (row) => row[field], cell };
}

type Figure = "bytesIn" | "bytesOut" | "bytesInPerSecond" | "bytesOutPerSecond";

const bytesColumn = (name: string, field: Figure, unit: string): Column<ClientUsage> => ({
  name,
  class: unit ? "number" : "number widest",
  width: 100,
  key: (row) => Number(row[field]),
  cell: (row) => size(Number(row[field])) + unit,
});

const FIGURES: Column<ClientUsage>[] = [
  {
    name: "Connections",
    class: "number wide",
    width: 120,
    key: (row) => Number(row.connections),
    cell: (row) => count(Number(row.connections)),
  },
  bytesColumn("Writes", "bytesInPerSecond", "/s"),
  bytesColumn("Reads", "bytesOutPerSecond", "/s"),
  bytesColumn("Written", "bytesIn", ""),
  bytesColumn("Read", "bytesOut", ""),
  {
    name: "Throttled by",
    class: "wide",
    key: (row) => row.throttledBy.join(),
    cell: (row) => row.throttledBy.map((quota) => <Badge tone="warn">{quota}</Badge>),
  },
];

const namesOf = (row: ClientUsage) => Object.values(KEYS).map(({ field }) => row[field]);

const Switch = ({ name, label }: { name: string; label: string }) => (
  <label class="tick">
    <input
      type="checkbox"
      checked={Boolean(useAddress()[name])}
      onChange={(event) => amend({ [name]: event.currentTarget.checked ? "1" : "" })}
    />{" "}
    {label}
  </label>
);

function Usage({ by, clients, missing }: Answers["ListClients"] & { by: Key[] }) {
  // A phone has room for one name beside the rates.
  const names = by.map((key, i) => ({ ...nameColumn(key), class: i > 0 ? "wide" : undefined }));
  return (
    <>
      {missing.map(({ node, reason }) => (
        <Caveat text={`The clients of broker ${node} are missing, because it ${reason}.`} />
      ))}
      <Table
        label="Clients"
        columns={[...names, ...FIGURES]}
        rows={useFiltered(clients, (row) => namesOf(row).join(" "))}
        idOf={(row) => JSON.stringify(namesOf(row))}
        empty="There are no such clients."
      />
    </>
  );
}

export function Clients() {
  const address = useAddress();
  const { tab = "", user, clientId, software, topic, throttled, all } = address;
  const only = { user, clientId, software, topic };
  const by = GROUPINGS.get(tab) ?? DETAIL;
  const request = { ...only, by: by.join(), throttled: Boolean(throttled), all: Boolean(all) };
  const polled = usePoll("ListClients", request, (tookMs) => Math.max(PAUSE_MS, 4 * tookMs));
  return (
    <>
      <Title text="Clients" />
      <Tabs at={{ page: "clients", ...only, throttled, all }} tabs={TABS} tab={tab} />
      <div class="tools">
        <Filter label="Filter clients" />
        {Object.values(KEYS)
          .filter(({ field }) => only[field])
          .map(({ name, field }) => (
            <button title="Remove this condition" onClick={() => amend({ [field]: "" })}>
              {name}: {printable(only[field] ?? "")} ×
            </button>
          ))}
        <Switch name="throttled" label="Only throttled" />
        <Switch name="all" label="Include past clients" />
      </div>
      <Loaded from={polled}>{(answer) => <Usage by={by} {...answer} />}</Loaded>
    </>
  );
}
