import type { SenderLease } from "@quorate/core/ports";
import {
  BatchCertifier,
  type CertifierDependencies,
  type CertifierOptions,
  type SenderDependencies,
  type SenderOptions,
  SubmissionSender,
} from "@quorate/engine";
import { AbortReview, type AbortReviewDependencies } from "./claims/abort-review.ts";
import { ExpiredClaims, type ExpiredClaimsDependencies } from "./claims/expired-claims.ts";
import {
  type ClaimsDependencies,
  type ClaimsOptions,
  SubmissionClaims,
} from "./claims/submission-claims.ts";
import { LostDeliveries } from "./lost-deliveries.ts";

/** How often an idle submitter checks that its highest final block is still on the chain, in ms. */
const IDLE_CHECK_MS = 60_000;

export interface WiringOptions {
  readonly claims: ClaimsOptions;
  readonly certifier: CertifierOptions;
  readonly sender: SenderOptions;
}

/** The parts' external dependencies, without the callbacks that connect them to each other. */
type Dependencies = Omit<ClaimsDependencies, "lease" | "certifier" | "onQueued"> &
  Omit<AbortReviewDependencies, "lease" | "onAborted"> &
  Omit<CertifierDependencies, "onAsking" | "onSigned" | "onCertified" | "onRecorded"> &
  Omit<SenderDependencies, "onSent" | "onPaused" | "onUncertified" | "onUnrecorded"> &
  ExpiredClaimsDependencies;

export type SubmitterParts = ReturnType<typeof wireSubmitter>;

/**
 * Connects the parts that carry a decided value to the chain. `SubmitterDelivery` runs them while it leads.
 *
 *     threshold → claims ─┐
 *                         ├→ certifier → sender → chain
 *     abort     → aborts ─┘
 *
 * `claims` and `aborts` verify the outcomes in etcd and store them in PostgreSQL. `certifier`
 * collects t trustees' signatures. `sender` takes a nonce, sends, and follows the transaction until
 * it is final. `expired` aborts the decided results whose charter has expired. `lost` reopens
 * the deliveries that the chain has lost.
 */
export function wireSubmitter(lease: SenderLease, options: WiringOptions, deps: Dependencies) {
  const aborts = new AbortReview({ ...deps, lease, onAborted: () => certifier.wake() });
  const certifier: BatchCertifier = new BatchCertifier(lease, options.certifier, {
    ...deps,
    onAsking: (call) => sender.noteAsking(call),
    onSigned: (delivery, call) => sender.noteSigned(delivery, call),
    onCertified: () => sender.resume(),
    onRecorded: (txIds) => sender.noteRecorded(txIds),
  });
  const claims = new SubmissionClaims(options.claims, {
    ...deps,
    lease,
    certifier,
    onQueued: (txIds) => {
      sender.noteQueued(txIds);
      certifier.wake();
    },
  });
  const lost = new LostDeliveries(lease, deps);
  const sending = { ...options.sender, idleCheckMs: IDLE_CHECK_MS };
  const sender = new SubmissionSender(lease, sending, {
    ...deps,
    reopenLost: (reason, call) => lost.reopen(reason, call),
    onSent: () => certifier.noteSent(),
    onPaused: () => certifier.notePaused(),
    onUncertified: () => certifier.wake(),
    onUnrecorded: (waiting, final) => expired.noteUnrecorded(waiting, final),
  });
  const expired = new ExpiredClaims(deps);
  return { claims, aborts, certifier, sender, expired, lost };
}
