------------------------------- MODULE Clocks -------------------------------
(* In the trustees' log a clock ends once enough trustees have reported it. *)
(*                                                                          *)
(* The model follows one settle window, and one vote against the majority.  *)
(* A deadline and a missing vote obey the same rule. Consensus.tla gives    *)
(* the blocks one order, so here a final block is one step.                 *)
(*                                                                          *)
(* Under rules version 3 trustees sign their reports, and any leader may    *)
(* include any of them. Before, a proposer reports in its own block, after  *)
(* it has polled a quorum for their votes.                                  *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  Honest,
  Liars,
  Banned,       \* honest trustees that are banned, and so receive no gossip
  RulesVersion

VARIABLES
  isOver,    \* the window has passed in real time. No honest timer ends sooner
  holders,   \* honest trustees whose mempool has the vote
  timely,    \* those that had it when the window passed, and have not crashed since
  cleared,   \* version 3: honest trustees that have signed a report
             \* before: those whose timer has ended, and whose poll is answered
  reported,  \* trustees whose report is in the log
  outcome    \* "open", "ordered" if the vote came first, or "claimed"

clockVars == <<isOver, holders, timely, cleared, reported, outcome>>

Trustees == Honest \cup Liars
N == Cardinality(Trustees)
F == (N - 1) \div 3
C == (N + F + 2) \div 2

IsSigned == RulesVersion >= 3
Witnesses == IF Flawed("f-proposers-suffice") THEN F ELSE F + 1
Answers == IF Flawed("poll-too-small") THEN C - 2 ELSE C - 1
Signers == IF Flawed("too-few-signers") THEN C - 1 ELSE IF Flawed("all-must-sign") THEN N ELSE C

(* Before the window has passed, nothing depends on the order in which trustees hear the vote. *)
WindowPasses(hearers) ==
  /\ outcome = "open" /\ ~isOver
  /\ isOver' = TRUE
  /\ holders' = hearers
  /\ timely' = hearers
  /\ UNCHANGED <<cleared, reported, outcome>>

(* A signed report outlasts a crash. *)
Crash(n) ==
  /\ outcome = "open" /\ n \in holders \cup (IF IsSigned THEN {} ELSE cleared)
  /\ holders' = holders \ {n}
  /\ timely' = timely \ {n}
  /\ cleared' = IF IsSigned THEN cleared ELSE cleared \ {n}
  /\ UNCHANGED <<isOver, reported, outcome>>

Ends(reporters) ==
  /\ Cardinality(reporters \ (IF Flawed("banned-witnesses") THEN {} ELSE Banned)) >= Witnesses
  /\ IsSigned => Cardinality(reporters) >= Signers

(* A block's votes are executed before its reports. *)
Execute(hasVote, reporters) ==
  /\ outcome = "open"
  /\ reported' = reporters
  /\ outcome' = IF hasVote THEN "ordered" ELSE IF Ends(reporters) THEN "claimed" ELSE "open"
  /\ UNCHANGED <<isOver, holders, timely, cleared>>

-----------------------------------------------------------------------------
(* RULES VERSION 3                                                          *)

(* A trustee that holds the vote signs only once the vote is in a final block. *)
SignReport(n) ==
  /\ outcome = "open" /\ n \notin cleared
  /\ isOver \/ Cardinality(reported \ Banned) >= Witnesses
  /\ n \notin holders \/ Flawed("holder-signs")
  /\ cleared' = cleared \cup {n}
  /\ UNCHANGED <<isOver, holders, timely, reported, outcome>>

(* Honest trustees have signed reports in a branch that a restart has dropped, or under another  *)
(* charter. Those name another segment or charter.                                              *)
Available == IF Flawed("reports-replayed") THEN Trustees ELSE cleared \cup Liars

(* Any leader may lie, and leave out the vote and any report. *)
SignedBlock(hasVote, reports) ==
  /\ hasVote => holders # {}
  /\ hasVote \/ reports # {}
  /\ Execute(hasVote, reported \cup reports)

SignedSteps ==
  \/ \E n \in Honest : SignReport(n)
  \/ \E hasVote \in BOOLEAN, reports \in SUBSET (Available \ reported) : SignedBlock(hasVote, reports)

-----------------------------------------------------------------------------
(* RULES VERSIONS 1 AND 2                                                   *)

(* A liar answers that it holds nothing. *)
Poll(n, peers) ==
  /\ outcome = "open" /\ isOver /\ n \notin cleared
  /\ n \notin peers /\ Cardinality(peers) = Answers
  /\ cleared' = cleared \cup {n}
  /\ holders' = IF peers \cap holders = {} THEN holders ELSE holders \cup {n}
  /\ UNCHANGED <<isOver, timely, reported, outcome>>

ReportsAfter(n, reports) == IF reports THEN reported \cup {n} ELSE reported \ {n}

(* A full block may leave the vote out. It must then report nothing new. *)
Reports(n, isFull) ==
  \/ n \in reported
  \/ n \in cleared /\ (~isFull \/ n \notin holders \/ Flawed("full-block-reports"))

HonestBlock(n, isFull) ==
  /\ n \in holders \/ n \in cleared \ reported
  /\ Execute(n \in holders /\ ~isFull, ReportsAfter(n, Reports(n, isFull)))

(* A liar reports at any time, and takes its report back. *)
LyingBlock(n) ==
  /\ n \in Liars
  /\ Execute(FALSE, ReportsAfter(n, n \notin reported))

ProposerSteps ==
  \/ \E n \in Honest, peers \in SUBSET Trustees : Poll(n, peers)
  \/ \E n \in Honest, isFull \in BOOLEAN : HonestBlock(n, isFull)
  \/ \E n \in Trustees : LyingBlock(n)

-----------------------------------------------------------------------------
ClocksInit ==
  /\ isOver = FALSE
  /\ holders = {}
  /\ timely = {}
  /\ cleared = {}
  /\ reported = {}
  /\ outcome = "open"

ClocksDone == outcome # "open" /\ UNCHANGED clockVars

ClocksNext ==
  \/ \E hearers \in SUBSET (Honest \ Banned) : WindowPasses(hearers)
  \/ \E n \in Honest : Crash(n)
  \/ IsSigned /\ SignedSteps
  \/ ~IsSigned /\ ProposerSteps
  \/ ClocksDone

ClocksSpec == ClocksInit /\ [][ClocksNext]_clockVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

NoEarlyClaim == outcome = "claimed" => isOver

HeardDissentPrecedesClaim == outcome = "claimed" => Cardinality(timely) <= N - C

(* With bans, fewer than N - c + 1 honest trustees may be left to hear a vote. *)
CommonDissentPrecedesClaim == outcome = "claimed" => timely # Honest \ Banned

LiarsCannotHoldClock ==
  Honest \subseteq reported /\ Cardinality(Honest \ Banned) > F => outcome # "open"

=============================================================================
