import { expect, test } from "vitest";
import { countWork } from "./count-work.ts";

const [SMALL, LARGE] = [4, 13];
/** The last reports take f + 1 blocks of their own. With this many ids, that adds about a sixth. */
const TRICKLE = { ids: 15, idsPerSecond: 1 };
const GROWTH_MAX = 1.3;

test.for(["etcd", "trustees"] as const)(
  "with --order %s, a node's work for an id grows no faster than its number of peers",
  async (order) => {
    const small = await countWork({ order, nodes: SMALL, ...TRICKLE });
    const large = await countWork({ order, nodes: LARGE, ...TRICKLE });
    const peers = (LARGE - 1) / (SMALL - 1);
    for (const name of ["messages", "bytes", "signatureChecks", "storeOperations"]) {
      expect.soft(small[name], name).toBeGreaterThanOrEqual(SMALL - 1);
      expect.soft(large[name] / small[name] / peers, name).toBeLessThan(GROWTH_MAX);
    }
    // Each block costs a node messages from all its peers, so their number must not grow.
    if (order === "trustees") expect(large.blocks / small.blocks).toBeLessThan(GROWTH_MAX);
  },
);
