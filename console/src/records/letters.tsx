// The buttons that replay one dead letter, or all of a topic.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Scope } from "../api/access";
import { Failure, failureOf } from "../api/call";
import type { StoredRecord, Topic } from "../api/types";
import { Action, type Submission, type Values } from "../ui/action";
import { count, counted } from "../ui/format";
import {
  noProgress,
  noTally,
  progressOf,
  replayAll,
  replayOne,
  saveProgress,
  type Tally,
  wasReplayed,
} from "./replay";

const IMPOSSIBLE = "it names no source topic, or has no copy of its record";

function sentenceOf({ sent, impossible, targets }: Tally): string {
  const to = sent
    ? ` to ${[...targets].slice(0, 5).join(", ")}${targets.size > 5 ? " …" : ""}`
    : "";
  const skipped = impossible ? ` Skipped ${count(impossible)}, each because ${IMPOSSIBLE}.` : "";
  return `Replayed ${counted(sent, "dead letter")}${to}.${skipped}`;
}

export function ReplayOne({ topic, record }: { topic: Topic; record: StoredRecord }): JSX.Element {
  const run = async () => {
    const tally = await replayOne(topic, record.partition, record.offset);
    if (!tally.sent) throw new Failure("failed_precondition", `Not replayed: ${IMPOSSIBLE}.`);
    return sentenceOf(tally);
  };
  const Earlier = () =>
    wasReplayed(topic, record.partition, record.offset) ? <p>It was replayed before.</p> : null;
  return (
    <Scope>
      <Action
        label="Replay this record"
        needs="topic:write"
        text="Replay"
        submit="Replay"
        run={run}
      >
        <p>This writes the record to its source topic again, for every consumer of that topic.</p>
        <Earlier />
      </Action>
    </Scope>
  );
}

/** Only in a browser that has replayed some. */
function Again({ topic }: { topic: Topic }) {
  const [{ next, singles }] = useState(() => progressOf(topic));
  return Object.keys(next).length + singles.length > 0 ? (
    <label class="tick">
      <input type="checkbox" name="again" /> Also those that this browser has replayed
    </label>
  ) : null;
}

export function ReplayAll({ topic }: { topic: Topic }): JSX.Element {
  const [state, setState] = useState<{ share: number; sent: number }>();
  const run = async ({ again }: Values, { signal }: Submission) => {
    const tally = noTally();
    // After a failure, the same dialog resumes.
    if (again && !state) saveProgress(topic, noProgress());
    const tell = (share: number) => setState({ share, sent: tally.sent });
    tell(0);
    await replayAll(topic, tally, tell, signal).catch((error) => {
      const { code, message } = failureOf(error);
      throw new Failure(code, `${sentenceOf(tally)} Replay resumes after this error: ${message}`);
    });
    return (signal.aborted ? "Stopped. " : "") + sentenceOf(tally);
  };
  return (
    <Scope>
      <Action
        label="Replay all"
        needs="topic:write"
        submit="Replay"
        run={run}
        onOpen={() => setState(undefined)}
        live
      >
        <p>
          This writes the dead letters of {topic.name} to their source topics again, the oldest of
          each partition first. They also stay in {topic.name}.
        </p>
        <p>Cancel stops it. A later replay in this browser resumes from there.</p>
        <Again topic={topic} />
        {state && (
          <p role="status">
            <progress aria-label="Progress" value={state.share} /> {count(state.sent)} replayed
          </p>
        )}
      </Action>
    </Scope>
  );
}
