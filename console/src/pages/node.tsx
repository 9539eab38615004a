// One node: whether it may stop, its disks, partitions and settings.
import { useEffect, useState } from "preact/hooks";
import { useMay } from "../api/access";
import { call, failureOf } from "../api/call";
import { type Polled, useCluster, usePoll } from "../api/poll";
import {
  type Answers,
  type Cluster,
  type Disk,
  type Node,
  numberOf,
  type Replica,
} from "../api/types";
import { Action } from "../ui/action";
import { counted, formatTime, printable, size } from "../ui/format";
import { Badge, Loaded, PartitionLink, Problems, Tabs, Title } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { PartitionActions, Replicas } from "./moves";
import { DiskUse, Findings, NodeState } from "./nodes";
import { Settings } from "./settings";

const SETTINGS_PAUSE_MS = 10000;

interface Verdict {
  at: number;
  /** Neither: it is being asked. */
  answer?: Answers["MayStop"];
  problem?: string;
  /** Of the cluster, when it was asked. */
  state: string;
}

/** What a verdict depends on. */
const stateOf = ({ answer, failure }: Polled<Cluster>) =>
  JSON.stringify([
    failure?.code,
    answer?.nodes.map(({ id, up, fenced }) => [id, up, fenced]),
    answer?.causes,
    answer?.moves.length,
    answer?.partitions,
  ]);

/** The question takes seconds, and its answer holds only for the moment: it is not polled. */
function useVerdict(node: number): [Verdict | undefined, () => void] {
  const [verdict, setVerdict] = useState<Verdict>();
  const state = stateOf(useCluster());
  const ask = async () => {
    if (verdict && !verdict.answer && !verdict.problem) return;
    setVerdict({ at: Date.now(), state });
    const news = await call("MayStop", { node }).then(
      (answer) => ({ answer }),
      (error) => ({ problem: failureOf(error).message }),
    );
    setVerdict({ ...news, at: Date.now(), state });
  };
  const isOutdated = !!verdict?.answer && verdict.state !== state;
  const outdated = { at: 0, state, problem: "The cluster has changed since you asked. Ask again." };
  useEffect(() => void (isOutdated && setVerdict(outdated)), [isOutdated]);
  return [verdict, ask];
}

function StopVerdict({
  node,
  verdict: { at, answer, problem },
}: {
  node: number;
  verdict: Verdict;
}) {
  if (problem) return <Problems problems={[problem]} />;
  if (!answer) return <p class="card verdict dim">Asking the other nodes…</p>;
  return (
    <div class="card verdict">
      <p>
        <Badge tone={answer.mayStop ? "good" : "bad"}>
          {answer.mayStop ? `Yes, node ${node} may stop.` : `No, node ${node} may not stop.`}
        </Badge>{" "}
        {answer.mayStop && "Writes would continue, as long as no other node stops. "}
        {!answer.mayStop && answer.unavoidable && "Waiting does not help. "}
        <span class="dim">As of {formatTime(at).slice(11, 19)}.</span>
      </p>
      {answer.reasons.length > 0 && (
        <ul tabIndex={0} aria-label="Reasons">
          {answer.reasons.map((reason) => (
            <li>{printable(reason)}</li>
          ))}
        </ul>
      )}
    </div>
  );
}

function Maintenance({ node: { id, maintenance } }: { node: Node }) {
  const toggle = (enabled: boolean) => async () => {
    await call("SetMaintenance", { node: id, enabled });
    return enabled ? `Node ${id} is in maintenance.` : `Node ${id} may lead again.`;
  };
  return (
    <Action
      label={maintenance ? "End maintenance" : "Begin maintenance"}
      needs="cluster:alter-configs"
      submit={maintenance ? "End" : "Begin"}
      run={toggle(!maintenance)}
    >
      <p>
        {maintenance
          ? `Node ${id} may lead its partitions again.`
          : `Node ${id} hands over each partition that another replica can lead, and keeps its
            replicas in sync. The mode lasts through restarts, until you end it.`}
      </p>
    </Action>
  );
}

const DISK_COLUMNS: Column<Disk>[] = [
  { name: "Data directory", cell: ({ path }) => <code>{printable(path)}</code> },
  {
    name: "Stored",
    class: "number wide",
    width: 100,
    cell: ({ storedBytes }) => size(numberOf(storedBytes)),
  },
  {
    name: "Disk",
    cell: (disk) => (
      <>
        <DiskUse of={disk} /> <span class="refused">{printable(disk.problem)}</span>
      </>
    ),
  },
];

