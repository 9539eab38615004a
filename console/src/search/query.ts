// Composes queries. Text from logs is always quoted, so it never becomes syntax.

export const QUOTED = /"(?:\\.|[^"\\])*"|`[^`]*`|(?<!\w)'(?:\\.|[^'\\])*'/;
const TOKEN = new RegExp(`${QUOTED.source}|\\|\\|?|[^"'\`|()[\\]]+|.`, "gs");

/** Where the bars are that are not within a subquery. A range may open with [ and close with ). */
function barsOf(query: string): number[] {
  const bars: number[] = [];
  const open: boolean[] = [];
  for (const { 0: token, index } of query.matchAll(TOKEN)) {
    if (token === "|" && !open.includes(true)) bars.push(index);
    if (token === "(" || token === "[") open.push(/\bin$/i.test(query.slice(0, index)));
    if (token === ")" || token === "]") open.pop();
  }
  return bars;
}

/** The filters of a query, and its pipes. */
export function split(query: string): [string, string] {
  const at = barsOf(query)[0] ?? query.length;
  return [query.slice(0, at).trim() || "*", query.slice(at)];
}

/** Each without its bar. */
const pipesOf = (query: string): string[] =>
  barsOf(query).map((at, i, all) => query.slice(at + 1, all[i + 1]).trim());

const joined = (filters: string, pipes: string[]) => [filters, ...pipes].join(" | ");

const GROUPING = /^(stats|count|top|uniq)\b/i;
const SELECTING = /^(extract|filter|where)\b/i;

/** The pipes that work on lines, and those from the grouping on. */
function stagesOf(query: string): [string[], string[]] {
  const pipes = pipesOf(query);
  const at = pipes.findIndex((pipe) => GROUPING.test(pipe));
  return at < 0 ? [pipes, []] : [pipes.slice(0, at), pipes.slice(at)];
}

const selectingPipes = (query: string) => stagesOf(query)[0].filter((pipe) => SELECTING.test(pipe));

/** The part of a query that decides which lines match, and which fields they have. */
export const selectionOf = (query: string): string =>
  joined(split(query)[0], selectingPipes(query));

export const isGroupedByTime = (query: string): boolean =>
  /\b_time:/.test(stagesOf(query)[1][0] ?? "");

/** Whether a group that is not in the result has no lines. */
export const keepsAllGroups = (query: string): boolean =>
  !stagesOf(query)[1].some((pipe) => /^(top|limit|head|filter|where)\b/i.test(pipe));

export const quoteName = (name: string) =>
  /^[a-z_][\w.]*$/i.test(name) ? name : JSON.stringify(name);

export type AddFilter = (name: string, value: string, exclude?: boolean) => void;

const withTerm = (filters: string, term: string) =>
  filters === "*" ? term : `${/\bor\b|\|\|/i.test(filters) ? `(${filters})` : filters} ${term}`;

/** A field that `extract` makes exists only behind that pipe. */
export function withFilter(query: string, name: string, value: string, exclude = false) {
  const [filters] = split(query);
  const pipes = pipesOf(query);
  const term = `${exclude ? "-" : ""}${quoteName(name)}:=${JSON.stringify(value)}`;
  const makes = pipes.map((pipe) => /^extract\b/i.test(pipe) && pipe.includes(`<${name}>`));
  const behind = makes.lastIndexOf(true) + 1;
  if (!behind)
    return ` ${filters}`.endsWith(` ${term}`) ? query : joined(withTerm(filters, term), pipes);
  if (!pipes.includes(`filter ${term}`)) pipes.splice(behind, 0, `filter ${term}`);
  return joined(filters, pipes);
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

const TIME_VALUE = /[[(][^\])]*[\])]|"[^"]*"|[^\s)]+(?: \d\d?:[^\s)]+)?(?: UTC)?/;
const SUBQUERY = /\bin\((?:[^()|]|\([^()]*\))*\|(?:[^()]|\([^()]*\))*\)/;
/** Matches quoted text and subqueries too, so that a filter inside of them is passed over. */
const TIME_TERM = new RegExp(
  `${QUOTED.source}|${SUBQUERY.source}|-?\\b_time:[<>=]* *(?:${TIME_VALUE.source})`,
  "g",
);

const isTimeTerm = (text: string) => /^-?_time:/.test(text);

/** The `_time` filters of a query. */
export const timeTermsOf = (query: string): string[] =>
  (split(query)[0].match(TIME_TERM) ?? []).filter(isTimeTerm);

/** Such as _time:15m, which ends now. */
const isWindow = (term: string) => /^_time:(\d[\d.]*[a-z]+)+$/i.test(term);

/** The filters without those on `_time`, or without some of these. */
function withoutTimeTerms(query: string, isDropped = isTimeTerm): string {
  const [filters] = split(query);
  const isPlain = !/\b(and|or|not)\b|[(|&]/i.test(filters.replace(TIME_TERM, ""));
  const rest = filters.replace(TIME_TERM, (text) => (!isDropped(text) ? text : isPlain ? "" : "*"));
  return rest.trim() || "*";
}

export const withoutWindow = (query: string): string =>
  timeTermsOf(query).some(isWindow)
    ? joined(withoutTimeTerms(query, isWindow), pipesOf(query))
    : query;

/** A rule counts lines in one window that ends now. This drops what does not fit that. */
export function ruleQuery(query: string): string {
  const window = timeTermsOf(query).find(isWindow);
  const [grouping, ...rest] = stagesOf(query)[1];
  const timeless = grouping
    ?.replace(/,?\s*\b_time:[^\s,)]+(?:\s+offset\s+[^\s,)]+)?/i, "")
    .replace(/\b(by|uniq|top(?:\s+\d+)?)(\s*\(?)\s*,\s*/i, "$1$2 ")
    .replace(/\s*\bby\s*(?:\(\s*\)|$)/i, "")
    .replace("( ", "(");
  return joined(withTerm(withoutTimeTerms(query), window ?? "_time:5m"), [
    ...selectingPipes(query),
    ...(timeless ? [timeless, ...rest] : []),
  ]);
}

/** From the first words of its filters. */
export function ruleName(query: string): string {
  const words = withoutTimeTerms(query).match(/[\p{L}\p{N}_]+/gu) ?? [];
  const telling = words.filter((word) => !/^(and|or|topic)$/i.test(word));
  return telling.slice(0, 3).join(" ").slice(0, 40) || "Any line";
}
