import { LIMITS } from "@quorate/core";
import { alone } from "../../lib/attack/alone.ts";

const QUOTA = LIMITS.authorLoneTransactionsMax;
const PER_FRAME = 250;

export const scenario = alone({
  name: "alone-made-up-ids",
  summary: `a trustee makes up ids, and more for a node that has restarted: etcd takes ${QUOTA}, and its vote on a real id among them still counts`,
  without: [
    {
      rule: "a trustee may have opened only so many lone ids",
      module: "engine/src/voting/lone-transactions.ts",
      text: "if (this.#hasRoom(nodeId) || this.#isOpen(txId)) return true;",
      instead: "return true;",
    },
  ],
  act: async (stage) => {
    const evil = await stage.join();
    const { target } = stage;
    const message = (from: number, ...real: readonly string[]) => {
      const ids = Array.from({ length: PER_FRAME }, (_, i) => `made-up-${from + i}`);
      const votes = [...ids, ...real].map((txId) => ({ txId, value: "7" }));
      return stage.envelop(evil.key, stage.frame(evil.key, ...votes));
    };
    const stored = async (): Promise<number> =>
      (await stage.under("transaction_status/made-up-")).size;
    for (let from = 0; from < QUOTA; from += PER_FRAME) await stage.strike(evil, [message(from)]);
    await stage.comes(async () => (await stored()) >= QUOTA, "the quota to be full", {
      timeoutMs: (2_000 * QUOTA) / LIMITS.authorLoneOpenings.perSecond,
    });
    const restarted = stage.node("trustee-1");
    await evil.peer.close();
    await restarted.stop();
    await restarted.start();
    await stage.vote(target, stage.honest.slice(1));
    await stage.strike(await stage.join(), [message(QUOTA, target)], [restarted]);
    await stage.reached(target, "claimed");
    const count = await stored();
    if (count > QUOTA) stage.harms.push(`etcd holds ${count} ids that one trustee made up`);
  },
});
