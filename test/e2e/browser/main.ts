// Drives the system's Chromium over the operator's page of real clusters. Each step throws when what a person should
// see is not there in time.
import { parseArgs } from "node:util";
import { appCommand } from "@quorate/dev/cluster";
import { CHROMIUM } from "../../kit/chromium.ts";
import { playAnchors } from "./anchors.ts";
import { playBridge } from "./bridge.ts";
import { playDisputes } from "./disputes/play.ts";
import { type Harness, inBrowser, part, say } from "./harness.ts";
import { playVotes } from "./votes.ts";

/** Exit codes: wrong usage, and this machine lacks what it takes. */
const USAGE = 2;
const NOT_RUN = 3;
const PARTS = {
  votes: playVotes,
  bridge: playBridge,
  "disputes-bft": (harness: Harness) => playDisputes(harness, "bft"),
  "disputes-etcd": (harness: Harness) => playDisputes(harness, "etcd"),
  "anchors-bft": (harness: Harness) => playAnchors(harness, "bft"),
  "anchors-etcd": (harness: Harness) => playAnchors(harness, "etcd"),
};
/** What CI runs. `test:release` runs all parts. */
const USUAL_PARTS = ["votes", "disputes-bft"];
const HELP = `Usage: npm run check -- browser [--full] [PART...]

The parts are ${Object.keys(PARTS).join(", ")}.
The default is ${USUAL_PARTS.join(", ")}.

  --full  default to all parts, inspect each step at both widths, light and dark, and leave the
          pictures in test/e2e/browser/artifacts
`;

const { values, positionals } = parseArgs({
  options: { full: { type: "boolean", default: false }, help: { type: "boolean" } },
  allowPositionals: true,
});
if (values.help || !positionals.every((name) => Object.hasOwn(PARTS, name))) {
  process.stderr.write(HELP);
  process.exit(values.help ? 0 : USAGE);
}
if (CHROMIUM === null) {
  say("The browser test needs Chromium on the PATH; on Debian: apt-get install chromium");
  process.exit(NOT_RUN);
}
const byDefault = values.full ? Object.keys(PARTS) : USUAL_PARTS;
const waiting = (positionals.length > 0 ? positionals : byDefault).values();
const playNext = async (): Promise<void> => {
  for (const name of waiting) await part.run(name, () => inBrowser(PARTS[name], values.full));
};
// Bundling blocks this process, so it must not happen while a part plays.
for (const app of ["@quorate/cli", "@quorate/node", "@quorate/submitter"] as const) appCommand(app);
// A part mostly waits for its cluster, so two run side by side.
await Promise.all([playNext(), playNext()]);
