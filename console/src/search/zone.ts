// The broker reads a time without a zone as UTC. While the page shows local times, a typed time
// gets the local offset, in plain sight: the query then means the same for whoever gets its link.
import { QUOTED } from "./query";

const DATE = /\d{4}-\d\d(?:-\d\d(?:T\d\d(?!:)|(?:T| +)\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?)?)?/;
const ZONE = /Z|z| *[+-]\d\d(?::?\d\d)?| +(?!(?:OR|AND|NOT|TO)\b)[A-Z]{1,5}\b/;
const POINT = new RegExp(`(${DATE.source}|today|yesterday)(${ZONE.source})?`, "g");
const BOUND = `[<>=]* *(?:[[(][^\\])]*[\\])]|"[^"]*"|${POINT.source})`;
const FILTER = new RegExp(`${QUOTED.source}|\\b_time:${BOUND}`, "g");

function offsetAt(point: string) {
  const [year, month = 1, day = 1, hour = 0, minute = 0] = point.match(/\d+/g)?.map(Number) ?? [];
  const date = year ? new Date(year, month - 1, day, hour, minute) : new Date();
  const east = -Math.round(date.getTimezoneOffset());
  const clock = new Date(Math.abs(east) * 60000).toISOString().slice(11, 16);
  return east ? (east < 0 ? "-" : "+") + clock : "";
}

const zoned = (all: string, point: string, zone?: string) => (zone ? all : all + offsetAt(point));

export const withLocalZone = (query: string) =>
  query.replace(FILTER, (text) => (text.startsWith("_time:") ? text.replace(POINT, zoned) : text));
