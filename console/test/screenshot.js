// Makes the README's picture: screenshot.js FILE. A cluster gets a minute and a half of traffic.
import { setTimeout as sleep } from "node:timers/promises";
import { launch, row, says } from "./frame.js";
import { Cluster, until } from "./servers.js";

const SECONDS = 90;
const RATES = { orders: 900, payments: 350, "app-logs": 200 };

const order = (i) => ({
  key: `user-${i % 97}`,
  value: JSON.stringify({ order: i, total: i % 500 }),
});

async function writeOneSecond(cluster, second) {
  const swell = 1 + 0.35 * Math.sin(second / 9);
  const writes = Object.entries(RATES).map(([topic, rate]) =>
    cluster.produce(
      topic,
      Array.from({ length: rate * swell }, (_, i) => order(i)),
    ),
  );
  await Promise.all([...writes, sleep(1000)]);
}

const cluster = new Cluster();
const browser = await launch();
try {
  await cluster.start("offsets.topic.num.partitions=3");
  for (const topic of Object.keys(RATES)) await cluster.create(topic, 6);
  cluster.beside(process.env.RW_BIN, "consume", "orders", "-qg", "billing", "-b", cluster.brokers);
  const page = await browser.newPage({ viewport: { width: 1200, height: 800 }, locale: "en-US" });
  for (let second = 0; second < SECONDS; second++) {
    if (second === SECONDS - 10) await page.goto(cluster.url);
    await writeOneSecond(cluster, second);
  }
  await until(() => row(page, "orders").isVisible());
  await says(page, "Healthy");
  await page.screenshot({ path: process.argv[2] });
} finally {
  await browser.close();
  await cluster.remove();
}
