// Moving partitions between nodes, and electing their leaders.
import { call, Failure, mistake } from "../api/call";
import { useCluster } from "../api/poll";
import { type Move, numberOf, type Partition } from "../api/types";
import { Action, Choice, Field, type Submission, type Values } from "../ui/action";
import { counted, printable, size, UNKNOWN } from "../ui/format";
import { Badge, Gauge, PartitionLink } from "../ui/page";
import { type Column, Table } from "../ui/table";

interface Place {
  topic: string;
  partition: Partition;
}

export const Replicas = ({ partition: p }: { partition: Partition }) => (
  <>
    {p.replicas.map((id) =>
      p.inSync.includes(id) ? (
        <Badge tone="good">{p.removing.includes(id) ? `${id} leaving` : id}</Badge>
      ) : p.adding.includes(id) ? (
        <Badge tone="warn">{id} copying</Badge>
      ) : (
        <Badge tone="bad">{id} out of sync</Badge>
      ),
    )}
  </>
);

function NodesToChoose() {
  const nodes = useCluster().answer?.nodes ?? [];
  return (
    <ul class="dim">
      {nodes.map(({ id, up, maintenance, drained, roomBytes, rack, freeBytes }) => (
        <li>
          Node {id}
          {rack && ` in rack ${printable(rack)}`}
          {up ? ` has ${size(numberOf(freeBytes))} free` : " is down"}
          {maintenance && ", in maintenance"}
          {drained && ", drained"}
          {roomBytes === "0" && ", too full for new replicas"}
        </li>
      ))}
    </ul>
  );
}

function MovePartition({ topic, partition }: Place) {
  const name = `${topic}-${partition.index}`;
  const target = partition.replicas.filter((id) => !partition.removing.includes(id));
  const move = async ({ replicas = "", fewer }: Values, { changed }: Submission) => {
    if (!("replicas" in changed)) throw mistake("Nothing was changed.");
    const ids = replicas.split(/[\s,]+/).filter(Boolean);
    if (!ids.length || ids.some((id) => !/^\d+$/.test(id)))
      throw mistake("Type node ids, such as 2, 3, 1.");
    if (ids.length < target.length && !fewer)
      throw mistake(`It has ${counted(target.length, "replica")}. Tick the box to have fewer.`);
    await call("MovePartition", { topic, partition: partition.index, replicas: ids.map(Number) });
    return `${name} moves to ${ids.join(", ")}.`;
  };
  return (
    <Action label={`Move ${name}`} needs="cluster:alter" text="Move" submit="Move" run={move}>
      <Field
        label="Nodes, the preferred leader first"
        name="replicas"
        defaultValue={target.join(", ")}
        required
      />
      <NodesToChoose />
      <label class="tick">
        <input type="checkbox" name="fewer" /> Allow fewer replicas than now
      </label>
      <p>
        Each new node copies {size(numberOf(partition.bytes))} without a throttle. Writes and reads
        continue.
      </p>
    </Action>
  );
}

async function elect(request: object) {
  const { elected, failed, problems } = await call("ElectLeaders", request);
  const done = `${counted(elected, "partition")} got a new leader`;
  if (!failed) return elected ? `${done}.` : "No partition needs another leader.";
  const first = problems.slice(0, 3).join(" ");
  throw new Failure("failed_precondition", `${done}, and ${failed} could not. ${first}`);
}

/** In one topic, or in all. */
export const ElectPreferred = ({ topic }: { topic?: string }) => (
  <Action
    label="Elect preferred leaders"
    needs="cluster:alter"
    submit="Elect"
    run={() => elect({ topic })}
  >
    <p>
      The first replica of each partition{topic && ` of ${topic}`} becomes its leader, if it is in
      sync. Nothing is lost, and clients switch automatically.
    </p>
  </Action>
);

const ElectUnclean = ({ topic, partition: { index } }: Place) => (
  <Action
    label={`Elect a leader for ${topic}-${index}`}
    needs="cluster:alter"
    text="Elect"
    submit="Elect"
    confirm={topic}
    run={() => elect({ topic, partitions: [index], unclean: true })}
  >
    <p>
      No replica that has all records is running. An unclean election makes another one the leader,
      and <b>the records that it lacks are lost</b>. If a node that is down can come back, start it
      instead.
    </p>
  </Action>
);

export const PartitionActions = (place: Place) =>
  place.partition.leader === undefined ? <ElectUnclean {...place} /> : <MovePartition {...place} />;

/** A reassignment overwrites the order of the old replicas, and a cancellation leaves it so. */
function CancelMove({ move: { topic, partition, replicas, adding, leader } }: { move: Move }) {
  const old = replicas.filter((id) => !adding.includes(id));
  const cancel = async ({ preferred }: Values) => {
    const first = Number(preferred ?? old[0]);
    await call("CancelMove", { topic, partition });
    if (first !== old[0]) {
      const others = old.filter((id) => id !== first);
      await call("MovePartition", { topic, partition, replicas: [first, ...others] });
    }
    return `${topic}-${partition} stays where it was.`;
  };
  return (
    <Action
      label={`Stop the reassignment of ${topic}-${partition}`}
      needs="cluster:alter"
      text="Stop"
      submit="Stop the reassignment"
      run={cancel}
    >
      <p>The partition keeps the replicas that it had, and what was copied is deleted.</p>
      {old.length > 1 && (
        <Choice
          label="Preferred leader"
          name="preferred"
          options={old.map(String)}
          first={old.find((id) => id === leader)?.toString()}
        />
      )}
    </Action>
  );
}

function Progress({ move: { bytes, copiedBytes, obstacle } }: { move: Move }) {
  if (obstacle) return <span class="refused">{printable(obstacle)}</span>;
  if (!bytes || !copiedBytes) return <>{UNKNOWN}</>;
  const share = Number(bytes) ? Math.min(1, Number(copiedBytes) / Number(bytes)) : 1;
  return (
    <>
      <Gauge share={share} />
      {Math.floor(100 * share)} % of {size(Number(bytes))}
    </>
  );
}

const without = (ids: number[], left: number[]) => ids.filter((i) => !left.includes(i)).join(", ");

const COLUMNS: Column<Move>[] = [
  {
    name: "Partition",
    cell: ({ topic, partition }) => <PartitionLink topic={topic} index={partition} />,
  },
  { name: "From", class: "wide", width: 140, cell: (m) => without(m.replicas, m.adding) },
  { name: "To", class: "wide", width: 140, cell: (m) => without(m.replicas, m.removing) },
  { name: "Copied", cell: (move) => <Progress move={move} /> },
  { name: "Actions", class: "actions", width: 80, cell: (move) => <CancelMove move={move} /> },
];

export const Moves = ({ moves }: { moves: Move[] }) => (
  <section>
    <h2>Reassignments in progress{moves.length >= 1000 && ", the first 1,000"}</h2>
    <Table
      label="Reassignments"
      columns={COLUMNS}
      rows={moves}
      idOf={({ topic, partition }) => `${topic}/${partition}`}
      empty="No partition is being reassigned."
    />
  </section>
);
