// Overview, topics, records, groups and nodes, on a cluster of three.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import {
  audit,
  button,
  field,
  link,
  MARKUP,
  numbered,
  row,
  says,
  status,
  submit,
  Suite,
} from "./frame.js";
import { Cluster, PATIENCE_MS, until } from "./servers.js";

const cluster = new Cluster();
// Few partitions for the coordinators, so that the cluster is quick also on a busy machine.
const SMALL = [
  "offsets.topic.num.partitions=3",
  "transaction.state.log.num.partitions=3",
  "share.coordinator.state.topic.num.partitions=3",
];
// A test elects the preferred leaders itself.
const BY_HAND = "auto.leader.rebalance.enable=false";
export const suite = new Suite(
  () => cluster.start(...SMALL, BY_HAND, "broker.rack=east", "group.initial.rebalance.delay.ms=0"),
  () => cluster.remove(),
);
const { test } = suite;
const open = (page, address) => page.goto(`${cluster.url}?${new URLSearchParams(address)}`);
const values = (page) => page.locator("tbody tr[aria-rowindex] td:last-child").allTextContents();
const read = async (topic) => (await cluster.call("Read", { topic })).records;
const text = (base64) => Buffer.from(base64, "base64").toString();

const moveGroup = (group, topic, to, queue) =>
  until(() => cluster.call("ResetOffsets", { group, topic, to, queue }));

test("overview: traffic from before the page was opened; a node dies and returns", async (page) => {
  await cluster.create("busy", 3);
  await cluster.produce("busy", numbered(0, 500));
  await until(async () => {
    const { nodes } = await cluster.call("GetTraffic");
    return nodes.flatMap(({ steps }) => steps).reduce((n, s) => n + Number(s.recordsIn), 0) === 500;
  });
  await open(page, {});
  await says(page, "3 of 3");
  await row(page, /busy.*500/).waitFor();
  await page.getByRole("img", { name: "Traffic over time" }).waitFor();
  const { partitions } = await cluster.call("GetCluster");
  await page.locator(".facts div", { hasText: `Partitions${partitions}` }).waitFor();
  await audit(page, "overview");
  const victim = (await cluster.call("GetCluster")).controllerId === 3 ? 2 : 3;
  let began = Date.now();
  cluster.kill(victim);
  await says(page, "2 of 3");
  console.log(`# the kill is seen after ${Date.now() - began} ms`);
  await row(page, `${victim} Down`).waitFor();
  await row(page, /busy.*out of sync/).waitFor();
  await page
    .getByRole("alert")
    .filter({ hasText: `broker ${victim}` })
    .waitFor();
  await page.emulateMedia({ colorScheme: "dark" });
  await audit(page, "overview-dark");
  began = Date.now();
  cluster.revive();
  await says(page, "3 of 3");
  console.log(`# the return is seen after ${Date.now() - began} ms`);
  await says(page, "Healthy");
  await link(page, "Nodes").click();
  await row(page, /^Node 2 .*Up.*east.*free of/).waitFor();
  await row(page, /^Node . Leader 0/).waitFor();
  await audit(page, "nodes");
});

test("a move is listed with its progress, until it is stopped or done", async (page) => {
  const alter = (limit) =>
    cluster.beside(
      process.env.RW_BIN,
      ..."topic alter moving -q --replicas 2 --limit".split(" "),
      limit,
      "-b",
      cluster.brokers,
    );
  await cluster.create("moving", 1, 1);
  for (const line of numbered(0, 16)) await cluster.produce("moving", [line.padEnd(9e5)]);
  const slow = alter("1KiB");
  await open(page, { page: "nodes" });
  await row(page, /^moving-0 [123] [123], [123] \d+ % of 14/).waitFor();
  await page
    .getByRole("region", { name: "Warnings and notes" })
    .filter({ hasText: "1 partition is being moved" })
    .waitFor();
  await audit(page, "moves");
  slow.kill("SIGKILL");
  await button(page, "Stop the reassignment of moving-0").click();
  await submit(page, "Stop the reassignment");
  await says(page, "No partition is being reassigned.");
  const replicas = async () =>
    (await cluster.call("GetTopic", { topic: "moving" })).partitions[0].replicas.length;
  assert.equal(await replicas(), 1);
  alter("0");
  await until(async () => (await replicas()) === 2);
  await says(page, "No partition is being reassigned.");
});

