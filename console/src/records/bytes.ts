// Keys, values and headers are bytes, which the API writes in base64.

export type Bytes = Uint8Array<ArrayBuffer>;

const ARGUMENTS_MAX = 8192;

/** The characters must be below 256. */
export function fromLatin1(text: string): Bytes {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** ISO 8859-1; what TextDecoder calls latin1 is Windows-1252. */
export function latin1Of(bytes: Bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += ARGUMENTS_MAX)
    text += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + ARGUMENTS_MAX));
  return text;
}

export const bytesOf = (base64: string) => fromLatin1(atob(base64));

export const base64Of = (content: string | Bytes) =>
  btoa(latin1Of(typeof content === "string" ? new TextEncoder().encode(content) : content));

const DIGITS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

export const hexOf = (bytes: Bytes) => Array.from(bytes, (byte) => DIGITS[byte]).join(" ");

/** Undefined for what is not UTF-8. A byte order mark stays. */
export function utf8Of(bytes: Bytes, isCut = false) {
  try {
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    return decoder.decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}

/** Without the control characters of binary formats; Escape begins a terminal's colours. */
// eslint-disable-next-line no-control-regex
export const isPlain = (text: string) => !/[\0-\b\v\f\x0e-\x1a\x1c-\x1f\x7f-\x9f]/.test(text);

export const viewOf = (bytes: Bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** With a sign, the highest byte first, as Kafka's serializers write numbers. */
export const integerOf = (bytes: Bytes) =>
  BigInt.asIntN(
    8 * bytes.length,
    bytes.reduce((n, byte) => (n << 8n) | BigInt(byte), 0n),
  );

/** The fewest digits that give the same 32 bits again. */
export function shortFloat(n: number) {
  const digits = [1, 2, 3, 4, 5, 6, 7, 8, 9].find((d) => Math.fround(+n.toPrecision(d)) === n);
  return digits ? +n.toPrecision(digits) : n;
}
