// Decoded records and the Schemas page, on one broker.
import assert from "node:assert/strict";
import { audit, button, field, link, MARKUP, row, says, status, submit, Suite } from "./frame.js";
import { Broker, SECURED, until } from "./servers.js";

const broker = new Broker();
export const suite = new Suite(
  () => broker.start(),
  () => broker.remove(),
);
const { test } = suite;

const open = (page, address, at = broker) => page.goto(`${at.url}?${new URLSearchParams(address)}`);
const order = (...more) => ({
  type: "record",
  name: "Order",
  fields: [{ name: "note", type: "string" }, ...more],
});
const framed = (id, note) => Buffer.from([0, 0, 0, 0, id, 2 * note.length, ...Buffer.from(note)]);
const register = (subject, schema, at = broker) =>
  until(async () => {
    const path = `subjects/${encodeURIComponent(subject)}/versions`;
    return (await (await at.post(path, JSON.stringify({ schema: JSON.stringify(schema) }))).json())
      .id;
  });

test("schemas: records are decoded, also live; one that is not says why", async (page) => {
  const id = await register("orders-value", order());
  const first = { key: framed(id, "k"), value: framed(id, MARKUP) };
  await broker.produce("orders", [first, { value: framed(99, "lost") }, "plain"]);
  await open(page, { page: "topics", topic: "orders", record: "0/1" });
  await row(page, `{"note":"k"} ${JSON.stringify({ note: MARKUP })}`).waitFor();
  await page.getByRole("note").getByText("1 record did not decode").waitFor();
  await says(page, "Not decoded. value: no schema has the id 99");
  await open(page, { page: "topics", topic: "orders", record: "0/0", from: "live" });
  await status(page, /^Live, 3 records/);
  await broker.produce("orders", [{ value: framed(id, "news") }]);
  await row(page, '{"note":"news"}').waitFor();
  await page.getByLabel("Record", { exact: true }).getByText('"note": "k"').waitFor();
  assert.equal(await page.locator("main img, main b").count(), 0);
  await audit(page, "decoded");
  await field(page, "Show the key as").selectOption("hex");
  await row(page, `00 00 00 00 0${id} 02 6b`).waitFor();
  await link(page, `Schema ${id}`).click();
  await link(page, "orders-value, version 1").click();
  await says(page, "BACKWARD");
});

const stored = async (topic) => (await broker.call("Read", { topic })).records;

test("schemas: typed JSON is encoded, and an edit keeps the record's schema", async (page) => {
  const id = await register("typed-value", order());
  await register("typed-key", order());
  await broker.call("CreateTopic", { topic: "typed", partitions: 1 });
  await open(page, { page: "topics", topic: "typed" });
  await button(page, "Write a record").click();
  await submit(page, "Write");
  await says(page, "Type the value as JSON, or write it as null.");
  await field(page, /^Key/).fill('{"note": "k"}');
  await field(page, /^Value/).fill('{"note": 7}');
  await submit(page, "Write");
  await page.getByRole("alert").getByText(`does not fit schema ${id}`).waitFor();
  await audit(page, "encoding");
  await field(page, /^Value/).fill('{"note": "first"}');
  await submit(page, "Write");
  await row(page, '{"note":"first"}').waitFor();
  await register("typed-value", order({ name: "n", type: "int", default: 0 }));
  await open(page, { page: "topics", topic: "typed", record: "0/0" });
  await button(page, "Edit and write again").click();
  const shown = await field(page, /^Value/).inputValue();
  await field(page, /^Value/).fill(shown.replace("first", "second"));
  await submit(page, "Write");
  await row(page, '{"note":"second"}').waitFor();
  assert.deepEqual(
    (await stored("typed")).flatMap(({ key, value }) => [key, value]),
    ["k", "first", "k", "second"].map((note) => framed(id, note).toString("base64")),
  );
});

test("schemas: an edit keeps the branches of the other fields' unions", async (page) => {
  const amount = ["null", "long", "double"];
  const list = { name: "all", type: { type: "array", items: amount } };
  const id = await register("unions-value", order({ name: "price", type: amount }, list));
  const double = "04" + "0000000000003440"; // 20.0
  const withRest = (note, rest) => Buffer.concat([framed(id, note), Buffer.from(rest, "hex")]);
  await broker.produce("unions", [{ value: withRest("old", `${double}06020a${double}020e00`) }]);
  await open(page, { page: "topics", topic: "unions", record: "0/0" });
  await button(page, "Edit and write again").click();
  const shown = await field(page, /^Value/).inputValue();
  await field(page, /^Value/).fill(shown.replace("old", "new").replace("5,", ""));
  await submit(page, "Write");
  await status(page, "2 records");
  const edited = withRest("new", `${double}04${double}020e00`);
  assert.equal((await stored("unions"))[1].value, edited.toString("base64"));
});

