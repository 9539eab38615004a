// One topic: its records, partitions, groups and settings.
import { useMemo } from "preact/hooks";
import { visit } from "../address";
import { allows, type Right, useAccess } from "../api/access";
import { call } from "../api/call";
import { usePoll } from "../api/poll";
import { numberOf, type Partition, type Topic, type TopicDetail } from "../api/types";
import { Records } from "../records/records";
import { TopicContext, WriteRecord } from "../records/write";
import { Action, Field, type Values } from "../ui/action";
import { count, counted, short, size, UNKNOWN } from "../ui/format";
import { Badge, Loaded, Spark, Tabs, Title } from "../ui/page";
import { partitionsOf, PlaceFields, placeOf } from "../ui/place";
import { type Column, Table } from "../ui/table";
import { coldColumns, coldSize, waitingText } from "./cold";
import { GroupList } from "./groups";
import { ElectPreferred, PartitionActions, Replicas } from "./moves";
import { ChangeRetention, cleanupText, retentionText } from "./retention";
import { Settings } from "./settings";
import { recordsOf, TopicState, useRates } from "./topics";
import { TopicTraffic } from "./traffic";

/** With the rights of which each needs one. */
const TABS: [tab: string, name: string, ...needs: Right[]][] = [
  ["", "Records", "topic:read"],
  ["partitions", "Partitions", "topic:describe"],
  ["traffic", "Traffic", "topic:describe"],
  ["groups", "Groups", "group:describe"],
  ["settings", "Settings", "topic:describe-configs"],
];

const numbers = (
  name: string,
  field: "start" | "end" | "bytes",
  format: (n?: number) => string,
) => ({
  name,
  class: "number wide",
  width: 130,
  key: (partition: Partition) => numberOf(partition[field]),
  cell: (partition: Partition) => format(numberOf(partition[field])),
});

const PARTITION_COLUMNS: Column<Partition>[] = [
  { name: "Partition", width: 96, key: ({ index }) => index, cell: ({ index }) => index },
  {
    name: "Leader",
    width: 72,
    key: ({ leader }) => leader,
    cell: ({ leader }) => leader ?? <Badge tone="bad">None</Badge>,
  },
  { name: "Replicas", cell: (partition) => <Replicas partition={partition} /> },
  numbers("First offset", "start", count),
  numbers("Next offset", "end", count),
  { ...numbers("Size", "bytes", size), width: 100 },
];

function Partitions({ detail: { topic, partitions } }: { detail: TopicDetail }) {
  const displaced = partitions.filter((p) => p.leader !== undefined && p.leader !== p.replicas[0]);
  const actions: Column<Partition> = {
    name: "Actions",
    class: "actions",
    width: 80,
    cell: (partition) => <PartitionActions topic={topic.name} partition={partition} />,
  };
  return (
    <>
      {displaced.length > 0 && (
        <div class="tools">
          <span role="status" class="dim">
            Not led by the preferred replica: {counted(displaced.length, "partition")}
          </span>
          <ElectPreferred topic={topic.name} />
        </div>
      )}
      <Table
        label="Partitions"
        columns={[...PARTITION_COLUMNS, ...coldColumns(partitions), actions]}
        rows={partitions}
        idOf={({ index }) => index}
      />
    </>
  );
}

function Changes({ detail }: { detail: TopicDetail }) {
  const { name: topic, partitions } = detail.topic;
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
      <ChangeRetention detail={detail} />
      <Action label="Add partitions" needs="topic:alter" submit="Add" run={extend}>
        <p>
          Records stay where they are, but new ones may go to another partition than their key had.
        </p>
        <Field
          label="Total partitions"
          name="partitions"
          type="number"
          min={partitions + 1}
          required
        />
      </Action>
      <Action label="Trim" needs="topic:delete" title={`Trim ${topic}`} confirm={topic} run={trim}>
        <PlaceFields label="Delete records" kinds={kinds} />
      </Action>
      <Action
        label="Delete"
        needs={["topic:delete", "cluster:delete"]}
        title={`Delete ${topic}`}
        confirm={topic}
        run={remove}
      >
        <p>
          All its records and committed offsets are deleted. For a day by default, it is listed
          under deleted topics, where it can be undeleted or erased.
        </p>
      </Action>
    </>
  );
}

function Summary({ topic }: { topic: Topic }) {
  const [rated] = useRates(
    useMemo(() => [topic], [topic]),
    topic.name,
  );
  const records = recordsOf(topic);
  return (
    <p class="summary dim">
      <TopicState topic={topic} />
      <span>{counted(topic.partitions, "partition")}</span>
      <span>{counted(topic.replicationFactor, "replica")}</span>
      <span>{records === undefined ? UNKNOWN : counted(records, "record")}</span>
      <span>
        {size(numberOf(topic.bytes))}
        {topic.cold && ` on disk, ${coldSize(topic.cold)} in the bucket`}
      </span>
      {topic.cold && <span>Pending upload: {waitingText(topic.cold)}</span>}
      {topic.cleanupPolicy !== undefined && (
        <span>
          Cleanup: {cleanupText(topic)}. Retention: {retentionText(topic)}
        </span>
      )}
      {rated?.rate !== undefined && (
        <span>
          <Spark samples={rated.past?.() ?? []} low={0} />
          {short(rated.rate)} records/s
        </span>
      )}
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
  if (tab === "traffic") return <TopicTraffic topic={topic} />;
  if (tab === "partitions") return <Partitions detail={detail} />;
  return <Records detail={detail} />;
}

export function TopicPage({ topic, tab: wanted = "" }: { topic: string; tab?: string }) {
  const polled = usePoll("GetTopic", { topic });
  const found = polled.failure?.code === "not_found" ? undefined : polled.answer;
  const access = useAccess();
  const offered = TABS.filter(([, , ...needs]) => allows(access, ...needs));
  const tabs = Object.fromEntries(offered.map(([key, name]) => [key, name]));
  const tab = Object.hasOwn(tabs, wanted) ? wanted : offered[0]?.[0];
  return (
    <TopicContext.Provider value={found}>
      <Title text={topic} up={["Topics", { page: "topics" }]}>
        {found && !found.topic.internal && <Changes detail={found} />}
      </Title>
      <Loaded from={polled}>
        {(detail) => (
          <>
            <Summary topic={detail.topic} />
            <Tabs at={{ page: "topics", topic }} tabs={tabs} tab={tab} />
            <Section tab={tab} detail={detail} />
          </>
        )}
      </Loaded>
    </TopicContext.Provider>
  );
}
