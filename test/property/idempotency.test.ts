import { encodeFrame } from "@quorate/core";
import fc from "fast-check";
import { expect } from "vitest";
import { slowLaw } from "./budget.ts";
import { type ClusterWorld, inWorld } from "./cluster-world.ts";

const TRUSTEES = 5;
const THRESHOLD = 4;
const TX = "tx";

const to = fc.uniqueArray(fc.nat(TRUSTEES - 1), { minLength: 2, maxLength: TRUSTEES });

const again = fc.record({
  afterMs: fc.oneof(fc.nat(30), fc.nat(500)),
  /** The same bytes in a new message, the same word signed again, or the very call repeated. */
  how: fc.constantFrom("re-publish" as const, "re-sign" as const, "re-sign", "say again" as const),
  to,
});

const word = fc.record({
  voter: fc.nat(TRUSTEES - 1),
  value: fc.constantFrom(7, 7, 7, 7, 8),
  atMs: fc.nat(300),
  /** Who hears it first hand. */
  to,
  again: fc.array(again, { minLength: 1, maxLength: 6 }),
});
type Word = typeof word extends fc.Arbitrary<infer T> ? T : never;

/** One word of each trustee that speaks at all; most say the same. */
const words = fc.uniqueArray(word, {
  selector: ({ voter }) => voter,
  minLength: 1,
  maxLength: TRUSTEES,
  size: "max",
});

function deliver(world: ClusterWorld, word: Word, repeated: boolean): void {
  const { voter, value, atMs } = word;
  const { clock } = world;
  const frame: { bytes: Uint8Array } = { bytes: new Uint8Array() };
  clock.schedule(atMs, () => {
    frame.bytes = encodeFrame(world.frameOf(voter, TX, value));
    void world.publish(voter, frame.bytes, word.to);
  });
  if (!repeated) return;
  for (const { afterMs, how, to } of word.again)
    clock.schedule(atMs + 1 + afterMs, () => {
      if (how === "re-publish") void world.publish(voter, frame.bytes, to);
      else if (how === "re-sign")
        void world.publish(voter, encodeFrame(world.frameOf(voter, TX, value)), to);
      else void world.publish(voter, frame.bytes);
    });
}

/** All that the votes came to. The reason of an abort may depend on the order of arrival, and nothing else does. */
function outcomeOf(plan: readonly Word[], repeated: boolean, seed: number): Promise<unknown> {
  return inWorld({ trustees: TRUSTEES, threshold: THRESHOLD, seed }, async (world) => {
    for (const word of plan) deliver(world, word, repeated);
    await world.settle();
    const { status, record, votes, violations } = await world.snapshot(TX);
    const counts = new Map<string, number>();
    for (const set of world.history)
      for (const change of set.changes)
        if (change.kind === "count") counts.set(`${change.value}`, change.count);
    return {
      status,
      value: record?.value ?? null,
      votes: [...votes].map(([node, { vote }]) => `${node}=${vote.value}`).sort(),
      counts: [...counts].map(([value, count]) => `${value}: ${count}`).sort(),
      violations: [...violations].map(([node, types]) => `${node} ${[...types].join()}`).sort(),
      bans: [...(await world.bans())].map(([node, { reason }]) => `${node} ${reason}`).sort(),
      votesWritten: world.history
        .flatMap(({ changes }) => changes)
        .filter(({ kind }) => kind === "vote").length,
    };
  });
}

// [spec §14.1, 1] Submit(vote)ⁿ = Submit(vote)
const LAW =
  "idempotency: any number of repetitions, by whatever way, of votes of five nodes come to what each vote once comes to";

slowLaw(LAW, 15, fc.tuple(words, fc.nat()), async ([plan, seed]) => {
  expect(await outcomeOf(plan, true, seed)).toEqual(await outcomeOf(plan, false, seed));
});