test("a stopped move keeps the preferred leader", async (page) => {
  await cluster.create("kept-leader", 1, 2);
  const partition = async () =>
    (await cluster.call("GetTopic", { topic: "kept-leader" })).partitions[0];
  const [a, b] = (await partition()).replicas;
  const away = 6 - a - b;
  const rates = {
    "leader.replication.throttled.rate": 1,
    "follower.replication.throttled.rate": 1,
  };
  const throttle = Object.entries(rates).flatMap(([key, rate]) => ["--set", `${key}=${rate}`]);
  for (const line of numbered(0, 16)) await cluster.produce("kept-leader", [line.padEnd(9e5)]);
  cluster.run("cluster", "config", "set", ...throttle);
  const all = {
    "leader.replication.throttled.replicas": "*",
    "follower.replication.throttled.replicas": "*",
  };
  await cluster.call("AlterTopic", { topic: "kept-leader", set: all });
  await cluster.call("MovePartition", { topic: "kept-leader", replicas: [away, b] });
  await open(page, { page: "nodes" });
  await button(page, "Stop the reassignment of kept-leader-0").click();
  await submit(page, "Stop the reassignment");
  await says(page, "kept-leader-0 stays where it was.");
  assert.deepEqual((await partition()).replicas, [a, b]);
  cluster.run(
    "cluster",
    "config",
    "set",
    ...Object.keys(rates).flatMap((key) => ["--delete", key]),
  );
  await cluster.call("DeleteTopic", { topic: "kept-leader" });
});

test("when a node stops: problems are grouped, a verdict ends, and live goes on", async (page) => {
  for (let i = 0; i < 6; i++) await cluster.create(`spread-${i}`);
  await cluster.create("single", 3, 1);
  const { partitions } = await cluster.call("GetTopic", { topic: "single" });
  const { controllerId } = await cluster.call("GetCluster");
  const victim = controllerId === 3 ? 2 : 3;
  const [lost, kept] = [victim, 1].map(
    (id) => partitions.find(({ leader }) => leader === id).index,
  );
  const live = await page.context().newPage();
  live.setDefaultTimeout(PATIENCE_MS);
  await open(live, { page: "topics", topic: "single", from: "live" });
  await status(live, "Live, 0 records");
  await cluster.produce("single", numbered(0, 30), lost);
  await status(live, "Live, 30 records");
  await open(page, { page: "nodes", node: 1 });
  await button(page, "May it stop?").click();
  await page.getByText(/^(Yes|No), node 1 may/).waitFor();
  cluster.kill(victim);
  await says(page, "The cluster has changed since you asked. Ask again.");
  await link(page, "Nodes").first().click();
  await page.locator("summary", { hasText: /under-replicated and \d+ more like this/ }).waitFor();
  assert.ok((await page.getByRole("table", { name: "Nodes" }).boundingBox()).y < 430);
  await audit(page, "causes");
  await says(live, "Left out: 1 partition without a leader.");
  await cluster.produce("single", numbered(30, 60), kept);
  await status(live, "Live, 60 records");
  cluster.revive();
  await cluster.whole();
  await cluster.produce("single", numbered(60, 90), lost);
  await status(live, "Live, 90 records");
  await cluster.call("DeleteTopic", { topic: "single" });
});

