// Numbers, times and foreign text for the eye. What is unknown is a dash, never a zero.

export const UNKNOWN = "–";
const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"];
const WHOLE = new Intl.NumberFormat();
const SHORT = new Intl.NumberFormat(undefined, { notation: "compact" });

export const count = (n?: number | bigint) => (n === undefined ? UNKNOWN : WHOLE.format(n));

export const short = (n?: number) => (n === undefined ? UNKNOWN : SHORT.format(n));

export const counted = (n: number, noun: string) => `${count(n)} ${noun}${n === 1 ? "" : "s"}`;

export function size(bytes?: number) {
  if (bytes === undefined) return UNKNOWN;
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log10(Math.max(bytes, 1)) / 3));
  return `${(bytes / 1000 ** power).toFixed(power ? 1 : 0)} ${UNITS[power]}`;
}

export function duration(ms?: number) {
  if (ms === undefined) return UNKNOWN;
  const units = { d: 86400000, h: 3600000, min: 60000 };
  const [unit, length] = Object.entries(units).find(([, one]) => ms >= 2 * one) ?? ["s", 1000];
  return `${count(Math.round(ms / length))} ${unit}`;
}

/** For a field with a date and a time. Without `max`, its year takes six digits. */
export const TIME_FIELD = { type: "datetime-local", step: 1, max: "9999-12-31T23:59:59" } as const;

/** 2026-01-31 10:15:00.000, in UTC or in the browser's zone. */
export function formatTime(time: string | number, utc?: string) {
  const date = new Date(time);
  const shifted = new Date(date.getTime() - (utc ? 0 : date.getTimezoneOffset() * 60000));
  if (Number.isNaN(shifted.getTime())) return String(time);
  return shifted.toISOString().slice(0, -1).replace("T", " ");
}

/* eslint-disable no-control-regex */
/** Without a terminal's colour codes; other control and direction characters become visible. */
export const printable = (text: string) =>
  text
    .replace(/\x1b\[[0-?]*[ -/]*[@-~]/g, "")
    .replace(
      /[\0-\b\v\f\x0e-\x1f\u202a-\u202e\u2066-\u2069]/g,
      (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
    );
/* eslint-enable no-control-regex */

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;
const INDENT_MAX = 32;

export function isJson(text: string) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

const ESCAPE = /\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}|\\./gi;

/** The same JSON, or its beginning, with visible characters in place of their \u escapes. */
export const readableJson = (json: string): string =>
  json.replace(ESCAPE, (escape) => {
    if (!/^\\(u.|\/)/.test(escape) || escape.includes("U")) return escape;
    const character = JSON.parse(`"${escape}"`) as string;
    return /["\\\p{C}\p{Z}]/u.test(character) ? escape : character;
  });

/** A string of JSON as the text that it stands for. Invisible characters stay escaped. */
function unescaped(token: string, newline: string): string {
  const plain: Record<string, string> = {
    n: newline,
    "r\\n": newline,
    t: "\t",
    '"': '"',
    "\\": "\\",
  };
  return readableJson(token).replace(
    /\\(r\\n|.)/g,
    (escape, name: string) => plain[name] ?? escape,
  );
}

/**
 * JSON with a member on each line, or undefined. Numbers keep their digits, keys their order. It
 * may end once it has `limit` characters. With unescaped strings it is no longer JSON.
 */
export function indented(text: string, limit = Infinity, strings: "exact" | "unescaped" = "exact") {
  if (!isJson(text)) return undefined;
  let [depth, out] = [0, ""];
  const newline = (step: number) => `\n${"  ".repeat(Math.min((depth += step), INDENT_MAX))}`;
  for (const [token] of text.matchAll(JSON_TOKEN)) {
    if (token === "{" || token === "[") out += token + newline(1);
    else if (token === "}" || token === "]") out += newline(-1) + token;
    else if (strings === "unescaped" && token.includes("\\"))
      out += unescaped(token, `${newline(0)}    `);
    else out += token === "," ? token + newline(0) : token === ":" ? ": " : token;
    if (out.length >= limit) break;
  }
  return out;
}

/** For a place that shows only a part of a text, which may have megabytes. */
export const beginningOf = (text: string, characters = 2000) =>
  printable(text.slice(0, characters)) + (text.length > characters ? " …" : "");
