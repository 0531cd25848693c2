import fc from "fast-check";
import { expect } from "vitest";
import { slowLaw } from "./budget.ts";
import { inWorld } from "./cluster-world.ts";
import { POLICIES } from "./vote-pool.ts";

const HONEST = 4;
const LIARS = 2;

/** One of an equivocator's words: each reaches somebody honest, not all of them the same. */
const said = (value: number) =>
  fc.record({
    value: fc.constant(value),
    atMs: fc.nat(400),
    to: fc.uniqueArray(fc.nat(HONEST - 1), { minLength: 1, maxLength: HONEST }),
  });

const lie = fc.record({
  tx: fc.constantFrom("tx", "tx", "other"),
  said: fc.shuffledSubarray([7, 8, 9], { minLength: 2 }).chain((all) => fc.tuple(...all.map(said))),
});

const plans = fc.record({
  threshold: fc.constantFrom(4, 4, 5, 6),
  rules: fc.record({ policy: fc.constantFrom(...POLICIES) }),
  votes: fc.uniqueArray(fc.record({ node: fc.nat(HONEST - 1), atMs: fc.nat(400) }), {
    selector: ({ node }) => node,
    maxLength: HONEST,
  }),
  lies: fc.array(lie, { minLength: 1, maxLength: LIARS }),
  faulty: fc.boolean(),
  seed: fc.nat(),
});

// [spec §14.1, 2] Vote(node, v₁) ∧ Vote(node, v₂) ∧ v₁ ≠ v₂ ⇒ Banned(node)
const LAW =
  "Byzantine detection: a trustee that signs two values for one id is banned and disconnected by all, in any order of hearing; no other is, by proof";

slowLaw(LAW, 20, plans, ({ votes, lies, ...options }) =>
  inWorld({ ...options, trustees: HONEST + LIARS, byzantine: LIARS }, async (world) => {
    const { clock } = world;
    for (const { node, atMs } of votes) clock.schedule(atMs, () => void world.cast(node, "tx", 7));
    for (const [at, lie] of lies.entries())
      for (const { value, atMs, to } of lie.said)
        clock.schedule(atMs, () => void world.say(HONEST + at, lie.tx, value, to));
    await world.settle();
    const bans = await world.bans();
    const liars = lies.map((_, at) => HONEST + at);
    // I4. A ban for a minority vote can disconnect a liar before its second value arrives.
    const heardTwice = liars.filter((liar) => {
      const own = world.heard.filter(({ author }) => world.indexOf(author) === liar);
      return new Set(own.map(({ data }) => data.join())).size > 1;
    });
    for (const liar of liars) {
      const ban = bans.get(liar);
      expect(ban, `the ban of ${liar}`).toMatchObject(
        heardTwice.includes(liar)
          ? { grade: "PROOF", reason: "DOUBLE_VOTING" }
          : { grade: "OPINION", reason: "MINORITY_VOTE" },
      );
      expect(world.isShutOut(liar), `${liar} is disconnected`).toBe(true);
      expect(ban && world.convicted(ban)).toBe(liar);
    }
    expect(world.shutOutEarly, "disconnected before the ban was committed (I11)").toEqual([]);
    // I6: who signed one value only is never banned by proof.
    const proven = [...bans].filter(([, { grade }]) => grade === "PROOF").map(([node]) => node);
    expect(proven.sort((a, b) => a - b)).toEqual(heardTwice);
  }),
);
