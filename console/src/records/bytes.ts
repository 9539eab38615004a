// Keys, values and headers are bytes, which the API writes in base64.
import { indented, printable } from "../ui/format";

export type Format = "text" | "json" | "hex";

const PREVIEW_BYTES = 300; // whole groups of base64
const SHOWN_BYTES_MAX = 1 << 20;

export const bytesOf = (base64: string) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));

export const base64Of = (text: string) =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));

const hexOf = (bytes: Uint8Array) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** Undefined for what is not UTF-8, or has the control characters of a binary format. */
export function textOf(bytes: Uint8Array, isCut = false) {
  if (bytes.some((byte) => byte < 9)) return undefined;
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}

/** The beginning, on one line. */
export function previewOf(base64: string) {
  const bytes = bytesOf(base64.slice(0, (PREVIEW_BYTES / 3) * 4));
  return textOf(bytes, bytes.length === PREVIEW_BYTES) ?? hexOf(bytes);
}

export function formatOf(bytes: Uint8Array): Format {
  const text = textOf(bytes);
  return text === undefined ? "hex" : /^\s*[{[]/.test(text) && indented(text) ? "json" : "text";
}

function dumpOf(bytes: Uint8Array) {
  return Array.from({ length: Math.ceil(bytes.length / 8) }, (_, i) => {
    const row = bytes.subarray(8 * i, 8 * i + 8);
    const letters = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
    return `${(8 * i).toString(16).padStart(5, "0")}  ${hexOf(row).padEnd(23)}  ${letters}`;
  }).join("\n");
}

/** What is not JSON is shown as text. */
export function shownAs(format: Format, all: Uint8Array) {
  const bytes = all.subarray(0, SHOWN_BYTES_MAX);
  const rest = bytes.length < all.length ? `\n… and ${all.length - bytes.length} more bytes` : "";
  if (format === "hex") return dumpOf(bytes) + rest;
  const text = new TextDecoder().decode(bytes);
  return printable((format === "json" && indented(text)) || text) + rest;
}
