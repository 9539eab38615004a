// The list of records. Only the rows in sight are in the document.
import type { RefObject } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { formatTime, printable } from "../ui/format";
import { idOf, type Row } from "./api";
import { columnsOf, valueOf } from "./columns";
import { Line } from "./line";
import { highlighter } from "./query";
import type { Results } from "./results";
import type { Navigate, View } from "./view";

// As in search.css: on a phone, a row has its message in lines of their own.
const PHONE = matchMedia("(max-width: 600px)");
const heightNow = () => (PHONE.matches ? 70 : 24);
const linesNow = () => (PHONE.matches ? 3 : 1);
const CHARACTER_WIDTH = 7.6;
const MARGIN = 5;
const STEPS: Record<string, number> = {
  j: 1,
  ArrowDown: 1,
  k: -1,
  ArrowUp: -1,
  PageDown: 20,
  PageUp: -20,
  End: Infinity,
  Home: -Infinity,
};

/** Where a key moves the cursor; undefined for other keys. */
function moved(rows: Row[], from: number, key: string) {
  const step = STEPS[key];
  if (step) return Math.max(0, Math.min(rows.length - 1, from + step));
  if (key !== "e" && key !== "E") return undefined;
  const direction = key === "e" ? 1 : -1;
  for (let i = from + direction; rows[i]; i += direction)
    if (/error|critical|fatal/.test(rows[i]?.level ?? "")) return i;
  return from;
}

function bringIntoSight(list: HTMLElement, index: number) {
  const least = (index + 1) * heightNow() - list.clientHeight;
  list.scrollTop = Math.min(index * heightNow(), Math.max(list.scrollTop, least));
}

/** Keeps what a person reads in place while live rows arrive above it. */
function useAnchor(
  list: RefObject<HTMLElement | null>,
  prepended: number,
  shift: (n: number) => void,
) {
  const seen = useRef(prepended);
  useLayoutEffect(() => {
    const added = Math.max(0, prepended - seen.current);
    seen.current = prepended;
    if (list.current?.scrollTop) list.current.scrollTop += added * heightNow();
    shift(added);
  }, [prepended]);
}

/** How many characters of a line are in sight. */
function useColumns(list: RefObject<HTMLElement | null>, layout: string) {
  const [columns, setColumns] = useState(Infinity);
  useLayoutEffect(() => {
    const width = () => list.current?.querySelector(".line")?.clientWidth ?? Infinity;
    const resize = new ResizeObserver(() => setColumns((linesNow() * width()) / CHARACTER_WIDTH));
    if (list.current) resize.observe(list.current);
    return () => resize.disconnect();
  }, [layout]);
  return columns;
}

const serviceOf = (row: Row) => row.labels?.service_name ?? row.topic;

/** How many characters each chosen column gets. */
const widthsOf = (rows: Row[], view: View) =>
  new Map(
    columnsOf(view).map((name) => {
      const lengths = rows.slice(0, 200).map((row) => valueOf(row, name).length);
      return [name, `${Math.min(32, Math.max(name.length, ...lengths)) + 0.1}ch`];
    }),
  );

interface CellsProps {
  row: Row;
  view: View;
  hits?: RegExp;
  columns: number;
  widths: Map<string, string>;
}

function Cells({ row, view, hits, columns, widths }: CellsProps) {
  const [day, clock] = formatTime(row.time, view.utc).split(" ");
  return (
    <>
      <span class="dim">
        <span class="day">{day} </span>
        {clock}
      </span>
      <span class="level">{row.level === "unknown" ? "" : row.level}</span>
      <span class="service" title={serviceOf(row)}>
        {printable(serviceOf(row))}
      </span>
      {[...widths].map(([name, width]) => (
        <span class="cell" style={{ width }}>
          {printable(valueOf(row, name))}
        </span>
      ))}
      <Line row={row} hits={hits} columns={columns} />
    </>
  );
}

function Heading({ widths }: { widths: Map<string, string> }) {
  return (
    <div class="row heading dim" aria-hidden>
      <span>
        <span class="day">{" ".repeat(11)}</span>
        {"time".padEnd(12)}
      </span>
      <span class="level" />
      <span class="service" />
      {[...widths].map(([name, width]) => (
        <span style={{ width }}>{printable(name)}</span>
      ))}
    </div>
  );
}

/** Where room is short, rows of today do without their day. */
function isOfToday(rows: Row[], utc: string) {
  const dayOf = (time: string | number = "") => formatTime(time, utc).slice(0, 10);
  return [rows[0], rows.at(-1)].every((row) => dayOf(row?.time) === dayOf(Date.now()));
}

interface Props {
  results: Results;
  view: View;
  go: Navigate;
}

export function Rows(props: Props) {
  const {
    results: { rows },
    view,
  } = props;
  const widths = useMemo(() => widthsOf(rows, view), [rows, view.columns]);
  const serviceWidth = Math.max(...rows.slice(0, 1000).map((row) => serviceOf(row).length));
  return (
    <div
      class={`results ${isOfToday(rows, view.utc) ? "today" : ""}`}
      style={{ "--service": `${serviceWidth + 0.1}ch` }}
    >
      {widths.size > 0 && <Heading widths={widths} />}
      <List {...props} widths={widths} layout={[serviceWidth, ...widths].join()} />
    </div>
  );
}

function List({
  results,
  view,
  go,
  widths,
  layout,
}: Props & Pick<CellsProps, "widths"> & { layout: string }) {
  const { rows } = results;
  const list = useRef<HTMLDivElement>(null);
  const [top, setTop] = useState(0);
  const [cursor, setCursor] = useState(-1);
  const hits = useMemo(() => highlighter(view.q), [view.q]);
  const height = heightNow();
  const first = Math.max(0, Math.floor(top / height) - MARGIN);
  const room = Math.ceil(Math.max(innerHeight, screen.height) / height) + MARGIN;
  const shown = rows.slice(first, first + room);
  const columns = useColumns(list, layout);
  useAnchor(list, results.prepended, (added) => {
    setCursor((at) => (at < 0 ? at : at + added));
    setTop(list.current?.scrollTop ?? 0);
  });

  const choose = (index: number, open: boolean) => {
    const row = rows[index];
    setCursor(index);
    if (row && open) go({ at: idOf(row) });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const to = event.key === "Enter" ? Math.max(cursor, 0) : moved(rows, cursor, event.key);
    if (to === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    choose(to, event.key === "Enter" || view.at !== "");
    bringIntoSight(event.currentTarget as HTMLElement, to);
  };

  return (
    <div
      id="rows"
      ref={list}
      role="listbox"
      aria-label="Records"
      tabIndex={0}
      aria-activedescendant={shown[cursor - first] && `row-${cursor}`}
      onScroll={(event) => setTop(event.currentTarget.scrollTop)}
      onKeyDown={onKeyDown}
    >
      <div
        style={{
          height: `${rows.length * height}px`,
          paddingTop: `${Math.min(first, rows.length) * height}px`,
        }}
      >
        {shown.map((row, i) => (
          <div
            key={(first + i + results.prepended * (room - 1)) % room} // recycles the elements
            id={`row-${first + i}`}
            class={`row ${row.level} ${row.context ? "dim" : ""}`}
            role="option"
            aria-selected={cursor < 0 ? idOf(row) === view.at : first + i === cursor}
            aria-posinset={first + i + 1}
            aria-setsize={rows.length}
            onClick={() => choose(first + i, true)}
          >
            <Cells row={row} view={view} hits={hits} columns={columns} widths={widths} />
          </div>
        ))}
      </div>
    </div>
  );
}