test("a node: its disk and settings, whether it may stop, and maintenance", async (page) => {
  await cluster.create("kept", 3);
  await cluster.create("lonely", 1, 1);
  const [{ leader: id }] = (await cluster.call("GetTopic", { topic: "lonely" })).partitions;
  await open(page, { page: "nodes", filter: "kept" });
  await link(page, `Node ${id}`).first().click();
  await row(page, /free of/).waitFor();
  await button(page, "May it stop?").click();
  await says(page, `No, node ${id} may not stop.`);
  await page.getByRole("listitem").filter({ hasText: "lonely-0" }).waitFor();
  await button(page, "Begin maintenance").click();
  await submit(page, "Begin");
  await says(page, "Maintenance");
  await until(async () => (await row(page, /^kept-. Follower/).count()) === 3);
  await audit(page, "node");
  await link(page, "Settings").click();
  await row(page, "broker.rack east Node's startup settings").waitFor();
  await audit(page, "node-settings");
  await button(page, "End maintenance").click();
  await submit(page, "End");
  await says(page, "Up");
  await cluster.call("DeleteTopic", { topic: "lonely" });
});

test("a partition is moved, and its preferred replica elected", async (page) => {
  await cluster.create("placed", 1, 2);
  const [a, b] = (await cluster.call("GetTopic", { topic: "placed" })).partitions[0].replicas;
  const other = 6 - a - b;
  await open(page, { page: "topics", topic: "placed", tab: "partitions" });
  await button(page, "Move placed-0").click();
  await field(page, "Nodes").fill(`${other}`);
  await submit(page, "Move");
  await page.getByRole("alert").filter({ hasText: "2 replicas" }).waitFor();
  await audit(page, "move");
  await field(page, "Nodes").fill(`${other}, ${a}`);
  await submit(page, "Move");
  await row(page, new RegExp(`^0 ${a} ${other} ?${a} 0 `)).waitFor();
  await button(page, "Elect preferred leaders").click();
  await submit(page, "Elect");
  await row(page, new RegExp(`^0 ${other} `)).waitFor();
});

test("rates and lag have a history when their pages open", async (page) => {
  await cluster.create("past");
  await cluster.produce("past", numbered(0, 5));
  await moveGroup("late", "past", { offset: 0 });
  const remembered = (lag) =>
    until(async () => {
      const { groups } = await cluster.call("GetGroupHistory", { group: "late" });
      return groups[0].lag.at(-1) === lag;
    });
  await remembered("5");
  await cluster.produce("past", numbered(5, 50));
  await remembered("50");
  await open(page, { page: "groups", filter: "late" });
  await row(page, /50 rising/).waitFor();
  await open(page, { page: "topics", filter: "past" });
  await row(page, "past").locator(".spark").waitFor();
  await audit(page, "topics");
  await open(page, { page: "topics", topic: "past", tab: "traffic" });
  await page.getByRole("img", { name: "Records written over time" }).waitFor();
  await audit(page, "traffic");
});

