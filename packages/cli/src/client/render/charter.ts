import {
  abortsBindPrevious,
  type Charter,
  faultBounds,
  quorumOf,
  signaturesNeeded,
  valueBitsOf,
} from "@quorate/core";

/** A charter's summary for `--json` output. */
export function charterSummary(charter: Charter): object {
  const { clusterId, epoch, fingerprint, threshold, trustees, rules } = charter;
  return {
    clusterId,
    epoch,
    fingerprint,
    threshold,
    totalNodes: trustees.length,
    quorum: quorumOf(charter),
    faultBounds: faultBounds(trustees.length, threshold),
    rules,
    valueBits: valueBitsOf(charter),
    ...(charter.restart && { restart: charter.restart }),
    ...(charter.precharter && { precharter: charter.precharter }),
    trustees: trustees.map(({ nodeId, peerId, evmAddress }) => ({ nodeId, peerId, evmAddress })),
  };
}

interface Warning {
  readonly loud: boolean;
  readonly text: string;
}

/** Warnings about a change of charter. A warning is `loud` if money is at risk. */
export function warningsOf(charter: Charter, before: Charter): readonly Warning[] {
  return [...abortWarnings(before, charter), ...finalityWarnings(before, charter)];
}

/** A change of keys or of the threshold delays aborts. */
function finalityWarnings(before: Charter, next: Charter): readonly Warning[] {
  if (abortsBindPrevious(next, before)) return [];
  const text = `for a day after this change no new abort becomes final, because charter ${before.epoch} can still record results. Clients must wait that long before they retry an aborted id`;
  return [{ loud: false, text }];
}

/**
 * Warns if the next charter could pay an id that was aborted. An abort is final because too few
 * trustees are left to sign a result. New trustees do not know of the abort, so together with those
 * who did not sign it they may reach the threshold.
 */
function abortWarnings(before: Charter, { threshold, signers }: Charter): readonly Warning[] {
  const stayed = signers.filter((signer) => before.signers.includes(signer)).length;
  const unsigned = before.trustees.length - signaturesNeeded("aborts", before);
  const free = Math.min(unsigned, stayed) + signers.length - stayed;
  if (threshold > free) return [];
  // A threshold that needs every trustee would be refused.
  const advice = free + 1 < signers.length ? `; ${free + 1} or more prevents that` : "";
  const text = `an id that was aborted under charter ${before.epoch} could still be paid by new trustees and those who did not sign the abort (up to ${free} together): a threshold of ${threshold} is enough for that${advice}`;
  return [{ loud: true, text }];
}

export function boundsText({ trustees, threshold }: Charter): string {
  const { safety, liveness } = faultBounds(trustees.length, threshold);
  return `safety ${safety} (Byzantine trustees), liveness ${liveness} (offline trustees)`;
}

export const sizeOf = ({ threshold, trustees }: Charter) => `${threshold} of ${trustees.length}`;
