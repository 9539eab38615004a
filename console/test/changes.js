// Dialogs change what was asked, with the meaning that it has for the commands.
import assert from "node:assert/strict";
import {
  audit,
  button,
  field,
  link,
  numbered,
  row,
  says,
  status,
  submit,
  Suite,
  warns,
} from "./frame.js";
import { Broker, SECURED, until } from "./servers.js";

const broker = new Broker();
const ADMIN = { Authorization: `Basic ${btoa("admin:secret")}` };
broker.headers = ADMIN;
export const suite = new Suite(
  () => broker.start(...SECURED),
  () => broker.remove(),
);
const test = (name, body, headers = ADMIN) =>
  suite.test(`changes: ${name}`, body, { extraHTTPHeaders: headers });
const open = (page, address) => page.goto(`${broker.url}?${new URLSearchParams(address)}`);
const stored = async (topic) =>
  (await broker.call("Read", { topic, limit: 1000 })).records.map(({ value }) => atob(value));
const letters = (topic, values) =>
  values.map((value) => ({ value, headers: { "rollway.dlq.topic": topic } }));

test("a replay sends all dead letters in their order, stops, and resumes", async (page) => {
  await broker.call("CreateTopic", { topic: "jobs" });
  await broker.produce("jobs.dlq", letters("jobs", numbered(0, 250)));
  await open(page, { page: "topics", topic: "jobs.dlq", record: "0/249" });
  await button(page, "Replay this record").click();
  await submit(page, "Replay");
  await says(page, "Replayed 1 dead letter to jobs.");
  const held = [];
  await page.route("**/Produce", (route) => void held.push(route));
  await button(page, "Replay all").click();
  await submit(page, "Replay");
  await (await until(() => held[0])).continue();
  await status(page, "100 replayed");
  await audit(page, "replay");
  await until(() => held[1]);
  await submit(page, "Cancel");
  await page.locator("dialog").waitFor({ state: "detached" });
  await held[1].continue();
  await says(page, "Stopped. Replayed 200 dead letters to jobs.");
  await page.unroute("**/Produce");
  await page.reload();
  await button(page, "Replay all").click();
  await submit(page, "Replay");
  await says(page, "Replayed 49 dead letters to jobs.");
  assert.deepEqual(await stored("jobs"), ["line 249", ...numbered(0, 249)]);
});

test("all dead-letter topics are listed, and a replay creates no topic", async (page) => {
  for (const topic of ["x.DLT", "x-dlt", "x-dlq", "x-dlx"])
    await broker.produce(topic, letters("gone", ["a"]));
  await open(page, { page: "groups", tab: "dead" });
  for (const topic of ["x.DLT", "x-dlt", "x-dlq"]) await link(page, topic).waitFor();
  assert.equal(await link(page, "x-dlx").count(), 0);
  await link(page, "x.DLT").click();
  await button(page, "Replay all").click();
  await submit(page, "Replay");
  await warns(page, "'gone' does not exist");
  await assert.rejects(broker.call("GetTopic", { topic: "gone" }), /not_found/);
});

test("an ACL means what it means to the command, or is rejected", async (page) => {
  await open(page, { page: "security", tab: "acls" });
  await button(page, "Add ACL").click();
  await field(page, "Permission").selectOption("Deny");
  for (const [principal, name, problem] of [
    ["user:bob", "hr.*", "unknown principal type"],
    ["bob ", "hr.*", "ends with a space"],
    ["bob", "hr.*.pay", "not a wildcard"],
    ["bob", "hr ", "ends with a space"],
    ["bob", "hr.*"],
  ]) {
    await field(page, "Principal").fill(principal);
    await field(page, "Resource name").fill(name);
    await submit(page, "Add");
    if (problem) await warns(page, problem);
  }
  await row(page, "User:bob Deny read topic beginning with hr. *").waitFor();
  assert.equal((await broker.call("ListAcls")).acls.length, 1);
  const literal = {
    principal: "User:al",
    operation: "read",
    resourceType: "topic",
    resource: "a*",
  };
  await broker.call("CreateAcl", { acl: literal });
  await row(page, /User:al .*not a wildcard/).waitFor();
});

