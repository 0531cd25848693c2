----------------------------- MODULE Retirement -----------------------------
(* A confirmed result leaves etcd, and its id must still be used only once. *)
(*                                                                          *)
(* The model follows one id. It begins when the contract has recorded the   *)
(* value Paid, and no node has indexed that yet. Every trustee is honest,   *)
(* but after the retirement its client may ask for any value.               *)
(*                                                                          *)
(* README.md names the function of the program behind every action.         *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  Voters,     \* trustees that voted for Paid
  Late,       \* trustees that have not voted
  Newcomers,  \* trustees that join after the retirement, with an empty disk
  Forgetful,  \* trustees that may lose their disk
  Threshold,  \* t
  Paid,       \* the value in the contract
  Other,      \* another value
  Faults      \* which of "outage", "omission", "restore", "lie", "hiding" and "syncing" happen

VARIABLES
  signed,     \* signed[n]: the values that n has ever signed
  gaps,       \* trustees whose vote journal was lost
  index,      \* index[n]: see IndexStates
  doubts,     \* nodes that saw the result leave etcd while their index lacked it
  tally,      \* etcd: "claimed" with its votes, "gone", or "open" without a claim
  mark,       \* etcd says that results up to the id's block may have left
  isRetired,  \* the collector has removed the id at least once
  reachable,  \* the chain's endpoints answer
  followed,   \* nodes that saw the claim while their index was sure to lack the id
  decided     \* decisions that honest processes wrote after the retirement

retirementVars == <<signed, gaps, index, doubts, tally, mark, isRetired, reachable, followed, decided>>

Trustees == Voters \cup Late \cup Newcomers
Values == {Paid, Other}

(* "empty": not complete. "old": complete up to a final head before the id's block. *)
(* "expired": old, and the node has started on a restored etcd since.                *)
(* "holds": it has the id. "hole": past the id's block, and without the id.          *)
Behind == {"empty", "old", "expired"}
IndexStates == Behind \cup {"holds", "hole"}

VotersOf(v) == {n \in Trustees : v \in signed[n]}

MustAsk(n, isSigning) ==
  \/ index[n] = "empty" /\ ~Flawed("empty-index-trusted")
  \/ index[n] = "old" /\ (mark \/ ~Flawed("mark-believed"))
  \/ index[n] = "expired"
  \/ n \in doubts /\ ~Flawed("removal-unheeded")
  \/ isSigning /\ n \in gaps /\ ~Flawed("gaps-not-asked")

(* Without an answer. The mark can only take trust away from an index. *)
MayUseIndex(n, isSigning) ==
  \/ /\ ~mark /\ ~Flawed("outage-stops-votes")
     /\ ~isSigning \/ index[n] \in {"old", "hole"} \/ Flawed("missing-mark-believed")
  \/ index[n] = "hole" /\ n \notin doubts
  \/ index[n] = "old" /\ Flawed("mark-ignored")

(* Endpoints that are syncing call the id free. A head before the mark gives them away. *)
TakesOldHead == "syncing" \in Faults /\ (~mark \/ Flawed("old-head-believed"))

Lookup(n, isSigning) ==
  IF index[n] = "holds" THEN (IF Flawed("index-removed") THEN "free" ELSE "spent")
  ELSE IF ~MustAsk(n, isSigning) THEN "free"
  ELSE IF reachable THEN "spent"
  ELSE IF TakesOldHead THEN "free"
  ELSE IF MayUseIndex(n, isSigning) THEN "free"
  ELSE "unknown"

-----------------------------------------------------------------------------
ReadEvents(n) ==
  /\ reachable
  /\ index[n] \in Behind
  /\ index' = [index EXCEPT ![n] = "holds"]
  /\ UNCHANGED <<signed, gaps, doubts, tally, mark, isRetired, reachable, decided, followed>>

(* One endpoint alone can't omit the event. All of a node's endpoints can, and the node *)
(* survives that if it then sees the result leave, or asks because of its journal.      *)
OmitEvent(n) ==
  /\ "omission" \in Faults
  /\ reachable
  /\ index[n] \in Behind
  /\ \/ ~isRetired /\ n \notin Newcomers
     \/ n \in gaps /\ "outage" \notin Faults
     \/ Flawed("one-endpoint-believed")
  /\ index' = [index EXCEPT ![n] = "hole"]
  /\ UNCHANGED <<signed, gaps, doubts, tally, mark, isRetired, reachable, decided, followed>>

RaiseMark ==
  /\ ~mark
  /\ mark' = TRUE
  /\ UNCHANGED <<signed, gaps, index, doubts, tally, isRetired, reachable, decided, followed>>

(* Also the sweep of an id that was opened again. *)
Retire ==
  /\ tally # "gone"
  /\ mark \/ Flawed("removed-before-mark")
  /\ tally' = "gone"
  /\ isRetired' = TRUE
  /\ doubts' = IF isRetired THEN doubts ELSE {n \in Trustees : index[n] = "hole"}
  /\ followed' = IF Flawed("followed-after-removal") THEN followed ELSE {}
  /\ UNCHANGED <<signed, gaps, index, mark, reachable, decided>>

(* A claim that shows again proves nothing, unless a current index lacks the id. *)
FollowClaim(n) ==
  /\ isRetired /\ tally = "claimed"
  /\ (index[n] = "hole" /\ n \notin doubts) \/ Flawed("any-claim-followed")
  /\ followed' = followed \cup {n}
  /\ UNCHANGED <<signed, gaps, index, doubts, tally, mark, isRetired, reachable, decided>>

(* A spent id still takes a vote for its own value, unless etcd shows that it has left. *)
(* Any other vote needs a claim that the node has followed.                             *)
TakesLateVote(n, v) ==
  /\ tally = "claimed" \/ ~mark
  /\ (v = Paid /\ n \notin gaps) \/ n \in followed \/ Flawed("claim-believed")

Sign(n, v) ==
  /\ isRetired
  /\ v \notin signed[n]
  /\ signed[n] = {} \/ n \in gaps
  /\ Lookup(n, TRUE) = "free" \/ (Lookup(n, TRUE) = "spent" /\ TakesLateVote(n, v))
  /\ signed' = [signed EXCEPT ![n] = @ \cup {v}]
  /\ UNCHANGED <<gaps, index, doubts, tally, mark, isRetired, reachable, decided, followed>>

(* Old votes are enough to start the clock of an id that is open again. *)
Abort(n) ==
  /\ tally = "open"
  /\ Lookup(n, FALSE) = "free" \/ Flawed("reopened-id-judged")
  /\ decided' = decided \cup {"abort"}
  /\ UNCHANGED <<signed, gaps, index, doubts, tally, mark, isRetired, reachable, followed>>

(* The submitter's database knows that the id was purged. *)
ClaimAgain ==
  /\ tally = "open"
  /\ ~isRetired \/ Flawed("reopened-id-claimed")
  /\ decided' = decided \cup {"submit"}
  /\ UNCHANGED <<signed, gaps, index, doubts, tally, mark, isRetired, reachable, followed>>

LoseDisk(n) ==
  /\ n \notin gaps
  /\ gaps' = gaps \cup {n}
  /\ index' = [index EXCEPT ![n] = "empty"]
  /\ doubts' = doubts \ {n}
  /\ UNCHANGED <<signed, tally, mark, isRetired, reachable, decided, followed>>

(* A snapshot from before the id, from while it was open, or from after its claim. *)
Restore(shown) ==
  /\ "restore" \in Faults
  /\ isRetired
  /\ tally' = shown
  /\ mark' = FALSE
  /\ index' = [n \in Trustees |->
                 IF index[n] = "old" /\ ~Flawed("restore-unheeded") THEN "expired" ELSE index[n]]
  /\ UNCHANGED <<signed, gaps, doubts, isRetired, reachable, decided, followed>>

Lie(shown, marked) ==
  /\ "lie" \in Faults
  /\ isRetired
  /\ tally' = shown
  /\ mark' = marked
  /\ UNCHANGED <<signed, gaps, index, doubts, isRetired, reachable, decided, followed>>

(* Each node has read the mark by then, and an index that lay before it has expired. *)
HideMark ==
  /\ "hiding" \in Faults
  /\ mark
  /\ mark' = FALSE
  /\ index' = [n \in Trustees |->
                 IF index[n] = "old" /\ ~Flawed("mark-forgotten") THEN "expired" ELSE index[n]]
  /\ UNCHANGED <<signed, gaps, doubts, tally, isRetired, reachable, decided, followed>>

ToggleOutage ==
  /\ "outage" \in Faults
  /\ reachable' = ~reachable
  /\ UNCHANGED <<signed, gaps, index, doubts, tally, mark, isRetired, decided, followed>>

-----------------------------------------------------------------------------
RetirementInit ==
  /\ signed = [n \in Trustees |-> IF n \in Voters THEN {Paid} ELSE {}]
  /\ gaps = {}
  /\ index = [n \in Trustees |-> IF n \in Newcomers THEN "empty" ELSE "old"]
  /\ doubts = {}
  /\ tally = "claimed"
  /\ mark = FALSE
  /\ isRetired = FALSE
  /\ reachable = TRUE
  /\ followed = Late
  /\ decided = {}

RetirementDone == tally = "gone" /\ UNCHANGED retirementVars

(* A voter that keeps its disk signs nothing new, so its index is left out. *)
Acting == Late \cup Newcomers \cup Forgetful

RetirementNext ==
  \/ \E n \in Acting : ReadEvents(n)
  \/ \E n \in Acting : OmitEvent(n)
  \/ RaiseMark
  \/ Retire
  \/ \E n \in Acting : FollowClaim(n)
  \/ \E n \in Acting, v \in Values : Sign(n, v)
  \/ \E n \in Acting : Abort(n)
  \/ ClaimAgain
  \/ \E n \in Forgetful : LoseDisk(n)
  \/ \E shown \in {"claimed", "gone", "open"} : Restore(shown)
  \/ \E shown \in {"claimed", "gone", "open"}, marked \in BOOLEAN : Lie(shown, marked)
  \/ HideMark
  \/ ToggleOutage
  \/ RetirementDone

RetirementSpec == RetirementInit /\ [][RetirementNext]_retirementVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

RetirementTypes ==
  /\ \A n \in Trustees : signed[n] \subseteq Values /\ index[n] \in IndexStates
  /\ gaps \subseteq Forgetful
  /\ tally \in {"claimed", "gone", "open"}

(* Signatures are evidence wherever they are stored, so this speaks of what is signed. *)
NoGroundsForBan ==
  \A n \in Trustees :
    /\ Cardinality(signed[n]) <= 1
    /\ ~(Other \in signed[n] /\ Cardinality(VotersOf(Paid) \ {n}) >= Threshold)

NoSecondOutcome == decided = {} /\ Cardinality(VotersOf(Other)) < Threshold

(* While nothing has left etcd that an index may lack, an outage stops no vote. *)
OutageStopsNoVote == \A n \in Trustees : index[n] = "old" /\ ~mark => Lookup(n, TRUE) # "unknown"
=============================================================================
