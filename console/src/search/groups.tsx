// The result of stats, count, top and uniq: a table with bars, and lines where it is by time.
import { LineChart, SERIES_MAX } from "../ui/chart";
import { count, formatTime, printable } from "../ui/format";
import { Caveat } from "../ui/page";
import type { Group } from "./api";
import { bucketsOf, isAdditive } from "./buckets";
import { keepsAllGroups, selectionOf, withFilter } from "./query";
import { type Results, ROWS_MAX } from "./results";
import { type Navigate, type Period, rangeOf, RANGES, type View } from "./view";

interface Props {
  results: Results;
  period: Period;
  view: View;
  go: Navigate;
}

const nameOf = (group: Group) =>
  Object.values(group.by)
    .map((value) => printable(value) || "(none)")
    .join(", ");

/** One line for each of the largest groups. */
function OverTime({ results: { groups, cost }, period, view, stat }: Props & { stat: string }) {
  const isWhole = groups.length < ROWS_MAX && keepsAllGroups(view.q);
  const empty = isWhole && isAdditive(stat, view.q) ? 0 : undefined;
  const lines = new Map<string, { name: string; total: number; at: Map<number, number | null> }>();
  for (const group of groups) {
    const key = JSON.stringify(group.by);
    const line = lines.get(key) ?? { name: nameOf(group), total: 0, at: new Map() };
    line.total += group.count;
    line.at.set(Date.parse(group.time ?? ""), group.stats[stat] ?? null);
    lines.set(key, line);
  }
  const times = bucketsOf(groups, cost?.step_ms ?? 1, period);
  const series = [...lines.values()]
    .sort((a, b) => b.total - a.total)
    .slice(0, SERIES_MAX)
    .map(({ name, at }) => ({
      name,
      values: times.map((time) => (at.has(time) ? (at.get(time) ?? undefined) : empty)),
    }));
  const part = lines.size > SERIES_MAX ? `, the ${SERIES_MAX} largest of ${lines.size}` : "";
  return <LineChart title={stat + part} times={times} series={series} utc={view.utc} />;
}

/** The lines of a group's bucket, and with one of its values if that is named. */
function linesOf({ results, period, view }: Props, { time, by }: Group, name?: string) {
  const selection = selectionOf(view.q);
  const q = name === undefined ? selection : withFilter(selection, name, by[name] ?? "");
  const step = results.cost?.step_ms;
  if (!time || !step) return { q };
  const from = Date.parse(time);
  const to = RANGES.has(view.range) ? from + step : Math.min(from + step, period.to);
  return { q, range: rangeOf(Math.max(from, period.from), to) };
}

export function Groups(props: Props) {
  const { results, view, go } = props;
  const groups = results.groups.slice(0, Number(view.limit));
  const lacksStep = !!groups[0]?.time && !results.cost?.step_ms; // it may follow the groups
  const cut = `the chart has only the first ${count(ROWS_MAX)} groups: use longer buckets`;
  const keys = Object.keys(groups[0]?.by ?? {});
  const stats = Object.keys(groups[0]?.stats ?? {});
  const largest = stats.map((name) => groups.reduce((n, g) => Math.max(n, g.stats[name] ?? 0), 0));
  return (
    <div id="rows" role="region" aria-label="Groups" tabIndex={0}>
      {groups[0]?.time && results.groups.length >= ROWS_MAX && <Caveat text={cut} />}
      {results.cost?.step_ms && stats.map((stat) => <OverTime {...props} stat={stat} />)}
      <table class="groups">
        <thead>
          <tr>
            {groups[0]?.time && <th>time</th>}
            {keys.map((name) => (
              <th>{name}</th>
            ))}
            {stats.map((name) => (
              <th class="number">{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {groups.map((group) => (
            <tr>
              {group.time && (
                <td>
                  <button
                    title="Show the records of this time"
                    disabled={lacksStep}
                    onClick={() => go(linesOf(props, group))}
                  >
                    {formatTime(group.time, view.utc)}
                  </button>
                </td>
              )}
              {keys.map((name) => (
                <td>
                  <button
                    title="Show the records with this value"
                    disabled={lacksStep}
                    onClick={() => go(linesOf(props, group, name))}
                  >
                    {printable(group.by[name] || "(none)")}
                  </button>
                </td>
              ))}
              {stats.map((name, i) => (
                <td
                  class="number share"
                  style={{ "--share": `${(100 * (group.stats[name] ?? 0)) / (largest[i] || 1)}%` }}
                >
                  {group.exact[name]?.toLocaleString(undefined, { maximumFractionDigits: 6 })}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
