// A table that sorts, and has only the rows in sight in the document when there are many.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { amend, useAddress } from "../address";

const HEIGHT = 36; // as in the style sheet
const MARGIN = 10;
const ALL_ROWS_MAX = 100;
const NAMES = new Intl.Collator(undefined, { numeric: true });

type Key = string | number | bigint | undefined;

export interface Column<T> {
  name: string;
  cell: (row: T) => ComponentChildren;
  /** Makes the column sortable. */
  key?: (row: T) => Key;
  /** In pixels. Columns without one share the rest. */
  width?: number;
  /** "number" aligns to the right. "narrow", "wide" and "widest" are only on such screens. */
  class?: string;
}

interface Props<T> {
  label: string;
  columns: Column<T>[];
  rows: T[];
  idOf: (row: T) => string | number;
  /** Shown in place of no rows. */
  empty?: ComponentChildren;
  /** Its rows are few enough to be all in the document, and grow with their text. */
  wraps?: boolean;
  /** The id of the row that is marked. */
  chosen?: string;
  /** A click anywhere in a row; a cell has to offer the same to the keyboard. */
  choose?: (row: T) => void;
}

function compare(a: Key, b: Key) {
  if (typeof a === "string" && typeof b === "string") return NAMES.compare(a, b);
  const [x = -Infinity, y = -Infinity] = [a, b];
  return x < y ? -1 : x > y ? 1 : 0;
}

/** The address has the order: a column's name, behind a minus for the largest first. */
function useSorted<T>(rows: T[], columns: Column<T>[]) {
  const { sort = "" } = useAddress();
  const named = columns.find(({ name }) => name === sort.replace(/^-/, ""));
  const by = named ?? columns[0];
  const sign = named && sort.startsWith("-") ? -1 : 1;
  const sorted = useMemo(() => {
    const key = by?.key;
    return key ? [...rows].sort((a, b) => sign * compare(key(a), key(b))) : rows;
  }, [rows, sort]);
  return { sorted, by: by?.key && by, sign };
}

function Heading<T>({ column, sign }: { column: Column<T>; sign: number }) {
  const { name, key, width } = column;
  const next = -sign || (column.class?.includes("number") ? -1 : 1);
  const sort = () => amend({ sort: next < 0 ? `-${name}` : name });
  return (
    <th
      scope="col"
      class={column.class}
      style={{ width: width && `${width}px` }}
      aria-sort={sign ? (sign > 0 ? "ascending" : "descending") : undefined}
    >
      {key ? <button onClick={sort}>{name}</button> : name}
    </th>
  );
}

export function Table<T>({ label, columns, rows, idOf, empty, chosen, choose, wraps }: Props<T>) {
  const { sorted, by, sign } = useSorted(rows, columns);
  const box = useRef<HTMLDivElement>(null);
  const [top, setTop] = useState(0);
  const isLong = !wraps && rows.length > ALL_ROWS_MAX;
  const room = isLong ? Math.ceil(innerHeight / HEIGHT) + 2 * MARGIN : rows.length;
  const first = Math.max(0, Math.min(Math.floor(top / HEIGHT) - MARGIN, rows.length - room));
  const shown = sorted.slice(first, first + room);
  useLayoutEffect(() => setTop(box.current?.scrollTop ?? 0), [rows.length]);
  if (!rows.length) return <div class="empty card">{empty}</div>;
  return (
    <div
      ref={box}
      class={`table card ${isLong ? "long" : ""}`}
      role="group"
      aria-label={label}
      tabIndex={0}
      onScroll={(event) => setTop(event.currentTarget.scrollTop)}
    >
      <table aria-label={label} aria-rowcount={rows.length + 1}>
        <thead>
          <tr>
            {columns.map((column) => (
              <Heading column={column} sign={column === by ? sign : 0} />
            ))}
          </tr>
        </thead>
        <tbody class={choose && "choosable"}>
          <tr aria-hidden style={{ height: `${first * HEIGHT}px` }} />
          {shown.map((row, i) => (
            <tr
              key={idOf(row)}
              aria-rowindex={first + i + 2}
              aria-current={idOf(row) === chosen}
              onClick={() => choose?.(row)}
            >
              {columns.map((column) => (
                <td class={column.class}>{column.cell(row)}</td>
              ))}
            </tr>
          ))}
          <tr
            aria-hidden
            style={{ height: `${(rows.length - first - shown.length) * HEIGHT}px` }}
          />
        </tbody>
      </table>
    </div>
  );
}

export function Filter({ label }: { label: string }) {
  const { filter = "" } = useAddress();
  return (
    <input
      id="query"
      type="search"
      aria-label={label}
      placeholder={label}
      autocomplete="off"
      spellcheck={false}
      value={filter}
      onInput={(event) => amend({ filter: event.currentTarget.value })}
    />
  );
}

/** The rows whose text has every word of the page's Filter. */
export function useFiltered<T>(rows: T[], textOf: (row: T) => string) {
  const { filter = "" } = useAddress();
  return useMemo(() => {
    const words = filter.toLowerCase().split(/\s+/);
    return rows.filter((row) => words.every((word) => textOf(row).toLowerCase().includes(word)));
  }, [rows, filter]);
}
