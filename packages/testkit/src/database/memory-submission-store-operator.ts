import { LIMITS } from "@quorate/core";
import type { SubmissionStore } from "@quorate/ports";

import { refused, type SubmissionTables, senderKey } from "./memory-submission-store-tables.ts";

/** Leadership, and what a person does. */
export function operatorCalls(tables: SubmissionTables) {
  return {
    becomeLeader: (sender, nextNonceFloor, options = {}) =>
      tables.run("becomeLeader", options, () => {
        const row = tables.senders.get(senderKey(sender)) ?? {
          epoch: 0n,
          nextNonce: nextNonceFloor,
          frozen: null,
        };
        checkJump(row.nextNonce, nextNonceFloor);
        row.epoch += 1n;
        if (nextNonceFloor > row.nextNonce) row.nextNonce = nextNonceFloor;
        tables.senders.set(senderKey(sender), row);
        for (const other of tables.submissions.values()) {
          const { state, chainId, slot } = other;
          const isSent =
            (state === "ASSIGNED" || state === "INCLUDED") && chainId === sender.chainId;
          if (isSent && slot?.sender.address !== sender.address) tables.sendAgain(other);
        }
        return { chainId: sender.chainId, address: sender.address, leaderEpoch: row.epoch };
      }),

    isLeader: (lease, options = {}) =>
      tables.run("isLeader", options, () => tables.held(lease) !== null),

    raiseFloor: (lease, floor, options = {}) =>
      tables.fenced("raiseFloor", lease, options, (sender) => {
        checkJump(sender.nextNonce, floor);
        if (floor > sender.nextNonce) sender.nextNonce = floor;
      }),

    lowerNonce: (sender, floor, by, options = {}) =>
      tables.run("lowerNonce", options, () => {
        const row = tables.senders.get(senderKey(sender));
        if (row === undefined || row.frozen === null) return null;
        const afterSlots = (tables.slotsOf(sender).at(-1)?.nonce ?? -1n) + 1n;
        const lowest = floor > afterSlots ? floor : afterSlots;
        if (lowest < row.nextNonce) row.nextNonce = lowest;
        row.epoch += 1n;
        const reason = `the next nonce is ${row.nextNonce}`;
        tables.log({ action: "LOWER", subject: senderKey(sender), by, reason });
        return row.nextNonce;
      }),

    senderState: (sender, options = {}) =>
      tables.run("senderState", options, () => {
        const row = tables.senders.get(senderKey(sender));
        if (row === undefined) return null;
        const { chainId, address } = sender;
        const { epoch: leaderEpoch, ...state } = row;
        return { chainId, address, leaderEpoch, ...state };
      }),

    freeze: (sender, reason, options = {}) =>
      tables.run("freeze", options, () => {
        const row = tables.senders.get(senderKey(sender));
        if (row === undefined) return false;
        if (row.frozen !== null) return true;
        row.frozen = { reason, sinceMs: tables.options.nowMs() };
        tables.log({ action: "FREEZE", subject: senderKey(sender), by: null, reason });
        return true;
      }),

    unfreeze: (sender, by, options = {}) =>
      tables.run("unfreeze", options, () => {
        const row = tables.senders.get(senderKey(sender));
        if (row === undefined) return false;
        if (row.frozen === null) return true;
        const { reason } = row.frozen;
        row.frozen = null;
        tables.log({ action: "UNFREEZE", subject: senderKey(sender), by, reason });
        return true;
      }),

    release: (txId, by, reason, options = {}) =>
      tables.run("release", options, () => {
        const row = tables.submissions.get(txId);
        if (row === undefined) return tables.archive.has(txId) ? "not-quarantined" : "unknown";
        if (row.state !== "QUARANTINED") return "not-quarantined";
        tables.requeue(row);
        tables.log({ action: "RELEASE", subject: txId, by, reason });
        return "released";
      }),
  } satisfies Partial<SubmissionStore>;
}

function checkJump(nextNonce: bigint, floor: bigint): void {
  if (floor > nextNonce + BigInt(LIMITS.nonceJumpMax))
    throw refused(`nonce ${floor} is more than ${LIMITS.nonceJumpMax} above the next one`);
}
