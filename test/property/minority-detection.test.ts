import fc from "fast-check";
import { expect } from "vitest";
import { slowLaw } from "./budget.ts";
import { inWorld } from "./cluster-world.ts";
import { POLICIES } from "./vote-pool.ts";

const MAJORITY = 7;

/** More than half are honest, and enough of them to reach the threshold. */
const plans = fc.integer({ min: 3, max: 5 }).chain((honest) =>
  fc.integer({ min: 1, max: honest - 1 }).chain((dissenters) =>
    fc.record({
      honest: fc.constant(honest),
      threshold: fc.integer({
        min: Math.floor((honest + dissenters) / 2) + 1,
        max: honest,
      }),
      dissent: fc.array(fc.record({ value: fc.constantFrom(8, 8, 9), atMs: fc.nat(400) }), {
        minLength: dissenters,
        maxLength: dissenters,
      }),
      votesAtMs: fc.array(fc.nat(400), { minLength: honest, maxLength: honest }),
      policy: fc.constantFrom(...POLICIES),
      faulty: fc.boolean(),
      seed: fc.nat(),
    }),
  ),
);

// [spec §14.1, 3] Count(v_maj) ≥ t ∧ Vote(node, v_min) ⇒ Banned(node)
const LAW =
  "minority detection: a trustee that votes against t others is banned with their t votes as evidence, whenever it spoke; the majority is not";

slowLaw(LAW, 20, plans, ({ honest, dissent, votesAtMs, policy, ...options }) => {
  const sizes = { trustees: honest + dissent.length, byzantine: dissent.length };
  return inWorld({ ...options, ...sizes, rules: { policy } }, async (world) => {
    const { clock } = world;
    for (const [node, atMs] of votesAtMs.entries())
      clock.schedule(atMs, () => void world.cast(node, "tx", MAJORITY));
    for (const [at, { value, atMs }] of dissent.entries())
      clock.schedule(atMs, () => void world.say(honest + at, "tx", value));
    await world.settle();
    const { votes, record, status } = await world.snapshot("tx");
    const forIt = [...votes.values()].filter(({ vote }) => Number(vote.value) === MAJORITY);
    expect(forIt.length, "all honest votes are recorded").toBe(honest);
    const bans = await world.bans();
    expect([...bans.keys()].sort((a, b) => a - b)).toEqual(dissent.map((_, at) => honest + at));
    for (const [node, ban] of bans) {
      expect(ban).toMatchObject({ reason: "MINORITY_VOTE", grade: "OPINION" });
      expect(world.isShutOut(node), `${node} is disconnected`).toBe(true);
      expect(world.convicted(ban)).toBe(node);
    }
    if (policy === "strict-abort") expect(status).toBe("ABORTED_BYZANTINE");
    else expect(`${status} ${record?.value}`).toBe(`THRESHOLD_REACHED ${MAJORITY}`);
  });
});
