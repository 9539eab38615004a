// The pages on one broker: when it is empty, large, gone, read-only or secured.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import {
  audit,
  button,
  field,
  link,
  MARKUP,
  numbered,
  row,
  says,
  signIn,
  status,
  submit,
  Suite,
  timeFrames,
} from "./frame.js";
import { Broker, Bucket, PATIENCE_MS, SECURED } from "./servers.js";

let broker;
export const suite = new Suite(
  () => {},
  () => {},
);
const open = (page, address) => page.goto(`${broker.url}?${new URLSearchParams(address)}`);

/** A test with a broker of its own, which has these settings. */
const test = (name, settings, body, options) =>
  suite.test(
    name,
    async (page) => {
      broker = new Broker();
      try {
        await broker.start(...settings);
        await body(page);
      } finally {
        await broker.remove();
      }
    },
    options,
  );

test("an empty broker says what to do; a page that lost its broker says so", [], async (page) => {
  await open(page, {});
  await says(page, "There are no topics yet");
  await page.getByText(`rollway produce greetings -b ${broker.brokers}`).waitFor();
  await audit(page, "first");
  await open(page, { page: "security", tab: "acls" });
  await page.getByText("ACLs are off").waitFor();
  await open(page, {});
  await broker.produce("greetings", ["hello"]);
  await page.getByRole("link", { name: "greetings" }).click();
  await field(page, "Start").selectOption("live");
  await status(page, "Live, 1 record");
  await page.route("**/Read", (route) => route.abort()); // so that it misses the next record
  await broker.stop("SIGKILL");
  await says(page, "Unreachable");
  await page.getByText("out of date").waitFor();
  await broker.start();
  await broker.produce("greetings", ["again"]);
  await page.unroute("**/Read");
  await row(page, "again").waitFor();
  await status(page, "Live, 2 records");
});

test("a read-only broker offers no change", ["rollway.http.rpc.read.only=true"], async (page) => {
  broker.run("topic", "create", "orders");
  await open(page, { page: "topics", topic: "orders" });
  await says(page, "read-only");
  await page.getByText("This node rejects all changes").waitFor();
  await says(page, "No records are here.");
  assert.deepEqual(await page.getByRole("button").allTextContents(), ["Show"]);
  await assert.rejects(broker.call("DeleteTopic", { topic: "orders" }), /permission_denied/);
});

const FROM_AFAR = { extraHTTPHeaders: { "X-Forwarded-For": "192.0.2.1" } };

for (const [setting, words, options] of [
  ["rpc=off", "The node is running, and its console is off"],
  ["rpc=local", "This console is open only to the node's own machine", FROM_AFAR],
  ["rpc.token=secret", "the password is the value of rollway.http.rpc.token"],
  ["rpc=on", "Changes need a login or rollway.http.rpc.token"],
])
  test(
    `the first page says how to get in: ${setting}`,
    [`rollway.http.${setting}`],
    async (page) => {
      await open(page, {});
      await page.getByText(words).waitFor();
      await audit(page, `closed-${setting}`);
    },
    options,
  );

test("a page of another site deletes nothing", [], async (page) => {
  broker.run("topic", "create", "orders");
  const other = createServer((_, response) => response.end("another site"));
  await once(other.listen(0, "127.0.0.1").unref(), "listening");
  await page.goto(`http://127.0.0.1:${other.address().port}/`);
  await page.evaluate(async (url) => {
    const request = { method: "POST", body: '{"topic":"orders"}' };
    await fetch(url, { ...request, mode: "no-cors" }).catch(String);
    await fetch(url, { ...request, headers: { "Content-Type": "application/json" } }).catch(String);
  }, `${broker.url}rollway.v1.AdminService/DeleteTopic`);
  await broker.call("GetTopic", { topic: "orders" });
});

test("10,000 topics and groups scroll and filter", [], async (page) => {
  const names = Array.from({ length: 10000 }, (_, i) => `name-${i}`);
  for (let i = 0; i < names.length; i += 1000)
    broker.run("topic", "create", ...names.slice(i, i + 1000));
  // Making so many groups takes long, and only the page is at test here.
  const groups = names.map((name) => ({ name, type: "classic", state: "Empty", topics: [name] }));
  await page.route("**/ListGroups", (route) => route.fulfill({ json: { groups, problems: [] } }));
  for (const kind of ["topics", "groups"]) {
    await open(page, { page: kind });
    await status(page, `10,000 ${kind}`);
    console.log(`# ${kind}: ${await timeFrames(page, ".table", 180)}`);
    await page.locator(".table").press("End");
    await page.getByRole("link", { name: "name-9999" }).waitFor();
    assert.ok((await page.locator("tr").count()) < 100);
    await field(page, `Filter ${kind}`).pressSequentially("e-777");
    await status(page, `11 ${kind}`);
    await page.getByRole("link", { name: "name-777", exact: true }).waitFor();
  }
});