test("a topic is created, changed, trimmed and deleted", async (page) => {
  await open(page, { page: "topics" });
  await button(page, "Create topic").click();
  await field(page, "Name").fill("no spaces");
  await submit(page, "Create");
  await page.getByRole("dialog").getByRole("alert").waitFor();
  await audit(page, "create");
  await field(page, "Name").fill("orders");
  await field(page, "Retention time").fill("3 d");
  await field(page, "Other settings").fill("retention.bytes=1000000");
  await submit(page, "Create");
  await says(page, "No records are here.");
  await cluster.produce("orders", numbered(0, 10));
  await button(page, "Add partitions").click();
  await field(page, "Total partitions").fill("2");
  await submit(page, "Add");
  await says(page, "2 partitions");
  await button(page, /^Retention/).click();
  assert.equal(await field(page, "Retention size").inputValue(), "1 MB");
  await field(page, "Retention size").fill("");
  await field(page, "Cleanup").selectOption("compact,delete");
  await audit(page, "retention");
  await submit(page, "Save");
  await link(page, "Topics").first().click();
  await row(page, "orders In sync 2 3 compact, delete 3 d 10").waitFor();
  await link(page, "orders").click();
  await link(page, "Settings").click();
  await row(page, /^retention.ms 259200000 \(3 d\) This topic/).waitFor();
  await audit(page, "settings");
  await button(page, "Change retention.ms").click();
  await field(page, "Use").selectOption("default");
  await submit(page, "Save");
  await row(page, /^retention.ms -1 Node's startup settings/).waitFor();
  await link(page, "Partitions").click();
  await button(page, "Trim").click();
  await field(page, "Delete records").selectOption("offset");
  await field(page, /^Offset/).fill("4");
  await field(page, "Partition").fill("0");
  await field(page, "to confirm").fill("orders");
  await submit(page, "Trim");
  await row(page, /^0 [123] [123 ]+ 4 10 /).waitFor();
  await audit(page, "partitions");
  await button(page, "Delete").click();
  await field(page, "to confirm").fill("order");
  assert.ok(await button(page.getByRole("dialog"), "Delete").isDisabled());
  await field(page, "to confirm").fill("orders");
  await page.keyboard.press("Enter");
  await says(page, "Deleted orders.");
  await until(
    async () => !(await cluster.call("ListTopics")).topics.some((t) => t.name === "orders"),
  );
  await page.goBack();
  await page.getByRole("alert").filter({ hasText: "orders" }).waitFor();
});

test(
  "records: newest, oldest, from an offset or a time, searched, live",
  async (page) => {
    const at = (i) => Date.parse("2026-01-31T10:00:00Z") + 1000 * i;
    await cluster.create("events", 2);
    for (const partition of [0, 1]) {
      const all = numbered(0, 300).map((value, i) => ({ value, key: `k${i}`, timeMs: at(i) }));
      await cluster.produce(
        "events",
        all.filter((_, i) => i % 2 === partition),
        partition,
      );
    }
    const first = (count) => until(async () => (await values(page))[0] === `line ${count}`);
    await open(page, { page: "topics", topic: "events" });
    await status(page, "200 records, up to 100 at a time");
    await first(299);
    await button(page, "Older").click();
    await status(page, /^300 records$/);
    await field(page, "Start").selectOption("oldest");
    await first(0);
    await button(page, "Newer").click();
    await status(page, /^300 records$/);
    await field(page, "Start").selectOption("time");
    await field(page, "Local time").fill("2026-01-31T11:04:51");
    await button(page, "Show").click();
    await status(page, /^9 records$/);
    assert.deepEqual(await values(page), numbered(291, 300));
    await open(page, { page: "topics", topic: "events", from: "offset", start: 148, partition: 1 });
    await status(page, /^2 records$/);
    assert.deepEqual(await values(page), ["line 297", "line 299"]);
    await field(page, "Search in this topic").fill("k7 OR k8");
    await page.keyboard.press("Enter");
    await status(page, /^1 found/);
    await button(page, "1/3").click();
    await page.locator(".record pre", { hasText: "line 7" }).waitFor();
    await open(page, { page: "topics", topic: "events", from: "live" });
    await page.mouse.move(0, 0); // rows stay in place under the pointer
    await status(page, "Live, 20 records");
    await cluster.produce("events", ["line 300"]);
    await first(300);
  },
  { timezoneId: "Europe/Berlin" },
);

test("records as text, JSON and hex; large ones; one written by hand", async (page) => {
  await cluster.create("shapes");
  await cluster.produce("shapes", [
    { key: MARKUP, value: '{"id":9007199254740993}', headers: { [MARKUP]: "é" } },
    { key: "", value: [0, 255, 65] },
    { key: "gone" },
  ]);
  await open(page, { page: "topics", topic: "shapes", record: "0/0" });
  await status(page, "3 records");
  assert.deepEqual(await values(page), ["null", "00 ff 41", '{"id":9007199254740993}']);
  const parts = page.locator(".record pre");
  await parts.first().waitFor();
  assert.deepEqual(await parts.allTextContents(), [MARKUP, '{\n  "id": 9007199254740993\n}', "é"]);
  await audit(page, "records");
  await field(page, "Show the headers as").selectOption("hex");
  await parts.filter({ hasText: /00000 +c3 a9/ }).waitFor();
  await button(page, "Write a record").click();
  await field(page, /^Value/).fill("über");
  await field(page, "Headers, one").fill("a=b=c");
  await submit(page, "Write");
  await status(page, "4 records");
  const { key, value, headers } = (await read("shapes"))[3];
  assert.deepEqual([key, text(value), text(headers[0].value)], [undefined, "über", "b=c"]);
  for (const line of numbered(0, 10)) await cluster.produce("shapes", [line.padEnd(9e5)]);
  await button(page, "Show").click();
  await status(page, /^14 records$/);
  assert.equal((await values(page))[0].trim(), "line 9");
});

test("numeric keys look the same in the list, the record and search results", async (page) => {
  await cluster.create("numbers");
  const keys = ["000000c8", "41424344"].map((digits) => Buffer.from(digits, "hex"));
  await cluster.produce(
    "numbers",
    keys.map((key) => ({ key, value: "paid" })),
  );
  await open(page, { page: "topics", topic: "numbers", record: "0/1" });
  await row(page, "1094861636 paid").waitFor();
  await page.locator(".record pre", { hasText: "1094861636" }).waitFor();
  await open(page, { page: "topics", topic: "numbers", q: "200" });
  await row(page, "200 paid").waitFor();
});

test("binary records are decoded, copied, downloaded, and written again", async (page) => {
  const value = Buffer.from("00000000070008960112036162631a020801", "hex");
  const key = Buffer.from("000000000000002a", "hex");
  await cluster.create("binary");
  await cluster.produce("binary", [
    { key, value, headers: { trace: [0, 255, 1], none: undefined } },
  ]);
  await open(page, { page: "topics", topic: "binary", record: "0/0" });
  await row(page, '42 schema 7: {1: 150, 2: "abc", 3 {1: 1}}').waitFor();
  await says(page, "Schema id 7, then Protobuf.");
  await audit(page, "binary");
  await button(page, "Copy base64 of the value").click();
  await says(page, "Copied");
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), value.toString("base64"));
  await page.evaluate(() => (navigator.clipboard.writeText = undefined)); // as on plain HTTP
  await button(page, "Copy key").click();
  await until(async () => (await page.evaluate(() => navigator.clipboard.readText())) === "42");
  const [file] = await Promise.all([
    page.waitForEvent("download"),
    button(page, "Download value").click(),
  ]);
  assert.deepEqual(readFileSync(await file.path()), value);
  await button(page, "Edit and write again").click();
  await field(page, /^Key/).fill("43");
  await audit(page, "again");
  await submit(page, "Write");
  await status(page, "2 records");
  const [first, second] = await read("binary");
  assert.deepEqual(
    [second.key, second.value, second.headers],
    ["AAAAAAAAACs=", first.value, first.headers],
  );
});

