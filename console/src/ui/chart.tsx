// Charts over time, drawn by uPlot in the colours of the style sheet.
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { formatTime, short } from "./format";

export const HEIGHT = 130;
const POINTS_BELOW = 8; // a line needs two values, and a few are hard to see
export const DAY_MS = 86400000;
const COLOURS = ["accent", "warn", "good", "critical", "fatal", "error", "dim", "trace"];
export const SERIES_MAX = COLOURS.length;

export const colourOf = (box: HTMLElement, name: string) => () =>
  getComputedStyle(box).getPropertyValue(`--${name}`);

/** Ticks have the day unless all are of today, and the year unless all are of this one. */
function tickTexts(ticks: number[], gap: number, utc?: string) {
  const texts = ticks.map((ms) => formatTime(ms, utc));
  const now = formatTime(Date.now(), utc);
  const from = [11, 5].find((n) => texts.every((text) => text.startsWith(now.slice(0, n)))) ?? 0;
  const to = gap >= DAY_MS ? 10 : gap >= 60000 ? 16 : gap >= 1000 ? 19 : 23;
  return texts.map((text) => text.slice(gap >= DAY_MS ? 0 : from, to));
}

/** What all charts have in common. */
export function frameFor(box: HTMLElement, utc?: string, format: (n: number) => string = short) {
  const axis = {
    stroke: colourOf(box, "dim"),
    font: "11px system-ui, sans-serif",
    ticks: { show: false },
  };
  return {
    width: box.clientWidth,
    height: HEIGHT,
    ms: 1,
    legend: { show: false },
    tzDate: (ms) => (utc ? uPlot.tzDate(new Date(ms), "Etc/UTC") : new Date(ms)),
    axes: [
      {
        ...axis,
        size: 24,
        space: 130,
        grid: { show: false },
        values: (_, at, __, ___, gap) => tickTexts(at, gap, utc),
      },
      {
        ...axis,
        size: 64,
        grid: { stroke: colourOf(box, "border"), width: 1 },
        values: (_, at) => at.map((n) => format(n)),
      },
    ],
  } satisfies Partial<uPlot.Options>;
}

/** Keeps a plot as wide as its box and in the present colours. Returns what removes it. */
export function keepFitted(plot: uPlot, box: HTMLElement) {
  const resize = new ResizeObserver(() => plot.setSize({ width: box.clientWidth, height: HEIGHT }));
  const dark = matchMedia("(prefers-color-scheme: dark)");
  resize.observe(box);
  dark.onchange = () => plot.redraw();
  return () => {
    dark.onchange = null;
    resize.disconnect();
    plot.destroy();
  };
}

export interface Series {
  name: string;
  values: (number | undefined)[];
}

interface Props {
  title: string;
  times: number[];
  series: Series[];
  format?: (n?: number) => string;
  utc?: string;
  /** The axis is at least so many milliseconds long. */
  span?: number;
}

const spanOf = (first: number, last: number | undefined, least: number): [number, number] => [
  Math.min(first, (last ?? first) - least),
  last ?? first,
];

/** The indexes of the values that get a dot: those that no line reaches, or all of a few. */
const dotted = (values: ArrayLike<number | null | undefined>) =>
  Array.from(values, (_, i) => i).filter(
    (i) =>
      values[i] != null &&
      (values.length < POINTS_BELOW || (values[i - 1] == null && values[i + 1] == null)),
  );

/** The caption has the values under the pointer, or the last ones. */
export function LineChart({ title, times, series, format = short, utc, span = 1000 }: Props) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const [pointed, setPointed] = useState<number | null | undefined>(null);
  const at = pointed ?? times.length - 1;
  useEffect(() => {
    const element = box.current as HTMLElement;
    const lines = series.map((_, i) => ({
      stroke: colourOf(element, COLOURS[i] ?? "dim"),
      fill: series.length === 1 ? "#6ba3ee22" : undefined,
      width: 1.5,
      points: { show: false, size: 4, filter: (u: uPlot) => dotted(u.data[i + 1] ?? []) },
    }));
    const options: uPlot.Options = {
      ...frameFor(element, utc, format),
      cursor: { y: false, drag: { x: false } },
      scales: {
        x: { range: ({ data: [at] }) => spanOf(at[0] ?? Date.now(), at[at.length - 1], span) },
        y: { range: (_, min, max) => [Math.min(min, 0), max > 0 ? max * 1.1 : 4] },
      },
      series: [{}, ...lines],
      hooks: { setCursor: [(u) => setPointed(u.cursor.idx)] },
    };
    plot.current = new uPlot(options, [[]], element);
    return keepFitted(plot.current, element);
  }, [series.length, utc]);
  useEffect(() => {
    plot.current?.setData([times, ...series.map(({ values }) => values.map((n) => n ?? null))]);
  }, [times, series, utc]);
  return (
    <figure class="lines">
      <figcaption>
        <span class="dim">{title}</span>
        {series.map(({ name, values }, i) => (
          <span class={name && "key"} style={{ "--level": `var(--${COLOURS[i]})` }}>
            {name} <b>{format(values[at])}</b>
          </span>
        ))}
      </figcaption>
      <div ref={box} class="chart" role="img" aria-label={`${title} over time`} />
    </figure>
  );
}
