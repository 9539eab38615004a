// The deleted topics that can still be undeleted.
import { call } from "../api/call";
import { usePoll } from "../api/poll";
import type { DeletedTopic } from "../api/types";
import { Action, Field, type Values } from "../ui/action";
import { count, formatTime } from "../ui/format";
import { Loaded } from "../ui/page";
import { type Column, Table } from "../ui/table";

function Changes({ deleted: { name: topic, id } }: { deleted: DeletedTopic }) {
  const undelete = async ({ newName }: Values) => {
    await call("UndeleteTopic", { topic, id, newName });
    return `Undeleted ${newName || topic}.`;
  };
  const erase = async () => {
    await call("EraseDeletedTopic", { topic, id });
    return `Erased ${topic}.`;
  };
  const needs = ["topic:delete", "cluster:delete"] as const;
  return (
    <>
      <Action label={`Undelete ${topic}`} text="Undelete" needs={[...needs]} run={undelete}>
        <p>It returns with its records, settings and committed offsets.</p>
        <Field label="New name" name="newName" placeholder={topic} />
      </Action>{" "}
      <Action label={`Erase ${topic}`} text="Erase" needs={[...needs]} confirm={topic} run={erase}>
        <p>All its records are permanently deleted.</p>
      </Action>
    </>
  );
}

const timeColumn = (name: string, msOf: (topic: DeletedTopic) => string): Column<DeletedTopic> => ({
  name,
  class: "wide",
  width: 200,
  key: (topic) => Number(msOf(topic)),
  cell: (topic) => formatTime(Number(msOf(topic))),
});

const COLUMNS: Column<DeletedTopic>[] = [
  { name: "Topic", key: ({ name }) => name, cell: ({ name }) => name },
  {
    name: "Partitions",
    class: "number wide",
    width: 96,
    key: ({ partitions }) => partitions,
    cell: ({ partitions }) => count(partitions),
  },
  timeColumn("Deleted", (topic) => topic.deletedMs),
  timeColumn("Kept until", (topic) => topic.keptUntilMs),
  { name: "Changes", width: 190, cell: (topic) => <Changes deleted={topic} /> },
];

export const DeletedTopics = () => (
  <Loaded from={usePoll("ListDeletedTopics")}>
    {({ topics }) =>
      topics.length > 0 && (
        <>
          <h2>Deleted topics</h2>
          <Table
            label="Deleted topics"
            columns={COLUMNS}
            rows={topics}
            idOf={({ id }) => id}
            empty="No deleted topics are kept."
          />
        </>
      )
    }
  </Loaded>
);
