// The page as the real binary serves it, in Chromium: run.js [PATTERN]. script/console runs this.
import { suite as broker } from "./broker.js";
import { suite as cluster } from "./cluster.js";
import { launch } from "./frame.js";
import { suite as search } from "./search.js";

const browser = await launch();
try {
  for (const suite of [cluster, broker, search]) await suite.run(browser, process.argv[2]);
} finally {
  await browser.close();
}
