// Times and sizes as people type them, and as settings have them. -1 is no limit.
import { mistake } from "../api/call";

export interface Scale {
  /** The largest first. */
  units: Record<string, number>;
  unlimited: string;
  example: string;
}

export const TIME: Scale = {
  units: { d: 864e5, h: 36e5, min: 6e4, s: 1e3, ms: 1 },
  unlimited: "forever",
  example: "12 h, 7 d or forever",
};

export const SIZE: Scale = {
  units: {
    TiB: 2 ** 40,
    TB: 1e12,
    GiB: 2 ** 30,
    GB: 1e9,
    MiB: 2 ** 20,
    MB: 1e6,
    kB: 1e3,
    KiB: 2 ** 10,
    B: 1,
  },
  unlimited: "unlimited",
  example: "500 MB, 10 GiB or unlimited",
};

/** In the largest unit that loses nothing. */
export function exactly(value: string, { units, unlimited }: Scale) {
  if (!/^\d+$/.test(value)) return value === "-1" ? unlimited : value;
  const n = BigInt(value);
  const all = Object.entries(units);
  const [unit, one = 1] = all.find(([, size]) => n && n % BigInt(size) === 0n) ?? all.at(-1) ?? [];
  return `${n / BigInt(one)} ${unit}`;
}

/** A number without a unit is refused: 7 could be days or milliseconds. */
export function parsed(typed: string, { units, unlimited, example }: Scale) {
  const text = typed.trim().toLowerCase();
  if (text === unlimited || text === "-1") return "-1";
  const [, whole, fraction = "", name] = /^(\d+)(?:\.(\d+))?\s*([a-z]+)$/.exec(text) ?? [];
  const one = Object.entries(units).find(([unit]) => unit.toLowerCase() === name)?.[1];
  if (!one) throw mistake(`"${typed}" is not valid. Use a value such as ${example}.`);
  return `${(BigInt(whole + fraction) * BigInt(one)) / 10n ** BigInt(fraction.length)}`;
}
