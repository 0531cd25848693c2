import assert from "node:assert/strict";
import { createNodeClient } from "@quorate/api";
import { CURRENT } from "../../upgrade/lib/releases.ts";
import type { Stage } from "../lib/attack/stage.ts";
import { cliAt } from "../lib/outcomes/backends.ts";
import type { Scenario } from "../lib/scenario.ts";
import { LOAD, LONG_DEADLINE, underLoad } from "../lib/under-load.ts";

export const scenario: Scenario = {
  name: "rules-upgrade",
  summary:
    "the rules go from version 2 to 3 under load, while a node is down: every id gets its result, and that node catches up",
  short: false,
  settings: { ...LOAD, rate: 20 },
  play: (context) => {
    // Bundling blocks this process, so it must not fall into the load.
    CURRENT.programOf("@quorate/cli");
    const options = { etcdMembers: 1, protocol: { ...LONG_DEADLINE, version: 2 } } as const;
    return underLoad(context, options, upgradeRules);
  },
};

/** Without the last node every id waits for its settle window, so timers run across the change. */
async function upgradeRules(stage: Stage): Promise<void> {
  const { nodes } = stage.cluster;
  const [absent, present] = [nodes.at(-1), nodes.slice(0, -1)];
  const haveAdopted = async (some: typeof nodes): Promise<boolean> => {
    const all = await Promise.all(some.map((node) => createNodeClient(node).status()));
    return all.every(({ epoch }) => epoch === 2);
  };
  await absent.stop();
  await stage.recovered("stop", performance.now(), "confirmed");

  stage.say("cluster upgrade");
  for (const node of present) await cliAt(node).run("cluster", "upgrade", "--without", absent.name);
  await stage.comes(() => haveAdopted(present), "the second charter");
  await stage.recovered("upgrade", performance.now(), "confirmed");

  await absent.start();
  await stage.comes(() => haveAdopted([absent]), `the second charter at ${absent.name}`);
  const { rules } = await cliAt(absent).json("cluster", "upgrade");
  assert.partialDeepStrictEqual(rules, { outcome: "current", from: 3 });
  await stage.recovered("return", performance.now(), "confirmed");
  const aborted = stage.countBetween("aborted", 0);
  stage.expect(aborted === 0, `${aborted} ids were aborted`);
}
