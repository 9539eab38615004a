// The most frequent values of each field, counted over all matches when its section is open.
import { useMemo, useState } from "preact/hooks";
import { printable, short } from "../ui/format";
import type { Params } from "./api";
import { type AddFilter, quoteName } from "./query";
import { useResults } from "./results";

const ALWAYS = ["level", "service_name", "topic"];

interface Props {
  scope: Params;
  run: number;
  filter: AddFilter;
}

export type Fields = Map<string, string[]>;

/** The fields of the newest matches, with their values there. */
export function useFields(scope: Params, run: number): Fields {
  const { rows } = useResults({ ...scope, limit: "100", fields: "1" }, run);
  return useMemo(() => {
    const records = rows.map((row) => new Map(Object.entries({ ...row.fields, level: row.level })));
    const found = records
      .flatMap((record) => [...record.keys()])
      .filter((name) => !/^(@?timestamp|_?time|ts)$/.test(name));
    const names = [...new Set([...ALWAYS, ...found.sort()])].slice(0, 100);
    return new Map(
      names.map((name) => [
        name,
        [...new Set(records.flatMap((record) => record.get(name) ?? []))],
      ]),
    );
  }, [rows]);
}

function Facet({ name, scope, run, filter }: Props & { name: string }) {
  const [open, setOpen] = useState(ALWAYS.includes(name));
  const query = `${scope.query} | top 8 by ${quoteName(name)}`;
  const { groups, error } = useResults(open ? { ...scope, query } : undefined, run);
  return (
    <details open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{printable(name)}</summary>
      {error && (
        <p class="dim" title={error}>
          Not available
        </p>
      )}
      {groups.map(({ by: { [name]: value = "" }, count }) => (
        <div
          key={value}
          class={`facet ${name === "level" ? value : ""}`}
          style={{ "--share": `${(100 * count) / (groups[0]?.count ?? 1)}%` }}
        >
          <button title={value} onClick={() => filter(name, value)}>
            <span>{printable(value) || "(none)"}</span> <span class="dim">{short(count)}</span>
          </button>
          <button
            class="icon"
            aria-label={`Exclude ${name} ${value}`}
            title="Exclude"
            onClick={() => filter(name, value, true)}
          >
            −
          </button>
        </div>
      ))}
    </details>
  );
}

export function Facets({ names, ...props }: Props & { names: string[] }) {
  return (
    <section class="facets" aria-label="Fields">
      {names.map((name) => (
        <Facet key={name} name={name} {...props} />
      ))}
    </section>
  );
}
