------------------------------ MODULE Segments ------------------------------
(* A restart with loss drops the blocks above a height, and the log goes on *)
(* from there in a second segment. Snapshots of both branches are genuine,  *)
(* and their signatures name no segment.                                    *)
(*                                                                          *)
(* A place is a segment and a height. It stands for all blocks up to it.    *)
(* Any peer may serve any block or snapshot that exists, as a liar would.   *)
(*                                                                          *)
(* README.md names the function of the program behind every action.         *)
EXTENDS Basics, Integers

CONSTANTS
  Nodes,
  OldTip,   \* the height of the first segment's last final block
  NewTip    \* the height up to which the second segment grows

VARIABLES
  cut,      \* the last height that the restart keeps
  at,       \* at[n]: the place of n's state
  knows,    \* nodes that have found the restart in the contract
  mixed     \* nodes whose state has ids of both branches

segmentVars == <<cut, at, knows, mixed>>

Place(s, h) == [segment |-> s, height |-> h]
Empty == Place(1, 0)

(* Each of them has a final block, and may have a certified snapshot. *)
Places == {Place(1, h) : h \in 1..OldTip} \cup {Place(2, h) : h \in (cut + 1)..NewTip}

IsDropped(p) == p.segment = 1 /\ p.height > cut

Move(n, p) ==
  /\ at' = [at EXCEPT ![n] = p]
  /\ UNCHANGED <<cut, knows>>

-----------------------------------------------------------------------------
FindRestart(n) ==
  /\ n \notin knows
  /\ knows' = knows \cup {n}
  /\ UNCHANGED <<cut, at, mixed>>

(* The second segment's first block is signed in the domain of the restart's charter. *)
MayFollow(n, p) ==
  IF p.segment = 1
  THEN at[n].segment = 1 /\ (p.height <= cut \/ n \notin knows \/ Flawed("segment-end-ignored"))
  ELSE at[n].segment = 2 \/ (at[n].height = cut /\ n \in knows)

FetchBlock(n, p) ==
  /\ p.height = at[n].height + 1
  /\ MayFollow(n, p)
  /\ Move(n, p)
  /\ UNCHANGED mixed

(* A snapshot's head holds its charters, the restart among them. *)
IsOnThisBranch(n, p) ==
  /\ at[n].segment <= p.segment \/ Flawed("own-charters-ignored")
  /\ ~(IsDropped(p) /\ n \in knows) \/ Flawed("dropped-snapshot-believed")

(* The snapshot's own charters tell, for the node may not know of the restart. *)
BuildsOnState(n, p) ==
  \/ ~(p.segment = 2 /\ IsDropped(at[n]))
  \/ Flawed("only-contract-tells") /\ n \notin knows

(* It keeps the ids that the snapshot does not name. *)
InstallSnapshot(n, p) ==
  /\ p.height > at[n].height
  /\ IsOnThisBranch(n, p)
  /\ BuildsOnState(n, p)
  /\ Move(n, p)
  /\ mixed' = IF at[n].segment # p.segment /\ (IsDropped(at[n]) \/ IsDropped(p))
              THEN mixed \cup {n} ELSE mixed

(* A node on the dropped branch tells its operator to do so. *)
MoveBlocksAside(n) ==
  /\ IsDropped(at[n]) /\ n \in knows
  /\ Move(n, Empty)
  /\ UNCHANGED mixed

-----------------------------------------------------------------------------
(* The nodes may be anywhere in the first segment: one that was left out is past the cut. *)
SegmentsInit ==
  /\ cut \in 0..(OldTip - 1)
  /\ at \in [Nodes -> {Place(1, h) : h \in 0..OldTip}]
  /\ knows = {}
  /\ mixed = {}

(* Any other state without a step is a node that can never catch up. *)
SegmentsDone == (\A n \in Nodes : at[n] = Place(2, NewTip)) /\ UNCHANGED segmentVars

SegmentsNext ==
  \/ \E n \in Nodes : FindRestart(n)
  \/ \E n \in Nodes, p \in Places : FetchBlock(n, p)
  \/ \E n \in Nodes, p \in Places : InstallSnapshot(n, p)
  \/ \E n \in Nodes : MoveBlocksAside(n)
  \/ SegmentsDone

SegmentsSpec == SegmentsInit /\ [][SegmentsNext]_segmentVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

SegmentTypes == \A n \in Nodes : at[n] \in Places \cup {Empty}

NoMixedState == mixed = {}

(* A node that knows of the restart takes nothing more of the dropped branch. *)
TakesNothingDropped == \A n \in knows : at'[n] = at[n] \/ at'[n].segment = 2 \/ at'[n].height <= cut
DroppedStaysDropped == [][TakesNothingDropped]_segmentVars
=============================================================================