test("a quota for * is the default, and a change leaves the other rates", async (page) => {
  await open(page, { page: "security", tab: "quotas" });
  await button(page, "Add quota").click();
  await field(page, "Bytes written").fill("100M");
  for (const [user, problem] of [["user:bob", "without a type"], ["bob ", "space"], ["*"]]) {
    await field(page, /^User/).fill(user);
    await submit(page, "Add");
    if (problem) await warns(page, problem);
  }
  await button(page, "Change the quota of each user").click();
  const entity = [{ type: "user" }];
  await broker.call("SetQuota", { entity, set: { producer_byte_rate: "200000000" } });
  await row(page, "200 MB/s").or(page.getByText("200 MB/s")).first().waitFor();
  await field(page, "Bytes read").fill("300 MB");
  await submit(page, "Save");
  await row(page, "each user 200 MB/s 300 MB/s").waitFor();
});

test("a dialog sends only what was changed in it", async (page) => {
  await broker.call("CreateTopic", { topic: "kept" });
  await open(page, { page: "topics", topic: "kept" });
  await button(page, /^Retention/).click();
  await broker.call("AlterTopic", { topic: "kept", set: { "cleanup.policy": "compact" } });
  await page.getByText("Cleanup: compact").waitFor();
  await field(page, "Retention size").fill("1 GB");
  await submit(page, "Save");
  await says(page, "Changed the retention of kept.");
  const { topic } = await broker.call("GetTopic", { topic: "kept" });
  assert.deepEqual([topic.cleanupPolicy, topic.retentionBytes], ["compact", "1000000000"]);

  await broker.call("SetLimits", { prefix: "team.*", limits: { partitions: "5" } });
  await open(page, { page: "security", tab: "limits" });
  await button(page, "Change the limits").click();
  await broker.call("SetLimits", { prefix: "team.*", limits: { partitions: "9" } });
  await field(page, "Longest retention").fill("1h 30m");
  await submit(page, "Save");
  await row(page, "Most partitions 9, Longest retention 90 min").waitFor();
});

test("a dialog keeps its meaning while it is open", async (page) => {
  const node = (await broker.call("GetCluster")).nodeId;
  await open(page, { page: "nodes", node });
  await button(page, "Begin maintenance").click();
  await broker.call("SetMaintenance", { node, enabled: true });
  await says(page, "Maintenance");
  await submit(page, "Begin");
  await says(page, `Node ${node} is in maintenance.`);
  await broker.call("SetMaintenance", { node, enabled: false });
});

test("a write to a topic that was just deleted fails, in the broker's own words", async (page) => {
  await broker.call("CreateTopic", { topic: "brief" });
  await open(page, { page: "topics", topic: "brief" });
  await button(page, "Write a record").click();
  await page.route("**/GetTopic", () => {}); // so that the page does not notice
  await broker.call("DeleteTopic", { topic: "brief" });
  await submit(page, "Write");
  const problem = page.getByRole("dialog").getByText("topic 'brief' does not exist");
  const style = await problem.evaluate((p) => getComputedStyle(p, "::first-letter").textTransform);
  assert.equal(style, "none");
  await assert.rejects(broker.call("GetTopic", { topic: "brief" }), /not_found/);
});

test(
  "an empty list does not claim that there is nothing",
  async (page) => {
    await broker.call("SetUser", { user: "ann", password: "hers" });
    const acl = { principal: "User:ann", operation: "describe", resourceType: "group" };
    await broker.call("CreateAcl", { acl: { ...acl, resource: "hers" } });
    await open(page, { page: "topics" });
    await says(page, "There are no topics that you may see.");
    await link(page, "Groups").click();
    await says(page, "There are no groups that you may see.");
    const json = { groups: [], problems: ["broker 2 has not told all its groups"] };
    await page.route("**/ListGroups", (route) => route.fulfill({ json }));
    await says(page, "No group is known, but some cannot be listed now.");
  },
  { Authorization: `Basic ${btoa("ann:hers")}` },
);