function replicaColumns(node: number): Column<Replica>[] {
  const role = ({ partition }: Replica) => (partition.leader === node ? "Leader" : "Follower");
  return [
    {
      name: "Partition",
      key: ({ topic, partition }) => `${topic} ${partition.index}`,
      cell: ({ topic, partition }) => <PartitionLink topic={topic} index={partition.index} />,
    },
    {
      name: "Role",
      width: 84,
      key: role,
      cell: (r) => (r.partition.leader === undefined ? <Badge tone="bad">Offline</Badge> : role(r)),
    },
    { name: "Replicas", class: "wide", cell: (r) => <Replicas partition={r.partition} /> },
    {
      name: "Size",
      class: "number",
      width: 80,
      key: ({ partition }) => numberOf(partition.bytes),
      cell: ({ partition }) => size(numberOf(partition.bytes)),
    },
    { name: "Actions", class: "actions wide", width: 80, cell: (r) => <PartitionActions {...r} /> },
  ];
}

function Partitions({ node, detail }: { node: number; detail: Answers["GetNode"] }) {
  const { replicas, hiddenReplicas } = detail;
  const shown = useFiltered(replicas, ({ topic }) => topic);
  return (
    <>
      <div class="tools">
        <Filter label="Filter by topic" />
        <span role="status" class="dim">
          {counted(shown.length, "replica")}
          {hiddenReplicas > 0 && `, and ${hiddenReplicas} that you may not see`}
        </span>
      </div>
      <Table
        label="Partitions"
        columns={replicaColumns(node)}
        rows={shown}
        idOf={({ topic, partition }) => `${topic}/${partition.index}`}
        empty={replicas.length ? "No topic here has such a name." : "The node has no replicas."}
      />
    </>
  );
}

const NodeSettings = ({ node }: { node: number }) => (
  <Loaded from={usePoll("GetNodeSettings", { node }, () => SETTINGS_PAUSE_MS)}>
    {({ settings }) => <Settings settings={settings} />}
  </Loaded>
);

function findingsOf(cluster: Cluster, id: number): Cluster {
  const names = new RegExp(`\\b(broker|controller|voter) ${id}\\b`);
  const own = (texts: string[]) => texts.filter((text) => names.test(text));
  const { problems, warnings, notes } = cluster;
  const causes = cluster.causes.filter((_, i) => names.test(problems[i] ?? ""));
  return {
    ...cluster,
    causes,
    problems: own(problems),
    warnings: own(warnings),
    notes: own(notes),
  };
}

const Summary = ({ node, cluster }: { node: Node; cluster: Cluster }) => (
  <p class="summary dim">
    <NodeState node={node} />
    {node.id === cluster.controllerId && <span class="tag">controller</span>}
    <span>{`${printable(node.host)}:${node.port}`}</span>
    {node.rack && <span>Rack {printable(node.rack)}</span>}
    <span>
      Leads {node.leaders} of its {counted(node.replicas, "partition")}
    </span>
  </p>
);

function Body({ id, tab, detail }: { id: number; tab?: string; detail: Answers["GetNode"] }) {
  const maySeeSettings = useMay("cluster:describe-configs");
  const tabs = { "": "Partitions", ...(maySeeSettings && { settings: "Settings" }) };
  return (
    <>
      <Table
        label="Disks"
        columns={DISK_COLUMNS}
        rows={detail.disks}
        idOf={({ path }) => path}
        empty="The node does not respond, so its disk and its sizes are not known."
      />
      <Tabs at={{ page: "nodes", node: `${id}` }} tabs={tabs} tab={tab} />
      {tab === "settings" && maySeeSettings ? (
        <NodeSettings node={id} />
      ) : (
        <Partitions node={id} detail={detail} />
      )}
    </>
  );
}

export function NodePage({ id, tab }: { id: number; tab?: string }) {
  const cluster = useCluster().answer;
  const node = cluster?.nodes.find((one) => one.id === id);
  const polled = usePoll("GetNode", node ? { node: id } : null);
  const [verdict, ask] = useVerdict(id);
  return (
    <>
      <Title text={`Node ${id}`} up={["Nodes", { page: "nodes" }]}>
        {cluster && <button onClick={ask}>May it stop?</button>}
        {node && <Maintenance node={node} />}
      </Title>
      {cluster && node && <Summary node={node} cluster={cluster} />}
      <div aria-live="polite" class="optional">
        {verdict && <StopVerdict node={id} verdict={verdict} />}
      </div>
      {cluster && <Findings cluster={findingsOf(cluster, id)} />}
      {cluster && !node ? (
        <p class="empty card">Node {id} is not a broker, so it has no partitions.</p>
      ) : (
        <Loaded from={polled}>{(detail) => <Body id={id} tab={tab} detail={detail} />}</Loaded>
      )}
    </>
  );
}
