// What the bytes of a key, value or header probably are, and how each format is shown.
import { indented, isJson, readableJson } from "../ui/format";
import {
  base64Of,
  type Bytes,
  bytesOf,
  hexOf,
  integerOf,
  isPlain,
  latin1Of,
  shortFloat,
  utf8Of,
  viewOf,
} from "./bytes";
import { isMessage, messageText, varintAt } from "./protobuf";

export const FORMATS = {
  text: "Text",
  json: "JSON",
  latin1: "Latin-1",
  integer: "Integer",
  float: "Float",
  protobuf: "Protobuf",
  registry: "Schema registry",
  hex: "Hex",
};

export type Format = keyof typeof FORMATS;

const FRAME_BYTES = 5; // a registry's: a zero, and the id of the schema
const LIKELY_FIELD_MAX = 2047;
const LIKELY_SCHEMA_MAX = 1 << 24;
const PREVIEW_CHARACTERS = 300;
const PREVIEW_BYTES = 3000; // whole groups of base64

const floatOf = (bytes: Bytes) =>
  bytes.length === 4 ? shortFloat(viewOf(bytes).getFloat32(0)) : viewOf(bytes).getFloat64(0);

const isLikelyFloat = (bytes: Bytes) => Math.abs(Math.log10(Math.abs(floatOf(bytes)))) < 9;

const schemaOf = (bytes: Bytes) =>
  bytes.length >= FRAME_BYTES && bytes[0] === 0 ? viewOf(bytes).getUint32(1) : undefined;

function isLikelyFramed(bytes: Bytes) {
  const schema = schemaOf(bytes) ?? 0;
  return schema > 0 && schema < LIKELY_SCHEMA_MAX && bytes.length > FRAME_BYTES;
}

/** Western text is mostly ASCII; random bytes are not. */
const isLikelyLatin1 = (text: string) =>
  isPlain(text) && text.replace(/[ -~\s]+/g, "").length < text.length / 2;

