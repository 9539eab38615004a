// The first page: is all well, and what is going on.
import { Link } from "../address";
import { allows, useAccess } from "../api/access";
import { useCluster, usePoll } from "../api/poll";
import { type Cluster, sumOf, type Topic } from "../api/types";
import { count, size } from "../ui/format";
import { Facts, Loaded, Title } from "../ui/page";
import { Table } from "../ui/table";
import { coldFacts } from "./cold";
import { Findings, NodeTable } from "./nodes";
import { TOPIC_COLUMNS, useRates } from "./topics";
import { Traffic } from "./traffic";

const TOPICS_SHOWN = 5;

function FirstSteps({ cluster: { nodes } }: { cluster: Cluster }) {
  const node = nodes.find(({ up }) => up);
  const access = useAccess();
  const mayCreate = !access?.whyNoChanges && allows(access, "topic:create", "cluster:create");
  return (
    <section class="card steps">
      <h2>There are no topics yet</h2>
      <p>
        Write a record. Its topic is created automatically, and any Kafka client can do the same:
      </p>
      <pre>echo hello | rollway produce greetings -b {`${node?.host}:${node?.port}`}</pre>
      {access?.ingests && (
        <>
          <p>Or send a log line, and find it on the Search page:</p>
          <pre>curl -d 'hello, world' {new URL("api/v1/ingest", location.href).href}</pre>
        </>
      )}
      {mayCreate && (
        <p>
          You can also <Link to={{ page: "topics" }}>create a topic</Link> here.
        </p>
      )}
    </section>
  );
}

function BusiestTopics({ topics }: { topics: Topic[] }) {
  const busiest = useRates(topics)
    .filter(({ internal }) => !internal)
    .sort((a, b) => (b.rate ?? 0) - (a.rate ?? 0) || Number(b.bytes ?? 0) - Number(a.bytes ?? 0));
  return (
    <section>
      <h2>
        Busiest topics <Link to={{ page: "topics" }}>All topics</Link>
      </h2>
      <Table
        label="Busiest topics"
        columns={TOPIC_COLUMNS.map((column) => ({ ...column, key: undefined }))}
        rows={busiest.slice(0, TOPICS_SHOWN)}
        idOf={({ name }) => name}
      />
    </section>
  );
}

/** The cluster's numbers, as its problems and nodes have them, with what the list leaves out. */
function factsOf(cluster: Cluster, listed?: Topic[]) {
  const { nodes, controllerId } = cluster;
  const remark = (all: number, sizeOf: (topic: Topic) => number) => {
    const sum = (topics: Topic[]) => topics.reduce((n, topic) => n + sizeOf(topic), 0);
    const internal = sum(listed?.filter((topic) => topic.internal) ?? []);
    // The two answers are not of the same moment, so only rights make a difference certain.
    const mayHide = listed && cluster.user && all > sum(listed);
    return [
      internal > 0 && `${count(internal)} of them internal`,
      mayHide && `${count(all - sum(listed))} not listed`,
    ]
      .filter(Boolean)
      .join(", ");
  };
  return {
    "Nodes up": [`${nodes.filter(({ up }) => up).length} of ${nodes.length}`],
    Controller: [controllerId === undefined ? "None" : `Node ${controllerId}`],
    Topics: [count(cluster.topics), remark(cluster.topics, () => 1)],
    Partitions: [count(cluster.partitions), remark(cluster.partitions, (t) => t.partitions)],
    "On disks": [size(sumOf(nodes.map(({ storedBytes }) => storedBytes))), "with all replicas"],
    ...(cluster.cold && coldFacts(cluster.cold)),
  };
}

export function Overview() {
  const topics = usePoll("ListTopics").answer?.topics;
  const own = topics?.filter(({ internal }) => !internal);
  return (
    <>
      <Title text="Overview" />
      <Loaded from={useCluster()}>
        {(cluster) => (
          <>
            <Findings cluster={cluster} />
            {own?.length === 0 && topics?.length === cluster.topics && (
              <FirstSteps cluster={cluster} />
            )}
            <Facts facts={factsOf(cluster, topics)} />
            <Traffic />
            <section>
              <h2>Nodes</h2>
              <NodeTable cluster={cluster} />
            </section>
            {topics && own?.length !== 0 && <BusiestTopics topics={topics} />}
          </>
        )}
      </Loaded>
    </>
  );
}
