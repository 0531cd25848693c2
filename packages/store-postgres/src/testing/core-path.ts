import {
  type EvmAddress,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseValue,
  unwrap,
  utf8,
} from "@quorate/core";
import type { Sender } from "@quorate/ports";
import type { Pool } from "pg";

import { createAuditLog } from "../audit-log.ts";
import { createSubmissionStore } from "../submission-store.ts";
import { certifiedBatch } from "./certified-batch.ts";

const ADDRESS: EvmAddress = unwrap(parseEvmAddress(`0x${"a1".repeat(20)}`));
const PEER = unwrap(parsePeerId(`12D3KooW${"A".repeat(44)}`));
const NODE = unwrap(parseNodeId("node-a"));
const EPOCH = unwrap(parseEpoch(1));
const DETECTED_MS = Date.parse("2026-03-04T05:06:07.089Z");
const REASON = "Zürich \\ 'quoted' ✓";
const MINUTE_MS = 60_000;

const isNow = (ms: number | undefined): boolean =>
  ms !== undefined && Math.abs(ms - Date.now()) < MINUTE_MS;

/**
 * What a submitter does with its database, from the first lease to the history of a violation, as one value to compare:
 * every kind of column is written and read back.
 * @param run another number each time
 */
export async function corePath(pool: Pool, run: number): Promise<unknown> {
  const store = createSubmissionStore(pool);
  const sender: Sender = { chainId: run, address: ADDRESS };
  const txId = unwrap(parseTxId(`tx-${run}`));
  const value = unwrap(parseValue(2n ** 64n - 1n));
  const lease = await store.becomeLeader(sender, 0n);
  const key = `0x${run.toString(16).padStart(64, "0")}` as const;
  const submission = { txId, key, value, epoch: EPOCH, decisionRevision: 1n };
  const [queued] = await store.enqueue([submission], lease);
  const raw = utf8(`signed for run ${run}`);
  const { id, certificate } = certifiedBatch({ txId, value });
  await store.certify(lease, certificate);
  const assigned = await store.assign(lease, {
    batch: id,
    windowMax: 8,
    gasLimit: 21_000n,
    sign: async () => ({ hash: key, raw, maxFeePerGasWei: 7n, maxPriorityFeePerGasWei: 1n }),
  });
  const [slot] = await store.liveSlots(sender);
  const attempt = slot?.attempts[0];
  const stored = await store.get(txId);
  await store.freeze(sender, REASON);
  const state = await store.senderState(sender);

  const audit = createAuditLog(pool);
  const before = await audit.position();
  const revision = (before ?? 0n) + 1n;
  const common = { txId, peerId: PEER, nodeId: NODE, revision } as const;
  await audit.append(before, {
    revision,
    rows: [
      {
        ...common,
        kind: "vote",
        epoch: EPOCH,
        value,
        signature: raw,
        proofJson: "{}",
        issuedAtMs: DETECTED_MS,
      },
      {
        ...common,
        kind: "violation",
        type: "MINORITY_VOTE",
        grade: "OPINION",
        evidenceJson: JSON.stringify({ text: REASON }),
        detectedAtMs: DETECTED_MS,
        verified: true,
      },
    ],
  });
  const [reputation] = await audit.reputations();
  return {
    queued: queued?.kind,
    assigned: assigned.kind,
    isSameRaw: attempt !== undefined && Buffer.from(attempt.raw).equals(raw),
    attempted: isNow(attempt?.createdAtMs),
    value: stored?.value,
    frozen: { reason: state?.frozen?.reason, now: isNow(state?.frozen?.sinceMs) },
    violation: { isOurs: reputation?.peerId === PEER, detectedAtMs: reputation?.state.penaltyAtMs },
    reputation: {
      lastSeenMs: reputation?.lastSeenMs,
      penalized: (reputation?.state.penalty ?? 0) > 0,
    },
  };
}
