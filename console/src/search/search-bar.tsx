import { useLayoutEffect, useState } from "preact/hooks";
import { formatTime, TIME_FIELD } from "../ui/format";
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

/** The browser reports a change at every key, so the field is read only when the form is sent. */
const TimeInput = ({ name, ms, utc }: { name: string; ms: number; utc: string }) => (
  <input
    key={`${ms} ${utc}`}
    {...TIME_FIELD}
    name={name}
    aria-label={name}
    required
    defaultValue={formatTime(ms, utc).slice(0, 19)}
  />
);

/** A field that was not changed keeps the milliseconds that it does not show. */
function typedTime(form: FormData, name: string, old: number, utc: string): number {
  const ms = Date.parse(`${form.get(name)}${utc ? "Z" : ""}`);
  const shown = Date.parse(
    `${formatTime(old, utc).slice(0, 19).replace(" ", "T")}${utc ? "Z" : ""}`,
  );
  return ms === shown ? old : ms;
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
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const typed = (name: string, old: number) => typedTime(form, name, old, view.utc);
    search({
      q,
      at: "",
      range: isCustom ? rangeOf(typed("From", from), typed("To", to)) : view.range,
    });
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
      {isCustom && <TimeInput name="From" ms={from} utc={view.utc} />}
      {isCustom && <TimeInput name="To" ms={to} utc={view.utc} />}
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
