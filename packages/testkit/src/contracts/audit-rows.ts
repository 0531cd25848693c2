import {
  formatPart,
  type FramePart,
  parseBytes32,
  parseEpoch,
  parseNodeId,
  parsePeerId,
  unwrap,
  type ViolationType,
} from "@quorate/core";
import type {
  BanRow,
  PartRow,
  ReceiptRow,
  TransactionRow,
  ViolationRow,
  VoteRow,
} from "@quorate/core/ports";
import { txIdOf, valueOf } from "../builders.ts";
import { TallyFixture, testClusterId } from "./tally-fixture.ts";

// Rows of history. One letter names a trustee, and each revision comes 1 ms after the one before.

export const START_MS = Date.parse("2026-01-01T00:00:00Z");
export const EPOCH = unwrap(parseEpoch(1));

export function trustee(letter: string) {
  return {
    peerId: unwrap(parsePeerId(`12D3KooW${letter.repeat(44)}`)),
    nodeId: unwrap(parseNodeId(`node-${letter.toLowerCase()}`)),
  };
}

export function vote(revision: bigint, tx: string, letter: string, value = 7n): VoteRow {
  return {
    kind: "vote",
    txId: txIdOf(tx),
    ...trustee(letter),
    epoch: EPOCH,
    value: valueOf(value),
    signature: Uint8Array.of(1, 2, 3, 255),
    proofJson: '{"leaf":"AAEC","path":[]}',
    issuedAtMs: START_MS + Number(revision),
    revision,
  };
}

/** These votes of one trustee as one part, in which their indexes are 0, 2, 4 and so on. */
export function part(first: VoteRow, ...rest: readonly VoteRow[]): PartRow {
  const charter = unwrap(parseBytes32(`0x${"1c".repeat(32)}`));
  const { revision, peerId, signature } = first;
  const votes: FramePart["votes"] = [
    { ...first, charter },
    ...rest.map((one) => ({ ...one, charter })),
  ];
  const own = { votes, indexes: votes.map((_, at) => 2 * at), size: 256, path: "", signature };
  return { kind: "part", revision, peerId, part: own, partJson: formatPart(own) };
}

export function violation(
  revision: bigint,
  tx: string,
  letter: string,
  type: ViolationType,
): ViolationRow {
  return {
    kind: "violation",
    txId: txIdOf(tx),
    ...trustee(letter),
    type,
    grade: type === "DOUBLE_VOTING" || type === "INVALID_SIGNATURE" ? "PROOF" : "OPINION",
    evidenceJson: '{"kind":"test"}',
    detectedAtMs: START_MS + Number(revision),
    verified: true,
    revision,
  };
}

export function ban(revision: bigint, letter: string, grade: BanRow["grade"]): BanRow {
  return {
    kind: "ban",
    ...trustee(letter),
    reason: "MINORITY_VOTE",
    grade,
    epoch: grade === "PROOF" ? null : unwrap(parseEpoch(Number(revision))),
    bannedAtMs: START_MS + Number(revision),
    evidenceJson: `{"of":"${letter}"}`,
    revision,
  };
}

export function receipt(revision: bigint, letter: string, sequence: number): ReceiptRow {
  const signed = new TallyFixture(testClusterId("history"), 1).receipt(0, sequence);
  return { kind: "receipt", receipt: { ...signed, ...trustee(letter) }, revision };
}

export function transaction(
  revision: bigint,
  tx: string,
  status: string,
  value = 2n ** 64n - 1n,
): TransactionRow {
  return {
    kind: "transaction",
    txId: txIdOf(tx),
    status,
    reason: null,
    value: status === "PENDING" ? null : valueOf(value),
    epoch: EPOCH,
    openedAtMs: START_MS,
    recordJson: `{"status":"${status}"}`,
    revision,
  };
}

/** For other packages, where these names alone would be taken. */
export const auditRows = { part, receipt, transaction, violation, vote };
