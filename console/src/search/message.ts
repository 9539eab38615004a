// Finds the message in a line, so that the list can show it first and the rest after it.
import type { Row } from "./api";

type Member = [name: string, value: unknown];

const PARSED_MAX = 20000;
const MESSAGE = /^(_?msg|message|log|body)$/i;
const IN_OTHER_COLUMNS = /^(@?timestamp|_?time|ts|level|lvl|severity|service|service_name)$/i;
const LOGFMT_PAIR = /([\w.@-]+)=(?:"((?:\\.|[^"\\])*)"|(\S*))(?:\s+|$)/gy;
const LEADING_TIME = /^\[?(\d{4}-\d\d-\d\d)[T ]([\d:]{8})(?:[.,]\d+)?(Z|[+-][\d:]+)?\]?\s+/;
const SAME_TIME_MS = 5000;

/** Long integers are quoted first, because JSON.parse would round them. */
function jsonMembers(line: string): Member[] {
  const exact = (token: string) => (token[0] !== '"' && token.length > 15 ? `"${token}"` : token);
  try {
    return line[0] === "{"
      ? Object.entries(JSON.parse(line.replace(/"(?:\\.|[^"\\])*"|-?\d[\d.eE+-]*/g, exact)))
      : [];
  } catch {
    return []; // not JSON after all
  }
}

function logfmtMembers(line: string): Member[] {
  const found = [...line.matchAll(LOGFMT_PAIR)];
  if (found.reduce((n, [all]) => n + all.length, 0) < line.length) return [];
  return found.map(([, name = "", quoted, bare]) => [
    name,
    quoted?.replace(/\\(["\\])/g, "$1") ?? bare,
  ]);
}

const pairs = (members: Member[]) =>
  members.map(([name, v]) => `${name}=${typeof v === "string" ? v : JSON.stringify(v)}`).join("  ");

/** Without a time and a level at its start that say the same as their columns. */
function withoutColumns(line: string, { time, level }: Row) {
  const [stamp = "", day, clock, zone] = LEADING_TIME.exec(line) ?? [];
  const isSame = (z: string) =>
    Math.abs(Date.parse(`${day}T${clock}${z}`) - Date.parse(time)) < SAME_TIME_MS;
  const rest = stamp && (zone ? [zone] : ["Z", ""]).some(isSame) ? line.slice(stamp.length) : line;
  const [prefix = "", word] = /^\[?([A-Z]+?)(?:ING)?\]?:?\s+/.exec(rest) ?? [];
  return word === level.toUpperCase() ? rest.slice(prefix.length) : rest;
}

/** Shippers wrap a program's line in one of their own, so the message is taken apart too. */
function takeApart(line: string, row: Row, depth: number): [string, Member[]] {
  const members =
    depth && line.length < PARSED_MAX ? [...jsonMembers(line), ...logfmtMembers(line)] : [];
  const message = members.find(([name, value]) => MESSAGE.test(name) && typeof value === "string");
  if (!message) return [withoutColumns(line, row), []];
  const [text, inner] = takeApart(String(message[1]), row, depth - 1);
  return [
    text,
    [...inner, ...members.filter((m) => m !== message && !IN_OTHER_COLUMNS.test(m[0]))],
  ];
}

/** The message, and the other fields of the line. */
export function partsOf(row: Row): [string, string] {
  if (row.line === undefined) return [pairs(Object.entries(row.fields ?? {})), ""];
  const [message, others] = takeApart(row.line, row, 2);
  return [message, pairs(others)];
}
