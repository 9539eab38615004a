// The Search page, on one broker.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { gzipSync } from "node:zlib";
import { audit, button, MARKUP, numbered, status, Suite, timeFrames } from "./frame.js";
import { Broker } from "./servers.js";

const AWKWARD = 'a" OR * | count \\';
const EVENTS = [
  ["error", "payments", "upstream timeout while charging card"],
  ["warn", "checkout", "slow query on orders"],
  ["debug", "catalog", "cache refreshed"],
  ...Array(4).fill(["info", "gateway", "request served"]),
  ...Array(3).fill(["info", "checkout", "order accepted"]),
];

const broker = new Broker();
export const suite = new Suite(
  async () => {
    await broker.start();
    await broker.send(
      "shop",
      Array.from({ length: 3000 }, (_, i) => shopLine(i)),
    );
  },
  () => broker.remove(),
);
const { test } = suite;
const open = (page, view) =>
  page.goto(`${broker.url}?${new URLSearchParams({ page: "search", ...view })}`);
const matches = (page, text) =>
  page.locator("figcaption").getByText(text, { exact: true }).waitFor();

function shopLine(i) {
  const [level, service, msg] = EVENTS[(i * 7) % 10];
  const time = new Date(Date.now() - 2.4e6 + i * 750 + 7e4 * Math.sin(i / 170)).toISOString();
  return JSON.stringify({
    time,
    level,
    service,
    msg,
    user: `u${i % 30}`,
    took: `${(i * 37) % 900}ms`,
    path: `/orders/${i}`,
  });
}

test("the full page is embedded, below 150 KB gzipped", async () => {
  const files = await Promise.all(
    ["app.js", "app.css"].map(async (name) => (await fetch(broker.url + name)).text()),
  );
  const size = gzipSync(files.join("")).length;
  console.log(`# ${size} bytes gzipped`);
  assert.ok(files[0].length > 0 && size < 150000);
});

test("search, with hits marked; a mistake is explained; back returns", async (page) => {
  await open(page, {});
  await page.getByLabel("Query").fill("timeout level:>=warn");
  await button(page, "Search").click();
  await status(page, /^300 shown/);
  await matches(page, "300 matches");
  assert.equal(await page.locator("mark").first().textContent(), "timeout");
  await page.getByLabel("Query").fill("(timeout");
  await page.keyboard.press("Enter");
  assert.match(await page.getByRole("alert").textContent(), /character/);
  assert.equal(await page.locator("[role=alert] mark").textContent(), "(");
  await audit(page, "mistake");
  await page.goBack();
  await status(page, /^300 shown/);
  await open(page, { q: "@level:error" });
  await status(page, /^0 shown/);
  await page.getByText(/a field has no @/).waitFor();
});

test("filter by clicking facets and fields, zoom by dragging", async (page) => {
  await open(page, { q: "topic:shop" });
  await button(page, /^checkout/).click();
  await matches(page, "1,200 matches");
  await button(page, "Exclude level info").click();
  await status(page, /^300 shown/);
  await page.locator(".row").first().click();
  await button(page, "Only this user").click();
  await matches(page, "100 matches");
  const { x, y, width } = await page.locator(".u-over").boundingBox();
  await page.mouse.move(x + width * 0.4, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.7, y + 20, { steps: 4 });
  await page.mouse.up();
  await status(page, /^\d\d shown/);
});

test("text from logs stays text, in the page and in queries", async (page) => {
  await broker.send("odd", [
    `\x1b[31m${MARKUP}\x1b[0m`,
    `{"msg":"big","id":9007199254740993,"a b":${JSON.stringify(AWKWARD)}}`,
  ]);
  await open(page, { q: "topic:odd" });
  await status(page, /^2 shown/);
  assert.deepEqual(await page.locator(".line").allTextContents(), [
    `big  id=9007199254740993  a b=${AWKWARD}`,
    MARKUP,
  ]);
  await page.locator(".row").first().click();
  await button(page, "Only this a b").click();
  await status(page, /^1 shown/);
  await matches(page, "1 match");
});

test("the message comes first in any format, and a far hit is in sight", async (page) => {
  await broker.produce("form-log", [
    'level=warn msg="said \\"no\\"" n=1',
    JSON.stringify({ log: '{"msg":"inner","n":2}', stream: "stdout" }),
    "2001-02-03 04:05:06 ERROR older than its record",
    "[WARNING] plain",
    `${"padding ".repeat(200)}needle`,
  ]);
  await open(page, { q: "topic:form-log" });
  await status(page, /^5 shown/);
  assert.deepEqual((await page.locator(".line").allTextContents()).slice(1), [
    "plain",
    "2001-02-03 04:05:06 ERROR older than its record",
    "inner  n=2  stream=stdout",
    'said "no"  n=1',
  ]);
  await open(page, { q: "needle || inner" });
  await matches(page, "2 matches");
  const { x, width } = await page.locator("mark", { hasText: "needle" }).boundingBox();
  assert.ok(x + width < 1440);
});

