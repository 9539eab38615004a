// The list of topics.
import { useMemo } from "preact/hooks";
import { amend, useAddress, visit } from "../address";
import { useIfVisible } from "../api/access";
import { call, mistake } from "../api/call";
import { ratesOf, timesOf, useTopicHistory } from "../api/history";
import { type Sample, usePoll, useSamples } from "../api/poll";
import { numberOf, type Topic } from "../api/types";
import { Action, Field, Lines, pairsOf, type Submission, type Values } from "../ui/action";
import { count, counted, short, size } from "../ui/format";
import { Badge, Loaded, Spark, Title, TopicLink } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { coldColumns } from "./cold";
import { DeletedTopics } from "./deleted";
import {
  cleanupText,
  RetentionFields,
  retentionOf,
  retentionOrder,
  retentionText,
} from "./retention";

const RATE_SAMPLES = 4;

export type RatedTopic = Topic & { rate?: number; past?: () => Sample<number>[] };

/**
 * Records a second, from how the end offsets have grown over the last answers, and until there are
 * two, from the brokers' history. `only` names the topic if there is just one.
 */
export function useRates(topics: Topic[], only?: string): RatedTopic[] {
  const endsOf = (all: Topic[]) => new Map(all.map((t) => [t.name, Number(t.endOffsets)]));
  const samples = useSamples(topics, endsOf, RATE_SAMPLES);
  const { answer, byName } = useTopicHistory(only);
  return useMemo(() => {
    const now = samples.at(-1)?.at ?? 0;
    const times = answer ? timesOf(answer.steps) : [];
    return topics.map((topic) => {
      const then = samples.find(({ value }) => value.has(topic.name));
      const grown = Number(topic.endOffsets) - (then?.value.get(topic.name) ?? NaN);
      const seconds = (now - (then?.at ?? now)) / 1000;
      const rates = () => (answer ? ratesOf(answer.steps, byName.get(topic.name)?.recordsIn) : []);
      const past = () => rates().map((value, i) => ({ at: times[i] ?? 0, value }));
      const rate = seconds > 0 ? (grown >= 0 ? grown / seconds : undefined) : rates().at(-1);
      return { ...topic, rate, past };
    });
  }, [samples, answer]);
}

export const recordsOf = ({ startOffsets, endOffsets }: Topic) =>
  startOffsets && endOffsets ? Number(endOffsets) - Number(startOffsets) : undefined;

export function TopicState({ topic: { offline, underReplicated } }: { topic: Topic }) {
  if (offline) return <Badge tone="bad">{count(offline)} offline</Badge>;
  if (underReplicated) return <Badge tone="warn">{count(underReplicated)} out of sync</Badge>;
  return <Badge tone="good">In sync</Badge>;
}

const numbers = (
  name: string,
  key: (t: RatedTopic) => number | undefined,
  format: (n?: number) => string = count,
) => ({
  name,
  key,
  cell: (topic: RatedTopic) => format(key(topic)),
  class: "number wide",
  width: 110,
});

export const TOPIC_COLUMNS: Column<RatedTopic>[] = [
  { name: "Topic", key: ({ name }) => name, cell: ({ name }) => <TopicLink topic={name} /> },
  {
    name: "State",
    width: 120,
    key: (topic) => -(topic.offline * 1e6 + topic.underReplicated),
    cell: (topic) => <TopicState topic={topic} />,
  },
  { ...numbers("Partitions", (topic) => topic.partitions), width: 96 },
  { ...numbers("Replicas", (topic) => topic.replicationFactor), class: "number widest", width: 88 },
  { name: "Cleanup", class: "wide", width: 130, key: cleanupText, cell: cleanupText },
  { name: "Retention", class: "wide", width: 120, key: retentionOrder, cell: retentionText },
  { ...numbers("Records", recordsOf), class: "number widest", width: 130 },
  {
    ...numbers("Records/s", (topic) => topic.rate),
    width: 140,
    cell: ({ rate, past }) => (
      <span class="rate">
        <Spark samples={past?.() ?? []} low={0} />
        {short(rate)}
      </span>
    ),
  },
  { ...numbers("Size", (topic) => numberOf(topic.bytes), size), class: "number", width: 90 },
];

function CreateTopic() {
  const create = async (values: Values, { changed }: Submission) => {
    const { topic, partitions, replicas, settings } = values;
    const { set } = retentionOf(changed);
    const others = pairsOf(settings);
    const [twice] = others.find(([name]) => name in set) ?? [];
    if (twice) throw mistake(`${twice} is set both in a field and under other settings.`);
    await call("CreateTopic", {
      topic,
      partitions: Number(partitions),
      replicationFactor: Number(replicas),
      settings: { ...set, ...Object.fromEntries(others) },
    });
    visit({ page: "topics", topic });
    return `Created ${topic}.`;
  };
  return (
    <Action
      label="Create topic"
      needs={["topic:create", "cluster:create"]}
      submit="Create"
      primary
      run={create}
    >
      <Field label="Name" name="topic" required />
      <Field label="Partitions" name="partitions" type="number" min={1} placeholder="default" />
      <Field label="Replicas" name="replicas" type="number" min={1} placeholder="default" />
      <RetentionFields />
      <Lines
        label="Other settings, one on each line"
        rows={2}
        name="settings"
        placeholder="min.insync.replicas=2"
      />
    </Action>
  );
}

function List({ topics }: { topics: Topic[] }) {
  const { internal, filter } = useAddress();
  const rated = useRates(topics);
  const wanted = useMemo(() => rated.filter((t) => internal || !t.internal), [rated, internal]);
  const shown = useFiltered(wanted, ({ name }) => name);
  const visible = useIfVisible();
  const hidden = rated.length - wanted.length;
  return (
    <>
      <div class="tools">
        <Filter label="Filter topics" />
        <button aria-pressed={!!internal} onClick={() => amend({ internal: internal ? "" : "1" })}>
          Show internal
        </button>
        <span role="status" class="dim">
          {counted(shown.length, "topic")}
          {!filter && hidden > 0 && `, and ${count(hidden)} internal`}
        </span>
      </div>
      <Table
        label="Topics"
        columns={[...TOPIC_COLUMNS, ...coldColumns(wanted).slice(0, 1)]}
        rows={shown}
        idOf={({ name }) => name}
        empty={
          wanted.length ? "No topic has such a name." : `There are no topics${visible || " yet"}.`
        }
      />
      <p class="dim">
        Sizes are those of one replica on its disk, and a retention size is that of each partition.
        Records are counted by offsets, so those that compaction has removed and the markers of
        transactions count too.
      </p>
    </>
  );
}

export function Topics() {
  return (
    <>
      <Title text="Topics">
        <CreateTopic />
      </Title>
      <Loaded from={usePoll("ListTopics")}>{({ topics }) => <List topics={topics} />}</Loaded>
      <DeletedTopics />
    </>
  );
}
