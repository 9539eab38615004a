// The Alerts page, and a search that becomes a rule, on one broker with a webhook.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { audit, button, field, link, MARKUP, row, says, status, submit, Suite } from "./frame.js";
import { Broker, until } from "./servers.js";

const broker = new Broker();
const heard = [];
const webhook = createServer(async (request, response) => {
  heard.push(...(await json(request)).alerts);
  response.end();
});
export const suite = new Suite(
  async () => {
    await once(webhook.listen(0, "127.0.0.1"), "listening");
    await broker.start(`rollway.alerts.webhook.urls=http://127.0.0.1:${webhook.address().port}`);
  },
  async () => {
    await broker.remove();
    webhook.close();
  },
);
const { test } = suite;

test("alerts: a search becomes a rule, fires, leads to its lines, is deleted", async (page) => {
  await page.goto(`${broker.url}?page=alerts`);
  await page.getByText("There are no rules.").waitFor();
  await broker.send("logs", [`declined ${MARKUP}`, "refused", "accepted"]);
  const create = async () => {
    await page.goto(`${broker.url}?q=declined+OR+refused`);
    await button(page, "Create alert").click();
    assert.equal(await field(page, /^Fires/).inputValue(), "(declined OR refused) _time:5m");
    await field(page, "Name").fill(MARKUP);
    await field(page, /^Fires/).fill("(declined OR refused) _time:1h");
    await audit(page, "create-alert");
    await submit(page, "Create alert");
  };
  await create();
  await page.getByRole("article").getByText(`declined ${MARKUP}`).waitFor();
  await row(page, /Firing/).waitFor();
  assert.equal(await page.locator("main img, main b").count(), 0);
  await audit(page, "alerts");
  await link(page, "Search these lines").click();
  await status(page, /^2 shown/);
  await page.goto((await until(() => heard[0])).generatorURL);
  await status(page, /^2 shown/);
  await create();
  await page.getByRole("dialog").getByText("exists already").waitFor();
  await button(page, "Cancel").click();
  await link(page, "Alerts").click();
  await button(page, /^Delete/).click();
  await field(page, /to confirm/).fill(MARKUP);
  await submit(page, "Delete");
  await page.getByText("There are no rules.").waitFor();
});

test("alerts: a prefilled rule is accepted, and a deletion leaves the others", async (page) => {
  for (const [q, name] of [
    ["first _time:2026-01-31 | sort by n | limit 5", "first"],
    ["second OR other | count by (_time:1m, service)", "second other"],
  ]) {
    await page.goto(`${broker.url}?${new URLSearchParams({ q })}`);
    await button(page, "Create alert").click();
    await submit(page, "Create alert");
    await says(page, `Created the rule ${name}.`);
  }
  await button(page, "Delete second other").click();
  await field(page, /to confirm/).fill("second other");
  await submit(page, "Delete");
  await row(page, /^first/).waitFor();
  await fetch(`${broker.url}loki/api/v1/rules/console/first`, { method: "DELETE" });
});

test(
  "alerts: a rule that fails does not look quiet",
  async (page) => {
    await broker.send("logs", ["n=1 twice", "n=2 twice"]);
    const rules = [{ alert: "Many", expr: "twice _time:1h | count by n" }];
    await broker.post("loki/api/v1/rules/n", JSON.stringify({ name: "g", limit: 1, rules }));
    await page.goto(`${broker.url}?page=alerts`);
    await row(page, /Many.*Failing/).waitFor();
    await page.getByRole("alert").getByText("the limit is 1").waitFor();
    await says(page, "No alert is known to be firing, but some rules are not working.");
    await audit(page, "alerts-failing");
  },
  { viewport: { width: 390, height: 800 } },
);
