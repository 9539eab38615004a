import { useLayoutEffect, useState } from "preact/hooks";
import { formatTime } from "../ui/format";
import { completions, remember } from "./completions";
import type { Fields } from "./facets";
import { hasOwnTime, type Navigate, type Period, rangeOf, RANGES, type View } from "./view";
import { withLocalZone } from "./zone";

interface Props {
  view: View;
  period: Period;
  fields: Fields;
  search: Navigate;
}

export const toggledLive = (view: View) => ({
  live: view.live ? "" : "1",
  range: RANGES.has(view.range) ? view.range : "15m",
});

function TimeInput({
  label,
  ms,
  utc,
  set,
}: {
  label: string;
  ms: number;
  utc: string;
  set: (ms: number) => void;
}) {
  const change = (text: string) => {
    const parsed = Date.parse(text + (utc ? "Z" : ""));
    if (parsed >= 0) set(parsed);
  };
  return (
    <input
      type="datetime-local"
      step={1}
      aria-label={label}
      value={formatTime(ms, utc).slice(0, 19)}
      onChange={(event) => change(event.currentTarget.value)}
    />
  );
}

export function SearchBar({ view, period: { from, to }, fields, search }: Props) {
  const [text, setText] = useState(view.q);
  const q = view.utc ? text : withLocalZone(text);
  useLayoutEffect(() => setText(view.q), [view.q]);
  const isCustom = !RANGES.has(view.range);
  const setPeriod = (start: number, end: number) =>
    search({ q, range: rangeOf(start, end), live: "" });
  const submit = (event: Event) => {
    event.preventDefault();
    remember(q);
    setText(q);
    search({ q, at: "" });
  };
  return (
    <form role="search" onSubmit={submit}>
      <input
        id="query"
        name="query"
        aria-label="Query"
        placeholder='timeout level:>=warn "connection reset"'
        list="completions"
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <datalist id="completions">
        {completions(text, fields).map((offer) => (
          <option value={offer} />
        ))}
      </datalist>
      <select
        aria-label="Time range"
        hidden={hasOwnTime(view)}
        value={isCustom ? "" : view.range}
        onChange={({ currentTarget: { value } }) =>
          value ? search({ q, range: value }) : setPeriod(from, to)
        }
      >
        {[...RANGES].map(([key, { label }]) => (
          <option value={key}>{label}</option>
        ))}
        <option value="">Custom</option>
      </select>
      {isCustom && (
        <TimeInput label="From" ms={from} utc={view.utc} set={(ms) => setPeriod(ms, to)} />
      )}
      {isCustom && (
        <TimeInput label="To" ms={to} utc={view.utc} set={(ms) => setPeriod(from, ms)} />
      )}
      <button class="primary">Search</button>
      <button
        type="button"
        class="live"
        aria-pressed={!!view.live}
        onClick={() => search({ q, ...toggledLive(view) })}
      >
        Live
      </button>
    </form>
  );
}
