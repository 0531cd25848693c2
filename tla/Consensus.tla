------------------------------ MODULE Consensus ------------------------------
(* One height of the log: which block becomes final (PBFT, as in QBFT).     *)
(*                                                                          *)
(* A trustee PREPAREs one valid proposal a round. It COMMITs that block     *)
(* when c trustees have PREPAREd it. It leaves a round with a CHANGE, which *)
(* names the last round that it has prepared. A block is final with c       *)
(* COMMITs of one round.                                                    *)
(*                                                                          *)
(* The state is what the honest trustees have signed. Every message of a    *)
(* liar is always there, and a liar may lead every round. README.md says    *)
(* why these abstractions are sound.                                        *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  Trustees,   \* numbers, so that they have an order
  Byzantine,  \* the liars
  Blocks,     \* valid blocks of this height
  MaxRound    \* the last round

VARIABLES
  signed,     \* signed[n]: the messages of an honest trustee; the set only grows
  round,      \* round[n]: its round
  accepted,   \* accepted[n]: the duplicate filter: it has PREPAREd a proposal of that round
  lock        \* lock[n]: the last round that it has prepared, 0 for none

consensusVars == <<signed, round, accepted, lock>>

Honest == Trustees \ Byzantine
Rounds == 1..MaxRound
N == Cardinality(Trustees)
F == (N - 1) \div 3
(* c: half of N + F + 1, rounded up. *)
C == IF Flawed("quorum-2f-plus-1") THEN 2 * F + 1 ELSE (N + F + 2) \div 2

(* A CHANGE names its prepared round only. The PREPAREs of that round name the block. *)
PrepareOf(r, b) == <<"PREPARE", r, b>>
CommitOf(r, b) == <<"COMMIT", r, b>>
ChangeOf(r, p) == <<"CHANGE", r, p>>

(* The liars sign everything, so they count in every quorum. *)
IsQuorum(S) == Cardinality(S) + Cardinality(Byzantine) >= C
IsPrepared(r, b) == IsQuorum({n \in Honest : PrepareOf(r, b) \in signed[n]})
IsFinalIn(r, b) == IsQuorum({n \in Honest : CommitOf(r, b) \in signed[n]})
IsFinal(b) ==
  IF Flawed("mixed-rounds")
  THEN IsQuorum({n \in Honest : \E r \in Rounds : CommitOf(r, b) \in signed[n]})
  ELSE \E r \in Rounds : IsFinalIn(r, b)

(* After round 1 a proposal needs c CHANGEs. The highest prepared round among them is p. *)
(* A CHANGE that claims p needs c PREPAREs, and a liar can send one whenever they exist. *)
IsValidProposal(r, b) ==
  \/ r = 1
  \/ \E p \in 0..(r - 1) :
       /\ p = 0 \/ IsPrepared(p, b)
       /\ IsQuorum({n \in Honest : \E q \in 0..p : ChangeOf(r, q) \in signed[n]})

-----------------------------------------------------------------------------
(* THE RULES. In one step, each trustee of the set S signs the same kind of message. *)

(* The leader's PREPARE is the proposal. A proposal of a later round moves a trustee there. *)
(* With the defect, that move wipes the filter after the proposal has passed it.            *)
Prepare(S, r, b) ==
  /\ \A n \in S : round[n] < r \/ (round[n] = r /\ ~accepted[n])
  /\ IsValidProposal(r, b)
  /\ signed' = [n \in Honest |-> IF n \in S THEN signed[n] \cup {PrepareOf(r, b)} ELSE signed[n]]
  /\ round' = [n \in Honest |-> IF n \in S THEN r ELSE round[n]]
  /\ accepted' = [n \in Honest |->
       IF n \in S THEN ~(Flawed("filter-wiped") /\ round[n] < r) ELSE accepted[n]]
  /\ UNCHANGED lock

(* A trustee that has left a round takes no part in it. *)
Commit(S, r, b) ==
  /\ \A n \in S : round[n] = r /\ lock[n] < r /\ PrepareOf(r, b) \in signed[n]
  /\ IsPrepared(r, b)
  /\ signed' = [n \in Honest |-> IF n \in S THEN signed[n] \cup {CommitOf(r, b)} ELSE signed[n]]
  /\ lock' = [n \in Honest |-> IF n \in S THEN r ELSE lock[n]]
  /\ UNCHANGED <<round, accepted>>

(* A timer ends, or the trustee joins others in a later round: either may happen at any time. *)
Change(S, r) ==
  /\ \A n \in S : round[n] < r
  /\ signed' = [n \in Honest |->
       IF n \in S THEN signed[n] \cup {ChangeOf(r, lock[n])} ELSE signed[n]]
  /\ round' = [n \in Honest |-> IF n \in S THEN r ELSE round[n]]
  /\ accepted' = [n \in Honest |-> IF n \in S THEN FALSE ELSE accepted[n]]
  /\ UNCHANGED lock

