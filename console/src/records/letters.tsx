// Dead letters: records with the headers that docs/use/queues.md lists.
import { useRef } from "preact/hooks";
import { Scope } from "../api/access";
import { call, Failure, failureOf } from "../api/call";
import type { StoredRecord } from "../api/types";
import { Action } from "../ui/action";
import { counted, printable } from "../ui/format";
import { base64Of } from "./bytes";
import { frameworkField, headerText, withoutFrameworkHeaders } from "./frameworks";

const PREFIX = "rollway.dlq.";

export function letterHeader({ headers }: StoredRecord, name: string) {
  return headerText(headers, PREFIX + name) ?? frameworkField(headers, name);
}

/** It gets the present time, so that retention does not delete it unread, and keeps its own. */
function requestOf(letter: StoredRecord) {
  const own = {
    replayed: `${(Number(letterHeader(letter, "replayed")) || 0) + 1}`,
    timestamp: letterHeader(letter, "timestamp") ?? letter.timeMs,
  };
  const headers = [
    ...withoutFrameworkHeaders(letter.headers).filter(({ name }) => !name.startsWith(PREFIX)),
    ...Object.entries(own).map(([name, text]) => ({ name: PREFIX + name, value: base64Of(text) })),
  ];
  const partition = Number(letterHeader(letter, "partition") || NaN);
  return {
    topic: letterHeader(letter, "topic"),
    partition: partition >= 0 ? partition : undefined,
    records: [{ key: letter.key, value: letter.value, headers }],
  };
}

/** Offers to send those of the records back that are dead letters with their contents. */
export function Replay({ topic, records }: { topic: string; records: StoredRecord[] }) {
  const sent = useRef(new Set<StoredRecord>());
  const letters = records.filter((r) => letterHeader(r, "topic") && !letterHeader(r, "omitted"));
  if (!letters.length) return null;
  const targets = [...new Set(letters.map((letter) => letterHeader(letter, "topic")))];
  const names = targets.join(", ");
  const all = counted(letters.length, "dead letter");
  const replay = async () => {
    for (const letter of letters.sort((a, b) => Number(a.offset) - Number(b.offset))) {
      if (sent.current.has(letter)) continue;
      await call("Produce", requestOf(letter)).catch((error) => {
        const { code, message } = failureOf(error);
        throw new Failure(
          code,
          `${message} ${sent.current.size} were sent; Replay resumes from there.`,
        );
      });
      sent.current.add(letter);
    }
    sent.current.clear();
    return `Replayed ${all} to ${names}.`;
  };
  return (
    <Scope topic={targets.length > 1 ? undefined : targets[0]}>
      <Action
        label={records.length > 1 ? `Replay ${all}` : "Replay"}
        needs="topic:write"
        submit="Replay"
        run={replay}
      >
        <p>
          This writes {all} to {printable(names)} again. Every consumer of that topic gets them.
        </p>
        <p>
          They also stay in {topic}, so a second replay sends them twice. Trim it when they are
          done.
        </p>
      </Action>
    </Scope>
  );
}