/** `isCut`: these are only the first bytes. */
export function guessFormat(bytes: Bytes, isCut = false): Format {
  const text = utf8Of(bytes, isCut);
  if (text !== undefined && isPlain(text))
    return /^\s*[{[]/.test(text) && isJson(text) ? "json" : "text";
  const isNumber = bytes.length === 4 || bytes.length === 8;
  if (isNumber && (bytes[0] === 0 || bytes[0] === 255)) return "integer";
  if (isLikelyFramed(bytes)) return "registry";
  if (!isCut && isMessage(bytes, LIKELY_FIELD_MAX)) return "protobuf";
  if (text === undefined && isLikelyLatin1(latin1Of(bytes))) return "latin1";
  if (isNumber) return isLikelyFloat(bytes) ? "float" : "integer";
  return text === undefined || bytes.some((byte) => byte < 9) ? "hex" : "text";
}

/** One format for the keys of a topic: alone, some numbers look like text or Protobuf. Undefined
 * where each is best guessed by itself. */
export function commonFormat(keys: Bytes[]): Format | undefined {
  const binary = keys.filter((key) => !isPlain(utf8Of(key) ?? "\0"));
  const allAre = (format: Format) => binary.every((key) => guessFormat(key) === format);
  const lengths = new Set(keys.map(({ length }) => length));
  if (binary.length === 0) return undefined;
  if (lengths.size === 1 && lengths.has(4)) return "integer";
  if (lengths.size === 1 && lengths.has(8)) {
    const numbers = keys.filter((key) => key.some(Boolean));
    return numbers.length > 0 && numbers.every(isLikelyFloat) ? "float" : "integer";
  }
  if (keys.every(isLikelyFramed)) return "registry";
  if (keys.every((key) => isMessage(key, LIKELY_FIELD_MAX))) return "protobuf";
  if (allAre("latin1") || (binary.length < keys.length && lengths.size > 1)) return undefined;
  return allAre("text") || allAre("integer") ? undefined : "hex";
}

const FITS: Record<Format, (bytes: Bytes) => boolean> = {
  text: () => true,
  json: (bytes) => isJson(utf8Of(bytes) ?? ""),
  latin1: () => true,
  integer: ({ length }) => length >= 1 && length <= 8,
  float: ({ length }) => length === 4 || length === 8,
  protobuf: (bytes) => isMessage(bytes),
  registry: (bytes) => schemaOf(bytes) !== undefined,
  hex: () => true,
};

/** The wanted one, if there is such a format and the bytes can be read in it. */
export const formatFor = (bytes: Bytes, wanted?: string, isCut = false) =>
  wanted && Object.hasOwn(FITS, wanted) && FITS[wanted as Format](bytes)
    ? (wanted as Format)
    : guessFormat(bytes, isCut);

/** Behind the frame, Protobuf has a list that says which message of its schema it is. */
function withoutIndexes(bytes: Bytes) {
  const count = varintAt(bytes, 0);
  let last = count && count.value % 2 === 0 && count.value < 20 ? count : undefined;
  for (let i = 0; count && last && i < count.value / 2; i++) last = varintAt(bytes, last.to);
  return last && bytes.subarray(last.to);
}

/** What the frame holds. Avro cannot be read without its schema. */
function framedIn(bytes: Bytes): [Format, Bytes] {
  const content = bytes.subarray(FRAME_BYTES);
  if (guessFormat(content) === "json") return ["json", content];
  const message = withoutIndexes(content);
  const isProtobuf = message?.length && isMessage(message, LIKELY_FIELD_MAX);
  return isProtobuf ? ["protobuf", message] : ["hex", content];
}

function dumpOf(bytes: Bytes, limit: number) {
  const rows = Math.ceil(Math.min(bytes.length / 8, limit / 32));
  return Array.from({ length: rows }, (_, i) => {
    const row = bytes.subarray(8 * i, 8 * i + 8);
    const letters = latin1Of(row).replace(/[^ -~]/g, ".");
    return `${(8 * i).toString(16).padStart(5, "0")}  ${hexOf(row).padEnd(23)}  ${letters}`;
  }).join("\n");
}

/** All of it, or at least `limit` characters. The format is one that formatFor() has given. */
export function shownAs(format: Format, bytes: Bytes, limit: number): string {
  if (format === "registry") return shownAs(...framedIn(bytes), limit);
  if (format === "protobuf") return messageText(bytes, limit);
  if (format === "hex") return dumpOf(bytes, limit);
  if (format === "integer") return `${integerOf(bytes)}`;
  if (format === "float") return `${floatOf(bytes)}`;
  if (format === "latin1") return latin1Of(bytes.subarray(0, limit));
  const text = new TextDecoder().decode(bytes);
  return (format === "json" && indented(text, limit, "unescaped")) || text;
}

/** What the reader should know beside what is shown. */
export function remarkOn(format: Format, bytes: Bytes) {
  if (format === "text" && utf8Of(bytes) === undefined) return "This is not UTF-8.";
  if (format === "integer" && isLikelyFramed(bytes))
    return `These bytes could also be a registry's frame with schema id ${schemaOf(bytes)}.`;
  if (format !== "registry") return "";
  const [inner] = framedIn(bytes);
  const content = inner === "hex" ? "Avro or another format that needs its schema" : FORMATS[inner];
  return `Schema id ${schemaOf(bytes)}, then ${content}.`;
}

function lineOf(format: Format, bytes: Bytes): string {
  if (format === "registry") return `schema ${schemaOf(bytes)}: ${lineOf(...framedIn(bytes))}`;
  if (format === "hex") return hexOf(bytes.subarray(0, PREVIEW_CHARACTERS / 3));
  const text = shownAs(format === "json" ? "text" : format, bytes, PREVIEW_CHARACTERS);
  if (format === "json") return readableJson(text);
  if (format !== "protobuf") return text;
  return `{${text.replace(/(?<=\{)\n *|\n *(?=\})/g, "").replace(/\n */g, ", ")}}`;
}

/** The beginning, on one line. */
export function previewOf(base64: string, wanted?: string) {
  const head = base64.slice(0, (PREVIEW_BYTES / 3) * 4);
  const bytes = bytesOf(head);
  const format = formatFor(bytes, wanted, head.length < base64.length);
  return lineOf(format, bytes).slice(0, PREVIEW_CHARACTERS);
}

/** What a clipboard can hold of it without loss; `as` names it unless it is what one sees. */
export function copyOf(format: Format, bytes: Bytes): { as: string; text: () => string } {
  if (format === "integer" || format === "float")
    return { as: "", text: () => shownAs(format, bytes, Infinity) };
  if (format === "hex") return { as: "hex", text: () => hexOf(bytes) };
  const isText = format === "text" || format === "json";
  const text = format === "latin1" ? latin1Of(bytes) : isText ? utf8Of(bytes) : undefined;
  if (text !== undefined && !text.includes("\0")) return { as: "", text: () => text };
  return { as: "base64", text: () => base64Of(bytes) };
}
