import { setTimeout as sleep } from "node:timers/promises";
import { bytesToHex } from "@quorate/core";
import { NotRunError } from "../scenario.ts";
import type { FloodJunk } from "./attacker-protocol.ts";
import type { Joined, Stage } from "./stage.ts";

/** A trustee sends a frame at most every 30 ms, so 33 a second; this is a hundred times that. */
export const FLOOD = { perSecond: 3_300, seconds: 6 } as const;
/** Transactions a second that honest trustees vote on: about 25 frames a second from each, the normal rate. */
const HONEST_PER_SECOND = 25;
const SHARE_MIN = 0.8;
/** How long after the last vote a transaction may still be decided to count. */
const GRACE_MS = 1_000;

/**
 * Measures honest throughput without and with a flood, one right after the other, and checks
 * the share that is left. Transactions come at a normal rate whether or not earlier ones are decided.
 */
export async function honestShareUnder(
  stage: Stage,
  { key, peer }: Joined,
  flood: {
    readonly kind: FloodJunk["kind"];
    /** Messages a second. */
    readonly perSecond?: number;
  },
): Promise<void> {
  const { kind, perSecond = FLOOD.perSecond } = flood;
  const { topic, epoch, addresses, figures, charter } = stage;
  const junk = { kind, epoch, charter, nodeId: key.name };
  const count = perSecond * FLOOD.seconds;
  await peer.arm({ seed: key.seed, topic, count, junk });
  await offer(stage, "warm", 2);
  const without = await offer(stage, "calm", FLOOD.seconds);
  if (without < SHARE_MIN * HONEST_PER_SECOND)
    throw new NotRunError(
      `this machine decides only ${rounded(without)} of ${HONEST_PER_SECOND} transactions a second without any flood`,
    );
  figures["event loop held up while calm, ms"] = await stage.worstLagMs();
  const rejoinSeedHex = bytesToHex(key.seed);
  const flooding = peer.fire({ perSecond, addresses, topic, rejoinSeedHex });
  stage.struck();
  const under = await offer(stage, "flood", FLOOD.seconds);
  const { sent, refused, rejoined, seconds } = await flooding;
  figures["event loop held up under flood, ms"] = await stage.worstLagMs();
  const share = under / without;
  const calm = `${rounded(without)} to ${rounded(under)} decided a second`;
  figures["flood"] = { perSecond: Math.round(sent / seconds), notTaken: refused, rejoined };
  figures["honest share"] = `${rounded(share)} (${calm})`;
  stage.expect(
    seconds < FLOOD.seconds / 0.8,
    `the attacker itself made only ${Math.round((sent + refused) / seconds)} messages a second`,
  );
  stage.expect(share > SHARE_MIN, `honest throughput fell to ${rounded(share)} (${calm})`);
  // At most the flooder loses its place.
  if (stage.progress.bans.has(key.peerId)) stage.guilty.add(key.name);
}

const rounded = (n: number): number => Math.round(n * 100) / 100;

/** Transactions decided a second, of those that were offered in this time. */
async function offer(stage: Stage, prefix: string, seconds: number): Promise<number> {
  const load = stage.putLoad({ rate: HONEST_PER_SECOND, prefix });
  load.start();
  await sleep(seconds * 1_000);
  load.endOffers();
  await sleep(GRACE_MS);
  const decided = [...stage.progress.courses].filter(
    ([txId, course]) => txId.startsWith(`${prefix}-`) && course.decided !== undefined,
  );
  return decided.length / seconds;
}