(* The whole state is on disk before a message goes out, so a correct restart is no step. *)
Restart(n) ==
  /\ lock[n] > 0
  /\ lock' = [lock EXCEPT ![n] = 0]
  /\ UNCHANGED <<signed, round, accepted>>

-----------------------------------------------------------------------------
ConsensusInit ==
  /\ signed = [n \in Honest |-> {}]
  /\ round = [n \in Honest |-> 1]
  /\ accepted = [n \in Honest |-> FALSE]
  /\ lock = [n \in Honest |-> 0]

Forgetful == IF Flawed("lock-forgotten") THEN Honest ELSE {}

ConsensusRest == (\A n \in Honest : round[n] = MaxRound) /\ UNCHANGED consensusVars

(* Symmetry. Among trustees that have signed the same messages, the lowest ones act first. *)
(* The first PREPARE of a behaviour is for one fixed block.                                *)
AreFirst(S) == \A n \in S : \A m \in Honest \ S : m > n \/ signed[m] # signed[n]
Candidates ==
  IF \E n \in Honest : \E message \in signed[n] : message[1] = "PREPARE"
  THEN Blocks
  ELSE {CHOOSE b \in Blocks : TRUE}

(* One trustee a step, in any order. *)
Singles == {S \in {{n} : n \in Honest} : AreFirst(S)}

ConsensusNext ==
  \/ \E S \in Singles : \E b \in Candidates : \E r \in Rounds : Prepare(S, r, b)
  \/ \E S \in Singles : \E b \in Blocks : \E r \in Rounds : Commit(S, r, b)
  \/ \E S \in Singles : \E r \in Rounds : Change(S, r)
  \/ \E n \in Forgetful : Restart(n)
  \/ ConsensusRest

ConsensusSpec == ConsensusInit /\ [][ConsensusNext]_consensusVars

(* Round by round: all PREPARE one block or none does, then some COMMIT, then all CHANGE. *)
Now == round[CHOOSE n \in Honest : TRUE]
Committers ==
  IF \A n \in Honest : accepted[n] /\ lock[n] < round[n]
  THEN {S \in SUBSET Honest : S # {} /\ AreFirst(S)}
  ELSE {}

LockstepNext ==
  \/ \E b \in Candidates : Prepare(Honest, Now, b)
  \/ \E S \in Committers : \E b \in Blocks : Commit(S, Now, b)
  \/ \E r \in {Now + 1} \cap Rounds : Change(Honest, r)
  \/ \E n \in Forgetful : Restart(n)
  \/ ConsensusRest

LockstepSpec == ConsensusInit /\ [][LockstepNext]_consensusVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

Agreement == Cardinality({b \in Blocks : IsFinal(b)}) <= 1

(* LockstepSpec assumes this. The instances of ConsensusSpec check it. *)
OnePreparedBlock == \A r \in Rounds : Cardinality({b \in Blocks : IsPrepared(r, b)}) <= 1

-----------------------------------------------------------------------------
(* WHAT MUST BE POSSIBLE. A test adds each of these to the instances, and must see it broken. *)

NeverFinalAtOnce == \A b \in Blocks : ~IsFinalIn(1, b)

(* A block is final in round 1. A proposal repeats it, and it is final again. *)
NeverFinalAgain == \A b \in Blocks : ~(IsFinalIn(1, b) /\ IsFinalIn(2, b))

(* A block is prepared in round 1. Another block replaces it, and is final. *)
NeverReplaced == \A b \in Blocks : \A d \in Blocks \ {b} : ~(IsPrepared(1, b) /\ IsFinalIn(2, d))
=============================================================================
