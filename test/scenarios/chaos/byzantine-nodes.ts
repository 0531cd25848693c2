import type { Stage } from "../lib/attack/stage.ts";
import { LAST_TWO, ORDER, TWO_MAY_FAIL } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import { chaos, LONG_DEADLINE } from "../lib/under-load.ts";

export const scenario = chaos({
  name: "byzantine-nodes",
  summary:
    "2 of 5 trustees (t = 3) sign two values for a transaction, one shows each half another: banned with proof, the transactions aborted, the rest goes on",
  short: true,
  ...TWO_MAY_FAIL,
  evil: LAST_TWO,
  protocol: LONG_DEADLINE,
  act: async (stage) => {
    if (ORDER === "etcd") stage.remarks.push("N - t = 2 trustees lie, and the 3 honest ones agree");
    const [first, ...others] = stage.honest;
    if (first === undefined) throw new Error("no honest node runs");
    const banned = [
      await equivocate(stage, LAST_TWO[0], [stage.honest, stage.honest]),
      await equivocate(stage, LAST_TWO[1], [[first], others]),
    ];
    const sinceMs = performance.now();
    await stage.watch(3_000);
    await stage.decidesAfter(sinceMs, "after the bans");
    const open = banned.flatMap(({ peer }) => peer.admittedBy());
    stage.expect(open.length === 0, "the banned are still let in by some nodes");
    const type = "DOUBLE_VOTING";
    const counted = await metricOf(stage.honest, "votes_rejected_byzantine_total", { type });
    stage.expect(counted >= 2, `votes_rejected_byzantine_total{${type}} is ${counted}, not 2`);
  },
});

/** @param to whom the first value is shown, and whom the second */
async function equivocate(
  stage: Stage,
  name: string,
  to: readonly [Stage["honest"], Stage["honest"]],
) {
  const txId = `byzantine-${name}`;
  stage.mustAbort.add(txId);
  const evil = await stage.join(name);
  // A double vote aborts an id only once its deadline runs, which takes three votes here.
  await stage.vote(txId, stage.honest.slice(0, 2));
  await stage.strike(evil, [stage.message(evil.key, "1", txId)], to[0]);
  await stage.recorded(txId, name);
  await stage.strike(evil, [stage.message(evil.key, "2", txId)], to[1]);
  await stage.caught(evil, "DOUBLE_VOTING");
  await stage.reached(txId, "aborted");
  await stage.vote(txId, stage.honest.slice(2));
  return evil;
}
