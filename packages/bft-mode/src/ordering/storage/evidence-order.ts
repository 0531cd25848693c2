import { assertNever, type Evidence } from "@quorate/core";
import type { Violation } from "../replicated/state.ts";

/**
 * Restores the key order of a violation's evidence. A snapshot sorts the keys, but `evidenceOf`
 * accepts only the format's own order.
 */
export function withEvidenceInOrder(violation: Violation): Violation {
  return { ...violation, evidence: inOrder(violation.evidence) };
}

/** Reorders the evidence's own keys. The keys inside a vote may have any order. */
function inOrder(evidence: Evidence): Evidence {
  switch (evidence.type) {
    case "DOUBLE_VOTING":
      return { type: evidence.type, first: evidence.first, second: evidence.second };
    case "MINORITY_VOTE": {
      const { type, vote, threshold, majority } = evidence;
      return { type, vote, threshold, majority };
    }
    case "INVALID_SIGNATURE": {
      const { from, data, seqno, topic, signature } = evidence.envelope;
      return { type: evidence.type, envelope: { from, data, seqno, topic, signature } };
    }
    case "SILENT_FAILURE": {
      const { type, nodeId, openedAtMs, deadlineAtMs, voted } = evidence;
      return { type, nodeId, openedAtMs, deadlineAtMs, voted };
    }
    default:
      return assertNever(evidence);
  }
}
