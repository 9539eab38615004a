// The services of proto/rollway/v1 as JSON over HTTP; see docs/use/grpc.md.
import type { Answers } from "./types";

export type Method = keyof Answers;

const OF_BROKER_SERVICE = ["Produce", "Read"];
const CODES: Record<number, string> = {
  401: "unauthenticated",
  403: "permission_denied",
  502: "unavailable",
  503: "unavailable",
  504: "unavailable",
};
const UNREACHABLE = "This node cannot be reached.";

/** `code` is the status of the call, such as "not_found". */
export class Failure extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

/** What was typed cannot be meant. */
export const mistake = (message: string) => new Failure("invalid_argument", message);

export const failureOf = (error: unknown) =>
  error instanceof Failure ? error : new Failure("unavailable", UNREACHABLE);

/** Has an event "unauthenticated", with the path, whenever a request lacks valid credentials. */
export const rejections = new EventTarget();

/** With this header, the broker does not make the browser prompt for a password. */
export async function send(path: string, init: RequestInit) {
  const headers = new Headers(init.headers);
  headers.set("X-Requested-With", "rollway-console");
  const response = await fetch(path, { ...init, headers });
  if (response.status === 401)
    rejections.dispatchEvent(new CustomEvent("unauthenticated", { detail: path }));
  return response;
}

/** Throws a Failure unless it is a success. */
export async function answerOf(request: Promise<Response>) {
  const response = await request;
  if (response.ok) return response;
  const { code, message, error } = await response.json().catch(() => ({}));
  const fallback = `The broker responded with status ${response.status}.`;
  throw new Failure(code ?? CODES[response.status] ?? "unknown", message ?? error ?? fallback);
}

function post(method: Method, request: object, signal?: AbortSignal) {
  const service = OF_BROKER_SERVICE.includes(method) ? "BrokerService" : "AdminService";
  return answerOf(
    send(`rollway.v1.${service}/${method}`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(request),
      signal,
    }),
  );
}

export const call = async <M extends Method>(method: M, request: object, signal?: AbortSignal) =>
  (await (await post(method, request, signal)).json()) as Answers[M];

/** The lines of a streamed answer, until it ends. */
export async function* linesOf(body: NonNullable<Response["body"]>) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = value.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    yield lines.filter(Boolean);
  }
}
