// The Schemas page: all subjects, or the versions that have an id.
import type { JSX } from "preact";
import { Link, useAddress } from "../address";
import { counted, printable } from "../ui/format";
import { Loaded, Title } from "../ui/page";
import { type Column, Filter, Table, useFiltered } from "../ui/table";
import { typeOf, useRegistry, type Version } from "./api";
import { SubjectPage, VersionLink } from "./subject";

const COLUMNS: Column<Version>[] = [
  {
    name: "Subject",
    key: ({ subject }) => subject,
    cell: ({ subject }) => <Link to={{ page: "schemas", subject }}>{printable(subject)}</Link>,
  },
  { name: "Type", class: "wide", width: 140, key: typeOf, cell: typeOf },
  { name: "Version", class: "number", width: 90, key: (v) => v.version, cell: (v) => v.version },
  { name: "Id", class: "number", width: 90, key: (v) => v.id, cell: (v) => v.id },
];

function Subjects({ latest }: { latest: Version[] }): JSX.Element {
  const rows = useFiltered(latest, (row) => `${row.subject} ${typeOf(row)}`);
  const none = "There are no schemas. Serializers add theirs, and so does rollway schema register.";
  return (
    <>
      <div class="tools">
        <Filter label="Filter subjects" />
        <span role="status" class="dim">
          {counted(rows.length, "subject")}
        </span>
      </div>
      <Table
        label="Subjects"
        columns={COLUMNS}
        rows={rows}
        idOf={({ subject }) => subject}
        empty={latest.length ? "No subject matches." : none}
      />
    </>
  );
}

function AllSubjects(): JSX.Element {
  const polled = useRegistry<Version[]>("schemas?latestOnly=true");
  return (
    <>
      <Title text="Schemas" />
      <Loaded from={polled}>{(latest) => <Subjects latest={latest} />}</Loaded>
    </>
  );
}

function VersionsOfId({ id }: { id: string }): JSX.Element {
  const polled = useRegistry<Pick<Version, "subject" | "version">[]>(
    `schemas/ids/${encodeURIComponent(id)}/versions?deleted=true`,
  );
  return (
    <>
      <Title text={`Id ${id}`} up={["Schemas", { page: "schemas" }]} />
      <Loaded from={polled}>
        {(versions) => (
          <Table
            label="Versions with this id"
            columns={[{ name: "Versions with this id", cell: (row) => <VersionLink {...row} /> }]}
            rows={versions}
            idOf={({ subject, version }) => `${version} ${subject}`}
            empty="You may see none of its subjects."
          />
        )}
      </Loaded>
    </>
  );
}

export function SchemasPage(): JSX.Element {
  const { subject, id } = useAddress();
  if (subject) return <SubjectPage key={subject} subject={subject} />;
  return id ? <VersionsOfId id={id} /> : <AllSubjects />;
}
