// Matches over time, stacked by level. Dragging or a click zooms in.
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { colourOf, DAY_MS, frameFor, keepFitted } from "../ui/chart";
import { formatTime } from "../ui/format";
import type { Group, Params } from "./api";
import { useResults } from "./results";
import { type Navigate, type Period, rangeOf, type View } from "./view";

const LEVELS = ["unknown", "trace", "debug", "info", "warn", "error", "critical", "fatal"];
const STEPS_S = [0.001, 0.01, 0.1, 1, 5, 10, 30, 60, 300, 900, 3600, 10800, 21600, 86400];
const BARS_MAX = 130;

function stepOf({ from, to }: Period) {
  const least = (to - from) / BARS_MAX;
  return (
    STEPS_S.map((s) => s * 1000).find((ms) => ms >= least) ?? Math.ceil(least / DAY_MS) * DAY_MS
  );
}

/** Each level's bar reaches down to zero, and the more severe ones are painted over it. */
function stack(groups: Group[], { from, to }: Period, step: number): uPlot.AlignedData {
  const start = from - (from % step);
  const times = Array.from({ length: (to - start) / step + 1 }, (_, i) => start + (i + 0.5) * step);
  const series = LEVELS.map(() => times.map(() => 0));
  for (const { time = "", by, count } of groups) {
    const i = Math.min(times.length - 1, Math.floor((Date.parse(time) - start) / step));
    for (const sums of i < 0 ? [] : series.slice(0, LEVELS.indexOf(by.level ?? "") + 1))
      sums[i] = (sums[i] ?? 0) + count;
  }
  return [times, ...series];
}

function optionsFor(box: HTMLElement, utc: string, step: number): uPlot.Options {
  return {
    ...frameFor(box, utc),
    cursor: { y: false, points: { show: false }, drag: { setScale: false, dist: 4 } },
    scales: {
      x: { range: (_, min, max) => [min - step / 2, max + step / 2] },
      y: { range: (_, __, max) => [0, Math.max(max, 4)] },
    },
    series: [
      {},
      ...LEVELS.map((level) => ({
        fill: colourOf(box, level),
        width: 0,
        points: { show: false },
        paths: uPlot.paths.bars?.({ size: [0.8] }),
      })),
    ],
  };
}

interface Props {
  scope: Params;
  period: Period;
  view: View;
  go: Navigate;
}

/** "All time" reaches from the oldest match to the newest. */
function useCounts({ scope, period: { from, to } }: Props) {
  const useEnd = (order: string) => {
    const { rows } = useResults(from ? undefined : { ...scope, order, limit: "1" }, to);
    return rows[0] ? Date.parse(rows[0].time) : to;
  };
  const [oldest, newest] = [useEnd("oldest"), useEnd("newest")];
  const period = from ? { from, to } : { from: Math.min(oldest, newest - 60000), to: newest };
  const step = stepOf(period);
  const query = `${scope.query} | count by (_time:${step}ms, level)`;
  const start = new Date(Math.max(0, period.from)).toISOString();
  return { ...useResults({ ...scope, start, query }, to), period, step };
}

export function Histogram(props: Props) {
  const { view, go } = props;
  const { groups, state, period, step } = useCounts(props);
  const box = useRef<HTMLDivElement>(null);
  const [hover, setHover] = useState("");
  const time = (ms: number) => formatTime(ms, view.utc).slice(0, step < 1000 ? 23 : 19);
  const total = groups.reduce((sum, group) => sum + group.count, 0);
  const matches = `${total.toLocaleString()} ${total === 1 ? "match" : "matches"}`;
  // While it follows, the same query is counted again every few seconds.
  const counted = useRef("");
  const subject = `${view.q} ${view.range} ${view.live}`;
  useEffect(() => void (state === "done" && (counted.current = subject)), [state]);
  const isRenewed = state === "running" && !!view.live && counted.current === subject;
  const isBusy = state === "running" && !isRenewed;

  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const zoom = (u: uPlot) => {
      const { left, width } = u.select;
      if (width)
        go({ range: rangeOf(u.posToVal(left, "x"), u.posToVal(left + width, "x")), live: "" });
    };
    const point = (u: uPlot) => {
      const [middle, count] = u.data.map((values) => values[u.cursor.idx ?? -1]);
      setHover(middle ? `${count?.toLocaleString()} from ${time(middle - step / 2)}` : "");
    };
    const hooks = { setSelect: [zoom], setCursor: [point] };
    const plot = new uPlot(
      { ...optionsFor(element, view.utc, step), hooks },
      stack(groups, period, step),
      element,
    );
    plot.over.onclick = ({ offsetX }) => {
      const middle = plot.data[0][plot.posToIdx(offsetX)];
      if (middle && !plot.select.width)
        go({ range: rangeOf(middle - step / 2, middle + step / 2), live: "" });
    };
    return keepFitted(plot, element);
  }, [groups, groups.length, view.utc]);

  return (
    <figure>
      <figcaption>
        <b aria-busy={isBusy}>
          {isBusy ? "Counting…" : state === "done" || isRenewed ? matches : "Not counted"}
        </b>
        <span class="dim wide">{hover || `${time(period.from)} to ${time(period.to)}`}</span>
      </figcaption>
      <div
        ref={box}
        class={`chart ${isBusy ? "outdated" : ""}`}
        role="img"
        aria-label="Matches over time, by level"
      />
    </figure>
  );
}
