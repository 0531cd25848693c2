import { headIn, readText } from "@quorate/ledger";
import { expect, test, vi } from "vitest";
import { isCosigned } from "../../kit/proofs.ts";
import { checkProofs } from "./lib/laws/proofs-law.ts";
import { calmPlan } from "./lib/plan.ts";
import { inWorld } from "./lib/run-seed.ts";

/** Whether the change is a writer's request for a checkpoint that is certified already. */
function onlyAnnounces({ kind, nodeId, text }) {
  if (kind !== "ledger" || nodeId !== null) return false;
  const { checkpoint, certified } = JSON.parse(text);
  return Boolean(checkpoint && certified) && headIn(checkpoint).size === headIn(certified).size;
}

test("trustees get a certified checkpoint although its writer has ended before it told them", async () => {
  const casts = [0, 1, 2].map((node) => ({ atMs: 0, node, txId: "a", value: 1n, mistake: null }));
  const plan = calmPlan({ trustees: 3, threshold: 2, submitters: 1, casts });
  const { witness, proofs } = await inWorld(plan, { hasLedger: true }, async (world) => {
    const publish = world.tally.publish.bind(world.tally);
    const losing = vi.spyOn(world.tally, "publish").mockImplementation((changes) => {
      if (!changes.some(onlyAnnounces)) publish(changes);
    });
    await world.clock.advance(40_000);
    expect(await isCosigned(world.nodes[0].ledger)).toBe(false);
    world.submitters[0].crash(1_000, "killed");
    losing.mockRestore();
    await checkProofs(world);
  });
  expect(witness.findings).toEqual([]);
  expect(proofs.audits).toBe(1);
});

/**
 * Three trustees vote on `ids` new ids each second.
 * @returns the size of the writer's ledger and of a trustee's checkpoint, at the end of each second
 */
async function sizesUnder(ids: number, seconds: number) {
  const casts = Array.from({ length: 3 * ids * seconds }, (_, i) => {
    const id = Math.floor(i / 3);
    const atMs = 1_000 * Math.floor(id / ids);
    return { atMs, node: i % 3, txId: `tx-${id}`, value: 1n, mistake: null };
  });
  const plan = calmPlan({ trustees: 3, threshold: 2, submitters: 1, deadlineMs: 60_000, casts });
  const [written, certified] = [[], []];
  const { witness } = await inWorld(plan, { hasLedger: true }, async ({ clock, ledger, nodes }) => {
    for (let second = 0; second < seconds; second++) {
      await clock.advance(1_000);
      written.push((await ledger.head())?.size ?? 0);
      certified.push(headIn((await readText(nodes[0].ledger, "checkpoint", {})) ?? "")?.size ?? 0);
    }
  });
  // The run ends before the last ids are final.
  expect(witness.findings.filter(({ text }) => !text.endsWith(" is SUBMITTED"))).toEqual([]);
  return { written, certified };
}

test("a trickle of votes gets a checkpoint every 5 s", async () => {
  const { written, certified } = await sizesUnder(1, 50);
  // 30 s begin with one checkpoint, and add six.
  expect(new Set(certified.slice(-31)).size).toBe(7);
  for (let second = 10; second < 50; second++)
    expect(certified[second]).toBeGreaterThanOrEqual(written[second - 6]);
});

test("a busy cluster's checkpoints do not wait for the pace", async () => {
  const { certified } = await sizesUnder(100, 14);
  expect(new Set(certified.slice(-9)).size).toBeGreaterThan(3);
});