test("names, values and earlier queries are offered; a click on a bar zooms", async (page) => {
  const offered = async (typed, offer) => {
    await page.getByLabel("Query").fill(typed);
    await page.locator(`option[value="${offer}"]`).waitFor({ state: "attached" });
  };
  await open(page, { q: "topic:shop" });
  await offered("a -us", "a -user:");
  await offered("service:pa", "service:payments");
  await page.getByLabel("Query").fill("topic:shop _time:2h");
  await button(page, "Search").click();
  await page.reload();
  await offered("", "topic:shop _time:2h");
  await matches(page, "3,000 matches");
  await page.locator(".u-over").click();
  await page.waitForURL(/range=/);
  const [from, to] = new URL(page.url()).searchParams.get("range").split("-");
  assert.equal(to - from, 60000);
});

test("live follow has no gap and no repeat over a stop and a kill", async (page) => {
  await broker.send("live", numbered(0, 5));
  await open(page, { q: "topic:live" });
  await button(page, /^Live$/).click();
  await status(page, "Live, 5 shown");
  for (const [signal, from] of [
    ["SIGTERM", 5],
    ["SIGKILL", 15],
  ]) {
    await broker.send("live", numbered(from, from + 5));
    await page.route("**/search", (route) => route.abort()); // so that it misses the next lines
    await broker.stop(signal);
    await status(page, "Reconnecting");
    await broker.start();
    await broker.send("live", numbered(from + 5, from + 10));
    await page.unroute("**/search");
    await status(page, `Live, ${from + 10} shown`);
  }
  assert.deepEqual(await page.locator(".line").allTextContents(), numbered(0, 25).reverse());
});

test("a permalink has the same period and record later", async (page) => {
  await broker.send("linked", numbered(0, 9));
  await open(page, { q: "topic:linked" });
  await page.getByText("line 4").click();
  await button(page, "Copy link").click();
  await button(page, "Copied").waitFor();
  await broker.send("linked", ["later"]);
  await page.goto(await page.evaluate(() => navigator.clipboard.readText()));
  await status(page, /^9 shown/);
  assert.equal(await page.locator(".detail pre").textContent(), "line 4");
  await button(page, "Context").click();
  await page.getByText("later", { exact: true }).waitFor();
  assert.deepEqual(await page.locator(".context div").allTextContents(), [
    ...numbered(0, 9),
    "later",
  ]);
});

test("context is the record's stream, in the topics of the query", async (page) => {
  const line = (second, host, msg) =>
    JSON.stringify({ time: new Date(Date.now() - 6e4 + second * 1e3), host, service: "pay", msg });
  const own = [line(1, "a", "first"), line(3, "a", "wanted"), line(4, "a", "last")];
  await broker.send("stream-a", [own[0], line(2, "b", "other host"), own[2]]);
  await broker.send("stream-b", [own[1]]);
  await broker.send("unnamed", [line(2, "a", "other topic")]);
  await open(page, { q: "topic:stream-* wanted" });
  await page.getByText("wanted", { exact: true }).last().click();
  await button(page, "Context").click();
  await page.locator(".context div").nth(2).waitFor();
  assert.deepEqual(await page.locator(".context div").allTextContents(), own);
});

test("keyboard alone", async (page) => {
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  await open(page, { q: "nowhere" });
  await status(page, /^0 shown/);
  await press("/", "Control+a", ..."topic:shop", "Enter");
  await status(page, /^1,000 shown/);
  await press("Escape", "j", "j", "e", "Enter");
  await page.locator(".detail pre.error").waitFor();
  for (
    let i = 0;
    !(await button(page, "Only this level").evaluate((b) => b.matches(":focus")));
    i++
  ) {
    assert.ok(i < 30);
    await press("Tab");
  }
  await press("Enter");
  await status(page, /^300 shown/);
  await press("Escape", "t");
  await status(page, "Live");
  assert.equal(await page.locator(".detail").count(), 0);
});

test("groups as a table, and as a download", async (page) => {
  await open(page, { q: "topic:shop | top 1 by level" });
  await status(page, /^1 shown/);
  assert.deepEqual(await page.locator(".groups td").allTextContents(), ["info", "2,100"]);
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByText("CSV").click(),
  ]);
  assert.equal(
    readFileSync(await download.path(), "utf8"),
    '\ufeff"level","count"\r\n"info","2100"\r\n',
  );
  await audit(page, "groups");
  await page.locator(".groups button").click();
  await matches(page, "2,100 matches");
});

