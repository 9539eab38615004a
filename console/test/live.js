// Live views, and pages whose records go away.
import assert from "node:assert/strict";
import { audit, button, field, link, numbered, row, says, status, submit, Suite } from "./frame.js";
import { Broker, PATIENCE_MS, until } from "./servers.js";

const broker = new Broker();
export const suite = new Suite(
  () => broker.start(),
  () => broker.remove(),
);
const { test } = suite;
const open = (page, address) => page.goto(`${broker.url}?${new URLSearchParams(address)}`);
const trim = (topic, offset) =>
  broker.call("TrimTopic", { topic, partitions: [0], before: { offset } });

test("live: it continues over a new partition and a write, and marks a gap", async (page) => {
  await broker.call("CreateTopic", { topic: "growing", partitions: 1 });
  await open(page, { page: "topics", topic: "growing", from: "live" });
  await status(page, "Live, 0 records");
  await broker.produce("growing", numbered(0, 500));
  await status(page, "Live, 500 records");
  await broker.call("AlterTopic", { topic: "growing", partitions: 2 });
  await broker.produce("growing", numbered(500, 1000), 1);
  await status(page, "Live, 1,000 records");
  await button(page, "Write a record").click();
  await field(page, "Partition").fill("1");
  await submit(page, "Write");
  await status(page, "Live, 1,001 records");
  await page.route("**/Read", (route) => route.abort());
  await status(page, "Reconnecting");
  await broker.produce("growing", numbered(0, 30), 0);
  await trim("growing", 520);
  await page.unroute("**/Read");
  await page.getByText("Offsets 500 to 519 of partition 0 were deleted").waitFor();
  await status(page, "Live, 511 records");
  await audit(page, "gap");
});

test("live: a search in a topic follows, and shows JSON without escapes", async (page) => {
  await broker.produce("found", ["wanted"]);
  await open(page, { page: "topics", topic: "found", from: "live", q: "wanted" });
  await status(page, "Live, 1 found");
  await broker.produce("found", ["other", String.raw`{"wanted":"M\u00fcller"}`]);
  await row(page, "Müller").waitFor();
});

for (const [name, address, rows] of [
  ["records", { page: "topics", topic: "held-records", from: "live" }, "tr[aria-rowindex]"],
  ["lines", { q: "topic:held-lines", live: "1" }, ".row"],
])
  test(`live: ${name} stay in place under the pointer, and in a pause`, async (page) => {
    const add = async (n) => {
      await broker.produce(`held-${name}`, [`line ${n}`]);
      await status(page, `Live, ${n} `);
    };
    const first = page.locator(rows).first();
    await broker.produce(`held-${name}`, ["line 1"]);
    await open(page, address);
    await first.hover();
    await add(2);
    await says(page, "Held while you read");
    assert.match(await first.textContent(), /line 1$/);
    await page.mouse.move(0, 0);
    await first.filter({ hasText: "line 2" }).waitFor();
    await button(page, "Pause").click();
    await add(3);
    await first.click();
    await page.locator("pre", { hasText: "line 2" }).waitFor();
    await button(page, "Pause").click();
    await first.filter({ hasText: "line 3" }).waitFor();
  });

test("live: more tabs than a browser has connections all follow", async (page) => {
  await broker.produce("tabs", ["first"]);
  const tabs = [];
  for (let i = 0; i < 12; i++) {
    const tab = await page.context().newPage();
    tab.setDefaultTimeout(PATIENCE_MS);
    await open(tab, { page: "topics", topic: "tabs", from: "live", q: i % 2 ? "*" : "" });
    await status(tab, "Live, 1 ");
    tabs.push(tab);
  }
  await broker.produce("tabs", ["second"]);
  for (const tab of tabs) await status(tab, "Live, 2 ");
});

const NEVER_COMMITS = `
import sys, confluent_kafka
c = confluent_kafka.Consumer({"bootstrap.servers": sys.argv[1], "group.id": "stuck",
                              "enable.auto.commit": False})
c.subscribe(["cut"])
while True: c.poll(1)`;

test(
  "live: trimmed records leave the list, and a group's offsets lead to readable ones",
  async (page) => {
    await broker.call("CreateTopic", { topic: "cut", partitions: 2 });
    await broker.produce("cut", numbered(0, 10), 0);
    await broker.produce("cut", numbered(10, 17), 1);
    const reset = { group: "stuck", topic: "cut", partitions: [0], to: { offset: 2 } };
    await until(() => broker.call("ResetOffsets", reset));
    await open(page, { page: "topics", topic: "cut" });
    await status(page, /^17 records/);
    await trim("cut", 6);
    await status(page, /^11 records/);
    broker.beside("/usr/bin/python3", "-c", NEVER_COMMITS, broker.brokers);
    await open(page, { page: "groups", group: "stuck" });
    await row(page, "cut 1 none 7").waitFor();
    await audit(page, "narrow-offsets");
    await link(page, "2").click();
    await says(page, "Offset 2 has no readable record. This is the next one.");
    await page.locator(".record pre", { hasText: "line 6" }).waitFor();
  },
  { viewport: { width: 360, height: 740 } },
);

const TRANSACTIONS = `
import sys, confluent_kafka
p = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "twice"})
p.init_transactions()
for value in b"before", b"after":
    p.begin_transaction(); p.produce("marked", value); p.commit_transaction()`;

test("live: the offset of a transaction's marker opens the next record", async (page) => {
  await broker.call("CreateTopic", { topic: "marked", partitions: 1 });
  broker.beside("/usr/bin/python3", "-c", TRANSACTIONS, broker.brokers);
  await until(async () => (await broker.call("Read", { topic: "marked" })).records.length === 2);
  await open(page, { page: "topics", topic: "marked", record: "0/1" });
  await page.locator(".record pre", { hasText: "after" }).waitFor();
});
