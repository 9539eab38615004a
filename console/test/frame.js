// What the browser tests share. SCREENSHOTS=FOLDER keeps a picture of each state that is audited.
import assert from "node:assert/strict";
import axe from "axe-core";
import { chromium } from "playwright-core";

export const MARKUP = '<img src=x onerror="document.title=1"><b>bold</b>';

export const launch = () =>
  chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", "--disable-background-networking"],
  });

export const button = (page, name) => page.getByRole("button", { name });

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

async function runTest(browser, { name, body, options }) {
  const context = await browser.newContext({
    viewport: { width: 1440, height: 860 },
    locale: "en-US",
    permissions: ["clipboard-read", "clipboard-write"],
    ...options,
  });
  const page = await context.newPage();
  const problems = [];
  page.setDefaultTimeout(Number(process.env.PATIENCE_MS ?? 120000));
  page.on("pageerror", (error) => problems.push(error));
  page.on(
    "request",
    (request) => /^http:\/\/127\.0\.0\.1:/.test(request.url()) || problems.push(request.url()),
  );
  await body(page).catch((error) => problems.push(error));
  if (problems.length) await picture(page, "failed");
  console.log(`${problems.length ? "not ok" : "ok"} - ${name}`);
  for (const problem of problems)
    console.log(String(problem.stack ?? problem).replace(/^/gm, "# "));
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