test("clients are listed by user and topic, with their throttling", [], async (page) => {
  const record = { topic: "orders", records: [{ value: btoa("x".repeat(2000)) }] };
  await broker.call("CreateTopic", { topic: "orders" });
  await broker.call("SetQuota", { entity: [{ type: "user" }], set: { producer_byte_rate: "1" } });
  await broker.call("Produce", record);
  broker.call("Produce", record).catch(() => {}); // it waits until the broker stops
  await open(page, { page: "clients" });
  await row(page, /ANONYMOUS – grpc .* producer_byte_rate/).waitFor();
  await audit(page, "clients");
  await page.getByRole("navigation", { name: "Sections" }).getByText("Topics").click();
  await link(page, "orders").click();
  await button(page, "Topic: orders").waitFor();
  await page.getByLabel("Only throttled").check();
  await row(page, /ANONYMOUS – grpc/).waitFor();
  await open(page, { page: "clients", user: MARKUP });
  await says(page, "There are no such clients.");
  await audit(page, "no-clients");
});

test("a deleted topic is undeleted under another name, or erased", [], async (page) => {
  for (const topic of ["orders", "secrets"]) {
    await broker.produce(topic, ["hello"]);
    await broker.call("DeleteTopic", { topic });
  }
  await open(page, { page: "topics" });
  await button(page, "Erase secrets").waitFor();
  await audit(page, "deleted-topics");
  await button(page, "Erase secrets").click();
  await field(page, "to confirm").fill("secrets");
  await submit(page, "Erase");
  await button(page, "Undelete orders").click();
  await field(page, "New name").fill("orders.old");
  await submit(page, "Undelete");
  await link(page, "orders.old").click();
  await row(page, "hello").waitFor();
  assert.deepEqual((await broker.call("ListDeletedTopics")).topics, []);
});

test("a quota is added, changed and deleted", [], async (page) => {
  await open(page, { page: "security", tab: "quotas" });
  await button(page, "Add quota").click();
  await field(page, "For").selectOption("user,client-id");
  await field(page, /^User/).fill(MARKUP);
  await field(page, "Bytes written").fill("10");
  await submit(page, "Add");
  await page.getByRole("alert").filter({ hasText: "500 kB" }).waitFor();
  await field(page, "Bytes written").fill("10 MiB");
  await field(page, "Per cent").fill("12.5");
  await audit(page, "quota");
  await submit(page, "Add");
  await row(page, "with each client id 10 MiB/s – 12.5 %").waitFor();
  await audit(page, "quotas");
  const [{ rates }] = (await broker.call("ListQuotas")).quotas;
  assert.deepEqual(rates, { producer_byte_rate: "10485760", request_percentage: "12.5" });
  await button(page, "Change the quota").click();
  for (const label of ["Bytes written", "Per cent"]) await field(page, label).fill("");
  await submit(page, "Save");
  await says(page, "There are no quotas.");
});

test("the limits of a prefix are added and removed", [], async (page) => {
  await open(page, { page: "security", tab: "limits" });
  await button(page, "Add limits").click();
  await field(page, "Prefix").fill("shop");
  await field(page, "Most stored").fill("10 GiB");
  await submit(page, "Add");
  await page.getByRole("alert").filter({ hasText: "must end with *" }).waitFor();
  await field(page, "Prefix").fill("shop.*");
  await submit(page, "Add");
  await row(page, "Most stored 10 GiB").waitFor();
  await audit(page, "limits");
  const [{ limits }] = (await broker.call("ListLimits")).prefixes;
  assert.deepEqual(limits, { bytes: "10737418240" });
  await button(page, "Change the limits").click();
  await field(page, "Most stored").fill("");
  await submit(page, "Save");
  await says(page, "No prefix has limits.");
});

