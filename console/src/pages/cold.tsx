// What tiered topics have in the bucket, and what waits for it.
import { type Cold, numberOf } from "../api/types";
import { counted, duration, size, UNKNOWN } from "../ui/format";
import type { Column } from "../ui/table";

/** A sum that lacks a part would pass for the whole. */
const known = (cold: Cold | undefined, field: "bytes" | "waitingBytes") =>
  cold?.unknownPartitions ? undefined : numberOf(cold?.[field]);

export const coldSize = (cold: Cold) => size(known(cold, "bytes"));

const dueText = ({ dueMs }: Cold) =>
  Number(dueMs) >= 1000 ? `due for ${duration(Number(dueMs))}` : "";

export const waitingText = (cold: Cold) =>
  [size(known(cold, "waitingBytes")), dueText(cold)].filter(Boolean).join(", ");

export const coldFacts = (cold: Cold) => ({
  "In the bucket": [
    coldSize(cold),
    cold.unknownPartitions > 0 && `${counted(cold.unknownPartitions, "partition")} not known`,
  ],
  "Pending upload": [size(known(cold, "waitingBytes")), dueText(cold)],
});

/** For rows of which at least one is tiered; none otherwise. */
export function coldColumns<T extends { cold?: Cold }>(rows: T[]): Column<T>[] {
  const columns: Column<T>[] = [
    {
      name: "In the bucket",
      class: "number wide",
      width: 110,
      key: ({ cold }) => known(cold, "bytes"),
      cell: ({ cold }) => (cold ? coldSize(cold) : UNKNOWN),
    },
    {
      name: "Pending",
      class: "number widest",
      width: 170,
      key: ({ cold }) => known(cold, "waitingBytes"),
      cell: ({ cold }) => (cold ? waitingText(cold) : UNKNOWN),
    },
  ];
  return rows.some(({ cold }) => cold) ? columns : [];
}
