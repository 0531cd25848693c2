------------------------------ MODULE PreVotes ------------------------------
(* When a node votes on a question. The nodes first compare their backends' *)
(* values in pre-votes, so that an honest mistake costs no ban and no       *)
(* attempt. Questions.tla shows that only one attempt gets a result.        *)
(*                                                                          *)
(* The state holds only the current attempt. All attempts after the first   *)
(* follow the same rules, so a question that never ends is a cycle.         *)
(*                                                                          *)
(* In an action, `\E x \in {e}` stands for a LET, because tla-checker then  *)
(* evaluates e only once.                                                   *)
EXTENDS Basics, Integers, FiniteSets

CONSTANTS
  N,           \* the number of trustees. A trustee's number is its place in the charter
  T,           \* the threshold
  Strict,      \* TRUE: strict-abort. FALSE: quarantine-and-continue
  Retry,       \* TRUE: the first attempt has timed out already
  GivenA,      \* the backends that have given "A" at the start
  GivenB,      \* and "B"
  Changing,    \* the backends that may give, correct or withdraw a value later
  NewValues,   \* the values that they may give. NONE is a withdrawal
  ChangesMax,  \* how often they may do so, in all
  Confirming,  \* the trustees that may confirm
  Crashing,    \* the nodes that may crash. They must be slow
  CrashesMax,
  Faulty,      \* the trustees that may say and vote anything
  Slow,        \* the nodes whose steps and messages take time. The others are prompt
  Timely,      \* TRUE: each message arrives within a settle window, and a deadline is much longer
  Calming      \* TRUE: the faults may end, which ResultFollows needs

VARIABLES
  heard,      \* heard[n][m] is the pre-vote of m that n knows. heard[n][n] is its own
  dissent,    \* for each node, the dissenters that it has stored
  confirmed,  \* and those against which it has confirmed its value
  settled,    \* the nodes whose settle window has passed
  stopped,    \* history: for each node, the dissenters that must hold the question there
  signed,     \* for each node, the vote in its journal
  sending,    \* the nodes whose vote is on its way to the tally
  crossed,    \* history: a correction or a withdrawal has crossed a vote
  votes,      \* for each trustee, its vote in the tally
  outcome,    \* "open", "aborted", or the result
  banned,
  isFirst,    \* whether this is attempt 1
  unpaid,     \* history: how many attempts were aborted without an honest vote
  down,       \* the nodes that have crashed
  crashes,
  changes,
  calm        \* history: the faults have ended, and t honest trustees agree

viewVars == <<heard, dissent, confirmed, settled, stopped>>
voteVars == <<signed, sending, crossed>>
tallyVars == <<votes, outcome, banned>>
attemptVars == <<isFirst, unpaid>>
faultVars == <<down, crashes, changes, calm>>
preVoteVars ==
  <<heard, dissent, confirmed, settled, stopped, signed, sending, crossed, votes, outcome, banned,
    isFirst, unpaid, down, crashes, changes, calm>>

Larger(a, b) == IF a > b THEN a ELSE b
Smaller(a, b) == IF a < b THEN a ELSE b
Lowest(S) == CHOOSE a \in S : \A b \in S : a <= b

Trustees == 1..N
Honest == Trustees \ Faulty
Prompt == Honest \ Slow
Values == {"A", "B"}
IsQuorum(S) == Cardinality(S) >= T

Unheard ==
  [value |-> NONE, isReady |-> FALSE, earlyVote |-> NONE, corrected |-> FALSE, isOnline |-> FALSE]

ValueOf(n) == heard[n][n].value
HasResult == outcome \in Values

-----------------------------------------------------------------------------
(* THE TALLY of the current attempt, as in Voting.tla *)

VotersIn(tally, v) == {m \in Trustees : tally[m] = v}
Voters(v) == VotersIn(votes, v)
Decided == {v \in Values : IsQuorum(Voters(v))}

HasClockIn(tally) == N - Cardinality(VotersIn(tally, NONE)) >= Smaller(T, Larger(2, N - T + 1))
HasClock == HasClockIn(votes)

IsHopeless(tally) ==
  /\ HasClockIn(tally)
  /\ \A v \in Values : ~IsQuorum(VotersIn(tally, v) \cup (VotersIn(tally, NONE) \ banned))

Minority(tally) ==
  IF IsQuorum(VotersIn(tally, "A")) THEN VotersIn(tally, "B")
  ELSE IF IsQuorum(VotersIn(tally, "B")) THEN VotersIn(tally, "A")
  ELSE {}

(* A minority vote is convicted also after the attempt has ended. *)
Count(voter, value) ==
  \E counted \in {[votes EXCEPT ![voter] = value]} :
    /\ votes' = counted
    /\ banned' = banned \cup Minority(counted)
    /\ outcome' = IF outcome = "open" /\ ((Strict /\ Minority(counted) # {}) \/ IsHopeless(counted))
                  THEN "aborted" ELSE outcome

-----------------------------------------------------------------------------
(* THE RULES OF A NODE. Faulty trustees have no stored pre-vote. In each    *)
(* step, those in `liars` tell the node what makes it vote, and the others  *)
(* what keeps it from voting.                                               *)

Supporters(n) == {m \in Honest \ banned : heard[n][m].value = ValueOf(n)}

IsHeld(n) ==
  /\ Strict
  /\ signed[n] # ValueOf(n)
  /\ \E d \in dissent[n] \ confirmed[n] : heard[n][d].isOnline \/ ~Flawed("absence-ends-hold")

(* Later dissent takes back neither readiness nor a vote. *)
IsCommitted(n) ==
  \/ votes[n] = ValueOf(n)
  \/ heard[n][n].isReady /\ ~(Flawed("dissent-ends-readiness") /\ IsHeld(n))

AnnouncesOther(n, m) == heard[n][m].earlyVote \notin {NONE, ValueOf(n)}

(* On a retry, an honest vote had t ready trustees. Before t are ready for another value, 2t - N *)
(* of those must correct theirs, and that is more than the faulty trustees can claim.            *)
MayBeHonest(n, liars) ==
  \/ isFirst
  \/ Flawed("every-vote-spared")
  \/ /\ ~Flawed("only-first-attempt-spared")
     /\ Cardinality({m \in Honest : heard[n][m].corrected} \cup (Faulty \ liars)) >= 2 * T - N

HasEarlyVote(n, liars) ==
  /\ ~Flawed("early-voter-convicted")
  /\ \E m \in Trustees \ banned :
       votes[m] \notin {NONE, ValueOf(n)} \/ (Flawed("announced-vote-spared") /\ AnnouncesOther(n, m))
  /\ MayBeHonest(n, liars)

(* This skips the settle window, so the tally may not show an early vote yet. *)
IsUnanimous(n, liars) ==
  /\ isFirst
  /\ dissent[n] = {}
  /\ Faulty \subseteq liars \cup banned
  /\ \A m \in Honest \ banned :
       /\ heard[n][m].value = ValueOf(n)
       /\ heard[n][m].isOnline \/ votes[m] = ValueOf(n)
       /\ ~AnnouncesOther(n, m) \/ (m # n /\ Flawed("vote-not-announced"))
  /\ IsQuorum(Trustees \ banned)
  /\ ~HasEarlyVote(n, liars)

WillVote(n, m) ==
  IF votes[m] = ValueOf(n)
  THEN m \in Faulty \/ heard[n][m].value = ValueOf(n) \/ Flawed("old-votes-count")
  ELSE m = n \/ (heard[n][m].isReady /\ heard[n][m].isOnline /\ heard[n][m].value = ValueOf(n))

IsBacked(n, liars) ==
  \/ Flawed("readiness-not-awaited")
  \/ IsQuorum(({m \in Trustees : WillVote(n, m)} \cup liars) \ banned)

(* A trustee that is left out here needs a settle window before it can vote. *)
MayYetVote(n, m, liars) ==
  IF votes[m] # NONE THEN FALSE
  ELSE IF m \in Faulty THEN m \notin liars
  ELSE IF Flawed("places-are-fixed") THEN TRUE
  ELSE /\ heard[n][m].isOnline
       /\ heard[n][m].value = ValueOf(n)
       /\ ~AnnouncesOther(n, m)
       /\ IsCommitted(m) \/ ~IsHeld(m)

(* Whether the value would have t votes if the trustees up to place `last` voted. *)
WouldWin(n, last, liars) ==
  IsQuorum((Voters(ValueOf(n)) \cup {m \in 1..last : MayYetVote(n, m, liars)}) \ banned)

AfterWindow(n, next) == IF n \in settled \/ ~Timely THEN next ELSE "settle"

(* A crash has lost a vote for an earlier value. It is sent only if the attempt can't end otherwise. *)
TowardsOldVote(n, liars) ==
  IF HasClock \/ WouldWin(n, N, liars) \/ Flawed("old-vote-never-sent") THEN "wait"
  ELSE AfterWindow(n, "vote")

(* Beside an early vote, at most t - 1 trustees vote, and only to start the deadline. *)
TowardsVote(n, liars) ==
  IF ~IsBacked(n, liars) THEN "wait"
  ELSE IF signed[n] \notin {NONE, ValueOf(n)} THEN TowardsOldVote(n, liars)
  ELSE IF HasEarlyVote(n, liars) /\ (HasClock \/ WouldWin(n, n, liars)) THEN "wait"
  ELSE "vote"

TowardsReadiness(n, liars) ==
  IF IsHeld(n) /\ ~(Flawed("held-node-follows") /\ IsBacked(n, liars)) THEN "wait"
  ELSE IF ~IsQuorum(Supporters(n) \cup (liars \ banned)) THEN "wait"
  ELSE IF Flawed("own-vote-ends-readiness") /\ signed[n] # NONE THEN "wait"
  ELSE IF Flawed("no-settle-window") THEN "ready"
  ELSE AfterWindow(n, "ready")

IsVoteDue(n) == votes[n] = NONE /\ n \notin sending
OwnVote(n) == IF signed[n] = NONE THEN ValueOf(n) ELSE signed[n]

(* "vote", "ready", "settle" while the settle window runs, or "wait". *)
NextStep(n, liars) ==
  IF outcome # "open" \/ n \in down \/ n \in banned \/ ValueOf(n) = NONE THEN "wait"
  ELSE IF Flawed("lost-vote-sent-at-once") /\ signed[n] # NONE /\ IsVoteDue(n) THEN "vote"
  ELSE IF ~IsVoteDue(n) /\ IsCommitted(n) THEN "wait"
  ELSE IF Decided # {} THEN (IF IsVoteDue(n) /\ OwnVote(n) \in Decided THEN "vote" ELSE "wait")
  ELSE IF IsVoteDue(n) /\ IsUnanimous(n, liars) THEN "vote"
  ELSE IF IsCommitted(n) THEN TowardsVote(n, liars)
  ELSE TowardsReadiness(n, liars)

-----------------------------------------------------------------------------
(* PRE-VOTES *)

(* A crash empties the cache of pre-votes, but only news from a dissenter ends its dissent. *)
Differs(view, n, d, isStored) ==
  /\ view[n].value # NONE
  /\ view[d].value \notin {NONE, view[n].value} \/ (isStored /\ view[d] = Unheard)

HasChanged(view, n) == view[n].value # ValueOf(n)

StaysSettled(view, n) ==
  /\ view[n].isReady = heard[n][n].isReady
  /\ ~HasChanged(view, n)
  /\ IsQuorum({m \in Honest : view[m].value = view[n].value} \cup Faulty)
  /\ \/ ~Strict \/ view[n].isReady \/ signed[n] = view[n].value
     \/ \A d \in Honest \ confirmed[n] : ~Differs(view, n, d, d \in dissent[n])

(* Whether n has heard the dissenter d before it was ready, and has not confirmed its value since. *)
IsStopped(view, n, d) ==
  /\ Strict
  /\ Differs(view, n, d, d \in stopped[n])
  /\ \/ d \in stopped[n] /\ ~HasChanged(view, n)
     \/ /\ signed[n] # view[n].value /\ ~view[n].isReady
        /\ d \notin confirmed[n] \/ HasChanged(view, n)

(* A node draws its conclusions in the step in which it learns something. *)
Learn(news) ==
  \E views \in {news} :
    /\ heard' = views
    /\ dissent' = [r \in Honest |->
         {d \in Honest : Differs(views[r], r, d, d \in dissent[r] /\ ~Flawed("hold-not-stored"))}]
    /\ confirmed' = [r \in Honest |->
         {d \in confirmed[r] : ~HasChanged(views[r], r) \/ Flawed("confirmation-outlasts-value")}]
    /\ settled' = {r \in settled : StaysSettled(views[r], r)}
    /\ stopped' = [r \in Honest |-> {d \in Honest : IsStopped(views[r], r, d)}]

Announce(author, preVote) ==
  Learn([k \in Honest |->
    IF k = author \/ (k \notin Slow /\ author \notin Slow)
    THEN [heard[k] EXCEPT ![author] = preVote] ELSE heard[k]])

(* The prompt nodes are one site, and each slow node is another. *)
Sites == ({{n} : n \in Slow} \cup {Prompt}) \ {{}}

(* What a node hears next of a peer. Of one that is down, it learns only that. *)
News(node, peer) ==
  IF peer \in down THEN [heard[node][peer] EXCEPT !.isOnline = FALSE] ELSE heard[peer][peer]

HasNews(to, from) == \E n \in to \ down : \E m \in from : heard[n][m] # News(n, m)

Hear(to, from) ==
  /\ ~HasResult
  /\ to # from
  /\ HasNews(to, from)
  /\ Learn([k \in Honest |->
       IF k \notin to THEN heard[k]
       ELSE [j \in Trustees |-> IF j \in from THEN News(k, j) ELSE heard[k][j]]])
  /\ UNCHANGED voteVars /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

(* A backend gives or corrects its value, or withdraws it with NONE. *)
Give(n, v) ==
  /\ ~HasResult /\ ~calm /\ changes < ChangesMax /\ n \notin down /\ v # ValueOf(n)
  /\ changes' = changes + 1
  /\ crossed' = (crossed \/ (ValueOf(n) # NONE /\ \E m \in Honest : signed[m] # NONE))
  /\ Announce(n, [value |-> v, isReady |-> FALSE, earlyVote |-> signed[n], isOnline |-> TRUE,
                  corrected |-> ~isFirst /\ (heard[n][n].corrected \/ ValueOf(n) # NONE)])
  /\ UNCHANGED <<signed, sending, down, crashes, calm>>
  /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars

Confirm(n) ==
  /\ ~HasResult /\ ~calm /\ n \notin down /\ IsHeld(n) /\ ~IsCommitted(n)
  /\ confirmed' = [confirmed EXCEPT ![n] = @ \cup dissent[n]]
  /\ stopped' = [stopped EXCEPT ![n] = {}]
  /\ UNCHANGED <<heard, dissent, settled>>
  /\ UNCHANGED voteVars /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

BecomeReady(n) ==
  /\ Announce(n, [heard[n][n] EXCEPT !.isReady = TRUE])
  /\ UNCHANGED voteVars /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

-----------------------------------------------------------------------------
(* VOTES *)

Vote(n) ==
  /\ signed' = [signed EXCEPT ![n] = OwnVote(n)]
  /\ sending' = sending \cup {n}
  /\ settled' = settled \ {n}
  /\ crossed' = (crossed \/ \E s \in Supporters(n) : ValueOf(s) # ValueOf(n))
  /\ UNCHANGED <<heard, dissent, confirmed, stopped>>
  /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

Act(n, liars) ==
  \E step \in {NextStep(n, liars)} :
    \/ step = "ready" /\ BecomeReady(n)
    \/ step = "vote" /\ Vote(n)

RecordVote(n) ==
  /\ n \in sending
  /\ sending' = sending \ {n}
  /\ Count(n, signed[n])
  /\ UNCHANGED <<signed, crossed>>
  /\ UNCHANGED viewVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

VoteFalsely(f, v) ==
  /\ outcome = "open" /\ votes[f] = NONE /\ f \notin banned
  /\ Count(f, v)
  /\ UNCHANGED viewVars /\ UNCHANGED voteVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

(* It may have voted on all later attempts before its ban. Rules version 3 excludes those votes. *)
VoteTwice(f) ==
  /\ outcome = "open"
  /\ f \notin banned \/ Flawed("banned-votes-count")
  /\ banned' = banned \cup {f}
  /\ votes' = [votes EXCEPT ![f] = NONE]
  /\ outcome' = IF Strict THEN "aborted" ELSE outcome
  /\ UNCHANGED viewVars /\ UNCHANGED voteVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

Claim ==
  /\ outcome = "open"
  /\ \E v \in Decided : outcome' = v
  /\ UNCHANGED <<votes, banned>>
  /\ UNCHANGED viewVars /\ UNCHANGED voteVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

-----------------------------------------------------------------------------
(* TIME *)

IsDelivered == sending = {} /\ ~HasNews(Slow, Honest) /\ ~HasNews(Prompt, Slow)

Settling == {n \in Honest : \E liars \in {{}, Faulty} : NextStep(n, liars) = "settle"}

(* Each settle window contains a moment at which no message is under way, and no vote is due. *)
WindowsPass ==
  /\ Timely /\ outcome = "open" /\ IsDelivered
  /\ \A n \in Slow : NextStep(n, {}) # "vote"
  /\ \E due \in {Settling} : due # {} /\ settled' = settled \cup due
  /\ UNCHANGED <<heard, dissent, confirmed, stopped>>
  /\ UNCHANGED voteVars /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

IsIdle == IsDelivered /\ \A n \in Honest : NextStep(n, {}) = "wait"

TimeOut ==
  /\ outcome = "open" /\ HasClock /\ Decided = {}
  /\ (~Timely /\ ~calm) \/ IsIdle
  /\ outcome' = "aborted"
  /\ UNCHANGED <<votes, banned>>
  /\ UNCHANGED viewVars /\ UNCHANGED voteVars /\ UNCHANGED attemptVars /\ UNCHANGED faultVars

(* The abort is final, and the pause is over. What a pre-vote says about the old attempt is void. *)
NextAttempt ==
  /\ outcome = "aborted" /\ sending = {}
  /\ heard' = [n \in Honest |-> [m \in Trustees |->
       [heard[n][m] EXCEPT !.isReady = FALSE, !.earlyVote = NONE, !.corrected = FALSE]]]
  /\ settled' = {}
  /\ stopped' = [n \in Honest |-> IF Strict THEN stopped[n] \cup (dissent[n] \ confirmed[n]) ELSE {}]
  /\ signed' = [n \in Honest |-> NONE]
  /\ crossed' = FALSE
  /\ votes' = [m \in Trustees |-> NONE]
  /\ outcome' = "open"
  /\ isFirst' = FALSE
  /\ unpaid' = IF \A n \in Honest : signed[n] = NONE THEN unpaid + 1 ELSE unpaid
  /\ UNCHANGED <<dissent, confirmed, sending, banned>>
  /\ UNCHANGED faultVars

-----------------------------------------------------------------------------
(* FAULTS *)

(* A vote that the node has just signed may be lost. *)
Crash(n) ==
  /\ ~HasResult /\ ~calm /\ crashes < CrashesMax /\ n \notin down
  /\ crashes' = crashes + 1
  /\ down' = down \cup {n}
  /\ sending' \in {sending, sending \ {n}}
  /\ Learn([heard EXCEPT ![n] = [j \in Trustees |-> IF j = n THEN heard[n][n] ELSE Unheard]])
  /\ UNCHANGED <<signed, crossed, changes, calm>>
  /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars

Restart(n) ==
  /\ ~HasResult /\ ~calm /\ n \in down
  /\ down' = down \ {n}
  /\ Announce(n, [heard[n][n] EXCEPT !.earlyVote = signed[n]])
  /\ UNCHANGED <<crashes, changes, calm>>
  /\ UNCHANGED voteVars /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars

(* Backends and crashes stop. A node that is down stays down, and faulty trustees carry on. *)
FaultsEnd ==
  /\ Calming /\ ~calm /\ ~HasResult /\ IsDelivered
  /\ \E v \in Values : IsQuorum({n \in (Honest \ down) \ banned : ValueOf(n) = v /\ ~IsHeld(n)})
  /\ calm' = TRUE
  /\ UNCHANGED <<down, crashes, changes>>
  /\ UNCHANGED viewVars /\ UNCHANGED voteVars /\ UNCHANGED tallyVars /\ UNCHANGED attemptVars

-----------------------------------------------------------------------------
FirstView ==
  [m \in Trustees |->
    [value |-> IF m \in GivenA THEN "A" ELSE IF m \in GivenB THEN "B" ELSE NONE,
     isReady |-> FALSE, earlyVote |-> NONE, corrected |-> FALSE, isOnline |-> m \notin Faulty]]

PreVotesInit ==
  /\ heard = [n \in Honest |-> FirstView]
  /\ dissent = [n \in Honest |-> {d \in Honest : Differs(FirstView, n, d, FALSE)}]
  /\ confirmed = [n \in Honest |-> {}]
  /\ settled = {}
  /\ stopped = [n \in Honest |-> {d \in Honest : Strict /\ Differs(FirstView, n, d, FALSE)}]
  /\ signed = [n \in Honest |-> NONE]
  /\ sending = {}
  /\ crossed = FALSE
  /\ votes = [m \in Trustees |-> NONE]
  /\ outcome = "open"
  /\ banned = {}
  /\ isFirst = ~Retry
  /\ unpaid = 0
  /\ down = {}
  /\ crashes = 0
  /\ changes = 0
  /\ calm = FALSE

(* The prompt nodes finish their steps before anything else happens. They all sign before the *)
(* first of their votes arrives.                                                              *)
Acting == {n \in Prompt : NextStep(n, {}) \in {"ready", "vote"}}
IsPromptDone(acting) == acting = {} /\ sending \subseteq Slow

React(acting) ==
  \/ acting # {} /\ \E n \in {Lowest(acting)} : Act(n, {})
  \/ acting = {} /\ ~(sending \subseteq Slow) /\ \E n \in {Lowest(sending \ Slow)} : RecordVote(n)

Progress ==
  \/ \E to \in Sites : \E from \in Sites : Hear(to, from)
  \/ \E n \in Slow : Act(n, {})
  \/ \E n \in Slow : RecordVote(n)
  \/ Claim
  \/ WindowsPass
  \/ TimeOut
  \/ NextAttempt

(* None of these has to happen. *)
Interference ==
  \/ \E n \in Changing : \E v \in NewValues : Give(n, v)
  \/ \E n \in Confirming : Confirm(n)
  \/ \E liars \in (SUBSET Faulty) \ {{}} : \E n \in Honest : Act(n, liars)
  \/ \E f \in Faulty : \E v \in Values : VoteFalsely(f, v)
  \/ \E f \in Faulty : VoteTwice(f)
  \/ \E n \in Crashing : Crash(n)
  \/ \E n \in Crashing : Restart(n)
  \/ FaultsEnd

(* Until t trustees agree, a question may wait for ever. *)
PreVotesDone == (~calm \/ HasResult) /\ UNCHANGED preVoteVars

PreVotesNext ==
  \E acting \in {Acting} :
    \/ React(acting)
    \/ IsPromptDone(acting) /\ (Progress \/ Interference \/ PreVotesDone)

HonestStep ==
  \E acting \in {Acting} :
    \/ React(acting)
    \/ IsPromptDone(acting) /\ Progress

PreVotesSpec == PreVotesInit /\ [][PreVotesNext]_preVoteVars /\ WF_preVoteVars(HonestStep)

-----------------------------------------------------------------------------
(* THE LAWS. The first, that no question has two results, is OneResult in   *)
(* Questions.tla.                                                           *)

(* If t honest trustees have one value and nothing holds it, the result follows. *)
ResultFollows ==
  calm ~> HasResult

(* These two assume a timely network, no faulty trustee and at most one crash. *)
NoBan == banned = {}
OneAttempt == outcome = "aborted" => (crossed \/ crashes > 0)

(* An honest vote on a retry follows a pause, and the pauses outlast the question. Without such *)
(* a vote, each faulty trustee can end only one attempt.                                        *)
AttemptsCostPauses == unpaid <= Cardinality(Faulty)

(* A value gets no t votes while N - t trustees hold it for a dissenter that has not voted for it. *)
HoldsLast ==
  \A v \in Decided : \A d \in Honest :
    \/ signed[d] = v
    \/ Cardinality({n \in Honest : ValueOf(n) = v /\ d \in stopped[n]}) < Larger(1, N - T)

=============================================================================
