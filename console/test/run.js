// The page as the real binary serves it, in Chromium: run.js [PATTERN]. script/console runs this.
import { suite as alerts } from "./alerts.js";
import { suite as broker } from "./broker.js";
import { suite as changes } from "./changes.js";
import { suite as charts } from "./charts.js";
import { suite as cluster } from "./cluster.js";
import { tests as formats } from "./formats.js";
import { launch, report } from "./frame.js";
import { suite as live } from "./live.js";
import { suite as peers } from "./peers.js";
import { suite as schemas } from "./schemas.js";
import { suite as search } from "./search.js";
import { suite as signIn } from "./sign-in.js";

for (const [name, test] of Object.entries(formats).filter(([name]) => name.match(process.argv[2])))
  try {
    await test();
    report(name, []);
  } catch (error) {
    report(name, [error]);
  }

const browser = await launch();
try {
  for (const suite of [
    cluster,
    broker,
    changes,
    search,
    charts,
    live,
    alerts,
    schemas,
    signIn,
    peers,
  ])
    await suite.run(browser, process.argv[2]);
} finally {
  await browser.close();
}
