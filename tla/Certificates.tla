---------------------------- MODULE Certificates ----------------------------
(* What trustees sign for, and what a signature is worth.                   *)
(*                                                                          *)
(* One transaction on which all have voted; how they did is Voting's matter.*)
(* The submitter claims it or gives it up, trustees sign the result or the  *)
(* abort, t signatures are a certificate, and anybody may deliver it. Then  *)
(* one charter follows another, and the one before counts for a day more.   *)
(*                                                                          *)
(* Facts are signatures and what the contract holds. When `StoreLies`, etcd *)
(* shows each trustee whatever it likes: claims, aborts, requests to sign.  *)
(* When not, only claims and requests are the submitter's own word; all     *)
(* else in etcd any trustee may have written.                               *)
(*                                                                          *)
(* README.md names the function of the program behind every action.         *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  First,           \* the trustees of the first charter
  FirstThreshold,
  Next,            \* those of the one after it; none when there is no change
  NextThreshold,
  FirstIsOver,     \* TRUE: it begins more than a day after the change
  Byzantine,       \* trustees that vote and sign whatever is useful to them
  Values,
  Agreed,          \* what honest trustees voted
  Against,         \* but these voted another value
  ABORT,           \* the outcome "there will never be a value", a model value
  StoreLies

(* A change that makes the threshold so low that those who did not sign an abort can pay: no promise. *)
ASSUME Next = {} \/ NextThreshold > Cardinality(First) - FirstThreshold

VARIABLES
  word,      \* what the submitter has written: NONE, the claimed value, or ABORT
  signed,    \* signatures of honest trustees: <<trustee, charter, outcome>>
  counting,  \* the charters whose signatures the contract takes
  recorded,  \* the value that the contract holds, or NONE
  said       \* what nodes have said for good: CONFIRMED with a value, or ABORT

certificateVars == <<word, signed, counting, recorded, said>>

Honest == (First \cup Next) \ Byzantine
Outcomes == Values \cup {ABORT}
Charters == {"first", "next"}
Members(c) == IF c = "first" THEN First ELSE Next
ThresholdOf(c) == IF c = "first" THEN FirstThreshold ELSE NextThreshold

(* The charter that the honest trustees voted under: it held when the transaction opened. *)
VotedUnder == IF FirstIsOver THEN "next" ELSE "first"
VoteOf(n) == IF n \in Against THEN CHOOSE v \in Values : v # Agreed ELSE Agreed
HasQuorum(c, v) ==
  Cardinality({n \in Members(c) : n \in Byzantine \/ (c = VotedUnder /\ VoteOf(n) = v)}) >= ThresholdOf(c)

(* The charters under which votes count; never one that is over. *)
Counts == IF Flawed("old-charter-counts") THEN Charters ELSE counting

SignedBy(n) == {o \in Outcomes : \E c \in Charters : <<n, c, o>> \in signed}

(* Two certificates with different outcomes must share a signer, also where t is at most half. *)
Needed(c, o) ==
  LET rest == Cardinality(Members(c)) - ThresholdOf(c) + 1
  IN IF o = ABORT /\ rest > ThresholdOf(c) /\ ~Flawed("abort-by-threshold") THEN rest ELSE ThresholdOf(c)
IsCertified(c, o) ==
  Cardinality({n \in Members(c) : n \in Byzantine \/ <<n, c, o>> \in signed}) >= Needed(c, o)

-----------------------------------------------------------------------------
(* THE SUBMITTER. It has verified the votes itself; what it gave up it never claims. *)
Claim(v) ==
  /\ ~StoreLies
  /\ word = NONE
  /\ \E c \in Counts : HasQuorum(c, v)
  /\ word' = v
  /\ UNCHANGED <<signed, counting, recorded, said>>

GiveUp ==
  /\ ~StoreLies
  /\ word = NONE
  /\ word' = ABORT
  /\ UNCHANGED <<signed, counting, recorded, said>>

-----------------------------------------------------------------------------
(* TRUSTEES *)

(* What etcd shows to a trustee. *)
Sees(o) == StoreLies \/ word = o \/ (Flawed("signed-before-claim") /\ word = NONE /\ o # ABORT)

(* t valid votes under one charter that counts, and that this trustee is a member of: who signs *)
(* for a transaction are always the same, however many are exchanged meanwhile.                 *)
HasVerified(n, v) ==
  \/ \E c \in Counts : HasQuorum(c, v) /\ (n \in Members(c) \/ Flawed("newcomer-signs"))
  \/ Flawed("votes-not-verified")

MaySign(n, o) ==
  \/ o \in SignedBy(n)
  \/ /\ SignedBy(n) = {} \/ Flawed("outcome-forgotten")
     /\ Sees(o)
     /\ o = ABORT \/ HasVerified(n, o)
     /\ o = ABORT \/ VoteOf(n) = o \/ ~Flawed("dissenter-refuses")

Sign(n, c, o) ==
  /\ c \in counting
  /\ n \in Members(c)
  /\ <<n, c, o>> \notin signed
  /\ MaySign(n, o)
  /\ signed' = signed \cup {<<n, c, o>>}
  /\ UNCHANGED <<word, counting, recorded, said>>

(* A node's own read of the contract, at a final block. *)
SayConfirmed(v) ==
  /\ v \notin said
  /\ recorded = v \/ (Flawed("status-believed") /\ Sees(v))
  /\ said' = said \cup {v}
  /\ UNCHANGED <<word, signed, counting, recorded>>

(* An abort under the next charter binds the first one too, if both have the same trustees and threshold. *)
BindsFirst == Next = First /\ NextThreshold = FirstThreshold
IsRuledOut(c) == IsCertified(c, ABORT) \/ (BindsFirst /\ IsCertified("next", ABORT))

(* A result is ruled out under EVERY charter that counts, and the contract holds nothing. *)
SayAborted ==
  /\ ABORT \notin said
  /\ recorded = NONE
  /\ \A c \in counting : IsRuledOut(c) \/ (Flawed("one-charter-aborts") /\ \E d \in counting : IsCertified(d, ABORT))
  /\ said' = said \cup {ABORT}
  /\ UNCHANGED <<word, signed, counting, recorded>>

-----------------------------------------------------------------------------
(* THE CONTRACT *)
Deliver(c, v) ==
  /\ recorded = NONE
  /\ c \in counting
  /\ IsCertified(c, v)
  /\ recorded' = v
  /\ UNCHANGED <<word, signed, counting, said>>

Advance ==
  /\ Next # {}
  /\ counting = {"first"}
  /\ counting' = {"first", "next"}
  /\ UNCHANGED <<word, signed, recorded, said>>

DayEnds ==
  /\ counting = {"first", "next"}
  /\ counting' = {"next"}
  /\ UNCHANGED <<word, signed, recorded, said>>

-----------------------------------------------------------------------------
CertificatesInit ==
  /\ word = NONE
  /\ signed = {}
  /\ counting = {VotedUnder}
  /\ recorded = NONE
  /\ said = {}

(* Nothing is left to be done; any other state without a step is a deadlock. A store that lies may stop it. *)
CertificatesDone ==
  /\ StoreLies \/ recorded # NONE \/ ABORT \in said
  /\ UNCHANGED certificateVars

CertificatesNext ==
  \/ \E v \in Values : Claim(v)
  \/ GiveUp
  \/ \E n \in Honest, c \in Charters, o \in Outcomes : Sign(n, c, o)
  \/ \E v \in Values : SayConfirmed(v)
  \/ SayAborted
  \/ \E c \in Charters, v \in Values : Deliver(c, v)
  \/ Advance
  \/ DayEnds
  \/ CertificatesDone

(* Byzantine trustees have not promised to sign: what they would complete need not be delivered, or said. *)
SignedByHonest(c, o) == Cardinality({n \in Members(c) \ Byzantine : <<n, c, o>> \in signed}) >= Needed(c, o)
CertificatesFairness ==
  /\ \A n \in Honest : WF_certificateVars(\E c \in Charters, o \in Outcomes : Sign(n, c, o))
  /\ WF_certificateVars(\E c \in Charters, v \in Values : SignedByHonest(c, v) /\ Deliver(c, v))
  /\ WF_certificateVars((\A c \in counting : SignedByHonest(c, ABORT)) /\ SayAborted)

CertificatesSpec == CertificatesInit /\ [][CertificatesNext]_certificateVars /\ CertificatesFairness

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

CertificatesTypes ==
  /\ word \in Outcomes \cup {NONE}
  /\ \A s \in signed : s[1] \in Honest /\ s[2] \in Charters /\ s[3] \in Outcomes
  /\ counting \in {{"first"}, {"next"}, Charters}
  /\ recorded \in Values \cup {NONE}
  /\ said \subseteq Outcomes

(* I2. The contract holds only what t trustees voted, under a charter that counted in its time. *)
EffectIsVoted ==
  recorded # NONE =>
    \E c \in (IF FirstIsOver THEN {"next"} ELSE Charters) : HasQuorum(c, recorded)

(* While only the submitter writes claims, nothing is paid that was not claimed. *)
EffectIsClaimed == recorded \in {NONE, word}

(* I3. *)
OneOutcome == \A n \in Honest : Cardinality(SignedBy(n)) <= 1

(* What a client is told for good is true for ever. *)
AbortedIsNeverPaid == ABORT \in said => recorded = NONE
ConfirmedIsRecorded == \A v \in Values : v \in said => recorded = v

-----------------------------------------------------------------------------
(* WHAT MUST HAPPEN IN THE END, while the store is honest and the charter stays: one trustee can't stop it. *)
ClaimsArePaid == word \in Values ~> recorded # NONE
AbortsBecomeFinal == word = ABORT ~> ABORT \in said
=============================================================================
