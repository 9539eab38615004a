// What the query box offers: earlier queries, names of fields, and their values.
import type { Fields } from "./facets";
import { quoteName } from "./query";

const HISTORY = "rollway.history";
const OFFERS_MAX = 20;

function history() {
  try {
    return localStorage.getItem(HISTORY)?.split("\n") ?? [];
  } catch {
    return []; // the browser forbids storage
  }
}

export function remember(query: string) {
  const queries = [...new Set([query.trim(), ...history()])].filter(Boolean);
  try {
    localStorage.setItem(HISTORY, queries.slice(0, OFFERS_MAX).join("\n"));
  } catch {
    // Without storage there is no history.
  }
}

const quoteValue = (value: string) => (/^\w[\w.-]*$/.test(value) ? value : JSON.stringify(value));

export function completions(text: string, fields: Fields) {
  const [, before = "", word = "", sign] =
    /^(.*[\s(]|)-?([\w.]+)(?:(:[=<>]*)\S*)?$/.exec(text) ?? [];
  const start = text.slice(0, text.indexOf(word, before.length));
  const terms = sign
    ? (fields.get(word) ?? []).map((value) => word + sign + quoteValue(value))
    : [...fields.keys()].map((name) => `${quoteName(name)}:`);
  const offers = [...(word ? terms : []).map((term) => start + term), ...history()];
  return [...new Set(offers)]
    .filter((offer) => offer !== text && offer.startsWith(text))
    .slice(0, OFFERS_MAX);
}
