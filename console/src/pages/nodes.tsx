// The nodes with their racks and disks, the partitions that move between them, and the controllers.
import { Link } from "../address";
import { useCluster, usePoll } from "../api/poll";
import { type Cluster, type Disk, type Node, numberOf, type Voter } from "../api/types";
import { count, counted, duration, printable, size, UNKNOWN } from "../ui/format";
import { Badge, Gauge, Loaded, Title } from "../ui/page";
import { type Column, Table } from "../ui/table";
import { ElectPreferred, Moves } from "./moves";

const FULL_SHARE = 0.8; // where a broker begins to warn
const SILENT_MS = 5000; // a voter fetches twice a second

export function DiskUse({ of: { diskBytes, freeBytes } }: { of: Node | Disk }) {
  if (!diskBytes || !freeBytes) return <>{UNKNOWN}</>;
  const used = 1 - Number(freeBytes) / Number(diskBytes);
  return (
    <>
      <Gauge share={used} isBad={used >= FULL_SHARE} />
      {size(Number(freeBytes))} free of {size(Number(diskBytes))}
    </>
  );
}

export function NodeState({ node: { up, fenced, maintenance, drained } }: { node: Node }) {
  if (!up) return <Badge tone="bad">{fenced ? "Down" : "Silent"}</Badge>;
  if (drained && !maintenance) return <Badge tone="warn">Drained</Badge>;
  return maintenance ? <Badge tone="warn">Maintenance</Badge> : <Badge tone="good">Up</Badge>;
}

const NodeLink = ({ id }: { id: number }) => (
  <span class="name">
    <Link to={{ page: "nodes", node: `${id}` }}>Node {id}</Link>
  </span>
);

export function NodeTable({ cluster }: { cluster: Cluster }) {
  const name = ({ id }: Node) => (
    <>
      <NodeLink id={id} /> {id === cluster.controllerId && <span class="tag">controller</span>}
    </>
  );
  const columns: Column<Node>[] = [
    { name: "Node", cell: name },
    { name: "State", width: 120, cell: (node) => <NodeState node={node} /> },
    { name: "Address", class: "wide", cell: ({ host, port }) => `${printable(host)}:${port}` },
    { name: "Rack", class: "widest", width: 110, cell: ({ rack }) => printable(rack) || UNKNOWN },
    { name: "Leads", class: "number wide", width: 80, cell: ({ leaders }) => count(leaders) },
    { name: "Replicas", class: "number wide", width: 90, cell: ({ replicas }) => count(replicas) },
    { name: "Stored", class: "number", width: 90, cell: (n) => size(numberOf(n.storedBytes)) },
    { name: "Disk", class: "wide", width: 290, cell: (node) => <DiskUse of={node} /> },
  ];
  return <Table label="Nodes" columns={columns} rows={cluster.nodes} idOf={({ id }) => id} />;
}

function VoterState({ voter, leader }: { voter: Voter; leader: number }) {
  const silentMs = numberOf(voter.silentMs);
  if (voter.id === leader) return <Badge tone="good">Leader</Badge>;
  if (silentMs === undefined) return <Badge tone="bad">No contact</Badge>;
  if (silentMs < SILENT_MS) return <Badge tone="good">Follower</Badge>;
  return <Badge tone="bad">Silent for {duration(silentMs)}</Badge>;
}

function Quorum() {
  const columnsFor = (leader: number): Column<Voter>[] => [
    { name: "Controller", cell: ({ id }) => <NodeLink id={id} /> },
    { name: "State", cell: (voter) => <VoterState voter={voter} leader={leader} /> },
    { name: "Records behind", class: "number", cell: ({ lag }) => count(numberOf(lag)) },
  ];
  return (
    <section>
      <h2>Controllers</h2>
      <Loaded from={usePoll("GetQuorum")}>
        {({ leader, epoch, voters }) => (
          <>
            <Table
              label="Controllers"
              columns={columnsFor(leader)}
              rows={[...voters].sort((a, b) => a.id - b.id)}
              idOf={({ id }) => id}
            />
            <p class="dim">
              Node {leader} was elected in epoch {epoch}. An election needs{" "}
              {(voters.length >> 1) + 1} of {counted(voters.length, "vote")}.
            </p>
          </>
        )}
      </Loaded>
    </section>
  );
}

/** One line for each cause, which opens to show the others of its kind. */
function ProblemsByCause({ cluster: { problems, causes } }: { cluster: Cluster }) {
  const byCause = new Map<string, string[]>();
  problems.forEach((text, i) => {
    const cause = causes[i] ?? text;
    byCause.set(cause, [...(byCause.get(cause) ?? []), printable(text)]);
  });
  return problems.length ? (
    <div role="alert">
      {[...byCause].map(([cause, [first, ...others]]) =>
        others.length > 1 ? (
          <details key={cause}>
            <summary>
              {first} <b>and {count(others.length)} more like this</b>
            </summary>
            {others.map((text) => (
              <p>{text}</p>
            ))}
          </details>
        ) : (
          [first, ...others].map((text) => <p key={text}>{text}</p>)
        ),
      )}
    </div>
  ) : null;
}

/** What `rollway cluster health` prints. */
export function Findings({ cluster }: { cluster: Cluster }) {
  const { warnings, notes } = cluster;
  return (
    <>
      <ProblemsByCause cluster={cluster} />
      {warnings.length + notes.length > 0 && (
        <section class="remarks" aria-label="Warnings and notes">
          {warnings.map((text) => (
            <p>
              <Badge tone="warn">Warning</Badge> {printable(text)}
            </p>
          ))}
          {notes.map((text) => (
            <p>
              <Badge tone="none">Note</Badge> {printable(text)}
            </p>
          ))}
        </section>
      )}
    </>
  );
}

export function Nodes() {
  return (
    <>
      <Title text="Nodes">
        <ElectPreferred />
      </Title>
      <Loaded from={useCluster()}>
        {(cluster) => (
          <>
            <Findings cluster={cluster} />
            <NodeTable cluster={cluster} />
            <Moves moves={cluster.moves} />
            <Quorum />
            <p class="dim">
              Node {cluster.nodeId} serves this page. It runs Rollway {cluster.version} in the
              cluster <code>{cluster.clusterId}</code>.
            </p>
          </>
        )}
      </Loaded>
    </>
  );
}
