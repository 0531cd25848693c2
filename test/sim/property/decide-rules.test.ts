import { describe } from "vitest";
import { transcripts } from "./transcript.ts";

describe("[rule 1] the same trustee's votes", () =>
  transcripts(`
    the same vote twice counts once, in one input and in two
      0=1 0=1          → COLLECTING; DUPLICATE
      0=1              → COLLECTING; DUPLICATE; no write

    two values in one input are DOUBLE_VOTING, and a third adds no second violation
      0=1 0=2          → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 0 DOUBLE_VOTING PROOF
      0=3              → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; no write

    two values in two commits are DOUBLE_VOTING, and the first vote stands for ever
      0=1              → COLLECTING
      0=2              → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 0 DOUBLE_VOTING PROOF

    an equivocator is never MINORITY_VOTE too in the commit that convicts it [quarantine]
      4=2 0=1 1=1 2=1 3=1 4=3 → THRESHOLD_REACHED 1; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
      4=5              → THRESHOLD_REACHED 1; EQUIVOCATION; no write

    a minority voter that equivocates later is banned for the stronger reason
      4=2 0=1 1=1 2=1 3=1 → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE OPINION
      4=1              → ABORTED_BYZANTINE MINORITY_VOTE; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
  `));

describe("[rule 2] a vote against the majority", () =>
  transcripts(`
    is MINORITY_VOTE when it came last
      0=1 1=1 2=1 3=1  → THRESHOLD_REACHED 1
      4=2              → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE OPINION

    is MINORITY_VOTE when it came first
      4=2              → COLLECTING
      0=1 1=1 2=1      → COLLECTING
      3=1              → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE OPINION

    is no violation while no value has t votes [3 of 5]
      0=1 1=1 2=2      → COLLECTING

    convicts all dissenters, whatever they voted [4 of 7]
      4=2 5=3 0=1 1=1 2=1 3=1 → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE OPINION; 5 MINORITY_VOTE OPINION
      6=2              → ABORTED_BYZANTINE MINORITY_VOTE; 6 MINORITY_VOTE OPINION

    convicts no dissenter where t is at most half of N [2 of 4]
      0=1 1=1 2=2      → ABORTED_BYZANTINE MINORITY_VOTE
  `));

describe("[rule 3] t identical votes and no dissent", () =>
  transcripts(`
    reach the threshold with the t-th vote, and are unanimous with the last
      0=7              → COLLECTING
      1=7              → COLLECTING
      2=7              → COLLECTING
      3=7              → THRESHOLD_REACHED 7
      4=7              → THRESHOLD_REACHED 7 by all

    are not unanimous with an equivocator among them [3 of 5, quarantine]
      0=1 1=1 2=1 3=1 4=1 → THRESHOLD_REACHED 1 by all
      4=2              → THRESHOLD_REACHED 1; EQUIVOCATION; 4 DOUBLE_VOTING PROOF

    can be a single trustee's word [1 of 1]
      0=9              → THRESHOLD_REACHED 9 by all
  `));

describe("[rule 4] when no value can reach t any more", () =>
  transcripts(`
    aborts as SPLIT_VOTE and bans no trustee: there is no majority
      0=1 1=1          → COLLECTING
      2=2              → COLLECTING
      3=2              → ABORTED_BYZANTINE SPLIT_VOTE

    aborts as SPLIT_VOTE when two values reach a t of at most N/2 [2 of 4]
      0=1 1=1 2=2 3=2  → ABORTED_BYZANTINE SPLIT_VOTE

    aborts as SPLIT_VOTE when two values reach a t of at most N/2 [2 of 4, quarantine]
      0=1 1=1 2=2 3=2  → ABORTED_BYZANTINE SPLIT_VOTE

    aborts as QUORUM_UNREACHABLE when bans leave too few voters
      @a 3=1 3=2       → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 3 DOUBLE_VOTING PROOF
      @b 4=1 4=2       → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
      0=1              → COLLECTING
      1=1              → ABORTED_BYZANTINE QUORUM_UNREACHABLE

    aborts as QUORUM_UNREACHABLE when equivocators leave too few [quarantine]
      0=1 1=1 3=1 3=2  → COLLECTING; EQUIVOCATION; 3 DOUBLE_VOTING PROOF
      4=1 4=2          → ABORTED_BYZANTINE QUORUM_UNREACHABLE; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
  `));

