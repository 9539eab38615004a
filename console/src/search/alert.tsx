// Makes an alert rule of the search.
import { visit } from "../address";
import { Scope, useAccess } from "../api/access";
import { mistake } from "../api/call";
import { createRule, RULES_TOPIC } from "../api/rules";
import { Action, Field, Lines, type Values } from "../ui/action";
import { ruleName, ruleQuery } from "./query";

async function run({ name = "", expr = "" }: Values) {
  const rule = name.trim();
  if (/^\.*$/.test(rule)) throw mistake("The rule needs a name.");
  await createRule(rule, expr);
  visit({ page: "alerts", rule });
  return `Created the rule ${rule}.`;
}

export const CreateAlert = ({ query }: { query: string }) =>
  useAccess() ? (
    <Scope topic={RULES_TOPIC}>
      <Action label="Create alert" needs="topic:write" run={run}>
        <Field label="Name" name="name" defaultValue={ruleName(query)} />
        <Lines label="Fires when this finds lines" name="expr" defaultValue={ruleQuery(query)} />
        <p class="dim">
          It runs every minute with your permissions. To wait for more than ten lines,
          end it with <code>| count | filter count:&gt;10</code>.
        </p>
      </Action>
    </Scope>
  ) : null;
