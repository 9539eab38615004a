// One group or queue: its lag, offsets and members.
import type { JSX } from "preact";
import { Link, visit } from "../address";
import { useMay } from "../api/access";
import { call } from "../api/call";
import { useEarlierLag } from "../api/history";
import { usePoll, useSamples } from "../api/poll";
import { type GroupDetail, type GroupOffset, type Member, numberOf } from "../api/types";
import { Action } from "../ui/action";
import { LineChart } from "../ui/chart";
import { count, counted, duration, printable, short } from "../ui/format";
import { Loaded, Tabs, Title, TopicLink } from "../ui/page";
import { type Column, Table } from "../ui/table";
import { GroupState, kindOf, partitionsText } from "./groups";
import { ResetOffsets } from "./reset";
import { Settings } from "./settings";

const TABS = { "": "Offsets", members: "Members" };
const SPAN_MS = 60000;

type Count = "committed" | "end" | "lag" | "lagMs";

/** Without a commit, the lag is all that the partition has, as in the group's total. */
const known = (row: GroupOffset, field: Count) =>
  row[field] === "-1"
    ? undefined
    : numberOf(row[field] ?? (field === "lag" ? row.uncommitted : undefined));

const numbers = (name: string, field: Count, format: (n?: number) => string = count) => ({
  name,
  class: field === "lag" || field === "committed" ? "number" : "number wide",
  width: field === "lag" ? 80 : field === "committed" ? 110 : 140,
  key: (row: GroupOffset) => known(row, field),
  cell: (row: GroupOffset) => format(known(row, field)),
});

/** Links to the records that the group reads next, with the first of them open. */
function Committed({ row }: { row: GroupOffset }): JSX.Element {
  const offset = known(row, "committed");
  const [partition, start] = [`${row.partition}`, `${offset ?? 0}`];
  const record = (offset ?? 0) < (known(row, "end") ?? 0) ? `${partition}/${start}` : "";
  return (
    <Link to={{ page: "topics", topic: row.topic, partition, from: "offset", start, record }}>
      {offset === undefined ? "none" : count(offset)}
    </Link>
  );
}

const OFFSET_COLUMNS: Column<GroupOffset>[] = [
  {
    name: "Topic",
    key: (o) => `${o.topic} ${o.partition}`,
    cell: (o) => <TopicLink topic={o.topic} />,
  },
  { name: "Partition", class: "number", width: 76, cell: ({ partition }) => partition },
  { ...numbers("Committed", "committed"), cell: (o) => <Committed row={o} /> },
  numbers("End", "end"),
  numbers("Lag", "lag"),
  numbers("Lag in time", "lagMs", duration),
];

const MEMBER_COLUMNS: Column<Member>[] = [
  { name: "Client", cell: ({ clientId }) => printable(clientId) },
  { name: "Host", class: "wide", width: 160, cell: ({ host }) => printable(host) },
  { name: "Member", class: "wide", cell: ({ id }) => <code>{printable(id)}</code> },
  { name: "Partitions", cell: ({ assignment }) => partitionsText(assignment) },
];

/** The age of the oldest record that waits; unknown if that of one partition is. */
function oldestMs({ offsets }: GroupDetail) {
  const ms = offsets.reduce(
    (most, o) => Math.max(most, known(o, "lag") === 0 ? 0 : Number(o.lagMs)),
    0,
  );
  return Number.isNaN(ms) || !offsets.length ? undefined : ms;
}

function Lag({ detail }: { detail: GroupDetail }) {
  const { name } = detail.group;
  const own = useSamples(detail, (now) => ({
    records: numberOf(now.group.lag),
    ms: oldestMs(now),
  }));
  const samples = useEarlierLag(name)(name, own);
  const chart = (unit: "records" | "ms") => ({
    times: samples.map(({ at }) => at),
    series: [{ name: "", values: samples.map(({ value }) => value[unit]) }],
    span: SPAN_MS,
  });
  return (
    <div class="charts">
      <LineChart title="Lag in records" format={short} {...chart("records")} />
      <LineChart title="Lag in time" format={duration} {...chart("ms")} />
    </div>
  );
}

function Body({ detail, tab }: { detail: GroupDetail; tab?: string }) {
  const { group, members, offsets } = detail;
  const maySeeSettings = useMay("group:describe-configs");
  const settings = usePoll("GetGroupSettings", maySeeSettings ? { group: group.name } : null);
  const tabs = maySeeSettings ? { ...TABS, settings: "Settings" } : TABS;
  const letters = settings.answer?.settings.find(
    ({ name }) => name === "errors.deadletterqueue.topic.name",
  )?.value;
  return (
    <>
      <p class="summary dim">
        <GroupState group={group} />
        <span>{kindOf(group)}</span>
        <span>{counted(members.length, "member")}</span>
        {letters && (
          <span>
            Dead letters go to <TopicLink topic={letters} />
          </span>
        )}
      </p>
      <Lag detail={detail} />
      <Tabs at={{ page: "groups", group: group.name }} tabs={tabs} tab={tab} />
      {tab === "settings" && maySeeSettings ? (
        <Loaded from={settings}>{(answer) => <Settings settings={answer.settings} />}</Loaded>
      ) : tab === "members" ? (
        <Table
          label="Members"
          columns={MEMBER_COLUMNS}
          rows={members}
          idOf={({ id }) => id}
          empty="The group has no members."
        />
      ) : (
        <Table
          label="Offsets"
          columns={OFFSET_COLUMNS}
          rows={offsets}
          idOf={(o) => `${o.topic}/${o.partition}`}
          empty="The group has committed nothing yet."
        />
      )}
    </>
  );
}

export function GroupPage({ group, tab }: { group: string; tab?: string }) {
  const polled = usePoll("GetGroup", { group });
  const found = polled.failure?.code === "not_found" ? undefined : polled.answer;
  const mayRead = useMay("topic:read");
  const remove = async () => {
    await call("DeleteGroup", { group });
    visit({ page: "groups" });
    return `Deleted ${group}.`;
  };
  return (
    <>
      <Title text={group} up={["Groups", { page: "groups" }]}>
        {found && mayRead && found.group.topics.length > 0 && <ResetOffsets detail={found} />}
        {found && (
          <Action
            label="Delete"
            needs="group:delete"
            title={`Delete ${group}`}
            confirm={group}
            run={remove}
          >
            <p>Its committed offsets are deleted. Stop its members first.</p>
          </Action>
        )}
      </Title>
      <Loaded from={polled}>{(detail) => <Body detail={detail} tab={tab} />}</Loaded>
    </>
  );
}