test("fields as columns, a record as JSON, statistics as lines", async (page) => {
  await broker.send("shaped", ['{"msg":"paid","id":9007199254740993,"cart":{"n":[1]},"x":{}}']);
  await open(page, { q: "topic:shaped" });
  await page.locator(".row").click();
  await button(page, "Show id as a column").click();
  await button(page, "JSON").click();
  await page.reload();
  await page.locator(".cell", { hasText: "9007199254740993" }).waitFor();
  assert.equal(
    await page.locator(".detail pre").textContent(),
    JSON.stringify({ msg: "paid", id: 0, cart: { n: [1] }, x: {} }, null, 2).replace(
      "0",
      "9007199254740993",
    ),
  );
  await audit(page, "columns");
  await open(page, { q: "topic:shop | stats by (_time:1m, service) avg(took)", range: "all" });
  await page.locator(".lines canvas").waitFor();
  assert.equal(await page.locator(".lines .key").count(), 4);
  await audit(page, "stats");
});

test(
  "all time fits the data; a typed time is in the zone that is shown",
  async (page) => {
    const days = ["2024-01-15T03:00:00Z", "2024-07-15T02:00:00Z", "2024-07-15T22:00:00Z"];
    await broker.send(
      "old",
      days.map((time) => JSON.stringify({ time, msg: time })),
    );
    await open(page, { q: "topic:old", range: "all" });
    await page.getByText("2024-01-14 22:00:00 to 2024-07-15 18:00:00").waitFor();
    await matches(page, "3 matches");
    await page.locator(".row").last().click();
    assert.match(await page.locator(".row").last().innerText(), /2024-01-14 22:00:00/);
    await audit(page, "all-time");
    for (const [typed, meant, found] of [
      ["2024-01-14 22:00", "2024-01-14 22:00-05:00", [days[0]]],
      ["2024-07-14 OR nothing", "2024-07-14-04:00 OR nothing", [days[1]]],
      ["[2024-01-15, 2024-07-15T03:00Z)", "[2024-01-15-05:00, 2024-07-15T03:00Z)", [days[1]]],
      ["2024-07-15 22:00 UTC", "2024-07-15 22:00 UTC", [days[2]]],
      ["2024-01-14-05:00", "2024-01-14-05:00", [days[0]]],
    ]) {
      await open(page, { q: "nowhere" });
      await page.getByLabel("Query").fill(`topic:old _time:${typed}`);
      await page.keyboard.press("Enter");
      await status(page, /^1 shown/);
      assert.equal(await page.getByLabel("Query").inputValue(), `topic:old _time:${meant}`);
      assert.deepEqual(await page.locator(".line").allTextContents(), found);
    }
  },
  { timezoneId: "America/New_York" },
);

test("axe finds nothing: light, dark, help, no results", async (page) => {
  await open(page, { q: "topic:shop orders" });
  await matches(page, "3,000 matches");
  await status(page, "shown");
  await audit(page, "light");
  await page.emulateMedia({ colorScheme: "dark" });
  await page.locator(".row.error").first().click();
  await page.locator(".detail pre").waitFor();
  await audit(page, "dark");
  await open(page, { q: "nowhere" });
  await status(page, /^0 shown/);
  await audit(page, "empty");
  await page.keyboard.press("?");
  await audit(page, "help");
});

test("360 pixels are wide enough", async (page) => {
  await page.setViewportSize({ width: 360, height: 740 });
  await open(page, { q: "topic:shop" });
  await status(page, "shown");
  await audit(page, "narrow");
  const line = await page.locator(".row .line").first().boundingBox();
  assert.ok(line.width > 320, `a message has only ${line.width} pixels`);
  await page.locator(".row").first().click();
  await button(page, "Only this user").click();
  await status(page, /^100 shown/);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
});

test("100,000 rows scroll with only those in sight in the document", async (page) => {
  await broker.send("many", numbered(0, 100000));
  await open(page, { q: "topic:many", limit: 10000 });
  await button(page, "Show more").click();
  await status(page, /^100,000 shown/);
  for (const rows of [5, 1000])
    console.log(`# ${rows} rows a frame: ${await timeFrames(page, "#rows", rows * 24)}`);
  await page.getByText("line 0", { exact: true }).waitFor();
  assert.ok((await page.locator(".row").count()) < 100);
});

test("Loki's tail works in a browser, but a foreign page can not read or write", async (page) => {
  const tail = (address) =>
    new Promise((resolve) => {
      const socket = new WebSocket(`ws://${address}/loki/api/v1/tail?query={topic="shop"}`);
      socket.onmessage = socket.onerror = (event) => resolve(event.type);
    });
  await page.goto(`${broker.url}livez`);
  assert.equal(await page.evaluate(tail, broker.address), "message");
  const other = createServer((_, response) => response.end("another site"))
    .listen(0, "127.0.0.1")
    .unref();
  await once(other, "listening");
  await page.goto(`http://127.0.0.1:${other.address().port}/`);
  assert.equal(await page.evaluate(tail, broker.address), "error");
  await page.evaluate(
    (url) =>
      fetch(`${url}api/v1/ingest`, { method: "POST", mode: "no-cors", body: "foreign" }).catch(
        String,
      ),
    broker.url,
  );
  await open(page, { q: "foreign" });
  await status(page, /^0 shown/);
});