test("a tiered topic shows what waits for the bucket, and what is in it", [], async (page) => {
  const bucket = new Bucket();
  try {
    await broker.stop("SIGTERM");
    await broker.start(...(await bucket.settings()), "rollway.cold.lag.ms=500");
    await open(page, { page: "topics" });
    await button(page, "Create topic").click();
    await field(page, "Name").fill("old");
    await field(page, /^Tiered storage/).selectOption("true");
    await field(page, "Time on disk").fill("1 h");
    await field(page, "Other settings").fill("segment.ms=1");
    await audit(page, "tiering");
    await submit(page, "Create");
    await link(page, "Partitions").click();
    await broker.produce("old", numbered(0, 1000));
    await broker.produce("old", [{ value: "seals the segment", timeMs: Date.now() + 1000 }]);
    await page.getByText(/^Pending upload: [\d.]+ kB, due for \d+ s/).waitFor();
    await audit(page, "cold-topic");
    await link(page, "Overview").click();
    await page.getByText(/^due for/).waitFor();
    await audit(page, "cold-overview");
    bucket.answer();
    await page.locator(".facts div", { hasText: /In the bucket[1-9]/ }).waitFor();
    await page.locator(".facts div", { hasText: /Pending upload0 B$/ }).waitFor();
  } finally {
    bucket.remove();
  }
});

async function visitor(page) {
  const other = await page.context().browser().newPage();
  other.setDefaultTimeout(PATIENCE_MS);
  await open(other, { page: "topics" });
  return other;
}

async function visitorsHaveOnlyTheirRights(page) {
  const ann = await visitor(page);
  await signIn(ann, "ann", "wrong");
  await says(ann, "the user or the password is wrong");
  await audit(ann, "stranger");
  await signIn(ann, "ann", "hers");
  await status(ann, "1 topic");
  await open(ann, {});
  await ann.getByRole("link", { name: "shop-orders" }).click();
  await says(ann, "No records are here.");
  const links = await ann.getByRole("navigation").getByRole("link").allTextContents();
  assert.deepEqual(links, [
    "Topics",
    "Schemas",
    "Search",
    "Alerts",
    "Records",
    "Partitions",
    "Traffic",
  ]);
  assert.deepEqual(await ann.getByRole("button").allTextContents(), ["Sign out", "Show"]);
  await audit(ann, "reader");
  const acl = { principal: "User:ann", operation: "write", resourceType: "topic" };
  await broker.call("CreateAcl", { acl: { ...acl, resource: "shop-orders" } });
  await button(ann, "Write a record").waitFor();
  await broker.call("DeleteAcl", { acl: { ...acl, resource: "shop-orders" } });
  await open(ann, { page: "nodes" });
  await says(ann, "You do not have permission to see this page.");
  await ann.close();
}

async function anonymousVisitorLogsIn(page) {
  const anybody = { principal: "User:ANONYMOUS", operation: "describe", resourceType: "topic" };
  await broker.call("CreateAcl", { acl: { ...anybody, resource: "salaries" } });
  const late = await visitor(page);
  await link(late, "salaries").waitFor();
  await button(late, "Sign in").click();
  await signIn(late, "ann", "hers");
  await link(late, "shop-orders").waitFor();
  await late.close();
  await broker.call("DeleteAcl", { acl: { ...anybody, resource: "salaries" } });
}

test(
  "users and ACLs are managed, and the pages have only their user's rights",
  SECURED,
  async (page) => {
    broker.headers = { Authorization: `Basic ${btoa("admin:secret")}` };
    for (const topic of ["shop-orders", "salaries"]) await broker.call("CreateTopic", { topic });
    await open(page, { page: "security" });
    await signIn(page, "admin", "secret");
    for (const user of ["ann", MARKUP]) {
      await button(page, "Set user").click();
      await field(page, "Name").fill(user);
      await field(page, "Password").fill("hers");
      await submit(page, "Save");
      await row(page, `${user} SCRAM-SHA-256, SCRAM-SHA-512`).waitFor();
      await page.getByRole("dialog").waitFor({ state: "hidden" });
    }
    await audit(page, "users");
    await button(page, `Delete ${MARKUP}`).click();
    await field(page, "to confirm").fill(MARKUP);
    await submit(page, "Delete");
    await row(page, MARKUP).waitFor({ state: "hidden" });
    await page.getByRole("link", { name: "ACLs" }).click();
    await button(page, "Add ACL").click();
    await field(page, "Principal").fill("User:ann");
    await field(page, "Resource name").fill("shop-*");
    await submit(page, "Add");
    await row(page, "User:ann Allow read topic beginning with shop-").waitFor();
    await audit(page, "acls");

    await visitorsHaveOnlyTheirRights(page);
    await anonymousVisitorLogsIn(page);

    await button(page, /^Delete: allow User:ann read/).click();
    await field(page, "to confirm").fill("User:ann");
    await submit(page, "Delete");
    await says(page, "There are no ACLs.");
  },
);
