// The difference of two texts, line by line.

/** Past so many pairs of lines, all between the common beginning and end counts as changed. */
const PAIRS_MAX = 16e6;

const marked = (mark: string, lines: string[]): string[] => lines.map((line) => `${mark} ${line}`);

/** By their longest common subsequence. */
function compared(before: string[], after: string[]): string[] {
  if (before.length * after.length > PAIRS_MAX)
    return marked("-", before).concat(marked("+", after));
  const width = after.length + 1;
  const common = new Uint16Array((before.length + 1) * width);
  const from = (i: number, j: number): number => common[i * width + j] ?? 0;
  for (let i = before.length; i--;)
    for (let j = after.length; j--;)
      common[i * width + j] =
        before[i] === after[j] ? from(i + 1, j + 1) + 1 : Math.max(from(i + 1, j), from(i, j + 1));
  const lines: string[] = [];
  let [i, j] = [0, 0];
  while (i < before.length && j < after.length)
    if (before[i] === after[j]) {
      lines.push(`  ${before[i++]}`);
      j++;
    } else lines.push(from(i + 1, j) >= from(i, j + 1) ? `- ${before[i++]}` : `+ ${after[j++]}`);
  return lines.concat(marked("-", before.slice(i)), marked("+", after.slice(j)));
}

/** The lines of both, each behind "- ", "+ " or two blanks. */
export function differenceOf(older: string, newer: string): string[] {
  const [before, after] = [older.split("\n"), newer.split("\n")];
  const most = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < most && before[head] === after[head]) head++;
  while (head + tail < most && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const middle = (lines: string[]): string[] => lines.slice(head, lines.length - tail);
  return marked(" ", before.slice(0, head)).concat(
    compared(middle(before), middle(after)),
    marked(" ", before.slice(before.length - tail)),
  );
}
