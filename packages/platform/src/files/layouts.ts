import {
  err,
  isRecord,
  markedVersion,
  newerCharterError,
  ok,
  precharterMessage,
  VIOLATION_TYPES,
  type ViolationType,
} from "@quorate/core";
import { asIs, each, hex, marked, type Normaliser, ordered, time } from "./normalise.ts";

// The key order of each signed file, and which of its values are hexadecimal or times.

export const CARD: Normaliser = marked("card", {
  nodeId: asIs,
  publicKey: hex,
  evmAddress: hex,
  address: asIs,
  nodeSignature: hex,
  evmSignature: hex,
});

export const CERTIFICATE: Normaliser = marked("certificate", {
  kind: asIs,
  charter: hex,
  items: asIs,
  signatures: each(hex),
});

/**
 * Returns an error message if a charter's format or rules come from a newer release, and otherwise
 * null.
 */
export function whyCharterIsNewer(json: unknown, subject: string): string | null {
  return newerCharterError(json, subject)?.message ?? null;
}

const DOCUMENT_FIELDS = {
  clusterId: asIs,
  chainId: asIs,
  trustees: each(ordered({ nodeId: asIs, publicKey: hex, evmAddress: hex })),
  rules: ordered({ version: asIs, policy: asIs, settleMs: asIs, deadlineMs: asIs }),
};

const OPTIONAL_FIELDS = {
  valueBits: asIs,
  precharter: ordered({ oldIdsSha256: hex, banned: asIs }),
  restart: ordered({ segment: asIs, height: asIs, hash: asIs }),
};

const charterDocument: Normaliser = (input, at) => {
  const present = Object.entries(OPTIONAL_FIELDS).filter(
    ([name]) => isRecord(input) && name in input,
  );
  return ordered({ ...DOCUMENT_FIELDS, ...Object.fromEntries(present) })(input, at);
};

const charterFields = marked("charter", {
  epoch: asIs,
  previous: hex,
  threshold: asIs,
  validUntil: asIs,
  document: charterDocument,
  signatures: each(hex),
});

/** The JSON layout of a charter file. Files with a proposed charter use it too. */
export const CHARTER: Normaliser = (input, at) => {
  // Detect cluster.json, which preceded charters, to give a specific error.
  if (isRecord(input) && "protocol" in input && "trustees" in input)
    return err(precharterMessage(at));
  const newer = whyCharterIsNewer(input, at);
  return newer === null ? charterFields(input, at) : err(newer);
};

const vote = ordered({
  value: asIs,
  timestamp: time,
  signature: asIs,
  peer_id: asIs,
  leaf: asIs,
  index: asIs,
  size: asIs,
  path: asIs,
});

const VIOLATIONS: Readonly<Record<ViolationType, Normaliser>> = {
  DOUBLE_VOTING: ordered({ type: asIs, first: vote, second: vote }),
  MINORITY_VOTE: ordered({ type: asIs, vote, threshold: asIs, majority: each(vote) }),
  INVALID_SIGNATURE: ordered({
    type: asIs,
    envelope: ordered({ from: asIs, data: asIs, seqno: asIs, topic: asIs, signature: asIs }),
  }),
  SILENT_FAILURE: ordered({
    type: asIs,
    nodeId: asIs,
    openedAtMs: asIs,
    deadlineAtMs: asIs,
    voted: asIs,
  }),
};

const violation: Normaliser = (input, at) => {
  const type = VIOLATION_TYPES.find((known) => isRecord(input) && input["type"] === known);
  return type === undefined ? ok(input) : VIOLATIONS[type](input, at);
};

const RECORD_AFTER_EPOCH = {
  excluded: asIs,
  openedAtMs: asIs,
  deadlineAtMs: asIs,
  value: asIs,
  unanimous: asIs,
  thresholdAtMs: asIs,
  reason: asIs,
  offenders: asIs,
  absent: asIs,
  chain: ordered({ txHash: hex, blockNumber: asIs }),
};

type Fields = Readonly<Record<string, Normaliser>>;

/**
 * The layout of an evidence file. Its two format versions differ only in the fields that are passed
 * as arguments.
 */
function evidenceFields(trustees: Fields, rulesInRecord: Fields): Fields {
  return {
    clusterId: asIs,
    id: asIs,
    accused: ordered({ nodeId: asIs, peerId: asIs, publicKey: hex }),
    type: asIs,
    grade: asIs,
    rule: asIs,
    detectedAt: time,
    ...trustees,
    evidence: violation,
    tally: ordered({
      revision: asIs,
      status: asIs,
      record: ordered({ epoch: asIs, ...rulesInRecord, ...RECORD_AFTER_EPOCH }),
      votes: each(ordered({ nodeId: asIs, vote })),
    }),
    finding: asIs,
    exportedBy: ordered({ nodeId: asIs, peerId: asIs, at: time }),
    signature: asIs,
  };
}

const evidence = marked("evidence", evidenceFields({ charters: each(CHARTER) }, {}));

const trusteeSet = ordered({
  epoch: asIs,
  threshold: asIs,
  trustees: each(ordered({ nodeId: asIs, peerId: asIs, publicKey: hex, evmAddress: hex })),
});

const precharterEvidence = ordered({
  format: asIs,
  ...evidenceFields({ trusteeSets: each(trusteeSet) }, { policy: asIs, profile: asIs }),
});

export const EVIDENCE: Normaliser = (input, at) =>
  markedVersion(input, "evidence") === 1 ? precharterEvidence(input, at) : evidence(input, at);
