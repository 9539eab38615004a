// A broker or a cluster of the test's own, on free ports.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

export const PATIENCE_MS = Number(process.env.PATIENCE_MS ?? 120000);
const SUPPORT = fileURLToPath(new URL("../../test/support", import.meta.url));

export const SECURED = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:admin",
  "rollway.initial.users=SCRAM-SHA-512=[name=admin,password=secret]",
];

export const freePort = (count) =>
  Number(
    execFileSync("python3", ["-Bc", `import ports; print(ports.free_port(${count}))`], {
      cwd: SUPPORT,
    }),
  );

/** Tries until `check` neither throws nor gives something false. */
export async function until(check) {
  for (const end = Date.now() + PATIENCE_MS; ; await sleep(50))
    try {
      const result = await check();
      if (result) return result;
      throw new Error(`never true: ${check}`);
    } catch (error) {
      if (Date.now() > end) throw error;
    }
}

class Server {
  helpers = [];
  headers = {};
  environment = {};
  writes = 0;

  async launch(args, settings) {
    const all = ["log.retention.ms=-1", ...settings].flatMap((setting) => ["--set", setting]);
    this.data ??= mkdtempSync(join(tmpdir(), "rollway-console-"));
    this.process = spawn(process.env.RW_BIN, [...args, "--data", this.data, ...all], {
      stdio: "ignore",
      env: { ...process.env, ...this.environment },
    });
    this.exit = once(this.process, "exit");
    this.url = `http://${this.address}/`;
    await until(
      async () => this.process.exitCode !== null || (await fetch(`${this.url}readyz`)).ok,
    );
    if (this.process.exitCode !== null) throw new Error(`rollway ${args.join(" ")} has ended`);
  }

  async stop(signal) {
    this.process.kill(signal);
    await this.exit;
  }

  async remove() {
    for (const helper of this.helpers) helper.kill("SIGKILL");
    if (!this.process) return;
    await this.stop("SIGTERM");
    rmSync(this.data, { recursive: true });
  }

  /** Starts a program that runs until it is killed, at the latest with the server. */
  beside(program, ...args) {
    this.helpers.push(spawn(program, args, { stdio: ["pipe", "ignore", "ignore"] }));
    return this.helpers.at(-1);
  }

  run(...args) {
    return execFileSync(process.env.RW_BIN, [...args, "-q", "-b", this.brokers]).toString();
  }

  async post(path, body, headers) {
    const request = {
      method: "POST",
      body,
      headers: { Connection: "close", ...this.headers, ...headers },
    };
    const response = await fetch(this.url + path, request);
    if (!response.ok) throw new Error(await response.text());
    return response;
  }

  async call(method, request = {}) {
    const path = `rollway.v1.${/Produce|Read/.test(method) ? "Broker" : "Admin"}Service/${method}`;
    const type = { "Content-Type": "application/json" };
    return (await this.post(path, JSON.stringify(request), type)).json();
  }

  /** A record is its value, or has a key, a value and headers. */
  produce(topic, records, partition) {
    const base64 = (bytes) => (bytes === undefined ? bytes : Buffer.from(bytes).toString("base64"));
    const encoded = (record) => ({
      ...record,
      key: base64(record.key),
      value: base64(record.value),
      headers: Object.entries(record.headers ?? {}).map(([name, v]) => ({
        name,
        value: base64(v),
      })),
    });
    const all = records.map((one) => encoded(typeof one === "string" ? { value: one } : one));
    return this.call("Produce", {
      topic,
      partition,
      records: all,
      producer: `test-${++this.writes}`,
      sequence: 1,
    });
  }

  send(topic, lines) {
    return this.post(`api/v1/ingest?topic=${topic}`, lines.join("\n"));
  }
}

export class Broker extends Server {
  start(...settings) {
    this.address ??= `127.0.0.1:${freePort(1)}`;
    this.brokers ??= `127.0.0.1:${freePort(1)}`;
    const ports = [`listeners=PLAINTEXT://${this.brokers}`, `rollway.http.listen=${this.address}`];
    return this.launch(["dev"], [...ports, ...settings]);
  }
}

/** Three nodes. The page and the calls go to node 1. */
export class Cluster extends Server {
  async start(...settings) {
    const port = freePort(210); // nodes also listen 100 and 200 higher
    this.address = `127.0.0.1:${port + 10}`;
    this.brokers = `127.0.0.1:${port}`;
    await this.launch(["cluster", "start", "--port", port, "--http-port", port + 10], settings);
    await this.whole();
  }

  whole() {
    return until(async () => {
      const { nodes, problems } = await this.call("GetCluster");
      return nodes.filter(({ up }) => up).length === 3 && !problems.length;
    });
  }

  /** Waits until its leaders serve. */
  async create(topic, partitions = 1, replicationFactor = 3) {
    await this.call("CreateTopic", { topic, partitions, replicationFactor });
    await until(async () => (await this.call("GetTopic", { topic })).topic.endOffsets);
  }

  kill(node) {
    process.kill(Number(readFileSync(join(this.data, `node-${node}.pid`))), "SIGKILL");
  }

  revive() {
    this.process.kill("SIGUSR1");
  }
}

const BUCKET = `
import json, sys
from kit.bucket import Bucket
bucket = Bucket()
with bucket.spoiled(lambda kind: "hold" if kind == "PUT" else None):
    print(json.dumps(bucket.settings()), flush=True)
    sys.stdin.readline()
sys.stdin.read()`;

/** The test kit's stand-in for S3. It holds uploads back until it is told to answer. */
export class Bucket {
  process = spawn("python3", ["-Bc", BUCKET], {
    cwd: join(SUPPORT, ".."),
    stdio: ["pipe", "pipe", "inherit"],
  });

  async settings() {
    for await (const line of createInterface(this.process.stdout)) return JSON.parse(line);
    throw new Error("the bucket has ended");
  }

  answer() {
    this.process.stdin.write("\n");
  }

  remove() {
    this.process.stdin.end();
  }
}
