// The schema registry, by Confluent's routes; see docs/use/schema-registry.md.
import { answerOf, send } from "../api/call";
import { type Polled, usePolled } from "../api/poll";

export interface Version {
  subject: string;
  version: number;
  id: number;
  /** Absent: Avro. */
  schemaType?: string;
  schema: string;
  references?: { name: string; subject: string; version: number }[];
  deleted?: boolean;
}

export interface Subject {
  /** With the deleted ones, the oldest first. */
  versions: number[];
  live: number[];
  level: string;
  mode: string;
}

const TYPES: Record<string, string> = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

export const typeOf = ({ schemaType = "AVRO" }: Version): string => TYPES[schemaType] ?? schemaType;

const get = async <T>(path: string, signal: AbortSignal): Promise<T> =>
  (await (await answerOf(send(path, { signal }))).json()) as T;

/** Schemas change seldom, and a list has all their texts. */
const pause = (tookMs: number): number => Math.max(5000, 20 * tookMs);

export const useRegistry = <T>(path: string | null): Polled<T> =>
  usePolled(`${path}`, path === null ? null : (signal) => get<T>(path, signal), pause);

export const useVersion = (subject: string, version?: number): Polled<Version> =>
  useRegistry(
    version ? `subjects/${encodeURIComponent(subject)}/versions/${version}?deleted=true` : null,
  );

async function readSubject(subject: string, signal: AbortSignal): Promise<Subject> {
  const name = encodeURIComponent(subject);
  const [versions, deleted, config, { mode }] = await Promise.all([
    get<number[]>(`subjects/${name}/versions?deleted=true`, signal),
    get<number[]>(`subjects/${name}/versions?deletedOnly=true`, signal),
    get<{ compatibilityLevel: string }>(`config/${name}?defaultToGlobal=true`, signal),
    get<{ mode: string }>(`mode/${name}?defaultToGlobal=true`, signal),
  ]);
  const gone = new Set(deleted);
  return {
    versions,
    live: versions.filter((v) => !gone.has(v)),
    level: config.compatibilityLevel,
    mode,
  };
}

export const useSubject = (subject: string): Polled<Subject> =>
  usePolled(subject, (signal) => readSubject(subject, signal), pause);
