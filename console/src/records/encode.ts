// From what is typed to bytes, and from a record's bytes to what can be edited without loss.
import { mistake } from "../api/call";
import type { Header } from "../api/types";
import {
  base64Of,
  type Bytes,
  bytesOf,
  fromLatin1,
  hexOf,
  integerOf,
  isPlain,
  latin1Of,
  utf8Of,
} from "./bytes";
import { guessFormat } from "./decode";

export const ENCODINGS = {
  text: "text",
  latin1: "text in Latin-1",
  int32: "an integer of 4 bytes",
  int64: "an integer of 8 bytes",
  hex: "hex",
  base64: "base64",
};

export type Encoding = keyof typeof ENCODINGS;

/** A text field with more makes typing slow. */
export const EDITED_CHARACTERS_MAX = 100000;

function integerBytes(typed: string, length: number) {
  const n = /^\s*-?\d+\s*$/.test(typed) ? BigInt(typed) : undefined;
  if (n === undefined || BigInt.asIntN(8 * length, n) !== n)
    throw mistake(`"${typed.slice(0, 40)}" is not an integer that fits into ${length} bytes.`);
  return Uint8Array.from({ length }, (_, i) => Number((n >> BigInt(8 * (length - 1 - i))) & 255n));
}

export function encoded(typed: string, encoding: Encoding): Bytes {
  if (encoding === "text") return new TextEncoder().encode(typed);
  if (encoding === "int32" || encoding === "int64")
    return integerBytes(typed, encoding === "int32" ? 4 : 8);
  if (encoding === "latin1") {
    const foreign = /[\u0100-\u{10ffff}]/u.exec(typed);
    if (foreign) throw mistake(`Latin-1 has no "${foreign[0]}".`);
    return fromLatin1(typed);
  }
  const digits = typed.replace(/\s/g, "");
  if (encoding === "hex") {
    if (digits.length % 2 || /[^0-9a-f]/i.test(digits))
      throw mistake("Hex has two of the digits 0 to 9 and a to f for each byte.");
    return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
  }
  try {
    return bytesOf(digits);
  } catch {
    throw mistake("This is not base64.");
  }
}

/** Undefined if that would lose something, or be too long. A text field drops carriage returns. */
export function typedAs(bytes: Bytes, encoding: Encoding) {
  if (bytes.length > EDITED_CHARACTERS_MAX) return undefined;
  const lengthIs = (n: number) => (bytes.length === n ? `${integerOf(bytes)}` : undefined);
  const text = {
    text: () => utf8Of(bytes),
    latin1: () => latin1Of(bytes),
    int32: () => lengthIs(4),
    int64: () => lengthIs(8),
    hex: () => hexOf(bytes),
    base64: () => base64Of(bytes),
  }[encoding]();
  const fits = text !== undefined && text.length <= EDITED_CHARACTERS_MAX;
  return fits && isPlain(text) && !text.includes("\r") ? text : undefined;
}

/** The handiest one in which the bytes can be edited. */
export function encodingFor(bytes: Bytes) {
  const format = guessFormat(bytes);
  const likely: Encoding[] =
    format === "integer" ? ["int32", "int64"] : [format === "latin1" ? "latin1" : "text"];
  return [...likely, "hex" as const].find((encoding) => typedAs(bytes, encoding) !== undefined);
}

/** NAME=TEXT, NAME:hex=BYTES or NAME:null= */
export function headerLine({ name, value }: Header) {
  const label = name.replace(/[\r\n]/g, " ");
  if (value === undefined) return `${label}:null=`;
  const bytes = bytesOf(value);
  const text = typedAs(bytes, "text");
  const isLine = text !== undefined && text === text.trim() && !text.includes("\n");
  return isLine ? `${label}=${text}` : `${label}:hex=${hexOf(bytes)}`;
}

/** A line that one of `before` has made stands for that header, whatever its name has in it. */
export function headersOf(lines: string, before: Header[] = []): Header[] {
  const unchanged = new Map(before.map((header) => [headerLine(header), header]));
  return lines
    .split(/\r?\n/)
    .filter((line) => line.trim())
    .map((line) => {
      const kept = unchanged.get(line);
      if (kept) return kept;
      const [, name, kind, text = ""] = /^([^=]+?)(?::(hex|null))?\s*=(.*)$/s.exec(line) ?? [];
      if (!name?.trim()) throw mistake(`"${line}" is not NAME=VALUE.`);
      const bytes = kind === "null" ? undefined : encoded(text.trim(), kind ? "hex" : "text");
      return { name: name.trim(), value: bytes && base64Of(bytes) };
    });
}
