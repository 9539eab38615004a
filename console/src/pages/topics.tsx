// The list of topics.
import { useMemo } from "preact/hooks";
import { amend, useAddress, visit } from "../address";
import { call } from "../api/call";
import { usePoll, useSamples } from "../api/poll";
import { numberOf, type Topic } from "../api/types";
import { Action, Field, Lines, pairsOf, type Values } from "../ui/action";
import { count, counted, short, size } from "../ui/format";
import { Badge, Loaded, Title, TopicLink } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";

const RATE_SAMPLES = 4;

type RatedTopic = Topic & { rate?: number };

/** Records a second, from how the end offsets have grown over the last answers. */
export function useRates(topics: Topic[]): RatedTopic[] {
  const endsOf = (all: Topic[]) => new Map(all.map((t) => [t.name, Number(t.endOffsets)]));
  const samples = useSamples(topics, endsOf, RATE_SAMPLES);
  return useMemo(() => {
    const now = samples.at(-1)?.at ?? 0;
    return topics.map((topic) => {
      const then = samples.find(({ value }) => value.has(topic.name));
      const grown = Number(topic.endOffsets) - (then?.value.get(topic.name) ?? NaN);
      const seconds = (now - (then?.at ?? now)) / 1000;
      return { ...topic, rate: grown >= 0 && seconds > 0 ? grown / seconds : undefined };
    });
  }, [samples]);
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
    width: 130,
    key: (topic) => -(topic.offline * 1e6 + topic.underReplicated),
    cell: (topic) => <TopicState topic={topic} />,
  },
  numbers("Partitions", (topic) => topic.partitions),
  numbers("Replicas", (topic) => topic.replicationFactor),
  { ...numbers("Records", recordsOf), width: 140 },
  numbers("Records/s", (topic) => topic.rate, short),
  { ...numbers("Size", (topic) => numberOf(topic.bytes), size), class: "number", width: 90 },
];

function CreateTopic() {
  const create = async ({ topic, partitions, replicas, settings }: Values) => {
    await call("CreateTopic", {
      topic,
      partitions: Number(partitions),
      replicationFactor: Number(replicas),
      settings: Object.fromEntries(pairsOf(settings)),
    });
    visit({ page: "topics", topic });
    return `Created ${topic}.`;
  };
  return (
    <Action label="Create topic" submit="Create" primary run={create}>
      <Field label="Name" name="topic" required />
      <Field label="Partitions" name="partitions" type="number" min={1} placeholder="default" />
      <Field label="Replicas" name="replicas" type="number" min={1} placeholder="default" />
      <Lines
        label="Settings, one on each line"
        name="settings"
        placeholder="retention.ms=86400000"
      />
    </Action>
  );
}

function List({ topics }: { topics: Topic[] }) {
  const { internal } = useAddress();
  const rated = useRates(topics);
  const wanted = useMemo(() => rated.filter((t) => internal || !t.internal), [rated, internal]);
  const shown = useFiltered(wanted, ({ name }) => name);
  return (
    <>
      <div class="tools">
        <Filter label="Filter topics" />
        <button aria-pressed={!!internal} onClick={() => amend({ internal: internal ? "" : "1" })}>
          Show internal
        </button>
        <span role="status" class="dim">
          {counted(shown.length, "topic")}
        </span>
      </div>
      <Table
        label="Topics"
        columns={TOPIC_COLUMNS}
        rows={shown}
        idOf={({ name }) => name}
        empty={wanted.length ? "No topic has such a name." : "There are no topics yet."}
      />
      <p class="dim">
        Sizes are those of one replica. Records are counted by offsets, so those that compaction has
        removed and the markers of transactions count too.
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
    </>
  );
}