describe("[rule 5] at the deadline", () =>
  transcripts(`
    without t votes: aborts as SILENT_FAILURE and records the absent, once its clock runs [3 of 5]
      0=1 1=1          → COLLECTING
      deadline         → COLLECTING; no write
      2=2              → COLLECTING
      deadline         → ABORTED_BYZANTINE SILENT_FAILURE; 3 SILENT_FAILURE; 4 SILENT_FAILURE; absent 3 4

    with t votes: records the absent once, and the transaction goes on
      0=1 1=1 2=1 3=1  → THRESHOLD_REACHED 1
      deadline         → THRESHOLD_REACHED 1; 4 SILENT_FAILURE; absent 4
      deadline         → THRESHOLD_REACHED 1; no write
      claim            → SUBMITTED 1

    writes nothing of an unknown transaction, nor when the last vote was recorded first
      deadline         → -; no write
      0=1 1=1 2=1 3=1 4=1 → THRESHOLD_REACHED 1 by all
      deadline         → THRESHOLD_REACHED 1 by all; no write

    takes votes that come in the same commit into account
      0=1 1=1 2=1      → COLLECTING
      3=1 deadline     → THRESHOLD_REACHED 1; 4 SILENT_FAILURE; absent 4

    blames no trustee when more than N−t are missing at once: an outage
      0=1 1=1 2=1      → COLLECTING
      deadline         → ABORTED_BYZANTINE SILENT_FAILURE; absent 3 4

    judges no trustee for a transaction that was aborted before
      0=1 0=2          → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 0 DOUBLE_VOTING PROOF
      deadline         → ABORTED_BYZANTINE DOUBLE_VOTING; no write

    does not expect trustees that are banned [3 of 5]
      @a 4=1 4=2       → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
      0=1 1=1 2=1      → THRESHOLD_REACHED 1
      deadline         → THRESHOLD_REACHED 1; 3 SILENT_FAILURE; absent 3
  `));

describe("[rule 6] votes that may not count", () =>
  transcripts(`
    of a trustee banned for something else are refused, open nothing, and stop nothing
      @a 4=1 4=2       → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
      4=9              → -; BANNED; no write
      4=9 0=1          → COLLECTING; BANNED

    of a trustee under an OPINION ban still prove its equivocation, and make the ban a PROOF
      4=1              → COLLECTING
      @a 0=1 1=1 2=1 3=1 4=2 → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE OPINION
      4=2              → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF

    never weaken a PROOF ban: later dissent is recorded without another ban
      4=2              → COLLECTING
      @a 4=1 4=2       → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF
      0=1 1=1 2=1 3=1  → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE
  `));

describe("[R6] quarantine-and-continue", () =>
  transcripts(`
    sets a dissenter aside and goes on with t identical votes [quarantine]
      4=2 0=1 1=1 2=1 3=1 → THRESHOLD_REACHED 1; 4 MINORITY_VOTE OPINION
      claim            → SUBMITTED 1

    counts an equivocator's word for nothing, though it is in the counters [3 of 5, quarantine]
      0=1 0=2 1=1 2=1  → COLLECTING; EQUIVOCATION; 0 DOUBLE_VOTING PROOF
      3=1              → THRESHOLD_REACHED 1
  `));

const CLAIMED = `0=1 1=1 2=1 3=1 → THRESHOLD_REACHED 1
      claim            → SUBMITTED 1`;

describe("once the outcome is settled", () => {
  for (const status of ["SUBMITTED", "CONFIRMED"]) {
    const settled = status === "SUBMITTED" ? CLAIMED : `${CLAIMED}\nconfirm → CONFIRMED 1`;
    transcripts(`
    late dissent in ${status} only convicts
      ${settled}
      4=2              → ${status} 1; 4 MINORITY_VOTE OPINION

    a late double vote in ${status} only convicts
      ${settled}
      0=2              → ${status} 1; EQUIVOCATION; 0 DOUBLE_VOTING PROOF
      # One of the t has gone, so the remaining three prove no majority against trustee 4.
      4=2              → ${status} 1
    `);
  }
  transcripts(`
    late votes for the value are recorded, and it is confirmed once
      ${CLAIMED}
      4=1              → SUBMITTED 1 by all
      confirm          → CONFIRMED 1 by all
      confirm          → CONFIRMED 1 by all; no write

    the deadline of a submitted transaction still judges silence
      ${CLAIMED}
      deadline         → SUBMITTED 1; 4 SILENT_FAILURE; absent 4

    late votes after an abort are recorded and judged, and the abort's reason stays
      0=1 0=2          → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 0 DOUBLE_VOTING PROOF
      1=1 2=1 3=1 4=1  → ABORTED_BYZANTINE DOUBLE_VOTING
      4=2              → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF

    late dissent after an abort is convicted when a majority forms [3 of 5]
      0=1 0=2 1=1 2=1 4=2 → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 0 DOUBLE_VOTING PROOF
      3=1              → ABORTED_BYZANTINE DOUBLE_VOTING; 4 MINORITY_VOTE OPINION
  `);
});
