// Composes queries. Text from logs is always quoted, so it never becomes syntax.

const TOKEN = /"(?:\\.|[^"\\])*"|`[^`]*`|(?<!\w)'(?:\\.|[^'\\])*'|\|\|?|[^"'`|()[\]]+|./gs;

/** The first bar that is not within a subquery. A range may open with [ and close with ). */
function startOfPipes(query: string) {
  const open: boolean[] = [];
  for (const { 0: token, index = 0 } of query.matchAll(TOKEN)) {
    if (token === "|" && !open.includes(true)) return index;
    if (token === "(" || token === "[") open.push(/\bin$/i.test(query.slice(0, index)));
    if (token === ")" || token === "]") open.pop();
  }
  return query.length;
}

/** The filters of a query, and its pipes. */
export function split(query: string): [string, string] {
  const at = startOfPipes(query);
  return [query.slice(0, at).trim() || "*", query.slice(at)];
}

export const quoteName = (name: string) =>
  /^[a-z_][\w.]*$/i.test(name) ? name : JSON.stringify(name);

export type AddFilter = (name: string, value: string, exclude?: boolean) => void;

export function withFilter(query: string, name: string, value: string, exclude = false) {
  const [filters, pipes] = split(query);
  const term = `${exclude ? "-" : ""}${quoteName(name)}:=${JSON.stringify(value)}`;
  const before = filters === "*" ? "" : /\bor\b|\|\|/i.test(filters) ? `(${filters})` : filters;
  return ` ${before}`.endsWith(` ${term}`) ? query : `${before} ${term} ${pipes}`.trim();
}

export function queryOfRecord(id: string) {
  const [topic, partition, offset] = id.split("/");
  const equal = (name: string, n: number) => `${name}:>=${n} ${name}:<=${n}`;
  return [
    `topic:=${JSON.stringify(topic)}`,
    equal("_partition", Number(partition)),
    equal("_offset", Number(offset)),
  ].join(" ");
}

/** Finds the plain words and phrases of a query in a line. */
export function highlighter(query: string) {
  const words = (split(query)[0].match(/(?:"(?:\\.|[^"\\])*"|[^\s()"])+/g) ?? [])
    .filter((term) => !/^[-~!]|^[\w.@]+:|":|^(and|or|not|&&|\|\|)$/i.test(term))
    .map((term) => term.replace(/^[*"]+|[*"]+$/g, "").replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"))
    .filter(Boolean);
  return words.length ? new RegExp(`(${words.join("|")})`, "i") : undefined;
}

/** The query with a window, as a rule needs one. A query with a `_time` filter keeps its own. */
export function ruleQuery(query: string) {
  const [filters, pipes] = split(query);
  const unquoted = [...filters.matchAll(TOKEN)].filter(([token]) => !/^["'`]./s.test(token));
  if (unquoted.some(([token]) => /\b_time:/.test(token))) return query.trim();
  const before = filters === "*" ? "" : /\bor\b|\|\|/i.test(filters) ? `(${filters})` : filters;
  return `${before} _time:5m ${pipes}`.trim();
}
