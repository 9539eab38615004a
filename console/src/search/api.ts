// The lines of /api/v1/search; see docs/logs/http-api.md.
import { linesOf, send } from "../api/call";

export type Params = Record<string, string>;

export interface Row {
  type: "record";
  time: string;
  topic: string;
  partition: number;
  offset: number;
  level: string;
  context?: boolean;
  line?: string;
  key?: string;
  key_base64?: string;
  labels?: Record<string, string>;
  fields?: Record<string, string | null>;
}

export interface Group {
  type: "group";
  time?: string;
  by: Record<string, string>;
  count: number;
  stats: Record<string, number | null>;
  exact: Record<string, number | bigint | null>;
}

export interface Cost {
  type: "progress" | "end";
  records_total: number;
  records_done: number;
  bytes_scanned: number;
  bytes_skipped: number;
  elapsed_us: number;
  step_ms?: number;
  explain?: string;
  advice?: string;
  warning?: string;
}

export type Message =
  | Row
  | Group
  | Cost
  | { type: "position"; position: string; advice?: string; warning?: string }
  | { type: "error"; error: string }
  | { type: "heartbeat" };

/** The broker will not accept this request, however often it is repeated. */
export class Refusal extends Error {}

export const SEARCH_URL = "api/v1/search";

export const idOf = (row: Row) => `${row.topic}/${row.partition}/${row.offset}`;

async function open(params: Params, signal: AbortSignal) {
  const body = new URLSearchParams(params);
  const response = await send(SEARCH_URL, { method: "POST", body, signal });
  if (response.ok && response.body) return response.body;
  const answer = (await response.json().catch(() => ({}))) as { error?: string };
  const Failure = response.status < 500 && response.status !== 429 ? Refusal : Error;
  throw new Failure(answer.error ?? `The broker responded with status ${response.status}.`);
}

/** Long integers are quoted first, because JSON.parse would round them. */
function exactStats(line: string): Group["exact"] {
  const quote = (token: string) => (/^-?\d{16,}$/.test(token) ? `"${token}"` : token);
  const quoted = line.replace(/"(?:\\.|[^"\\])*"|-?\d[\d.eE+-]*/g, quote);
  const { stats } = JSON.parse(quoted) as { stats?: Record<string, number | string | null> };
  return Object.fromEntries(
    Object.entries(stats ?? {}).map(([name, n]) => [name, typeof n === "string" ? BigInt(n) : n]),
  );
}

export async function stream(params: Params, signal: AbortSignal, take: (m: Message) => void) {
  for await (const lines of linesOf(await open(params, signal)))
    for (const line of lines) {
      const message = JSON.parse(line) as Message;
      if (message.type === "error") throw new Error(message.error);
      if (message.type === "group") message.exact = exactStats(line);
      take(message);
      if (message.type === "end") return;
    }
  throw new Error("The response was interrupted.");
}