test("a value of a megabyte is shown in parts, and written again whole", async (page) => {
  const value = Buffer.from(Array.from({ length: 1e6 }, (_, i) => (i * i) % 251));
  await cluster.create("large");
  await cluster.produce("large", [{ value }, JSON.stringify(numbered(0, 75000))]);
  await page.addInitScript(() => {
    const note = (list) => list.getEntries().forEach((task) => window.tasks.push(task.duration));
    window.tasks = [0];
    new PerformanceObserver(note).observe({ type: "longtask" });
  });
  await open(page, { page: "topics", topic: "large", record: "0/1" });
  for (const format of ["", "text", "hex"]) {
    await field(page, "Show the value as").selectOption(format);
    await button(page, "Next").click();
    await status(page, "Part 2");
    assert.ok((await page.locator(".record pre").textContent()).length <= 20000);
  }
  await button(page, "0/0").click();
  await status(page, "Part 1");
  await button(page, "Edit and write again").click();
  await submit(page, "Write");
  await status(page, "3 records");
  const longest = await page.evaluate(() => Math.max(...window.tasks));
  console.log(`# the longest task of the main thread took ${longest} ms`);
  await audit(page, "large");
  const { records } = await cluster.call("Read", { topic: "large", start: { offset: 2 } });
  assert.equal(records[0].value, value.toString("base64"));
});

