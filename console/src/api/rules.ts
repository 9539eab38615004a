// Alert rules, by the routes of Loki's ruler; see docs/logs/alerts.md.
import { answerOf, send } from "./call";
import { usePolled } from "./poll";

/** Rights on this topic are those on rules. */
export const RULES_TOPIC = "__rollway_alerts";

export interface Alert {
  labels: Record<string, string>;
  annotations: Record<string, string | undefined>;
  state: "pending" | "firing";
  activeAt: string;
  value: string;
}

export interface Rule {
  name: string;
  query: string;
  type: "alerting" | "recording";
  state?: "inactive" | "pending" | "firing";
  health: "ok" | "err" | "unknown";
  lastError: string;
  warning?: string;
  alerts?: Alert[];
}

export interface RuleGroup {
  name: string;
  file: string;
  tenant: string;
  author: string;
  rules: Rule[];
}

async function readGroups(signal: AbortSignal) {
  const response = await answerOf(send("prometheus/api/v1/rules", { signal }));
  return ((await response.json()) as { data: { groups: RuleGroup[] } }).data.groups;
}

export const useRuleGroups = () => usePolled("rules", readGroups);

const pathOf = (...names: string[]) =>
  `loki/api/v1/rules/${names.map(encodeURIComponent).join("/")}`;

/** In a group of its own, which replaces none. JSON is YAML too. */
export function createRule(name: string, expr: string) {
  const body = JSON.stringify({ name, rules: [{ alert: name, expr }] });
  const headers = { "Content-Type": "application/yaml" };
  return answerOf(send(`${pathOf("console")}?create=1`, { method: "POST", headers, body }));
}

export function deleteGroup({ file, name, tenant }: RuleGroup) {
  const headers: Record<string, string> = tenant ? { "X-Scope-OrgID": tenant } : {};
  return answerOf(send(pathOf(file, name), { method: "DELETE", headers }));
}