test("schemas: a group's offset leads to its record, whose strings are unescaped", async (page) => {
  const value = String.raw`{"by":"M\u00fcller \ud83d\ude00","log":"\"C:\\new\"\n\u003cb>at\u202e"}`;
  await broker.produce("stuck", ["done", value]);
  await until(() => broker.call("ResetOffsets", { group: "g", topic: "stuck", to: { offset: 1 } }));
  await open(page, { page: "groups", group: "g" });
  await link(page, "1").click();
  await row(page, "Müller 😀").waitFor();
  assert.equal(
    await page.getByLabel("Record", { exact: true }).locator("pre").textContent(),
    '{\n  "by": "Müller 😀",\n  "log": ""C:\\new"\n      <b>at\\u202e"\n}',
  );
  await audit(page, "unescaped");
});

test("schemas: a dead letter of Spring shows its reason and is replayed", async (page) => {
  const headers = Object.entries({
    "kafka_dlt-original-topic": "cards",
    "kafka_dlt-original-partition": "\0\0\0\x02",
    "kafka_dlt-exception-message": "card declined",
  }).map(([name, text]) => ({ name, value: btoa(text) }));
  await broker.call("CreateTopic", { topic: "cards", partitions: 3 });
  await broker.call("Produce", { topic: "cards-dlt", records: [{ value: btoa("7"), headers }] });
  await open(page, { page: "topics", topic: "cards-dlt" });
  await row(page, "card declined").waitFor();
  await button(page, "Replay all").click();
  await submit(page, "Replay");
  await says(page, "Replayed 1 dead letter to cards.");
  const [record] = await stored("cards");
  assert.equal(record.partition, 2);
  assert.ok(record.headers.every(({ name }) => name.startsWith("rollway.dlq.")));
});

test(
  "schemas: subjects, versions and their differences",
  async (page) => {
    const subject = `a/${MARKUP}?#%`;
    await register(subject, order());
    await register(subject, order({ name: "gift", type: "string", default: MARKUP }));
    await open(page, { page: "schemas" });
    await link(page, subject).waitFor();
    await audit(page, "subjects");
    await link(page, subject).click();
    await page.getByText('"name": "gift"').waitFor();
    await field(page, "Compare with").selectOption("1");
    await status(page, "5 lines added, 0 removed");
    await page.locator("ins", { hasText: "onerror" }).waitFor();
    assert.equal(await page.locator("main img, main b").count(), 0);
    await audit(page, "difference");
    await fetch(`${broker.url}subjects/${encodeURIComponent(subject)}`, { method: "DELETE" });
    await open(page, { page: "schemas", subject, version: "1" });
    await page.getByText('"name": "note"').waitFor();
    await field(page, "Version").selectOption({ label: "Version 2 (deleted)" });
    await page.getByText('"name": "gift"').waitFor();
  },
  { viewport: { width: 390, height: 800 } },
);

test(
  "schemas: a reader sees her subjects only, and records decode with the registry's routes off",
  async (page) => {
    const own = new Broker();
    own.headers = { Authorization: `Basic ${btoa("admin:secret")}` };
    try {
      await own.start(...SECURED);
      const id = await register("salaries-value", order(), own);
      await register("shop-value", "string", own);
      await own.produce("shop", [{ value: framed(id, "hers") }]);
      const acl = { principal: "User:ann", operation: "read", resourceType: "topic" };
      await own.call("CreateAcl", { acl: { ...acl, resource: "shop" } });
      await own.call("SetUser", { user: "ann", password: "hers" });
      await open(page, { page: "schemas" }, own);
      await status(page, "1 subject");
      await open(page, { page: "schemas", subject: "salaries-value" }, own);
      await page.getByRole("alert").getByText("Describe").waitFor();
      await own.stop("SIGTERM");
      await own.start(...SECURED, "rollway.http.schemas=off");
      await open(page, { page: "topics", topic: "shop" }, own);
      await row(page, '{"note":"hers"}').waitFor();
      await link(page, "Schemas").click();
      await page.getByRole("alert").getByText("set rollway.http.schemas").waitFor();
    } finally {
      await own.remove();
    }
  },
  { extraHTTPHeaders: { Authorization: `Basic ${btoa("ann:hers")}` } },
);
