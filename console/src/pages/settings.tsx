// The settings of a topic, group or node, each with where its value comes from.
import { useMemo } from "preact/hooks";
import type { Setting } from "../api/types";
import { Action, Choice, Field, someChange, type Submission, type Values } from "../ui/action";
import { duration, printable, size, UNKNOWN } from "../ui/format";
import { type Column, Filter, Table, useFiltered } from "../ui/table";

const SOURCES: Record<string, string> = {
  SOURCE_TOPIC: "This topic",
  SOURCE_GROUP: "This group",
  SOURCE_BROKER: "This node",
  SOURCE_CLUSTER: "Cluster",
  SOURCE_FILE: "Node's startup settings",
  SOURCE_DEFAULT: "Default",
};

/** Without a value, the setting goes back to its default. */
type Change = (name: string, value?: string) => Promise<unknown>;

const isOwn = ({ source }: Setting) => source === "SOURCE_TOPIC" || source === "SOURCE_GROUP";

/** What somebody has set comes first, the narrowest source before the others. */
const rankOf = ({ source }: Setting) => Object.keys(SOURCES).indexOf(source);

const isSet = ({ source }: Setting) => source !== "SOURCE_DEFAULT";

function inWords({ name, value }: Setting) {
  const n = Number(value);
  if (!(n >= 2000 && Number.isSafeInteger(n))) return "";
  return name.endsWith(".ms") ? duration(n) : name.endsWith(".bytes") ? size(n) : "";
}

function Edit({ setting, change }: { setting: Setting; change: Change }) {
  const { name } = setting;
  const save = async ({ value, use }: Values, dialog: Submission) => {
    if (isOwn(setting)) someChange(dialog); // an inherited value may be set as it is
    await change(name, use === "default" ? undefined : value);
    return `Changed ${name}.`;
  };
  return (
    <Action
      label={`Change ${name}`}
      needs="topic:alter-configs"
      text="Change"
      submit="Save"
      run={save}
    >
      <p>{setting.doc}</p>
      <Field label="Value" name="value" defaultValue={setting.value} />
      {isOwn(setting) && (
        <Choice label="Use" name="use" options={{ value: "this value", default: "the default" }} />
      )}
    </Action>
  );
}

export function Settings({ settings, change }: { settings: Setting[]; change?: Change }) {
  const ownFirst = useMemo(
    () => [...settings].sort((a, b) => rankOf(a) - rankOf(b) || a.name.localeCompare(b.name)),
    [settings],
  );
  const columns: Column<Setting>[] = [
    { name: "Setting", cell: ({ name, doc }) => <code title={doc}>{name}</code> },
    {
      name: "Value",
      cell: (setting) => (
        <>
          <code title={setting.value}>
            {printable(setting.value ?? (isSet(setting) ? "(hidden)" : UNKNOWN))}
          </code>{" "}
          <span class="dim">{inWords(setting) && `(${inWords(setting)})`}</span>{" "}
          {isSet(setting) && <span class="tag narrow">{SOURCES[setting.source]}</span>}
        </>
      ),
    },
    {
      name: "Source",
      class: "wide",
      width: 140,
      cell: (s) => <span class={isSet(s) ? "tag" : "dim"}>{SOURCES[s.source] ?? UNKNOWN}</span>,
    },
  ];
  if (change)
    columns.push({
      name: "Actions",
      class: "actions",
      width: 90,
      cell: (setting) => !setting.readOnly && <Edit setting={setting} change={change} />,
    });
  return (
    <>
      <div class="tools">
        <Filter label="Filter settings" />
      </div>
      <Table
        label="Settings"
        wraps
        columns={columns}
        rows={useFiltered(ownFirst, ({ name }) => name)}
        idOf={({ name }) => name}
        empty={settings.length ? "No setting has such a name." : "You may not see the settings."}
      />
    </>
  );
}
