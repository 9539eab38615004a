// One record, exactly as it is stored.
import type { JSX } from "preact";
import { useCallback, useEffect, useMemo, useRef } from "preact/hooks";
import { amend, Link, useAddress } from "../address";
import { usePoll } from "../api/poll";
import type { StoredRecord, TopicDetail } from "../api/types";
import { CopyButton, download } from "../ui/copy";
import { beginningOf, formatTime, indented, printable, size } from "../ui/format";
import { LongText } from "../ui/long";
import { Loaded } from "../ui/page";
import { bytesOf } from "./bytes";
import { copyOf, type Format, FORMATS, formatFor, remarkOn, shownAs } from "./decode";
import { ReplayOne } from "./letters";
import { WriteRecord } from "./write";

const HOUR_MS = 3600000; // a record does not change
const EXTENSIONS: Record<string, string> = { text: "txt", json: "json" };

/** Where the address keeps the format of each, which also holds for the list. */
export const FORMAT_KEYS = { key: "key_as", value: "as", headers: "headers_as" };

function FormatChoice({ of, guess }: { of: keyof typeof FORMAT_KEYS; guess?: string }) {
  const key = FORMAT_KEYS[of];
  return (
    <select
      aria-label={`Show the ${of} as`}
      value={useAddress()[key] ?? ""}
      onChange={(event) => amend({ [key]: event.currentTarget.value })}
    >
      <option value="">{guess ? `Auto: ${guess}` : "Auto"}</option>
      {Object.entries(FORMATS).map(([format, name]) => (
        <option value={format}>{name}</option>
      ))}
    </select>
  );
}

function useDecoded(base64: string | undefined, wanted?: string, usual?: Format) {
  const bytes = useMemo(() => bytesOf(base64 ?? ""), [base64]);
  const guess = useMemo(() => formatFor(bytes, usual), [bytes, usual]);
  const [format, remark] = useMemo(() => {
    const fitting = wanted ? formatFor(bytes, wanted) : guess;
    const misfit = wanted && wanted !== fitting && bytes.length > 0;
    const instead = misfit
      ? `It is not valid in that format, and is shown as ${FORMATS[fitting]}. `
      : "";
    return [fitting, instead + remarkOn(fitting, bytes)] as const;
  }, [bytes, wanted, guess]);
  const upTo = useCallback((limit: number) => shownAs(format, bytes, limit), [bytes, format]);
  const content = (
    <dd>
      {remark && <p class="dim">{remark}</p>}
      <LongText upTo={upTo} />
    </dd>
  );
  return { bytes, guess, format, content };
}

const sizeOf = (base64: string | undefined, { length }: Uint8Array) => (
  <span class="dim">{base64 === undefined ? "null" : size(length)}</span>
);

interface PartProps {
  of: "key" | "value";
  file: string;
  base64?: string;
  usual?: Format;
  /** What its schema makes of it. */
  json?: string;
  schemaId?: number;
}

function BySchema({ json, schemaId }: { json: string; schemaId?: number }): JSX.Element {
  const upTo = useCallback((limit: number) => indented(json, limit, "unescaped") ?? json, [json]);
  return (
    <dd>
      {schemaId !== undefined && (
        <p class="dim">
          <Link to={{ page: "schemas", id: `${schemaId}` }}>Schema {schemaId}</Link>
        </p>
      )}
      <LongText upTo={upTo} />
    </dd>
  );
}

