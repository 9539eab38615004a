// The Alerts page: what fires, with its lines, and all rules with what is wrong with them.
import type { ComponentChildren } from "preact";
import { amend, Link, useAddress } from "../address";
import { Scope, useAccess } from "../api/access";
import {
  type Alert,
  deleteGroup,
  type Rule,
  type RuleGroup,
  RULES_TOPIC,
  useRuleGroups,
} from "../api/rules";
import { Action } from "../ui/action";
import { counted, formatTime, printable } from "../ui/format";
import { Badge, Loaded, Problems, Title } from "../ui/page";
import { type Column, Table } from "../ui/table";

const ALERTS_SHOWN = 200;

interface Row {
  id: string;
  group: RuleGroup;
  rule: Rule;
}

const fails = (rule: Rule) => rule.health === "err" && rule.type === "alerting";

/** A rule that fails, or has not run yet, is never called quiet. */
function State({ rule }: { rule: Rule }) {
  if (rule.state === "firing") return <Badge tone="bad">Firing</Badge>;
  if (fails(rule)) return <Badge tone="bad">Failing</Badge>;
  if (rule.state === "pending") return <Badge tone="warn">Pending</Badge>;
  if (rule.health !== "ok" && rule.warning) return <Badge tone="none">Unknown</Badge>;
  if (rule.health !== "ok") return <Badge tone="none">Not evaluated</Badge>;
  return <Badge tone="good">Quiet</Badge>;
}

/** Only a search is followed, and on this node: the annotation may be the rule's own text. */
function LinesLink({ url = "" }: { url?: string }) {
  const { page, q, range } = Object.fromEntries(new URLSearchParams(url.split("?")[1]));
  return page === "search" ? <Link to={{ page, q, range }}>Search these lines</Link> : null;
}

function AlertCard({ alert }: { alert: Alert }) {
  const { alertname = "", ...labels } = alert.labels;
  const { lines, console: url, ...notes } = alert.annotations;
  return (
    <article class="alert card">
      <h3>
        <Badge tone={alert.state === "firing" ? "bad" : "warn"}>
          {alert.state === "firing" ? "Firing" : "Pending"}
        </Badge>{" "}
        {printable(alertname)}
      </h3>
      <p class="dim">
        Value {alert.value}, since {formatTime(alert.activeAt)}{" "}
        {Object.entries(labels).map(([name, value]) => (
          <span class="tag">{printable(`${name}=${value}`)}</span>
        ))}
      </p>
      {Object.entries(notes).map(([name, text = ""]) => (
        <p>
          <span class="dim">{name}:</span> {printable(text)}
        </p>
      ))}
      {lines && <pre>{printable(lines)}</pre>}
      <LinesLink url={url} />
    </article>
  );
}

function DeleteGroup({ group }: { group: RuleGroup }) {
  const run = async () => {
    await deleteGroup(group);
    amend({ rule: "" });
    return `Deleted ${group.name}.`;
  };
  return (
    <Action
      label={`Delete ${group.name}`}
      text="Delete"
      submit="Delete"
      needs={["topic:write", "topic:alter"]}
      confirm={group.name}
      run={run}
    >
      <p>This deletes the group with its {counted(group.rules.length, "rule")}.</p>
    </Action>
  );
}

const COLUMNS: Column<Row>[] = [
  { name: "Rule", key: ({ rule }) => rule.name, cell: ({ rule }) => printable(rule.name) },
  {
    name: "State",
    width: 130,
    key: ({ rule }) => `${rule.health} ${rule.state}`,
    cell: ({ rule }) => <State rule={rule} />,
  },
  {
    name: "Group",
    class: "wide",
    key: ({ id }) => id,
    cell: ({ group: { tenant, file, name } }) =>
      printable([tenant, file, name].filter(Boolean).join(" / ")),
  },
  { name: "Query", class: "wide", cell: ({ rule }) => <code>{printable(rule.query)}</code> },
  { name: "Author", class: "widest", width: 130, cell: ({ group }) => printable(group.author) },
  { name: "Change", width: 110, cell: ({ group }) => <DeleteGroup group={group} /> },
];

/** Rules with the same problem share a line. */
function problemsOf(rows: Row[]) {
  const names = new Map<string, string[]>();
  for (const { rule } of rows) {
    const problem = fails(rule) ? rule.lastError : rule.warning;
    if (problem) names.set(problem, [...(names.get(problem) ?? []).slice(0, 3), rule.name]);
  }
  return [...names].map(
    ([problem, all]) => `${all.slice(0, 3).join(", ")}${all[3] ? " and others" : ""}: ${problem}`,
  );
}

/** Where no call but searching is let in, there are no rights to ask for. */
const WithRights = ({ children }: { children: ComponentChildren }) =>
  useAccess() ? (
    <Scope topic={RULES_TOPIC} meanwhile={() => children}>
      {children}
    </Scope>
  ) : (
    <>{children}</>
  );

function Rules({ groups }: { groups: RuleGroup[] }) {
  const { rule: wanted } = useAddress();
  const rows = groups
    .flatMap((group) =>
      group.rules.map((rule, i) => ({
        id: JSON.stringify([group.tenant, group.file, group.name, i]),
        group,
        rule,
      })),
    )
    .filter(({ rule }) => !wanted || rule.name === wanted);
  const all = rows.flatMap(({ rule }) => rule.alerts ?? []);
  const alerts = ["firing", "pending"].flatMap((state) => all.filter((a) => a.state === state));
  const isSure = rows.every(({ rule }) => rule.health === "ok" || rule.type === "recording");
  return (
    <>
      <Problems problems={problemsOf(rows)} />
      {rows.length > 0 && <h2>{counted(alerts.length, "alert")}</h2>}
      {rows.length > 0 && !alerts.length && (
        <p class="empty card">
          {isSure
            ? "No alert is firing."
            : "No alert is known to be firing, but some rules are not working."}
        </p>
      )}
      {alerts.slice(0, ALERTS_SHOWN).map((alert) => (
        <AlertCard alert={alert} />
      ))}
      {alerts.length > ALERTS_SHOWN && (
        <p class="dim">
          These are the first {ALERTS_SHOWN}; <code>rollway alert list</code> prints all.
        </p>
      )}
      <h2>{counted(rows.length, "rule")}</h2>
      <WithRights>
        <Table
          label="Rules"
          columns={COLUMNS}
          rows={rows}
          idOf={({ id }) => id}
          empty={
            wanted ? (
              "No rule has this name."
            ) : (
              <>
                There are no rules. Create one from a <Link to={{ page: "search" }}>search</Link>,
                or with <code>rollway alert load</code>.
              </>
            )
          }
        />
      </WithRights>
    </>
  );
}

export function Alerts() {
  const { rule } = useAddress();
  const polled = useRuleGroups();
  return (
    <>
      <Title text={rule ?? "Alerts"} up={rule ? ["Alerts", { page: "alerts" }] : undefined} />
      <Loaded from={polled}>{(groups) => <Rules groups={groups} />}</Loaded>
    </>
  );
}
