// What the browser tests share. SCREENSHOTS=FOLDER keeps a picture of each state that is audited.
import assert from "node:assert/strict";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { PATIENCE_MS } from "./servers.js";

export const MARKUP = '<img src=x onerror="document.title=1"><b>bold</b>';

export const launch = () =>
  chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--disable-background-networking",
      "--disable-smooth-scrolling", // a key's scrolling must not depend on how frames are timed
    ],
  });

export const numbered = (from, to) =>
  Array.from({ length: to - from }, (_, i) => `line ${from + i}`);
export const button = (page, name) => page.getByRole("button", { name });
export const link = (page, name) => page.getByRole("link", { name, exact: true });
export const row = (page, name) => page.getByRole("row", { name });
export const says = (page, text) => page.getByText(text, { exact: true }).first().waitFor();
export const status = (page, text) => page.getByRole("status").filter({ hasText: text }).waitFor();
export const warns = (page, text) => page.getByRole("alert").filter({ hasText: text }).waitFor();
export const submit = (page, name) => button(page.getByRole("dialog"), name).click();

/** In the open dialog, if there is one. */
export const field = (page, label) =>
  page
    .locator("dialog[open], body:not(:has(dialog[open]))")
    .getByLabel(label)
    .and(page.locator("input, select, textarea"));

/** On the sign-in page. */
export async function signIn(page, user, password) {
  await field(page, "User").fill(user);
  await field(page, "Password").fill(password);
  await button(page.getByRole("main"), "Sign in").click();
}

/** Scrolls for 100 frames, and says what that cost. */
export async function timeFrames(page, selector, pixels) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  await page.locator(selector).evaluate(async (list, step) => {
    for (let i = 0; i < 100; i++) {
      list.scrollTop += step;
      await new Promise(requestAnimationFrame);
    }
  }, pixels);
  const { metrics } = await session.send("Performance.getMetrics");
  await session.detach();
  const seconds = metrics.find((metric) => metric.name === "TaskDuration").value;
  return `${(seconds * 10).toFixed(1)} ms of the main thread for a frame`;
}

async function picture(page, name) {
  if (process.env.SCREENSHOTS)
    await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
}

/** Checks the page for accessibility, and that it is no wider than its window. */
export async function audit(page, name) {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => window.axe.run());
  await picture(page, name);
  assert.deepEqual(
    violations.map((v) => `${name}: ${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`),
    [],
  );
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), name);
}

export function report(name, problems) {
  console.log(`${problems.length ? "not ok" : "ok"} - ${name}`);
  for (const problem of problems)
    console.log(String(problem.stack ?? problem).replace(/^/gm, "# "));
}

async function runTest(browser, { name, body, options }) {
  const context = await browser.newContext({
    viewport: { width: 1440, height: 860 },
    locale: "en-US",
    permissions: ["clipboard-read", "clipboard-write"],
    ...options,
  });
  const page = await context.newPage();
  const problems = [];
  page.setDefaultTimeout(PATIENCE_MS);
  page.on("pageerror", (error) => problems.push(error));
  page.on(
    "request",
    (request) =>
      /^(blob:)?http:\/\/127\.0\.0\.1:/.test(request.url()) || problems.push(request.url()),
  );
  await body(page).catch((error) => problems.push(error));
  if (problems.length) await picture(page, "failed");
  report(name, problems);
  await context.close();
}

/** Tests that share their servers. `start` is called before the first, `remove` after the last. */
export class Suite {
  tests = [];

  constructor(start, remove) {
    Object.assign(this, { start, remove });
  }

  test = (name, body, options) => this.tests.push({ name, body, options });

  async run(browser, pattern) {
    const chosen = this.tests.filter(({ name }) => name.match(pattern));
    try {
      if (chosen.length) await this.start();
      for (const each of chosen) await runTest(browser, each);
    } finally {
      await this.remove();
    }
  }
}
