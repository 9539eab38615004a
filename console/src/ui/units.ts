// Times and sizes of settings, for people. -1 is no limit.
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

/**
 * The broker reads the amount, as it does for the commands. Only a number without a unit is not
 * sent: whoever types 7 for a retention does not mean milliseconds.
 */
export function amountOf(typed: string, { unlimited, example }: Scale): string {
  const text = typed.trim();
  if (/^\+?[\d.]+$/.test(text)) throw mistake(`"${text}" needs a unit, as in ${example}.`);
  return text.toLowerCase() === unlimited ? "-1" : text;
}
