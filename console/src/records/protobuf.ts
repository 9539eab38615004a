// Protocol Buffers without their schema: the fields by number, as `protoc --decode_raw` has them.
// The encoding is described at https://protobuf.dev/programming-guides/encoding/.
import { type Bytes, hexOf, isPlain, shortFloat, utf8Of, viewOf } from "./bytes";

const [VARINT, FIXED64, DELIMITED, FIXED32] = [0, 1, 2, 5];
const NUMBER_MAX = 2 ** 29 - 1;
const DEPTH_MAX = 20;

interface Field {
  number: number;
  type: number;
  from: number;
  to: number;
}

/** Its value, exact up to 2^53, and where it ends. Undefined if it does not within ten bytes. */
export function varintAt(bytes: Bytes, from: number) {
  for (let at = from, value = 0, unit = 1; at < bytes.length && at < from + 10; unit *= 128) {
    const byte = bytes[at++] ?? 0;
    value += (byte & 127) * unit;
    if (byte < 128) return { value, to: at };
  }
  return undefined;
}

function fieldAt(bytes: Bytes, at: number): Field | undefined {
  const tag = varintAt(bytes, at);
  if (!tag) return undefined;
  const [number, type] = [Math.floor(tag.value / 8), tag.value % 8];
  const next = type === VARINT || type === DELIMITED ? varintAt(bytes, tag.to) : undefined;
  const from = next && type === DELIMITED ? next.to : tag.to;
  let to = Infinity;
  if (next) to = next.to + (type === DELIMITED ? next.value : 0);
  else if (type === FIXED64 || type === FIXED32) to = from + (type === FIXED64 ? 8 : 4);
  const isValid = number > 0 && number <= NUMBER_MAX && to <= bytes.length;
  return isValid ? { number, type, from, to } : undefined;
}

/** A lower `numberMax` makes it less likely that other bytes pass by chance. */
export function isMessage(bytes: Bytes, numberMax = NUMBER_MAX) {
  for (let at = 0; at < bytes.length;) {
    const field = fieldAt(bytes, at);
    if (!field || field.number > numberMax) return false;
    at = field.to;
  }
  return true;
}

/** Only the schema knows whether fixed bytes are an integer or a float, so both are shown. */
function numberText(type: number, bytes: Bytes) {
  const view = viewOf(bytes);
  if (type === FIXED32)
    return `${view.getInt32(0, true)} (float ${shortFloat(view.getFloat32(0, true))})`;
  if (type === FIXED64) return `${view.getBigInt64(0, true)} (double ${view.getFloat64(0, true)})`;
  const value = bytes.reduceRight((n, byte) => (n << 7n) | BigInt(byte & 127), 0n);
  return `${BigInt.asIntN(64, value)}`;
}

function* linesOf(bytes: Bytes, depth: number, limit: number): Generator<string> {
  const indent = "  ".repeat(depth);
  for (let field = fieldAt(bytes, 0); field; field = fieldAt(bytes, field.to)) {
    const content = bytes.subarray(field.from, field.to);
    const name = `${indent}${field.number}`;
    if (field.type !== DELIMITED) {
      yield `${name}: ${numberText(field.type, content)}`;
      continue;
    }
    const text = utf8Of(content);
    const isText = text !== undefined && isPlain(text);
    // A message whose first field is a string begins with a line feed, and may pass for text.
    if ((!isText || text[0] === "\n") && depth < DEPTH_MAX && isMessage(content)) {
      yield `${name} {`;
      yield* linesOf(content, depth + 1, limit);
      yield `${indent}}`;
    } else {
      yield `${name}: ${isText ? JSON.stringify(text) : `<${hexOf(content.subarray(0, limit))}>`}`;
    }
  }
}

/** Of a message: all of it, or at least `limit` characters. */
export function messageText(bytes: Bytes, limit: number) {
  let text = "";
  for (const line of linesOf(bytes, 0, limit)) {
    text += text ? `\n${line}` : line;
    if (text.length >= limit) break;
  }
  return text;
}
