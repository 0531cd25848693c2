------------------------------ MODULE Handover ------------------------------
(* A charter keeps one trustee of four. The newcomers must start from a     *)
(* snapshot that former trustees have signed, perhaps after the day of      *)
(* grace. Once that is over and the log has passed, the liar gets all       *)
(* former keys.                                                             *)
(*                                                                          *)
(* README.md names the function of the program behind every action.         *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  Stayers,    \* present trustees that were in the former charter too
  Newcomers,
  Liar        \* a present trustee

VARIABLES
  holds,      \* holds[n]: an honest trustee's state is "true" or "forged", or it has "none"
  signers,    \* signers[s]: the honest present trustees that have signed that snapshot
  hasPassed,  \* the present trustees sign the blocks
  isGraceOver \* the former charter counts no more

handoverVars == <<holds, signers, hasPassed, isGraceOver>>

Present == Stayers \cup Newcomers
Honest == Present \ {Liar}
Snapshots == {"true", "forged"}
Faults == (Cardinality(Present) - 1) \div 3
Quorum == Cardinality(Present) - Faults

(* The liar signs both. Former trustees have signed the true one. *)
SignersOf(s) == signers[s] \cup {Liar}
HasFormerQuorum(s) == s = "true" \/ (hasPassed /\ isGraceOver)

LooksLate(n) == holds[n] = "none" /\ (n \in Newcomers \/ Flawed("stayer-looks-late"))

IsCertifiedForHandover(s) ==
  LET against == {n \in Present \ SignersOf(s) : ~LooksLate(n)}
  IN /\ ~Flawed("no-handover")
     /\ against = {} \/ (Flawed("quorum-hands-over") /\ Cardinality(against) <= Faults)

IsCertified(s) ==
  /\ HasFormerQuorum(s)
  /\ ~isGraceOver \/ Cardinality(SignersOf(s)) > Faults \/ IsCertifiedForHandover(s)

-----------------------------------------------------------------------------
Install(n, s) ==
  /\ holds[n] = "none"
  /\ IsCertified(s)
  /\ holds' = [holds EXCEPT ![n] = s]
  /\ signers' = [signers EXCEPT ![s] = @ \cup {n}]
  /\ UNCHANGED <<hasPassed, isGraceOver>>

Pass ==
  /\ ~hasPassed
  /\ Cardinality({n \in Honest : holds[n] = "true"}) + 1 >= Quorum
  /\ hasPassed' = TRUE
  /\ UNCHANGED <<holds, signers, isGraceOver>>

EndGrace ==
  /\ ~isGraceOver
  /\ isGraceOver' = TRUE
  /\ UNCHANGED <<holds, signers, hasPassed>>

(* Any number of disks, while an honest trustee has stayed or another one keeps its blocks. *)
LoseDisk(n) ==
  /\ hasPassed /\ holds[n] = "true"
  /\ Honest \cap Stayers # {} \/ \E other \in Honest \ {n} : holds[other] = "true"
  /\ holds' = [holds EXCEPT ![n] = "none"]
  /\ UNCHANGED <<signers, hasPassed, isGraceOver>>

-----------------------------------------------------------------------------
HandoverInit ==
  /\ holds = [n \in Honest |-> IF n \in Stayers THEN "true" ELSE "none"]
  /\ signers = [s \in Snapshots |-> IF s = "true" THEN Honest \cap Stayers ELSE {}]
  /\ hasPassed = FALSE
  /\ isGraceOver = FALSE

(* Any other state without a step is a handover that can't end. *)
HandoverDone == hasPassed /\ UNCHANGED handoverVars

HandoverNext ==
  \/ \E n \in Honest, s \in Snapshots : Install(n, s)
  \/ Pass
  \/ EndGrace
  \/ \E n \in Honest : LoseDisk(n)
  \/ HandoverDone

HandoverSpec == HandoverInit /\ [][HandoverNext]_handoverVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

NoForgedState == \A n \in Honest : holds[n] # "forged"
=============================================================================
