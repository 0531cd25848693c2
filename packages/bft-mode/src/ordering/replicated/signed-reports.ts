import { createHash } from "node:crypto";
import {
  type Charter,
  fieldsOf,
  fromBase64,
  listOf,
  type PeerId,
  parsedBy,
  parsePeerId,
  parseTxId,
  type Rules,
  type TxId,
  textLike,
  utf8,
  type Value,
  type Verify,
} from "@quorate/core";
import { CLOCKS, type Marks, readMarks } from "./clocks.ts";
import { areDeliveriesValid, type Delivery, readDeliveries } from "./reports.ts";

// From rules version 3 on, a trustee signs its reports of ended timers and of recorded results, so
// that one block can carry those of all trustees. Before, each needed a block of its own proposer.

/** Whether trustees sign their reports under these rules. */
export const signsReports = ({ version }: Pick<Rules, "version">): boolean => version >= 3;

/** Maximum results in one confirmation. With the longest ids they take half of a block. */
export const CONFIRMED_MAX = 1_000;

/**
 * Says that these timers have ended, and that every vote that the signer then held on their ids is
 * in a final block. @see tla/Clocks.tla
 */
export interface TimerReport {
  readonly signer: PeerId;
  readonly marks: Marks;
  readonly signature: string;
}

/**
 * Says that the contract holds these results at a final block. The signature also covers their
 * values, which every node takes from the log.
 */
export interface Confirmation {
  readonly signer: PeerId;
  readonly confirmed: readonly TxId[];
  /** The chain transactions that recorded the first ids of `confirmed`. */
  readonly deliveries: readonly Delivery[];
  readonly signature: string;
}

export interface SignedReports {
  readonly timers: readonly TimerReport[];
  readonly confirmations: readonly Confirmation[];
}

export const NO_REPORTS: SignedReports = { timers: [], confirmations: [] };

const signer = parsedBy(parsePeerId);
const signature = textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature");

export const readTimerReport = fieldsOf<TimerReport>({ signer, marks: readMarks, signature });
export const readConfirmation = fieldsOf<Confirmation>({
  signer,
  confirmed: listOf(parsedBy(parseTxId), CONFIRMED_MAX),
  deliveries: readDeliveries,
  signature,
});

/** The part of the log's state that a report's signature refers to. */
export interface ReportContext {
  readonly charter: Charter;
  /** The epoch of the charter that last restarted the log, or 1. */
  readonly segment: number;
  claimOf(txId: TxId): Value | null;
}

/**
 * A restart may drop the blocks that a report relies on, and another committee has other quorums.
 * So a report is valid only under one charter. Its cluster and segment follow from that, and are named
 * too.
 */
function signedBytes(kind: string, { charter, segment }: ReportContext, body: string): Uint8Array {
  const domain = `${charter.clusterId} ${charter.fingerprint} ${segment}`;
  return utf8(`quorate/report/v1 ${domain} ${kind} ${body}`);
}

export function timerReportBytes(marks: Marks, context: ReportContext): Uint8Array {
  const body = CLOCKS.map((clock) => `${clock}=${marks[clock]}`).join(" ");
  return signedBytes("timers", context, body);
}

/** Null if the log has no result for one of the ids. */
export function confirmationBytes(
  { confirmed, deliveries }: Pick<Confirmation, "confirmed" | "deliveries">,
  context: ReportContext,
): Uint8Array | null {
  const lines = deliveries.map((one) => `${one.txHash} ${one.blockNumber} ${one.count}`);
  for (const txId of confirmed) {
    const value = context.claimOf(txId);
    if (value === null) return null;
    lines.push(`${txId} ${value.toString(16)}`);
  }
  const digest = createHash("sha256").update(lines.join("\n")).digest("hex");
  return signedBytes("confirmed", context, digest);
}

/** Whether trustees of the charter in force have signed all these reports, each at most one of a kind. */
export function areGenuine(
  { timers, confirmations }: SignedReports,
  context: ReportContext,
  verify: Verify,
): boolean {
  const isSigned = (report: TimerReport | Confirmation, bytes: Uint8Array | null): boolean => {
    const key = context.charter.byPeerId.get(report.signer)?.publicKey;
    const signed = fromBase64(report.signature);
    return key !== undefined && bytes !== null && signed !== null && verify(key, bytes, signed);
  };
  return (
    haveDistinctSigners(timers) &&
    haveDistinctSigners(confirmations) &&
    confirmations.every(areDeliveriesValid) &&
    timers.every((one) => isSigned(one, timerReportBytes(one.marks, context))) &&
    confirmations.every((one) => isSigned(one, confirmationBytes(one, context)))
  );
}

function haveDistinctSigners(reports: readonly { readonly signer: PeerId }[]): boolean {
  return new Set(reports.map((one) => one.signer)).size === reports.length;
}
