import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Verdict } from "./check-instance.ts";
import { TLA_DIRECTORY } from "./source.ts";

/** The instances that must hold, from `tla/`. */
export const instanceFiles = (): string[] => globSync("*.cfg", { cwd: TLA_DIRECTORY }).sort();

/** What each planted defect breaks, by the name of its mutant. Anything else that broke would be another mistake. */
export const BREAKS: Readonly<Record<string, string>> = {
  "Certificates-etcd--newcomer-signs": "AbortedIsNeverPaid",
  "Certificates-etcd--one-charter-aborts": "AbortedIsNeverPaid",
  "Certificates-etcd--outcome-forgotten": "OneOutcome",
  "Certificates-etcd--status-believed": "ConfirmedIsRecorded",
  "Certificates-etcd--votes-not-verified": "EffectIsVoted",
  "Certificates-founder--old-charter-counts": "EffectIsVoted",
  "Certificates-half--abort-by-threshold": "AbortedIsNeverPaid",
  "Certificates-trustee--dissenter-refuses": "ClaimsArePaid",
  "Certificates-trustee--signed-before-claim": "EffectIsClaimed",
  "Charters-rivals--contract-suffices": "RulesAreApproved",
  "Charters-rivals--copy-not-mended": "EveryNodeFollows",
  "Charters-rivals--never-sideways": "EveryNodeFollows",
  "Charters-rivals--signatures-suffice": "OneCharter",
  "Charters-rivals--threshold-changes-rules": "RulesAreApproved",
  "Clocks-four--f-proposers-suffice": "NoEarlyClaim",
  "Clocks-four--full-block-reports": "HeardDissentPrecedesClaim",
  "Clocks-four--poll-too-small": "HeardDissentPrecedesClaim",
  "Clocks-signed--all-must-sign": "LiarsCannotHoldClock",
  "Clocks-signed--holder-signs": "HeardDissentPrecedesClaim",
  "Clocks-signed--reports-replayed": "NoEarlyClaim",
  "Clocks-signed--too-few-signers": "HeardDissentPrecedesClaim",
  "Clocks-signed--f-proposers-suffice": "NoEarlyClaim",
  "Clocks-banned--banned-witnesses": "CommonDissentPrecedesClaim",
  "Consensus-five-lockstep--quorum-2f-plus-1": "Agreement",
  "Consensus-four--filter-wiped": "OnePreparedBlock",
  "Consensus-four-lockstep--lock-forgotten": "Agreement",
  "Consensus-four-lockstep--mixed-rounds": "Agreement",
  "Handover-honest--stayer-looks-late": "NoForgedState",
  "Handover-liar--no-handover": "no deadlock",
  "Handover-liar--quorum-hands-over": "NoForgedState",
  "PreVotes-confirmations--confirmation-outlasts-value": "HoldsLast",
  "PreVotes-corrections--early-voter-convicted": "NoBan",
  "PreVotes-corrections--no-settle-window": "NoBan",
  "PreVotes-corrections--vote-not-announced": "NoBan",
  "PreVotes-crash--lost-vote-sent-at-once": "NoBan",
  "PreVotes-dissent--dissent-ends-readiness": "OneAttempt",
  "PreVotes-dissent--held-node-follows": "HoldsLast",
  "PreVotes-dissent--readiness-not-awaited": "OneAttempt",
  "PreVotes-faulty--banned-votes-count": "AttemptsCostPauses",
  "PreVotes-faulty--every-vote-spared": "ResultFollows",
  "PreVotes-five--announced-vote-spared": "no deadlock",
  "PreVotes-five--old-vote-never-sent": "no deadlock",
  "PreVotes-five--own-vote-ends-readiness": "no deadlock",
  "PreVotes-five--places-are-fixed": "no deadlock",
  "PreVotes-holds--absence-ends-hold": "HoldsLast",
  "PreVotes-holds--hold-not-stored": "HoldsLast",
  "PreVotes-restart--old-votes-count": "NoBan",
  "PreVotes-retry--only-first-attempt-spared": "NoBan",
  "Questions-four--abort-not-final": "OneResult",
  "Questions-four--one-more-faulty": "OneResult",
  "Questions-four--only-last-abort": "OneResult",
  "Questions-half--abort-needs-only-t": "OneResult",
  "Questions-newcomers--blockers-replaced": "OneResult",
  "Questions-newcomers--later-record-ignored": "OneResult",
  "Quorate-whole--confirmed-when-sent": "ConfirmedIsFinal",
  "Retirement-etcd--any-claim-followed": "NoGroundsForBan",
  "Retirement-etcd--claim-believed": "NoGroundsForBan",
  "Retirement-etcd--followed-after-removal": "NoGroundsForBan",
  "Retirement-etcd--mark-believed": "NoGroundsForBan",
  "Retirement-etcd--reopened-id-claimed": "NoSecondOutcome",
  "Retirement-etcd--reopened-id-judged": "NoSecondOutcome",
  "Retirement-hidden--mark-forgotten": "NoGroundsForBan",
  "Retirement-logs--empty-index-trusted": "NoGroundsForBan",
  "Retirement-logs--gaps-not-asked": "NoGroundsForBan",
  "Retirement-logs--index-removed": "NoGroundsForBan",
  "Retirement-logs--one-endpoint-believed": "NoGroundsForBan",
  "Retirement-logs--removal-unheeded": "NoGroundsForBan",
  "Retirement-outage--mark-ignored": "NoGroundsForBan",
  "Retirement-outage--outage-stops-votes": "OutageStopsNoVote",
  "Retirement-outage--removed-before-mark": "NoGroundsForBan",
  "Retirement-restore--missing-mark-believed": "NoGroundsForBan",
  "Retirement-restore--restore-unheeded": "NoGroundsForBan",
  "Retirement-syncing--old-head-believed": "NoGroundsForBan",
  "Segments-restart--dropped-snapshot-believed": "DroppedStaysDropped",
  "Segments-restart--only-contract-tells": "NoMixedState",
  "Segments-restart--own-charters-ignored": "NoMixedState",
  "Segments-restart--segment-end-ignored": "DroppedStaysDropped",
  "Submission-crash--final-at-inclusion": "FinalizedIsFinal",
  "Submission-crash--queued-before-claim": "NoSubmissionAfterAbort",
  "Submission-crash--resubmit-while-alive": "OneLiveNonce",
  "Submission-crash--send-before-commit": "OnlyCommittedBytesAreSent",
  "Submission-stranger--foreign-at-head": "NoDuplicateOnChain",
  "Submission-stranger--settled-reopened": "SlotsStay",
  "Submission-two--zombie-not-fenced": "EpochsAscend",
  "Voting-banned--refused-unheeded": "ByzantineDetection",
  "Voting-banned--threshold-left-standing": "no deadlock",
  "Voting-excluded--lone-double-vote-aborts": "LoneIdsWait",
  "Voting-forged--named-is-blamed": "NoBanWithoutEvidence",
  "Voting-forged--opinion-over-proof": "ProofStays",
  "Voting-forged--voter-ban-not-guarded": "BansAreLinearizable",
  "Voting-late--clock-from-first-vote": "LoneIdsWait",
  "Voting-late--settle-restarts": "EveryTransactionEnds",
  "Voting-quarantine--equivocator-counts": "ClaimsHaveQuorum",
  "Voting-quarantine--judged-once-only": "EveryTransactionEnds",
  "Voting-slow--guard-dropped": "CountsAreVotes",
  "Voting-strict--abort-after-claim": "DecisionsStay",
  "Voting-strict--count-before-store": "CountsAreVotes",
  "Voting-strict--dissent-first-missed": "MinorityIsCaught",
  "Voting-strict--settle-ignored": "ClaimsWait",
  "Voting-strict--vote-overwritten": "VotesStay",
  "Voting-undecided--given-up-too-soon": "Liveness",
};

