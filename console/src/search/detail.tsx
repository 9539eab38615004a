// One record: the lines of its entry, its key and fields, and its neighbours in its stream.
import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { searchedKeyOf, shownKeyOf } from "../records/keys";
import { CopyButton } from "../ui/copy";
import { beginningOf, formatTime, indented, printable } from "../ui/format";
import { LongText } from "../ui/long";
import { idOf, type Row } from "./api";
import { ColumnButton } from "./columns";
import { marked } from "./line";
import { type AddFilter, highlighter, queryOfRecord } from "./query";
import { useResults } from "./results";
import type { Navigate, View } from "./view";

interface Props {
  view: View;
  go: Navigate;
  filter: AddFilter;
}

/** The stream goes on in the topics of the page's query. */
function Context({ id, view }: { id: string; view: View }) {
  const { rows, error } = useResults({
    query: `${queryOfRecord(id)} | context 50`,
    context_query: view.q || "*",
    order: "oldest",
  });
  const own = useRef<HTMLDivElement>(null);
  useEffect(() => void own.current?.scrollIntoView({ block: "center" }), [rows]);
  return (
    <div class="context" role="region" aria-label="Context" tabIndex={0}>
      {error}
      {rows.map((row) => (
        <div
          key={idOf(row)}
          class={row.level}
          aria-current={!row.context}
          ref={row.context ? undefined : own}
        >
          {beginningOf(row.line ?? "")}
        </div>
      ))}
    </div>
  );
}

function Fields({ row, view, go, filter }: Props & { row: Row }) {
  const key = row.key === undefined ? {} : { _key: searchedKeyOf(row) };
  return (
    <table class="fields">
      {Object.entries({ ...key, ...row.fields, level: row.level }).map(([name, value]) => (
        <tr key={name}>
          <th scope="row">{printable(name)}</th>
          <td>{beginningOf((name === "_key" && shownKeyOf(row)) || (value ?? ""))}</td>
          <td>
            <button
              class="icon"
              aria-label={`Only this ${name}`}
              title="Only this value"
              onClick={() => filter(name, value)}
            >
              +
            </button>
            <button
              class="icon"
              aria-label={`Not this ${name}`}
              title="Exclude this value"
              onClick={() => filter(name, value, true)}
            >
              −
            </button>
            <ColumnButton name={name} view={view} go={go} />
          </td>
        </tr>
      ))}
    </table>
  );
}

/** As JSON, a line that is none is shown as its fields. */
function Entry({ entry, row, view }: { entry: string; row: Row; view: View }) {
  const asJson = (limit: number) =>
    indented(entry, limit, "unescaped") ?? JSON.stringify({ _line: entry, ...row.fields }, null, 2);
  const upTo = useCallback(
    (limit: number) => (view.json ? asJson(limit) : entry),
    [entry, view.json],
  );
  return (
    <LongText upTo={upTo} class={row.level} mark={(text) => marked(text, highlighter(view.q))} />
  );
}

export function Detail({ view, go, filter, close }: Props & { close: () => void }) {
  const id = view.at;
  const query = `${queryOfRecord(id)} | context entry`;
  const { rows, state, error } = useResults({ query, fields: "1", order: "oldest" });
  const [context, setContext] = useState(false);
  const row = rows.find((one) => !one.context);
  const entry = rows.map((one) => one.line ?? "").join("\n");
  return (
    <section class="detail" aria-label="Record">
      <div class="bar">
        <h2 title="topic/partition/offset">{id}</h2>
        <button aria-pressed={context} onClick={() => setContext(!context)}>
          Context
        </button>
        <button aria-pressed={!!view.json} onClick={() => go({ json: view.json ? "" : "1" })}>
          JSON
        </button>
        <CopyButton label="Copy" text={() => entry} />
        <button class="icon" aria-label="Close" onClick={close}>
          ×
        </button>
      </div>
      {!row && state !== "running" && (
        <p class="empty">{error ?? "This record no longer exists."}</p>
      )}
      {row && context && <Context id={id} view={view} />}
      {row && !context && (
        <div class="body">
          <time class="dim">
            {formatTime(row.time, view.utc)}
            {view.utc && " UTC"}
          </time>
          <Entry entry={entry} row={row} view={view} />
          <Fields row={row} view={view} go={go} filter={filter} />
        </div>
      )}
    </section>
  );
}
