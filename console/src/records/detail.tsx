// One record, exactly as it is stored.
import { useEffect, useMemo, useRef } from "preact/hooks";
import { amend, useAddress } from "../address";
import { usePoll } from "../api/poll";
import type { StoredRecord } from "../api/types";
import { CopyButton } from "../ui/copy";
import { formatTime, printable, size } from "../ui/format";
import { Loaded } from "../ui/page";
import { bytesOf, type Format, formatOf, shownAs } from "./bytes";
import { Replay } from "./letters";

const FORMATS = { "": "Auto", text: "Text", json: "JSON", hex: "Hex" };
const HOUR_MS = 3600000; // a record does not change

function Part({ name, base64 }: { name: string; base64?: string }) {
  const format = useAddress().as as Format | undefined;
  const bytes = useMemo(() => bytesOf(base64 ?? ""), [base64]);
  const text = useMemo(() => shownAs(format ?? formatOf(bytes), bytes), [bytes, format]);
  return (
    <>
      <dt>
        {printable(name)}{" "}
        <span class="dim">{base64 === undefined ? "null" : size(bytes.length)}</span>
      </dt>
      <dd>{text && <pre>{text}</pre>}</dd>
    </>
  );
}

function Body({ topic, record }: { topic: string; record: StoredRecord }) {
  const { as = "" } = useAddress();
  const time = Number(record.timeMs);
  return (
    <>
      <div class="tools">
        <span class="joined">
          {Object.entries(FORMATS).map(([format, name]) => (
            <button aria-pressed={as === format} onClick={() => amend({ as: format })}>
              {name}
            </button>
          ))}
        </span>
        <CopyButton
          label="Copy value"
          text={() => new TextDecoder().decode(bytesOf(record.value ?? ""))}
        />
        <Replay topic={topic} records={[record]} />
      </div>
      {time >= 0 && <time class="dim">{formatTime(time)}</time>}
      <dl>
        <Part name="Key" base64={record.key} />
        <Part name="Value" base64={record.value} />
        {record.headers.map(({ name, value }) => (
          <Part name={`Header ${name}`} base64={value} />
        ))}
      </dl>
    </>
  );
}

export function RecordDetail({ topic, id }: { topic: string; id: string }) {
  const [partition = "", offset] = id.split("/");
  const request = {
    topic,
    partitions: [Number(partition)],
    offsets: { [partition]: offset },
    limit: 1,
  };
  const polled = usePoll("Read", request, () => HOUR_MS);
  const box = useRef<HTMLElement>(null);
  const opener = useRef<Element | null>(null);
  useEffect(() => {
    opener.current = document.activeElement;
    box.current?.focus();
  }, [id]);
  const close = () => {
    amend({ record: "" });
    (opener.current as HTMLElement | null)?.focus();
  };
  const onKeyDown = ({ key, target }: KeyboardEvent) =>
    key === "Escape" && !(target as Element).closest("dialog") && close();
  return (
    <section ref={box} class="record card" aria-label="Record" tabIndex={0} onKeyDown={onKeyDown}>
      <h2>
        Partition {partition}, offset {offset}
        <button class="icon" aria-label="Close" onClick={close}>
          ×
        </button>
      </h2>
      <Loaded from={polled}>
        {({ records: [record] }) =>
          record && record.offset === offset ? (
            <Body topic={topic} record={record} />
          ) : (
            <p class="empty">No committed record has this offset.</p>
          )
        }
      </Loaded>
    </section>
  );
}