test("a group's lag rises, and is reset after a preview; its members", async (page) => {
  await cluster.create("paid", 1, 1); // a follower's late high watermark would be in the history
  await cluster.produce(
    "paid",
    numbered(0, 10).map((value) => ({ value, timeMs: Date.now() - 3 * 864e5 })),
  );
  await moveGroup(MARKUP, "paid", { offset: 4 });
  await open(page, { page: "groups", filter: "paid" });
  await row(page, /paid 0 6 steady/).waitFor();
  await cluster.produce("paid", numbered(10, 15));
  await row(page, /paid 0 11 rising/).waitFor();
  await audit(page, "groups-list");
  await link(page, MARKUP).click();
  await row(page, "paid 0 4 15 11 3 d").waitFor();
  await button(page, "Reset offsets").click();
  await field(page, "Move to").selectOption("newest");
  await submit(page, "Preview");
  await row(page, "0 4 15 skips 11").waitFor();
  await field(page, "Move to").selectOption("oldest");
  await submit(page, "Preview");
  await row(page, "0 4 0 repeats 4").waitFor();
  const untouched = await until(
    async () => (await cluster.call("GetGroup", { group: MARKUP })).offsets[0],
  );
  assert.equal(untouched.committed, "4");
  await audit(page, "reset");
  await submit(page, "Reset");
  await row(page, "paid 0 0 15 15").waitFor();
  await audit(page, "group");
  await button(page, "Delete").click();
  await field(page, "to confirm").fill(MARKUP);
  await submit(page, "Delete");
  await says(page, `Deleted ${MARKUP}.`);
  const member = cluster.beside(
    process.env.RW_BIN,
    "consume",
    "paid",
    "-qg",
    "billing",
    "-b",
    cluster.brokers,
  );
  await open(page, { page: "groups", group: "billing", tab: "members" });
  await row(page, "paid (0)").waitFor();
  member.kill();
});

test("a queue's dead letters show their reason, and are replayed", async (page) => {
  await cluster.create("jobs", 2);
  await cluster.create("jobs.dlq");
  await cluster.call("AlterTopic", { topic: "jobs", set: { "retention.ms": "7d" } });
  await moveGroup("workers", "jobs", { edge: "EDGE_OLDEST" }, true);
  cluster.run("group", "config", "workers", "errors.deadletterqueue.topic.name=jobs.dlq");
  const why = { reason: "rejected by a worker", topic: "jobs", partition: "1", timestamp: "1000" };
  const letter = (value, more) => ({
    value,
    headers: Object.fromEntries(
      Object.entries({ ...why, ...more }).map(([name, v]) => [`rollway.dlq.${name}`, v]),
    ),
  });
  await cluster.produce("jobs.dlq", [
    letter("a"),
    letter("b", { replayed: "1" }),
    letter("", { omitted: "record" }),
  ]);
  await open(page, { page: "groups", tab: "dead" });
  await row(page, "jobs.dlq 3").waitFor();
  await open(page, { page: "groups", group: "workers" });
  await says(page, "Queue");
  await link(page, "jobs.dlq").click();
  await row(page, /rejected by a worker null b/).waitFor();
  await audit(page, "letters");
  await button(page, "Replay all").click();
  await submit(page, "Replay");
  await says(page, /^Replayed 2 dead letters to jobs. Skipped 1, /);
  const summary = ({ partition, value, headers }) =>
    [partition, text(value), ...headers.map((h) => `${h.name}=${text(h.value)}`)].join(" ");
  assert.deepEqual((await read("jobs")).map(summary), [
    "1 a rollway.dlq.replayed=1 rollway.dlq.timestamp=1000",
    "1 b rollway.dlq.replayed=2 rollway.dlq.timestamp=1000",
  ]);
});

