// Drives the system's Chromium over the operator's page of real clusters. Each step throws when what a person should
// see is not there in time. Pictures go to test/e2e/browser/artifacts. An argument chooses one part.
import { CHROMIUM } from "../../kit/chromium.ts";
import { playBridge } from "./bridge.ts";
import { playDisputes } from "./disputes/play.ts";
import { type Harness, inBrowser, say } from "./harness.ts";
import { playVotes } from "./votes.ts";

/** Exit codes: wrong usage, and this machine lacks what it takes. */
const USAGE = 2;
const NOT_RUN = 3;
const PARTS = {
  votes: playVotes,
  bridge: playBridge,
  "disputes-etcd": (harness: Harness) => playDisputes(harness, "etcd"),
  "disputes-bft": (harness: Harness) => playDisputes(harness, "bft"),
};

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS);
if (!chosen.every((name) => Object.hasOwn(PARTS, name))) {
  say(`The parts are: ${Object.keys(PARTS).join(", ")}`);
  process.exit(USAGE);
}
if (CHROMIUM === null) {
  say("The browser test needs Chromium on the PATH; on Debian: apt-get install chromium");
  process.exit(NOT_RUN);
}
for (const name of chosen) await inBrowser(PARTS[name]);
