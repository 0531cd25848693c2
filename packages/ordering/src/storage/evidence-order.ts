import { assertNever, type Evidence } from "@quorate/core";
import type { Violation } from "../replicated/state.ts";

/** A snapshot sorts the keys of a violation, but `evidenceOf` reads evidence only in the order of its format. */
export function withEvidenceInOrder(violation: Violation): Violation {
  return { ...violation, evidence: inOrder(violation.evidence) };
}

/** The keys of a vote may have any order. */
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
