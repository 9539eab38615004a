// What a topic keeps: as fields of a form, and in words.
import { useAccess } from "../api/access";
import { call } from "../api/call";
import type { Setting, Topic, TopicDetail } from "../api/types";
import { Action, Choice, Field, someChange, type Submission, type Values } from "../ui/action";
import { duration, size, UNKNOWN } from "../ui/format";
import { amountOf, exactly, type Scale, SIZE, TIME } from "../ui/units";

const CLEANUPS = {
  delete: "delete old records",
  compact: "compact: keep the last record of each key",
  "compact,delete": "compact, and delete old records",
};

interface Key {
  name: string;
  label: string;
  /** One of the two. */
  scale?: Scale;
  options?: Record<string, string>;
}

const KEYS: Key[] = [
  { name: "cleanup.policy", label: "Cleanup", options: CLEANUPS },
  { name: "retention.ms", label: "Retention time", scale: TIME },
  { name: "retention.bytes", label: "Retention size of each partition", scale: SIZE },
];

/** For a cluster that has a bucket. */
const TIERING_KEYS: Key[] = [
  {
    name: "remote.storage.enable",
    label: "Tiered storage",
    options: { true: "copy records to the bucket", false: "keep records only on disks" },
  },
  { name: "local.retention.ms", label: "Time on disk, with tiered storage", scale: TIME },
  { name: "local.retention.bytes", label: "Size on disk, with tiered storage", scale: SIZE },
];

const policyOf = (value: string) => value.split(",").sort().join();

const typedOf = ({ scale }: Key, value = "") => (scale ? exactly(value, scale) : policyOf(value));

/** What the field has at first: empty unless the topic has a value of its own. */
function ownOf(key: Key, settings: Setting[]) {
  const setting = settings.find(({ name }) => name === key.name);
  return setting?.source === "SOURCE_TOPIC" ? typedOf(key, setting.value) : "";
}

function KeyField({ of: key, settings }: { of: Key; settings: Setting[] }) {
  const { name, label, scale, options = {} } = key;
  const own = ownOf(key, settings);
  const now = own ? "" : typedOf(key, settings.find((s) => s.name === name)?.value);
  const fallback = now ? `default: ${now === "-2" ? "same as the retention" : now}` : "default";
  if (!scale)
    return <Choice label={label} name={name} options={{ "": fallback, ...options }} first={own} />;
  const placeholder = `${fallback}; or ${scale.example}`;
  return <Field label={label} name={name} defaultValue={own} placeholder={placeholder} />;
}

/** `settings` are those of a topic that exists. */
export const RetentionFields = ({ settings = [] }: { settings?: Setting[] }) => (
  <>
    {[...KEYS, ...(useAccess()?.tiers ? TIERING_KEYS : [])].map((key) => (
      <KeyField of={key} settings={settings} />
    ))}
  </>
);

/** An emptied field goes back to its default. */
export function retentionOf(changed: Values) {
  const typed = ({ name }: Key) => (changed[name] ?? "").trim();
  const keys = [...KEYS, ...TIERING_KEYS].filter(({ name }) => name in changed);
  const valueOf = (key: Key) => (key.scale ? amountOf(typed(key), key.scale) : typed(key));
  return {
    set: Object.fromEntries(keys.filter(typed).map((key) => [key.name, valueOf(key)])),
    unset: keys.filter((key) => !typed(key)).map(({ name }) => name),
  };
}

export function ChangeRetention({ detail: { topic, settings } }: { detail: TopicDetail }) {
  const save = async (_: Values, dialog: Submission) => {
    await call("AlterTopic", { topic: topic.name, ...retentionOf(someChange(dialog)) });
    return `Changed the retention of ${topic.name}.`;
  };
  return (
    <Action label="Retention" needs="topic:alter-configs" submit="Save" run={save}>
      <RetentionFields settings={settings} />
      <p>If you lower a limit, the records beyond it are permanently deleted within minutes.</p>
    </Action>
  );
}

export const cleanupText = ({ cleanupPolicy }: Topic) =>
  cleanupPolicy === undefined ? UNKNOWN : policyOf(cleanupPolicy).replace(",", ", ") || "none";

/** Exact where that is short. */
function briefly(value: string, scale: Scale, format: (n: number) => string) {
  const text = exactly(value, scale);
  return /^\d{4}/.test(text) ? format(Number(value)) : text;
}

/** Without "delete", the limits have no effect. */
export function retentionText({ cleanupPolicy, retentionMs = "-1", retentionBytes = "-1" }: Topic) {
  if (cleanupPolicy === undefined) return UNKNOWN;
  const limits = [
    Number(retentionMs) >= 0 && briefly(retentionMs, TIME, duration),
    Number(retentionBytes) >= 0 && briefly(retentionBytes, SIZE, size),
  ].filter(Boolean);
  return (cleanupPolicy.includes("delete") && limits.join(", ")) || "forever";
}

export const retentionOrder = ({ cleanupPolicy, retentionMs }: Topic) =>
  cleanupPolicy?.includes("delete") && Number(retentionMs) >= 0 ? Number(retentionMs) : Infinity;
