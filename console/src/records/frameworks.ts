// The headers with which Spring, Kafka Connect and Kafka Streams describe their dead letters.
// src/cli/dlq/frameworks.c has the same table.
import type { Header } from "../api/types";
import { bytesOf, integerOf } from "./bytes";

interface Framework {
  /** What stands before each of SOURCE_FIELDS. */
  source: string;
  /** The first that a letter has counts. */
  reasons: string[];
  /** Of its other headers. */
  prefixes: string[];
}

/** Spring Kafka puts this before the message of the cause. */
const LISTENER = /^Listener [^;]*; (?=.)/s;
const SOURCE_FIELDS = ["topic", "partition", "offset", "timestamp"];
const FRAMEWORKS: Framework[] = [
  {
    source: "kafka_dlt-original-",
    reasons: ["kafka_dlt-exception-message", "kafka_dlt-key-exception-message"],
    prefixes: ["kafka_dlt-"],
  },
  {
    source: "kafka_original-",
    reasons: ["kafka_exception-message", "kafka_key-exception-message"],
    prefixes: [
      "kafka_original-",
      "kafka_exception-",
      "kafka_key-exception-",
      "kafka_dlt-",
      "retry_topic-",
    ],
  },
  {
    source: "x-original-",
    reasons: ["x-exception-message"],
    prefixes: ["x-exception-", "x-original-timestamp-type"],
  },
  {
    source: "__connect.errors.",
    reasons: ["__connect.errors.exception.message"],
    prefixes: ["__connect.errors."],
  },
  {
    source: "__streams.errors.",
    reasons: ["__streams.errors.message"],
    prefixes: ["__streams.errors."],
  },
];

/** The one that has named a source last, unless the letter is Rollway's own. */
function frameworkOf(headers: Header[]): Framework | undefined {
  if (headers.some(({ name }) => /^rollway\.dlq\.(topic|reason|code)$/.test(name)))
    return undefined;
  return headers
    .flatMap(({ name }) => FRAMEWORKS.filter((f) => name === `${f.source}topic`))
    .at(-1);
}

/** The last header of that name. Spring writes big-endian numbers, which begin with a zero byte. */
export function headerText(headers: Header[], name: string): string | undefined {
  const value = headers.filter((header) => header.name === name).at(-1)?.value;
  if (!value) return value;
  const bytes = bytesOf(value);
  const isNumber = (bytes.length === 4 || bytes.length === 8) && bytes[0] === 0;
  return isNumber ? `${integerOf(bytes)}` : new TextDecoder().decode(bytes);
}

/** What the framework says in place of the header rollway.dlq.FIELD. */
export function frameworkField(headers: Header[], field: string): string | undefined {
  const framework = frameworkOf(headers);
  if (!framework) return undefined;
  if (field === "reason")
    return framework.reasons
      .map((name) => headerText(headers, name))
      .find(Boolean)
      ?.replace(LISTENER, "");
  return SOURCE_FIELDS.includes(field) ? headerText(headers, framework.source + field) : undefined;
}

export function withoutFrameworkHeaders(headers: Header[]): Header[] {
  const framework = frameworkOf(headers);
  if (!framework) return headers;
  const source = SOURCE_FIELDS.map((field) => framework.source + field);
  return headers.filter(
    ({ name }) => !source.includes(name) && !framework.prefixes.some((p) => name.startsWith(p)),
  );
}
