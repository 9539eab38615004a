import { Link } from "../address";
import { useAccess } from "../api/access";

const SYNTAX = {
  'timeout "connection reset"': "all of these words and phrases",
  'conn* *part* ~"5\\d\\d"': "prefix, part of a word, regular expression",
  'user:="bob" took:>250ms': "fields, exactly or compared",
  "level:>=warn -topic:noise": "levels; a minus excludes",
  "(a OR b) _time:15m": "brackets and time",
  "* | top 5 by path": "also count, stats, sort, fields, extract, filter, context entry",
};

const KEYS = {
  "/": "edit the query",
  "j k": "next and previous record",
  "e E": "next and previous error",
  Enter: "open the record",
  Esc: "close it, or stop the search",
  t: "follow live",
  "[ ] z": "earlier, later, zoom out",
};

export const showHelp = () => document.querySelector<HTMLDialogElement>("#help")?.showModal();

function Section({ title, entries }: { title: string; entries: Record<string, string> }) {
  return (
    <>
      <h2>{title}</h2>
      <dl>
        {Object.entries(entries).map(([term, meaning]) => (
          <>
            <dt>{term}</dt>
            <dd>{meaning}</dd>
          </>
        ))}
      </dl>
    </>
  );
}

export function Help() {
  return (
    <dialog id="help" aria-label="Help">
      <Section title="Queries" entries={SYNTAX} />
      <Section title="Keys" entries={KEYS} />
      <form method="dialog">
        <button>Close</button>
      </form>
    </dialog>
  );
}

export function NoRecords({ widen }: { widen?: () => void }) {
  const ingests = useAccess()?.ingests ?? true;
  return (
    <div class="empty">
      <h2>No records match</h2>
      {widen && <button onClick={widen}>Search all time</button>}
      <p>
        Topics that do not look like logs are searched only by name: <code>topic:NAME</code>.{" "}
        <Link to={{ page: "topics" }}>See all topics</Link>
      </p>
      {ingests && (
        <>
          <p>To send a line:</p>
          <code>curl -d 'hello, world' {new URL("api/v1/ingest", location.href).href}</code>
        </>
      )}
    </div>
  );
}
