// A broker of the test's own, on a free port.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const PORTS = fileURLToPath(new URL("../../test/support/ports.py", import.meta.url));
const freePort = () => Number(execFileSync("python3", [PORTS]));

export class Broker {
  data = mkdtempSync(join(tmpdir(), "rollway-console-"));
  address = `127.0.0.1:${freePort()}`;
  url = `http://${this.address}/`;

  async start() {
    const settings = [
      `listeners=PLAINTEXT://127.0.0.1:${freePort()}`,
      `rollway.http.listen=${this.address}`,
      "log.retention.ms=-1",
    ];
    const args = ["dev", "--data", this.data, ...settings.flatMap((setting) => ["--set", setting])];
    this.process = spawn(process.env.RW_BIN, args, { stdio: "ignore" });
    this.exit = once(this.process, "exit");
    while (!(await fetch(`${this.url}readyz`).catch(() => ({}))).ok) {
      if (this.process.exitCode !== null) throw new Error("the broker did not start");
      await sleep(20);
    }
  }

  async stop(signal) {
    this.process.kill(signal);
    await this.exit;
  }

  async remove() {
    if (this.process) await this.stop("SIGKILL");
    rmSync(this.data, { recursive: true });
  }

  async send(topic, lines) {
    const response = await fetch(`${this.url}api/v1/ingest?topic=${topic}`, {
      method: "POST",
      body: lines.join("\n"),
    });
    if (!response.ok) throw new Error(await response.text());
  }
}
