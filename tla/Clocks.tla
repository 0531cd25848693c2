------------------------------- MODULE Clocks -------------------------------
(* In the trustees' log a clock ends once f + 1 proposers have reported it. *)
(*                                                                          *)
(* The model follows one settle window, and one vote against the majority.  *)
(* A deadline and a missing vote obey the same rule. Consensus.tla gives    *)
(* the blocks one order, so here a final block is one step.                 *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  Honest,
  Liars

VARIABLES
  isOver,    \* the window has passed in real time. No honest timer ends sooner
  holders,   \* honest trustees whose mempool has the vote
  timely,    \* those that had it when the window passed, and have not crashed since
  cleared,   \* honest trustees whose timer has ended, and whose poll is answered
  reported,  \* proposers whose newest block says that the clock has run out
  outcome    \* "open", "ordered" if the vote came first, or "claimed"

clockVars == <<isOver, holders, timely, cleared, reported, outcome>>

Trustees == Honest \cup Liars
N == Cardinality(Trustees)
F == (N - 1) \div 3
C == (N + F + 2) \div 2

Witnesses == IF Flawed("f-proposers-suffice") THEN F ELSE F + 1
Answers == IF Flawed("poll-too-small") THEN C - 2 ELSE C - 1

(* Before the window has passed, nothing depends on the order in which trustees hear the vote. *)
WindowPasses(hearers) ==
  /\ outcome = "open" /\ ~isOver
  /\ isOver' = TRUE
  /\ holders' = hearers
  /\ timely' = hearers
  /\ UNCHANGED <<cleared, reported, outcome>>

(* A liar answers that it holds nothing. *)
Poll(n, peers) ==
  /\ outcome = "open" /\ isOver /\ n \notin cleared
  /\ n \notin peers /\ Cardinality(peers) = Answers
  /\ cleared' = cleared \cup {n}
  /\ holders' = IF peers \cap holders = {} THEN holders ELSE holders \cup {n}
  /\ UNCHANGED <<isOver, timely, reported, outcome>>

Crash(n) ==
  /\ outcome = "open" /\ n \in holders \cup cleared
  /\ holders' = holders \ {n}
  /\ timely' = timely \ {n}
  /\ cleared' = cleared \ {n}
  /\ UNCHANGED <<isOver, reported, outcome>>

ReportsAfter(n, reports) == IF reports THEN reported \cup {n} ELSE reported \ {n}

(* A block's votes are executed before its marks. *)
OutcomeAfter(n, hasVote, reports) ==
  IF hasVote THEN "ordered"
  ELSE IF Cardinality(ReportsAfter(n, reports)) >= Witnesses THEN "claimed" ELSE "open"

(* A full block may leave the vote out. It must then report nothing new. *)
Reports(n, isFull) ==
  \/ n \in reported
  \/ n \in cleared /\ (~isFull \/ n \notin holders \/ Flawed("full-block-reports"))

HonestBlock(n, isFull) ==
  /\ outcome = "open" /\ (n \in holders \/ n \in cleared \ reported)
  /\ reported' = ReportsAfter(n, Reports(n, isFull))
  /\ outcome' = OutcomeAfter(n, n \in holders /\ ~isFull, Reports(n, isFull))
  /\ UNCHANGED <<isOver, holders, timely, cleared>>

(* A liar reports at any time, and takes its report back. *)
LyingBlock(n) ==
  /\ outcome = "open"
  /\ reported' = ReportsAfter(n, n \notin reported)
  /\ outcome' = OutcomeAfter(n, FALSE, n \notin reported)
  /\ UNCHANGED <<isOver, holders, timely, cleared>>

ClocksInit ==
  /\ isOver = FALSE
  /\ holders = {}
  /\ timely = {}
  /\ cleared = {}
  /\ reported = {}
  /\ outcome = "open"

ClocksDone == outcome # "open" /\ UNCHANGED clockVars

ClocksNext ==
  \/ \E hearers \in SUBSET Honest : WindowPasses(hearers)
  \/ \E n \in Honest, peers \in SUBSET Trustees : Poll(n, peers)
  \/ \E n \in Honest : Crash(n)
  \/ \E n \in Honest, isFull \in BOOLEAN : HonestBlock(n, isFull)
  \/ \E n \in Liars : LyingBlock(n)
  \/ ClocksDone

ClocksSpec == ClocksInit /\ [][ClocksNext]_clockVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

NoEarlyClaim == outcome = "claimed" => isOver

HeardDissentPrecedesClaim == outcome = "claimed" => Cardinality(timely) <= N - C

LiarsCannotHoldClock == Honest \subseteq reported => outcome # "open"

=============================================================================