const NO_DEFECT = "  Defects = {}\n";

/** The mutants, from `tla/broken`: instances with one planted defect. Throws when one differs from its instance in anything but the defect: then it would show nothing; and when it is not said what it breaks. */
export function mutants(directory: string = TLA_DIRECTORY) {
  return globSync("broken/*.cfg", { cwd: directory })
    .map((file) => file.replaceAll("\\", "/"))
    .sort()
    .map((file) => {
      const [stem, defect] = basename(file, ".cfg").split("--");
      const base = `${stem}.cfg`;
      const expected = readFileSync(join(directory, base), "utf8").replace(
        NO_DEFECT,
        `  Defects = {"${defect}"}\n`,
      );
      if (defect === undefined || expected !== readFileSync(join(directory, file), "utf8"))
        throw new Error(`${file} must be ${base} with the one defect that its name says`);
      const breaks = BREAKS[`${stem}--${defect}`];
      if (breaks === undefined)
        throw new Error(`BREAKS does not say which property ${file} breaks`);
      return { file, base, defect, breaks };
    });
}

/** What is wrong with a verdict, in words; null when all is well. @param breaks what a mutant must break */
export function problemOf(file: string, verdict: Verdict, breaks?: string): string | null {
  if (verdict.kind === "failed") return `${file} was not checked: ${verdict.message}`;
  if (verdict.kind === "holds") return breaks ? `${file}: the defect was not noticed` : null;
  if (breaks === undefined) return `${file}: ${verdict.property} does not hold`;
  const { property } = verdict;
  return property === breaks ? null : `${file} breaks ${property}, and should break ${breaks}`;
}
