import {
  type Charter,
  changesOf,
  isoTime,
  type ProposalProgress,
  type Trustee,
} from "@quorate/core";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { boundsText } from "../../client/render/charter.ts";
import { fields } from "../../shell/table.ts";

type Row = readonly [string, string | null];

/** A banned node keeps the values that it is given, and votes them once its ban ends. */
const BEFORE_UNBAN =
  "have each fix its backend and withdraw its waiting questions with a wrong value, or it is banned again";

/**
 * Describes a proposed charter's changes and its expiry. It shows the keys of each new trustee,
 * because a name alone does not identify anyone.
 */
export function describeProposal(
  current: Charter,
  next: Charter,
  bans: ClusterAccess["bans"],
): string {
  const back = next.trustees.filter(({ peerId }) => bans.get(peerId)?.grade === "OPINION");
  return fields([
    ["proposal", next.fingerprint],
    ["epoch", `${current.epoch} → ${next.epoch}`],
    ["changes", changesOf(current, next).join(", ") || (back.length > 0 ? "only bans" : "nothing")],
    ...next.trustees.flatMap((trustee) => keysOf(trustee, current.byNodeId.get(trustee.nodeId))),
    ["unbans", back.map(({ nodeId }) => nodeId).join(", ") || null],
    ["first", back.length > 0 ? BEFORE_UNBAN : null],
    ["tolerates", boundsText(next)],
    ["until", `it may come into force until ${untilOf(next)}`],
  ]);
}

/** Rows with both keys of a trustee that is new or has changed keys. Empty otherwise. */
function keysOf(
  { nodeId, peerId, evmAddress }: Trustee,
  before: Trustee | undefined,
): readonly Row[] {
  if (before?.peerId === peerId && before.evmAddress === evmAddress) return [];
  const was = (old: string | undefined): string => (old === undefined ? "" : ` (before: ${old})`);
  return [
    [`peer of ${nodeId}`, `${peerId}${was(before?.peerId)}`],
    [`account of ${nodeId}`, `${evmAddress}${was(before?.evmAddress)}`],
  ];
}

/** Who has approved a charter, and who has not. */
export function describeProgress(
  charter: Charter,
  { approved, missing, needed }: ProposalProgress,
): string {
  const names = approved.length === 0 ? "" : `: ${approved.join(", ")}`;
  return fields([
    ["approved", `${approved.length} of ${needed} needed${names}`],
    ["missing", missing.join(", ") || null],
    [
      "then",
      `charter ${charter.epoch - 1} stays valid for a day, during which its trustees can still sign`,
    ],
  ]);
}

export const progressJson = (
  charter: Charter,
  { approved, missing, needed }: ProposalProgress,
): object => ({ approved, missing, needed, validUntil: untilOf(charter) });

const untilOf = ({ validUntilSeconds }: Charter): string => isoTime(validUntilSeconds * 1_000);
