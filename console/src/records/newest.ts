// The newest records below given offsets. The broker reads only forwards, and offsets may hold no
// record: after an abort, or compaction. So a window moves back, and doubles until it has enough.
import type { ByPartition, StoredRecord } from "../api/types";

const ROUND_BYTES = 32e6;
const ROUND_READS = 200;

export type Read = (
  offsets: ByPartition,
) => Promise<{ records: StoredRecord[]; next: ByPartition }>;

export const weightOf = ({ key, value, keyJson, valueJson }: StoredRecord): number =>
  [key, value, keyJson, valueJson].reduce((sum, text) => sum + (text?.length ?? 0), 0);

/** One partition. `kept` has every record from `edge` on, `seen` those from `from` to `at`. */
class Walk {
  kept: StoredRecord[] = [];
  seen: StoredRecord[] = [];
  at = 0;
  private from = 0;

  constructor(
    readonly partition: string,
    private readonly start: number,
    public edge: number,
    private readonly wanted: number,
  ) {
    this.open(wanted);
  }

  get isDone(): boolean {
    return this.kept.length >= this.wanted || this.edge <= this.start;
  }

  take(records: StoredRecord[], next: number): void {
    this.seen.push(...records.filter(({ offset }) => Number(offset) < this.edge));
    this.at = next;
    const left = this.edge - next;
    if (left <= 0) this.keep();
    // The window has reached too far back to read it all.
    else if (records.length > 0 && left > 4 * this.wanted) this.open(Math.ceil(left / 2));
  }

  keep(): void {
    const width = this.edge - this.from;
    const all = this.seen.concat(this.kept);
    this.kept = all.slice(-this.wanted);
    this.edge = all.length > this.wanted ? Number(this.kept[0]?.offset) : this.from;
    this.open(2 * width);
  }

  private open(width: number): void {
    this.at = this.from = Math.max(this.start, this.edge - width);
    this.seen = [];
  }
}

interface Newest {
  records: StoredRecord[];
  /** Where older ones end. */
  edges: ByPartition;
  /** The records were so large that some were left out. */
  isCut: boolean;
}

export async function newestOf(
  read: Read,
  starts: ByPartition,
  ends: ByPartition,
  each: number,
): Promise<Newest> {
  const walks = Object.keys(ends).map((p) => new Walk(p, Number(starts[p]), Number(ends[p]), each));
  const bytes = () =>
    walks.flatMap(({ kept, seen }) => kept.concat(seen)).reduce((sum, r) => sum + weightOf(r), 0);
  const unfinished = () => walks.filter(({ isDone }) => !isDone);
  for (let n = 0; n < ROUND_READS && unfinished().length && bytes() < ROUND_BYTES; n++) {
    const open = unfinished();
    const page = await read(Object.fromEntries(open.map((w) => [w.partition, `${w.at}`])));
    for (const walk of open) {
      const own = page.records.filter(({ partition }) => `${partition}` === walk.partition);
      walk.take(own, Number(page.next[walk.partition] ?? walk.at));
    }
  }
  const isCut = unfinished().length > 0 && bytes() >= ROUND_BYTES;
  for (const walk of unfinished()) if (isCut && walk.seen.length) walk.keep();
  const edges = Object.fromEntries(walks.map((w) => [w.partition, `${w.edge}`]));
  return { records: walks.flatMap(({ kept }) => kept), edges, isCut };
}
