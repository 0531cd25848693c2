----------------------------- MODULE Questions ------------------------------
(* A question has one result, although each of its attempts is an id that   *)
(* the contract would record.                                               *)
(*                                                                          *)
(* That needs two conditions. At most max(0, 2t - N - 1) trustees are       *)
(* faulty, and the signers of each final abort can still block a result.    *)
(*                                                                          *)
(* Faulty trustees have voted and signed everything from the start. Honest  *)
(* trustees all follow one rule, so the model only counts them.             *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  N,               \* the number of trustees
  T,               \* the threshold
  AttemptsMax,
  CharterChanges   \* TRUE: newcomers replace honest trustees

VARIABLES
  votes,          \* for each attempt, the honest votes under the charter in force
  resultSigners,  \* for each attempt, the honest trustees that have signed its result
  abortSigners,   \* and those that have signed its abort
  final,          \* the attempts whose abort a node has found final
  recorded,       \* the attempts that the contract has recorded
  known           \* the records that every node has seen. A node may miss any other

questionVars == <<votes, resultSigners, abortSigners, final, recorded, known>>

Larger(a, b) == IF a > b THEN a ELSE b

Attempts == 1..AttemptsMax
Faulty == Larger(0, 2 * T - N - 1) + (IF Flawed("one-more-faulty") THEN 1 ELSE 0)
Honest == N - Faulty

(* Without this many trustees, the others are fewer than t. *)
Blockers == N - T + 1
AbortQuorum == IF Flawed("abort-needs-only-t") THEN T ELSE Larger(T, Blockers)

-----------------------------------------------------------------------------
(* THE RULE OF A QUESTION *)

IsAborted(a) == a \in final \/ (Flawed("abort-not-final") /\ abortSigners[a] > 0)

EarlierAttempts(a) == {b \in Attempts : b < a /\ (b = a - 1 \/ ~Flawed("only-last-abort"))}

RecordsThatStop(a) == {b \in known : b <= a \/ ~Flawed("later-record-ignored")}

(* The node's other rules only delay or withhold a vote. PreVotes.tla has them. *)
MayVote(a) ==
  /\ \A b \in EarlierAttempts(a) : IsAborted(b)
  /\ RecordsThatStop(a) = {}

(* All votes are for one value, which is the case that gives the most results. *)
Vote(a) ==
  /\ MayVote(a)
  /\ votes[a] + Faulty < T
  /\ votes' = [votes EXCEPT ![a] = @ + 1]
  /\ UNCHANGED <<resultSigners, abortSigners, final, recorded, known>>

-----------------------------------------------------------------------------
(* THE RULES OF AN ID, as in Certificates.tla when etcd lies *)

(* An honest trustee signs one outcome of an id. *)
HasFreeSigner(a) == resultSigners[a] + abortSigners[a] < Honest

SignResult(a) ==
  /\ HasFreeSigner(a)
  /\ votes[a] + Faulty >= T
  /\ resultSigners' = [resultSigners EXCEPT ![a] = @ + 1]
  /\ UNCHANGED <<votes, abortSigners, final, recorded, known>>

(* Any attempt may be aborted at any time, also one that has no honest vote. *)
SignAbort(a) ==
  /\ HasFreeSigner(a)
  /\ abortSigners' = [abortSigners EXCEPT ![a] = @ + 1]
  /\ UNCHANGED <<votes, resultSigners, final, recorded, known>>

FinalizeAbort(a) ==
  /\ a \notin final \cup known
  /\ abortSigners[a] + Faulty >= AbortQuorum
  /\ final' = final \cup {a}
  /\ UNCHANGED <<votes, resultSigners, abortSigners, recorded, known>>

Record(a) ==
  /\ a \notin recorded
  /\ resultSigners[a] + Faulty >= T
  /\ recorded' = recorded \cup {a}
  /\ UNCHANGED <<votes, resultSigners, abortSigners, final, known>>

-----------------------------------------------------------------------------
(* A NEWCOMER replaces a signer, and is not bound by that signature. The    *)
(* step includes the day of grace. After it the old charter's votes are     *)
(* void, and every node has seen the records that it made.                  *)

ChangeCharter ==
  /\ CharterChanges
  /\ votes' = [a \in Attempts |-> 0]
  /\ known' = recorded
  /\ UNCHANGED <<final, recorded>>

ReplaceResultSigner(a) ==
  /\ resultSigners[a] > 0
  /\ resultSigners' = [resultSigners EXCEPT ![a] = @ - 1]
  /\ UNCHANGED abortSigners
  /\ ChangeCharter

(* The second condition. Once the question has its record, that record protects it instead. *)
MayLoseSigner(a) ==
  \/ a \notin final
  \/ abortSigners[a] > Blockers
  \/ recorded # {}
  \/ Flawed("blockers-replaced")

ReplaceAbortSigner(a) ==
  /\ abortSigners[a] > 0
  /\ MayLoseSigner(a)
  /\ abortSigners' = [abortSigners EXCEPT ![a] = @ - 1]
  /\ UNCHANGED resultSigners
  /\ ChangeCharter

-----------------------------------------------------------------------------
QuestionsInit ==
  /\ votes = [a \in Attempts |-> 0]
  /\ resultSigners = [a \in Attempts |-> 0]
  /\ abortSigners = [a \in Attempts |-> 0]
  /\ final = {}
  /\ recorded = {}
  /\ known = {}

QuestionsDone == final \cup recorded = Attempts /\ UNCHANGED questionVars

QuestionsNext ==
  \/ \E a \in Attempts : Vote(a)
  \/ \E a \in Attempts : SignResult(a)
  \/ \E a \in Attempts : SignAbort(a)
  \/ \E a \in Attempts : FinalizeAbort(a)
  \/ \E a \in Attempts : Record(a)
  \/ \E a \in Attempts : ReplaceResultSigner(a)
  \/ \E a \in Attempts : ReplaceAbortSigner(a)
  \/ QuestionsDone

QuestionsSpec == QuestionsInit /\ [][QuestionsNext]_questionVars

-----------------------------------------------------------------------------
(* WHAT MUST ALWAYS HOLD                                                    *)

OneResult == Cardinality(recorded) <= 1

(* This must NOT hold. Otherwise OneResult would hold only because no retry succeeds. *)
NeverAnsweredLast == AttemptsMax \notin recorded

=============================================================================
