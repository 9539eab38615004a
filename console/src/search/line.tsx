// A log line for the eye. It only ever becomes text nodes.
import { printable } from "../ui/format";
import type { Row } from "./api";
import { partsOf } from "./message";

const SHOWN_MAX = 600;
const AROUND_HIT = 12;

export const marked = (text: string, hits?: RegExp) =>
  hits ? text.split(hits).map((part, i) => (i % 2 ? <mark>{part}</mark> : part)) : text;

const oneLine = (text: string) =>
  printable(text.slice(0, SHOWN_MAX))
    .trimEnd()
    .replace(/\r?\n\s*/g, " ↵ ");

/** Leaves out the middle if the first hit would lie beyond the `columns` that are in sight. */
function withHitInSight(parts: string[], columns: number, hits?: RegExp) {
  const hit = hits?.exec(parts.join(""));
  const from = Math.floor(columns / 3);
  const to = (hit?.index ?? 0) - Math.min(AROUND_HIT, from >> 1);
  if (!hit || hit.index + hit[0].length < columns || to <= from) return parts;
  return parts.map((part, i) => {
    const start = i ? (parts[0]?.length ?? 0) : 0;
    const gap = from >= start && from < start + part.length ? " … " : "";
    return part.substring(0, from - start) + gap + part.substring(to - start);
  });
}

export function Line({ row, hits, columns }: { row: Row; hits?: RegExp; columns: number }) {
  const [text, fields] = partsOf(row);
  const [message = "", rest] = withHitInSight([text, fields && `  ${fields}`], columns, hits).map(
    oneLine,
  );
  return (
    <span class="line">
      {marked(message, hits)}
      {rest && <span class="dim">{marked(rest, hits)}</span>}
    </span>
  );
}
