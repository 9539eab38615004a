// The console beside real programs: MinIO and Alertmanager. Without one, its test is skipped.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { audit, button, field, link, numbered, row, status, submit, Suite } from "./frame.js";
import { Broker, freePort, until } from "./servers.js";

export const suite = new Suite(
  () => {},
  () => {},
);

/** `body` starts the broker, and the program beside it on `address`, with its files in `dir`. */
function test(program, name, body) {
  if (spawnSync(program, ["--version"]).error)
    return suite.test(`${name} # SKIP ${program} is not installed`, async () => {});
  suite.test(name, async (page) => {
    const [broker, dir] = [new Broker(), mkdtempSync(join(tmpdir(), "rollway-peer-"))];
    try {
      await body(page, broker, `127.0.0.1:${freePort(1)}`, dir);
    } finally {
      await broker.remove();
      rmSync(dir, { recursive: true });
    }
  });
}

test(
  "minio",
  "peers: a topic is tiered to MinIO, and read from there",
  async (page, broker, address, dir) => {
    mkdirSync(join(dir, "logs"));
    const [key, secret] = ["try-key", "try-secret"];
    const settings = [
      `MINIO_ROOT_USER=${key}`,
      `MINIO_ROOT_PASSWORD=${secret}`,
      "MINIO_BROWSER=off",
      "MINIO_UPDATE=off",
    ];
    broker.beside("env", ...settings, "minio", "server", "--quiet", "--address", address, dir);
    await until(async () => (await fetch(`http://${address}/minio/health/cluster`)).ok);
    broker.environment = { AWS_ACCESS_KEY_ID: key, AWS_SECRET_ACCESS_KEY: secret };
    await broker.start(
      "remote.log.storage.system.enable=true",
      `rollway.cold.endpoint=http://${address}`,
      "rollway.cold.bucket=logs",
      "rollway.cold.lag.ms=500",
      "remote.log.manager.task.interval.ms=200",
      "log.retention.check.interval.ms=200",
    );
    await page.goto(`${broker.url}?page=topics`);
    await button(page, "Create topic").click();
    await field(page, "Name").fill("old");
    await field(page, /^Tiered storage/).selectOption("true");
    await field(page, "Time on disk").fill("1 ms");
    await field(page, "Other settings").fill("segment.ms=1");
    await submit(page, "Create");
    await link(page, "Partitions").click();
    await broker.produce("old", numbered(0, 1000));
    await broker.produce("old", [{ value: "seals the segment", timeMs: Date.now() + 1000 }]);
    await page.getByText(/^\d+ B on disk, [1-9][\d.]* k?B in the bucket/).waitFor();
    await page.getByRole("columnheader", { name: "In the bucket" }).waitFor();
    await audit(page, "minio-topic");
    await link(page, "Records").click();
    await field(page, "Start").selectOption("oldest");
    await row(page, /line 0$/).waitFor();
    await field(page, "Search in this topic").fill('"line 777"');
    await page.keyboard.press("Enter");
    await status(page, /^1 found/);
    await link(page, "Overview").click();
    await page.locator(".facts div", { hasText: /In the bucket[1-9]/ }).waitFor();
  },
);

test(
  "prometheus-alertmanager",
  "peers: a rule reaches Alertmanager, whose link counts its lines",
  async (page, broker, address, dir) => {
    const config = join(dir, "config.yml");
    writeFileSync(config, JSON.stringify({ route: { receiver: "r" }, receivers: [{ name: "r" }] }));
    broker.beside(
      "prometheus-alertmanager",
      `--config.file=${config}`,
      `--storage.path=${dir}`,
      `--web.listen-address=${address}`,
      "--cluster.listen-address=",
    );
    const active = async () => (await fetch(`http://${address}/api/v2/alerts`)).json();
    await until(active);
    await broker.start(`rollway.alerts.alertmanager.urls=http://${address}`);
    await broker.send(
      "logs",
      Array.from({ length: 1000 }, (_, i) => `done in ${i} ms`),
    );
    const q = 'done _time:1h | extract "in <ms> ms" | filter ms:>899';
    await page.goto(`${broker.url}?${new URLSearchParams({ q })}`);
    await button(page, "Create alert").click();
    await submit(page, "Create alert");
    const alert = await until(async () => (await active())[0]);
    assert.equal(alert.labels.alertname, "done");
    await page.goto(alert.generatorURL);
    await page.locator("figcaption").getByText("100 matches", { exact: true }).waitFor();
    await link(page, "Alerts").click();
    await button(page, "Delete done").click();
    await field(page, /to confirm/).fill("done");
    await submit(page, "Delete");
    await until(async () => (await active()).length === 0);
  },
);
