// The table of records.
import type { ComponentChildren } from "preact";
import { amend, useAddress } from "../address";
import { formatTime, printable } from "../ui/format";
import { type Column, Table } from "../ui/table";

/** A record that was read or found. Its texts are made only for the rows in sight. */
export interface Item {
  partition: number;
  offset: number;
  timeMs: number;
  key: () => string | undefined;
  value: () => string | undefined;
  /** Why it is a dead letter. */
  reason?: string;
}

const idOf = ({ partition, offset }: Item) => `${partition}/${offset}`;

const Text = ({ text }: { text?: string }) =>
  text === undefined ? <i class="dim">null</i> : <code>{printable(text.slice(0, 400))}</code>;

const Opener = ({ item }: { item: Item }) => (
  <button class="link" title="Partition / offset" onClick={() => amend({ record: idOf(item) })}>
    {idOf(item)}
  </button>
);

export function RecordList({ items, empty }: { items: Item[]; empty: ComponentChildren }) {
  const { record } = useAddress();
  const time = ({ timeMs }: Item) => (
    <time class="dim">{timeMs < 0 ? "" : formatTime(timeMs)}</time>
  );
  const columns: (Column<Item> | false)[] = [
    { name: "Offset", class: "offset", cell: (item) => <Opener item={item} /> },
    { name: "Local time", class: "wide", width: 200, cell: time },
    items.some(({ reason }) => reason) && {
      name: "Reason",
      cell: ({ reason }) => printable(reason ?? ""),
    },
    {
      name: "Key",
      class: "wide",
      width: record ? 110 : 180,
      cell: ({ key }) => <Text text={key()} />,
    },
    { name: "Value", cell: ({ value }) => <Text text={value()} /> },
  ];
  return (
    <Table
      label="Records"
      columns={columns.filter((column) => column !== false)}
      rows={items}
      idOf={idOf}
      chosen={record}
      choose={(item) => amend({ record: idOf(item) })}
      empty={empty}
    />
  );
}
