// The charts, counts and times of the Search page.
import assert from "node:assert/strict";
import { audit, button, field, status, Suite } from "./frame.js";
import { Broker, until } from "./servers.js";

const broker = new Broker();
export const suite = new Suite(
  () => broker.start(),
  () => broker.remove(),
);
const { test } = suite;
const open = (page, view) =>
  page.goto(`${broker.url}?${new URLSearchParams({ page: "search", ...view })}`);
const matches = (page, text) =>
  page.locator("figcaption").getByText(text, { exact: true }).waitFor();

const MINUTE = 60000;
const BEGIN = Date.parse("2026-01-31T06:00:00Z");
const minutes = (n) => `${BEGIN}-${BEGIN + n * MINUTE}`;
const line = (ms, service, msg = "served") =>
  JSON.stringify({ time: new Date(ms).toISOString(), service, msg });

/** The values in the chart's caption, while the pointer is at this share of its width. */
async function valuesAt(page, share) {
  const chart = page.locator(".lines .u-over");
  await chart.hover({ position: { x: share * (await chart.boundingBox()).width, y: 20 } });
  return (await page.locator(".lines b").allTextContents()).join();
}

test("charts: a burst is a spike, silence is zero, and a bucket opens", async (page) => {
  const burst = Array.from({ length: 40 }, (_, i) => line(BEGIN + 15 * MINUTE + i, "burst"));
  await broker.send("bursts", [line(BEGIN, "calm"), ...burst, line(BEGIN + 30 * MINUTE, "calm")]);
  await open(page, { q: "topic:bursts | count by (_time:1m, service)", range: minutes(31) });
  for (const [share, values] of [
    [0.01, "0,1"],
    [0.3, "0,0"],
    [0.5, "40,0"],
    [0.7, "0,0"],
  ])
    await until(async () => (await valuesAt(page, share)) === values);
  await audit(page, "burst");
  await page.locator(".groups tr", { hasText: "burst" }).getByTitle("of this time").click();
  await status(page, /^40 shown/);
  await page.goBack();
  await button(page.locator(".groups"), "calm").first().click();
  await status(page, /^1 shown/);
});

test("charts: a chart has all groups, though the table has the first thousand", async (page) => {
  const lines = Array.from({ length: 1800 }, (_, i) => line(BEGIN + (i / 5) * MINUTE, `s${i % 5}`));
  await broker.send("hours", [...lines, line(BEGIN + 359 * MINUTE, "s0")]);
  await open(page, { q: "topic:hours | count by (_time:1m, service)", range: minutes(360) });
  await status(page, /^1,000 shown/);
  await until(
    async () => (await page.locator(".lines b").allTextContents()).join() === "2,1,1,1,1",
  );
  await button(page, "Show more").click();
  await status(page, /^1,800 shown/);
});

test("charts: counts and clicks take extract and filter into account", async (page) => {
  await broker.send(
    "timed",
    Array.from({ length: 1000 }, (_, i) => `done in ${i} ms`),
  );
  const slow = 'topic:timed | extract "in <ms> ms" | filter ms:>899';
  await open(page, { q: slow });
  await matches(page, "100 matches");
  await open(page, { q: `${slow} | count by ms` });
  await button(page.locator(".groups"), "950").click();
  await status(page, /^1 shown/);
  await matches(page, "1 match");
  await page.route("**/search", () => {});
  await field(page, "Query").fill("topic:timed");
  await page.keyboard.press("Enter");
  await matches(page, "Counting…");
});

test("charts: a _time filter ends a zoom, and its link has the same result later", async (page) => {
  await broker.send("recent", [line(Date.now() - 5 * MINUTE, "a")]);
  await open(page, { q: "topic:recent", range: minutes(5) });
  await status(page, /^0 shown/);
  await field(page, "Query").fill("topic:recent _time:10m");
  await page.keyboard.press("Enter");
  await status(page, /^1 shown/);
  await button(page, "Copy link").click();
  await button(page, "Copied").waitFor();
  const copied = new URL(await page.evaluate(() => navigator.clipboard.readText()));
  const now = Number(copied.searchParams.get("now"));
  await broker.send("recent", [line(now + 1, "later"), line(BEGIN, "old"), line(BEGIN + 1, "old")]);
  await page.goto(copied.href);
  await status(page, /^1 shown/);
  copied.searchParams.set("now", BEGIN + MINUTE); // as if it had been copied then
  await page.goto(copied.href);
  await status(page, /^2 shown/);
  await matches(page, "2 matches");
});

test("charts: a period that is chosen replaces a _time filter that ends now", async (page) => {
  await broker.send("windows", [line(Date.now() - 3 * MINUTE, "a"), line(BEGIN, "old")]);
  await open(page, { q: "topic:windows _time:10m", range: "1h", utc: "1" });
  await status(page, /^1 shown/);
  await page.keyboard.press("z");
  await field(page, "From").fill(new Date(BEGIN - MINUTE).toISOString().slice(0, 16));
  await button(page.getByRole("search"), "Search").click();
  await status(page, /^2 shown/);
  assert.equal(await field(page, "Query").inputValue(), "topic:windows");
});

test("routes: the Records tab has a topic's own lines, and Search has all", async (page) => {
  broker.run("topic", "create", "front", "kept");
  broker.run("topic", "routes", "front", "service:b -> kept");
  await broker.send("front", [line(Date.now(), "a"), line(Date.now(), "b")]);
  await open(page, { page: "topics", topic: "front", q: "served" });
  await status(page, /^1 found/);
  await page.getByText("Routes store some lines in other topics").waitFor();
  await page.getByRole("link", { name: "Open in Search" }).click();
  await status(page, /^2 shown/);
});

test("charts: a time that is typed into From is that time", async (page) => {
  await open(page, { range: minutes(5), utc: "1" });
  await field(page, "From").focus();
  await page.keyboard.type("12242025101530A", { delay: 20 });
  await page.keyboard.press("Enter");
  await page.waitForURL(new RegExp(`=${Date.parse("2025-12-24T10:15:30Z")}-${BEGIN + 5 * MINUTE}`));
});

test(
  "charts: a phone reaches the fields",
  async (page) => {
    await broker.send("phone", [line(Date.now(), "left"), line(Date.now(), "right")]);
    await open(page, { q: "topic:phone" });
    await button(page, "Fields").click();
    await button(page, /^left/).waitFor();
    await audit(page, "narrow-fields");
    await button(page, /^left/).click();
    await status(page, /^1 shown/);
    assert.ok(await page.locator(".facets").isHidden());
  },
  { viewport: { width: 360, height: 740 } },
);
