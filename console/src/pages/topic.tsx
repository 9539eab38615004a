// One topic: its records, partitions, groups and settings.
import { useMemo } from "preact/hooks";
import { visit } from "../address";
import { call } from "../api/call";
import { usePoll } from "../api/poll";
import { numberOf, type Partition, type Topic, type TopicDetail } from "../api/types";
import { Records } from "../records/records";
import { WriteRecord } from "../records/write";
import { Action, Field, type Values } from "../ui/action";
import { count, counted, short, size, UNKNOWN } from "../ui/format";
import { Badge, Loaded, Tabs, Title } from "../ui/page";
import { partitionsOf, PlaceFields, placeOf } from "../ui/place";
import { type Column, Table } from "../ui/table";
import { GroupList } from "./groups";
import { Settings } from "./settings";
import { recordsOf, TopicState, useRates } from "./topics";

const TABS = { "": "Records", partitions: "Partitions", groups: "Groups", settings: "Settings" };

const Replicas = ({ partition: { replicas, inSync } }: { partition: Partition }) => (
  <>
    {replicas.map((id) =>
      inSync.includes(id) ? (
        <Badge tone="good">{id}</Badge>
      ) : (
        <Badge tone="bad">{id} out of sync</Badge>
      ),
    )}
  </>
);

const numbers = (
  name: string,
  field: "start" | "end" | "bytes",
  format: (n?: number) => string,
) => ({
  name,
  class: "number wide",
  width: 150,
  key: (partition: Partition) => numberOf(partition[field]),
  cell: (partition: Partition) => format(numberOf(partition[field])),
});

const PARTITION_COLUMNS: Column<Partition>[] = [
  { name: "Partition", width: 96, key: ({ index }) => index, cell: ({ index }) => index },
  {
    name: "Leader",
    width: 84,
    key: ({ leader }) => leader,
    cell: ({ leader }) => leader ?? <Badge tone="bad">None</Badge>,
  },
  { name: "Replicas", cell: (partition) => <Replicas partition={partition} /> },
  numbers("First offset", "start", count),
  numbers("Next offset", "end", count),
  numbers("Size", "bytes", size),
];

function Changes({ topic: { name: topic, partitions } }: { topic: Topic }) {
  const extend = async (values: Values) => {
    await call("AlterTopic", { topic, partitions: Number(values.partitions) });
    return `${topic} has ${values.partitions} partitions.`;
  };
  const trim = async (values: Values) => {
    await call("TrimTopic", { topic, partitions: partitionsOf(values), before: placeOf(values) });
    return `Trimmed ${topic}.`;
  };
  const remove = async () => {
    await call("DeleteTopic", { topic });
    visit({ page: "topics" });
    return `Deleted ${topic}.`;
  };
  const kinds = { time: "before a time", offset: "before an offset", newest: "all of them" };
  return (
    <>
      <WriteRecord topic={topic} />
      <Action label="Add partitions" submit="Add" run={extend}>
        <p>
          Records stay where they are, but new ones may go to another partition than their key had.
        </p>
        <Field
          label="Partitions in all"
          name="partitions"
          type="number"
          min={partitions + 1}
          required
        />
      </Action>
      <Action label="Trim" title={`Trim ${topic}`} confirm={topic} run={trim}>
        <PlaceFields label="Delete records" kinds={kinds} />
      </Action>
      <Action label="Delete" title={`Delete ${topic}`} confirm={topic} run={remove}>
        <p>All its records are deleted for good.</p>
      </Action>
    </>
  );
}

function Summary({ topic }: { topic: Topic }) {
  const rate = useRates(useMemo(() => [topic], [topic]))[0]?.rate;
  const records = recordsOf(topic);
  return (
    <p class="summary dim">
      <TopicState topic={topic} />
      <span>{counted(topic.partitions, "partition")}</span>
      <span>{counted(topic.replicationFactor, "replica")}</span>
      <span>{records === undefined ? UNKNOWN : counted(records, "record")}</span>
      <span>{size(numberOf(topic.bytes))}</span>
      {rate !== undefined && <span>{short(rate)} records/s</span>}
    </p>
  );
}

function Section({ tab, detail }: { tab?: string; detail: TopicDetail }) {
  const topic = detail.topic.name;
  const change = (name: string, value?: string) =>
    call(
      "AlterTopic",
      value === undefined ? { topic, unset: [name] } : { topic, set: { [name]: value } },
    );
  if (tab === "groups") return <GroupList topic={topic} />;
  if (tab === "settings") return <Settings settings={detail.settings} change={change} />;
  if (tab !== "partitions") return <Records topic={topic} partitions={detail.partitions} />;
  return (
    <Table
      label="Partitions"
      columns={PARTITION_COLUMNS}
      rows={detail.partitions}
      idOf={({ index }) => index}
    />
  );
}

export function TopicPage({ topic, tab }: { topic: string; tab?: string }) {
  const polled = usePoll("GetTopic", { topic });
  const found = polled.failure?.code === "not_found" ? undefined : polled.answer?.topic;
  return (
    <>
      <Title text={topic} up={["Topics", { page: "topics" }]}>
        {found && !found.internal && <Changes topic={found} />}
      </Title>
      <Loaded from={polled}>
        {(detail) => (
          <>
            <Summary topic={detail.topic} />
            <Tabs at={{ page: "topics", topic }} tabs={TABS} tab={tab} />
            <Section tab={tab} detail={detail} />
          </>
        )}
      </Loaded>
    </>
  );
}