const TRANSACTION = `
import sys, confluent_kafka
p = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "transfer",
                              "transaction.timeout.ms": 600000, "log_level": 0})
p.init_transactions(); p.begin_transaction(); p.produce("ledger", b"1"); p.flush()
sys.stdin.read(); p.commit_transaction()`;

test("a transaction is listed while it is open", async (page) => {
  await cluster.create("ledger");
  const producer = cluster.beside("/usr/bin/python3", "-c", TRANSACTION, cluster.brokers);
  await open(page, { page: "groups", tab: "transactions" });
  await row(page, /^transfer Ongoing \d+ \d+ (s|min) 10 min ledger \(0\)/).waitFor();
  await audit(page, "transactions");
  await open(page, { page: "topics", topic: "ledger", from: "live" });
  await says(page, /holds back 1 newer record/);
  await open(page, { page: "topics", topic: "ledger" });
  await says(page, /holds back 1 newer record/);
  await open(page, { page: "search", q: "topic:=ledger" });
  await says(page, /1 record was not searched/);
  await audit(page, "held-back");
  await open(page, { page: "groups", tab: "transactions" });
  producer.stdin.end();
  await says(page, "No transaction is open.");
});

test("the keyboard alone reaches a record, and comes back", async (page) => {
  const tabTo = async (target) => {
    await target.waitFor();
    for (let i = 0; !(await target.evaluate((e) => e.matches(":focus"))); i++) {
      assert.ok(i < 60);
      await page.keyboard.press("Tab");
    }
    await page.keyboard.press("Enter");
  };
  await cluster.create("typed");
  await cluster.produce("typed", ["hello"]);
  await open(page, {});
  await tabTo(link(page, "Topics"));
  await field(page, "Filter topics").waitFor();
  await page.keyboard.type("/typed");
  await status(page, "1 topic");
  await tabTo(link(page, "typed"));
  await tabTo(button(page, "0/0"));
  await page.locator(".record:focus pre", { hasText: "hello" }).waitFor();
  await page.keyboard.press("Escape");
  await page.locator("button:focus", { hasText: "0/0" }).waitFor();
  assert.equal(await page.locator(".record").count(), 0);
});

test(
  "every page fits into 360 pixels",
  async (page) => {
    await cluster.create("narrow-screens-and-a-topic-with-a-long-name");
    const topic = { page: "topics", topic: "narrow-screens-and-a-topic-with-a-long-name" };
    await cluster.produce(topic.topic, numbered(0, 20));
    await moveGroup("phones", topic.topic, { offset: 3 });
    for (const [name, address] of Object.entries({
      overview: {},
      topics: { page: "topics" },
      records: topic,
      record: { ...topic, record: "0/1" },
      settings: { ...topic, tab: "settings" },
      groups: { page: "groups" },
      group: { page: "groups", group: "phones" },
      partitions: { ...topic, tab: "partitions" },
      nodes: { page: "nodes" },
      node: { page: "nodes", node: 2 },
      clients: { page: "clients" },
    })) {
      await open(page, address);
      await page.locator("tr[aria-rowindex]:visible, .record pre").first().waitFor();
      await audit(page, `narrow-${name}`);
      assert.ok(await page.locator("main").evaluate((e) => e.scrollWidth <= e.clientWidth), name);
    }
  },
  { viewport: { width: 360, height: 740 } },
);

// The last one: the calls of the others go to node 1.
test("when its node dies, the page leads to the same view at another", async (page) => {
  await cluster.create("elsewhere");
  const known = page.waitForResponse(
    async (answer) =>
      answer.url().endsWith("ListConsoles") && (await answer.json()).consoles.length === 3,
  );
  await open(page, { page: "topics", filter: "elsewhere" });
  await known;
  cluster.kill(1);
  await link(page, "Node 2").waitFor();
  await audit(page, "lost");
  await link(page, "Node 2").click();
  await link(page, "elsewhere").waitFor();
  assert.notEqual(new URL(page.url()).origin, new URL(cluster.url).origin);
});
