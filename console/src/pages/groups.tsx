// The lists of groups and queues, of topics with dead letters, and of open transactions.
import { useMemo } from "preact/hooks";
import { Link } from "../address";
import { useIfVisible } from "../api/access";
import { useEarlierLag } from "../api/history";
import { usePoll, useSamples } from "../api/poll";
import {
  type Answers,
  type Group,
  numberOf,
  type TopicPartitions,
  type Transaction,
} from "../api/types";
import { count, counted, duration, printable } from "../ui/format";
import { Badge, Loaded, Problems, Tabs, Title, Trend } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { TOPIC_COLUMNS } from "./topics";

const TREND_SAMPLES = 30;
const TABS = { "": "Groups and queues", dead: "Dead letters", transactions: "Transactions" };

export const kindOf = ({ type }: Group) => (type === "share" ? "Queue" : "Consumer group");

export const GroupState = ({ group: { state } }: { group: Group }) => (
  <Badge tone={state === "Stable" ? "good" : state === "Empty" ? "none" : "warn"}>{state}</Badge>
);

export const partitionsText = (topics: TopicPartitions[]) =>
  topics.map(({ topic, partitions }) => `${topic} (${partitions.join(", ")})`).join(", ");

function List({ groups, problems, topic }: Answers["ListGroups"] & { topic?: string }) {
  const lagsOf = (all: Group[]) => new Map(all.map(({ name, lag }) => [name, numberOf(lag)]));
  const samples = useSamples(groups, lagsOf, TREND_SAMPLES);
  const wanted = useMemo(() => groups.filter((g) => !topic || g.topics.includes(topic)), [groups]);
  const shown = useFiltered(wanted, ({ name, topics }) => `${name} ${topics.join(" ")}`);
  const link = ({ name }: Group) => (
    <Link to={{ page: "groups", group: name }}>{printable(name)}</Link>
  );
  const withEarlier = useEarlierLag();
  const trend = ({ name }: Group) => {
    const own = samples.map(({ at, value }) => ({ at, value: { records: value.get(name) } }));
    const all = withEarlier(name, own).map(({ at, value }) => ({ at, value: value.records }));
    return <Trend samples={all} />;
  };
  const columns: Column<Group>[] = [
    { name: "Group", key: ({ name }) => name, cell: link },
    { name: "Kind", class: "wide", width: 140, key: kindOf, cell: kindOf },
    { name: "State", width: 110, key: (g) => g.state, cell: (g) => <GroupState group={g} /> },
    { name: "Topics", class: "wide", cell: ({ topics }) => topics.join(", ") },
    {
      name: "Members",
      class: "number wide",
      width: 100,
      key: (g) => g.members,
      cell: (g) => count(g.members),
    },
    {
      name: "Lag",
      class: "number",
      width: 110,
      key: (g) => numberOf(g.lag),
      cell: (g) => count(numberOf(g.lag)),
    },
    { name: "Trend", class: "wide", width: 150, cell: trend },
  ];
  const visible = useIfVisible();
  const none = problems.length
    ? "No group is known, but some cannot be listed now."
    : topic
      ? `No group${visible} has an offset in this topic.`
      : `There are no groups${visible || " yet"}.`;
  return (
    <>
      <div class="tools">
        <Filter label="Filter groups" />
        <span role="status" class="dim">
          {counted(shown.length, "group")}
        </span>
      </div>
      <Table
        label="Groups"
        columns={columns}
        rows={shown}
        idOf={({ name }) => name}
        empty={wanted.length ? "No group has such a name or topic." : none}
      />
    </>
  );
}

export const GroupList = ({ topic }: { topic?: string }) => (
  <Loaded from={usePoll("ListGroups")}>
    {({ groups, problems }) => (
      <>
        <Problems problems={problems} />
        <List groups={groups} problems={problems} topic={topic} />
      </>
    )}
  </Loaded>
);

function DeadLetters() {
  const none = `There are no dead-letter topics${useIfVisible()}.`;
  return (
    <Loaded from={usePoll("ListTopics")}>
      {({ topics }) => (
        <>
          <Table
            label="Dead-letter topics"
            columns={TOPIC_COLUMNS.filter(({ name }) =>
              ["Topic", "Records", "Size"].includes(name),
            )}
            rows={topics.filter(({ deadLetters }) => deadLetters)}
            idOf={({ name }) => name}
            empty={none}
          />
          <p class="dim">
            Open a topic to see why its records failed, and to replay them. The page of a queue
            links to its own dead-letter topic, whatever its name.
          </p>
        </>
      )}
    </Loaded>
  );
}

const TRANSACTION_COLUMNS: Column<Transaction>[] = [
  { name: "Transactional id", key: ({ id }) => id, cell: ({ id }) => printable(id) },
  { name: "State", width: 130, cell: ({ state }) => state },
  { name: "Producer", class: "number wide", width: 170, cell: ({ producerId }) => producerId },
  {
    name: "Age",
    class: "number",
    width: 80,
    key: (t) => numberOf(t.ageMs),
    cell: (t) => duration(numberOf(t.ageMs)),
  },
  { name: "Time-out", class: "number wide", width: 100, cell: (t) => duration(t.timeoutMs) },
  { name: "Partitions", class: "wide", cell: ({ partitions }) => partitionsText(partitions) },
];

function Transactions() {
  const none = `No transaction${useIfVisible()} is open.`;
  return (
    <Loaded from={usePoll("ListTransactions")}>
      {({ transactions, problems }) => (
        <>
          <Problems problems={problems} />
          <Table
            label="Open transactions"
            columns={TRANSACTION_COLUMNS}
            rows={transactions}
            idOf={({ id }) => id}
            empty={
              problems.length ? "No transaction is known, but some cannot be listed now." : none
            }
          />
        </>
      )}
    </Loaded>
  );
}

export const Groups = ({ tab }: { tab?: string }) => (
  <>
    <Title text="Groups" />
    <Tabs at={{ page: "groups" }} tabs={TABS} tab={tab} />
    {tab === "dead" ? <DeadLetters /> : tab === "transactions" ? <Transactions /> : <GroupList />}
  </>
);