function Part({ of, file, base64, usual, json, schemaId }: PartProps) {
  const wanted = useAddress()[FORMAT_KEYS[of]];
  const decoded = wanted ? undefined : json;
  const { bytes, guess, format, content } = useDecoded(base64, wanted, usual);
  const copy = useMemo(
    () => (decoded ? { as: "JSON", text: () => decoded } : copyOf(format, bytes)),
    [bytes, format, decoded],
  );
  const save = () => download(`${file}.${of}.${EXTENSIONS[guess] ?? "bin"}`, bytes);
  return (
    <>
      <dt class="tools">
        <span>
          {of === "key" ? "Key" : "Value"} {sizeOf(base64, bytes)}
        </span>
        {(bytes.length > 0 || json) && (
          <>
            <FormatChoice of={of} guess={json ? "by its schema" : FORMATS[guess]} />
            <CopyButton
              label={`Copy ${copy.as}`.trim()}
              name={copy.as ? `Copy ${copy.as} of the ${of}` : `Copy ${of}`}
              text={copy.text}
            />
            <button aria-label={`Download ${of}`} onClick={save}>
              Download
            </button>
          </>
        )}
      </dt>
      {decoded ? <BySchema json={decoded} schemaId={schemaId} /> : content}
    </>
  );
}

function HeaderPart({ name, value }: StoredRecord["headers"][number]) {
  const { bytes, format, content } = useDecoded(value, useAddress()[FORMAT_KEYS.headers]);
  return (
    <>
      <dt>
        {beginningOf(name, 200)} {sizeOf(value, bytes)}{" "}
        {format !== "text" && <span class="dim">{FORMATS[format]}</span>}
      </dt>
      {content}
    </>
  );
}

interface Props {
  detail: TopicDetail;
  /** What the list has guessed from many keys. */
  keyFormat?: Format;
}

function Body({ detail, keyFormat, record }: Props & { record: StoredRecord }) {
  const { name: topic, internal, deadLetters } = detail.topic;
  const time = Number(record.timeMs);
  const file = `${topic}-${record.partition}-${record.offset}`;
  return (
    <>
      {time >= 0 && <time class="dim">{formatTime(time)}</time>}
      <div class="tools">
        {!internal && <WriteRecord topic={topic} record={record} />}
        <button
          title="Key, value and headers in base64, as the JSON API has them"
          onClick={() => download(`${file}.json`, JSON.stringify(record))}
        >
          Download record
        </button>
        {(deadLetters || record.deadLetter) && <ReplayOne topic={detail.topic} record={record} />}
      </div>
      {record.decodeError && <p role="note">Not decoded. {printable(record.decodeError)}</p>}
      <dl>
        <Part
          of="key"
          file={file}
          base64={record.key}
          usual={keyFormat}
          json={record.keyJson}
          schemaId={record.keySchemaId}
        />
        <Part
          of="value"
          file={file}
          base64={record.value}
          json={record.valueJson}
          schemaId={record.valueSchemaId}
        />
      </dl>
      {record.headers.length > 0 && (
        <>
          <div class="tools headers">
            <b>Headers</b>
            <FormatChoice of="headers" />
          </div>
          <dl class="headers">
            {record.headers.map((header) => (
              <HeaderPart {...header} />
            ))}
          </dl>
        </>
      )}
    </>
  );
}

/** An offset may be trimmed, or a transaction's marker. The next record then takes its place. */
export function RecordDetail({ detail, keyFormat, id }: Props & { id: string }) {
  const [partition = "", offset] = id.split("/");
  const start = detail.partitions[Number(partition)]?.start;
  const request = {
    topic: detail.topic.name,
    partitions: [Number(partition)],
    offsets: { [partition]: Number(offset) < Number(start) ? start : offset },
    limit: 1,
    decode: true,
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
        Partition {partition}, offset {polled.answer?.records[0]?.offset ?? offset}
        <button class="icon" aria-label="Close" onClick={close}>
          ×
        </button>
      </h2>
      <Loaded from={polled}>
        {({ records: [record] }) =>
          record ? (
            <>
              {record.offset !== offset && (
                <p role="note">Offset {offset} has no readable record. This is the next one.</p>
              )}
              <Body key={record.offset} detail={detail} keyFormat={keyFormat} record={record} />
            </>
          ) : (
            <p class="empty">No committed record has this offset or a later one.</p>
          )
        }
      </Loaded>
    </section>
  );
}
