import type { Charters, TxId, Value } from "@quorate/core";
import type { ClusterConfig } from "@quorate/core/ports";
import type { TrusteeNodeDependencies, TrusteeNodeOptions } from "./node-dependencies.ts";
import { Dispatcher } from "./node-dispatcher.ts";
import type { NodeParts } from "./node-parts.ts";
import { Muted } from "./shared/evidence/muted.ts";
import { SeenVotes } from "./shared/evidence/seen-votes.ts";
import { nodeMetrics } from "./shared/monitoring/metrics.ts";
import { TallyView } from "./shared/tally/tally-view.ts";
import { verifyOnce } from "./shared/util/verify-once.ts";
import { Absences } from "./trustee/byzantine/absences.ts";
import { Accusations } from "./trustee/byzantine/accusations.ts";
import { ByzantineResponse } from "./trustee/byzantine/byzantine-response.ts";
import { OutcomeFeed } from "./trustee/feed/outcome-feed.ts";
import { TrusteeBoard } from "./trustee/monitoring/trustee-metrics.ts";
import { VoteSpans } from "./trustee/monitoring/vote-spans.ts";
import { NodeEvents } from "./trustee/node-events.ts";
import type { ConnectedMode } from "./trustee/ordering-mode.ts";
import { AbortFinality } from "./trustee/outcomes/abort-finality.ts";
import { Confirmations } from "./trustee/outcomes/confirmations.ts";
import { Cosigner } from "./trustee/outcomes/cosigner.ts";
import { KnownResults } from "./trustee/outcomes/known-results.ts";
import { MayCosign } from "./trustee/outcomes/may-cosign.ts";
import { MissedAborts } from "./trustee/outcomes/missed-aborts.ts";
import { RecentAborts } from "./trustee/outcomes/recent-aborts.ts";
import { boundsFor } from "./trustee/pre-votes/bounds.ts";
import { PreVoteExchange } from "./trustee/pre-votes/pre-vote-exchange.ts";
import { questionResults, unfinishedAttempts } from "./trustee/questions/attempt-ids.ts";
import { NameUses } from "./trustee/questions/name-uses.ts";
import { QuestionBook } from "./trustee/questions/question-book.ts";
import { QuestionDesk } from "./trustee/questions/question-desk.ts";
import { FactsReader } from "./trustee/questions/question-facts.ts";
import { QuestionRecords } from "./trustee/questions/question-records.ts";
import { QuestionSharing } from "./trustee/questions/question-sharing.ts";
import { QuestionUpkeep } from "./trustee/questions/question-upkeep.ts";
import { QuestionVoter } from "./trustee/questions/question-voter.ts";
import { Roster } from "./trustee/questions/roster.ts";
import { ReceiptBook } from "./trustee/receipts/receipt-book.ts";
import { refusalByNetwork, refusalByRules } from "./trustee/receipts/refusal.ts";
import { RecordFollower } from "./trustee/records/record-follower.ts";
import { RecordReview } from "./trustee/records/record-review.ts";
import type { CommittedFeed } from "./trustee/tally/committed-feed.ts";
import { Admission } from "./trustee/voting/admission.ts";
import { Announcer, type AnnouncerOptions } from "./trustee/voting/announcer.ts";
import { Authors } from "./trustee/voting/authors.ts";
import { DeadlineMonitor } from "./trustee/voting/deadline-monitor.ts";
import { EarlierIds } from "./trustee/voting/earlier-ids.ts";
import { Intake } from "./trustee/voting/intake.ts";
import { LoneTransactions } from "./trustee/voting/lone-transactions.ts";
import { MaySign } from "./trustee/voting/may-sign.ts";
import type { OldIds } from "./trustee/voting/old-ids.ts";
import { VotePublisher } from "./trustee/voting/vote-publisher.ts";

/** What a node has before it is assembled. */
export interface Foundation {
  /** The charters, verified against the contract. */
  readonly config: ClusterConfig;
  readonly oldIds: OldIds;
  /** This process, as it presents itself to the other trustees. */
  readonly self: AnnouncerOptions;
  /** Tells the node's clients of each change. They may subscribe before the start. */
  readonly committed: CommittedFeed;
}

export interface AssembledNode extends NodeParts {
  readonly dispatcher: Dispatcher;
}

/**
 * Creates the parts of a trustee's node, and connects them. It holds no rule, reads nothing and
 * starts nothing. It runs once, when the charters have loaded. `startNode` then opens the parts'
 * files, and runs their tasks.
 *
 *     pre-votes  backend → desk → book → sharing ⇄ preVotes ⇄ the other nodes
 *                                           └─ their pre-votes → voter
 *
 *     votes                book → voter ─┐
 *                client ─────────────────┴→ intake → publisher ─┬→ gossip
 *                                  (both ask maySign)           ↓
 *                gossip → admission ─────────────────────────→ lone → MODE
 *                deadlines ─ overdue ids → MODE
 *
 *     tally      MODE → Dispatcher → view → the parts that follow the tally → committed → clients
 *                MODE → earlier ─ ids from before this start → Dispatcher
 *
 *     offences   admission, MODE ─┬→ receipts
 *                                 └→ accusations → MODE → response ─ bans → gossip
 *
 *     outcomes   chain ← MODE ⇄ cosigner (asks mayCosign) → abortFinality → outcomeFeed
 *
 *     records    chain ─┬→ confirmations → Dispatcher
 *                       └→ follower ─┬→ review
 *                                    └→ outcomeFeed, with the lost results → records → voter
 *
 * MODE is the ordering mode: it orders the votes, asks for signatures on the outcomes, and gets the
 * results to the chain. In etcd mode the submitter, another process, does the last two. BFT mode
 * ignores overdue ids, because its log keeps the deadlines. Clients, `mayCosign` and MODE ask
 * `results` what the contract holds.
 *
 * `Dispatcher` passes each event that concerns many parts to them in a fixed order: a revision of the
 * tally, a gap in the revisions, ids that `earlier` has found, a new charter, and a confirmed result.
 */
export function assembleNode(
  options: TrusteeNodeOptions,
  deps: TrusteeNodeDependencies,
  { config: loaded, oldIds, self, committed }: Foundation,
): AssembledNode {
  const { clusterId, nodeId } = options;
  const { chain, charters, clock, gossip, idlePace, journal, logger, outcomes, problems } = deps;
  const { recover, signer, staleMark, tracer } = deps;
  const { peerId } = self;

  // 1. What the node knows.
  const current = { config: loaded };
  const config = (): ClusterConfig => current.config;
  const sets = (): Charters => current.config.sets;
  const isOld = (txId: TxId): boolean => oldIds.has(txId);
  const events = new NodeEvents();
  const metrics = nodeMetrics(deps.metrics);
  const spans = tracer.enabled ? new VoteSpans({ tracer, clock, nodeId }) : undefined;
  const verify = verifyOnce(deps.verify);
  /** The recent ids of the tally, in memory. */
  const view = new TallyView();
  /** The votes that do not count, because their trustee was banned. */
  const muted = new Muted({ view, config, verify });
  /** The one lookup of what the contract holds for an id. */
  const results: KnownResults = new KnownResults(options.chain, {
    confirmedValue: (txId) => confirmations.valueOf(txId),
    spentValue: (txId) => mode.spentValue(txId),
    lookUpRetired: (txId, call) => mode.lookUpRetired(txId, call),
    losses: () => outcomeFeed.lost,
    rewinds: () => follower.rewinds,
    isInFeed: (txId) => outcomeFeed.hasResult(txId),
    isOld,
    isAbortFinal: (txId) => abortFinality.isFinal(txId),
    pendingAbortOf: (txId) => abortFinality.pendingAbortOf(txId),
  });
  const confirmed = (txId: TxId): Value | null => results.valueOf(txId, "confirmed");
  /** Reads the contract's final records, for the files that keep them. */
  const follower: RecordFollower = new RecordFollower(options.chain.finality, {
    chain,
    clock,
    logger,
    problems,
    idlePace,
    file: deps.reviewFile,
    sinks: () => [review, outcomeFeed.sink, ...mode.sinks],
    onPoll: (outcome) => events.polled.tell(outcome),
    onNewEpoch: (epoch) => charters.noteEpoch(epoch),
  });
  // Any part may tell the time, report, verify signatures and read the view. The keys, the files and
  // the network are named where a part gets them.
  const basics = { clock, logger, metrics, problems, verify, view, config, sets };

  // 2. The ordering mode. It subscribes its own parts to `events`.
  const mode: ConnectedMode = deps.mode.connect(options, {
    ...basics,
    chain,
    charters,
    events,
    follower,
    idlePace,
    journal,
    muted,
    outcomes,
    recover,
    signer,
    spans,
    tracer,
    confirmed,
    trusteeSigner: deps.certifier,
    metrics: deps.metrics,
    nodeMetrics: metrics,
    cosigner: () => cosigner,
    lostIds: () => outcomeFeed.lost.list().flatMap(({ txId }) => txId ?? []),
    frameIntervalMs: () => publisher.intervalMs,
    onBan: (ban, atMs) => response.enforce(ban, atMs),
    onRollback: () => review.noteRollback(),
    onHead: () => confirmations.onHead(),
    orderingHost: {
      charters: {
        verified: () => config().signed,
        counting: () => charters.counting(),
        closedAt: (epoch) => charters.closedAt(epoch),
      },
      observe: (listener) => events.observed.add(listener),
      confirmedValue: confirmed,
      hasEnded: (txId) => results.hasEnded(txId),
      lookAtContract: (txId, call) => confirmations.look(txId, call),
      noteGaps: () => {
        outcomeFeed.onGap();
        journal.noteGaps();
      },
      staleMark,
      frameIntervalMs: () => publisher.intervalMs,
    },
    recorderHooks: {
      metrics,
      onConflict: (first, second) => accusations.conflict(first, second),
      onRefused: (vote, code) => {
        receipts.refuse(refusalByRules(vote, code));
        accusations.refusedByRules(vote, code);
      },
    },
  });
  const { store, repairs, recorder, decisions } = mode;
  const { isOwnTally, isBehind } = decisions;

  // 3. The other trustees.
  /** Publishes this node's presence, and detects another process with its key. */
  const announcer: Announcer = new Announcer(self, {
    ...basics,
    store,
    signer,
    staleMark,
    onDouble: () => earlier.rescan(),
  });
  /** Tells the network which peers may publish votes. */
  const authors = new Authors(gossip);
  /** Which trustees keep missing deadlines. */
  const absences = new Absences({ ...basics, store });
  /** The metrics of each trustee. */
  const board = new TrusteeBoard(deps.metrics, (id) => absences.sinceMs(id));
  /** Verifies bans, stores them, and disconnects the banned peers. */
  const response: ByzantineResponse = new ByzantineResponse({
    ...basics,
    store,
    repairs,
    gossip,
    committed,
    bans: deps.bans,
  });
  /** Keeps evidence on disk until the tally has it. */
  const accusations: Accusations = new Accusations({
    ...basics,
    store,
    journal: deps.accusations,
    record: (vote) => recorder.record(vote),
    onBan: (ban, atMs) => response.enforce(ban, atMs),
  });
  /** Signs receipts for the messages that this node refuses. */
  const receipts: ReceiptBook = new ReceiptBook(
    { clusterId, nodeId, peerId, runStartedAtMs: self.startedAtMs },
    { ...basics, store, signer, metrics: deps.metrics },
  );
  /** Tells the other trustees this one's values, and follows theirs. */
  const preVotes: PreVoteExchange = new PreVoteExchange(nodeId, {
    ...basics,
    bounds: boundsFor(deps.questions.openMax),
    link: deps.preVoteLink,
    set: () => config().set,
    host: () => sharing,
  });

  // 4. Outcomes: signing them, and learning that they are final.
  /** The votes that this node has verified itself. */
  const seen = new SeenVotes({ ...basics, muted });
  const signing = { ...basics, chain, charters, journal: outcomes };
  /** Every reason for which this trustee refuses to sign a result or an abort (I3). */
  const mayCosign = new MayCosign(options.chain, {
    ...signing,
    store,
    seen,
    isOld,
    isOwnTally,
    signer: deps.certifier,
    recordedValue: (txId) => results.valueOf(txId, "recorded"),
  });
  /** Makes signed aborts final. */
  const abortFinality: AbortFinality = new AbortFinality(options.chain.finality, {
    ...signing,
    awaitedDeadlineMs: mode.awaitedDeadlineMs,
    doubtEndsAtMs: (txId) => mayCosign.doubtEndsAtMs(txId),
    onFinalAborts: (txIds) => {
      aborts.onFinal(txIds);
      outcomeFeed.onFinalAborts(txIds);
      voter.onFinalAborts(txIds);
    },
  });
  /** Answers requests for this trustee's signature on outcomes. */
  const cosigner: Cosigner = new Cosigner({
    ...signing,
    recover,
    staleMark,
    mayCosign,
    signer: deps.certifier,
    inbox: mode.inbox,
    finality: abortFinality,
    onSigned: (txIds) => intake.noteSigned(txIds),
  });
  /** Reads claimed results from the contract, until they are final. */
  const confirmations: Confirmations = new Confirmations(options.chain, {
    ...basics,
    chain,
    store,
    charters: sets,
    events: mode.finalEvents,
    isAborted: (txId) => abortFinality.isFinal(txId),
    hasSigned: (txId, value) => mayCosign.hasSigned(txId, value),
    onConfirmed: (txIds, block) => dispatcher.onConfirmed(txIds, block),
  });
  /** Lists the recent aborts for clients. */
  const aborts = new RecentAborts(basics);
  /** Requests the certificates of aborts that this node has missed. */
  const missedAborts = new MissedAborts({
    ...basics,
    journal: outcomes,
    request: mode.requestAborts,
  });
  const requestCertificate = (txId: TxId): void => missedAborts.note(txId, "listing");

  // 5. The files that keep the contract's records.
  const keeping = { ...basics, ...decisions, chain, store, follower, outcomes };
  /** Finds records that no decision explains. */
  const review: RecordReview = new RecordReview(clusterId, {
    ...keeping,
    charters,
    file: deps.reviewFile,
  });
  /** Lists each final outcome once, and the results that the chain has lost. */
  const outcomeFeed: OutcomeFeed = new OutcomeFeed(
    {
      clusterId,
      singleEndpoint: options.chain.endpoints < 2,
      lacksSecondProvider: options.chain.lacksSecondProvider === true,
    },
    {
      ...keeping,
      confirmed,
      requestCertificate,
      file: deps.feedFile,
      lostFile: deps.lostFile,
      sources: deps.idSources,
      candidates: unfinishedAttempts(() => book.store),
      pendingAbortOf: (txId) => results.pendingAbortOf(txId),
      questionResults: () => questionResults(deps.questions.store),
      onScannedAbort: (snapshot) => events.found.tell([snapshot]),
      onLossesChanged: () => book.tellAll(),
      onOmitted: (records) => events.omitted.tell(records),
    },
  );

  // 6. The backend's questions. Section 8 compares their values, and casts their votes.
  const questionStore = deps.questions.store;
  /** Stores the questions. */
  const book: QuestionBook = new QuestionBook({
    ...basics,
    store: questionStore,
    onChanged: (changes) => {
      for (const change of changes) for (const part of [voter, records]) part.onChanged(change);
      sharing.onChanged(changes);
    },
  });

  // 7. A vote's path.
  /** Loads the ids from before this start, and completes the vote journal. */
  const earlier: EarlierIds = new EarlierIds(nodeId, {
    ...basics,
    store,
    repairs,
    isOwnTally,
    signer,
    journal,
    staleMark,
    absences,
    muted,
    onAborted: requestCertificate,
    onListed: (page) => {
      aborts.onListed(page);
      events.found.tell(page);
    },
  });
  /** Enforces each trustee's quota of new ids, in front of the mode. */
  const lone = new LoneTransactions({ ...basics, pipeline: recorder });
  /** Tells the mode of overdue ids. */
  const deadlines: DeadlineMonitor = new DeadlineMonitor(
    { nodeId, staggerMs: 250, intervalMs: 200 },
    {
      ...basics,
      store,
      muted,
      pipeline: {
        judgeDeadline: (txId, sinceMs) => events.observed.tell({ kind: "overdue", txId, sinceMs }),
      },
    },
  );
  /** Every reason for which this trustee refuses to sign a vote (I6). */
  const maySign = new MaySign(nodeId, {
    ...basics,
    charters,
    store,
    signer,
    journal,
    isOld,
    questions: book,
    screen: mode.screen,
    expiredVoteOn: mode.expiredVoteOn,
    set: () => config().set,
    isRejoining: () => !mode.mayVote(),
    isJournalComplete: () => earlier.isJournalComplete,
  });
  /** Signs this trustee's votes, and publishes them in frames. */
  const publisher: VotePublisher = new VotePublisher(
    { nodeId, ...options.publisher },
    {
      ...basics,
      store,
      signer,
      journal,
      gossip,
      spans,
      maySign,
      set: () => config().set,
      record: (vote) => {
        events.voted.tell(vote);
        return lone.record(vote);
      },
    },
  );
  /** Takes this trustee's votes, with backpressure on new ids. */
  const intake: Intake = new Intake(nodeId, {
    ...basics,
    journal,
    lone,
    deadlines,
    publisher,
    maySign,
    hasSubmitter: mode.hasSubmitter,
    undeliveredResults: mode.undeliveredResults,
    rules: () => config().set.rules,
  });
  /** Verifies the other trustees' frames. */
  const admission = new Admission({
    ...basics,
    spans,
    receipts,
    lone,
    isOld,
    isAuthor: (peer) => authors.has(peer),
    offer: (vote) => {
      events.voted.tell(vote);
      accusations.taken(vote);
      const isTaken = lone.offer(vote);
      intake.onOpened(vote.vote.txId);
      voter.onOpened(vote.vote.txId);
      return isTaken;
    },
    onOffered: (nodeId) => absences.noteVote(nodeId),
    onBadSignature: (entry) => accusations.badSignature(entry),
    onRefusedVote: (vote) => accusations.refused(vote),
  });
  gossip.setValidator((message) => admission.validate(message));
  gossip.onRefused((refusal) => receipts.refuse(refusalByNetwork(refusal)));

  // 8. The pre-votes and votes of questions.
  /** Who is online, banned, an outlier or on the old release. */
  const roster = new Roster(nodeId, { ...basics, preVotes, store: questionStore });
  const asking = {
    ...basics,
    book,
    journal,
    outcomes,
    preVotes,
    roster,
    mayVote: () => maySign.wouldCount(peerId),
  };
  /** Gathers what the rules need to know about a question. */
  const facts: FactsReader = new FactsReader(
    { ...deps.questions, nodeId },
    { ...asking, charters, muted, seen, results, castingValue: (txId) => voter.castingValue(txId) },
  );
  /** Answers the backend's requests. */
  const desk: QuestionDesk = new QuestionDesk(deps.questions, {
    ...asking,
    facts,
    lost: outcomeFeed.lost,
    nameUses: new NameUses({
      outcomes,
      isBehind,
      journal,
      questions: questionStore,
      tally: store,
      isRecorded: (txId) => results.wasEverRecorded(txId),
      isVoting: (txId) => intake.isUnderWay(txId),
      isVotingOnLaterIds: () => intake.hasLaterIds,
    }),
    settledMs: (name) => voter.settledMs(name),
  });
  /** Publishes this trustee's pre-votes, and passes on the others'. */
  const sharing: QuestionSharing = new QuestionSharing(nodeId, {
    ...asking,
    onAgreed: (trustee) => absences.noteVote(trustee),
    onPreVote: (preVote) => voter.onPreVote(preVote),
    onPresence: () => voter.reviewActive(),
  });
  /** Finds the questions' results in the outcome feed. */
  const records: QuestionRecords = new QuestionRecords({
    ...asking,
    chain,
    feed: outcomeFeed,
    store: questionStore,
    trustedValue: (txId) => results.valueOf(txId, "trusted"),
    confirm: (txId) => void confirmations.look(txId, { signal: AbortSignal.abort() }),
  });
  /** Votes on each question's attempts. */
  const voter: QuestionVoter = new QuestionVoter(nodeId, {
    ...asking,
    store,
    facts,
    records,
    intake,
    lone,
    isBehind,
    requestCertificate,
    onLoaded: (questions) => sharing.onLoaded(questions),
  });
  /** Notices expiries, bans and changes of release. */
  const upkeep = new QuestionUpkeep({ ...asking, facts, voter });

  const parts: NodeParts = {
    current,
    events,
    metrics,
    view,
    committed,
    muted,
    results,
    follower,
    mode,
    announcer,
    authors,
    absences,
    board,
    response,
    accusations,
    receipts,
    preVotes,
    seen,
    mayCosign,
    cosigner,
    confirmations,
    aborts,
    missedAborts,
    review,
    outcomeFeed,
    book,
    desk,
    voter,
    questionTasks: [sharing, voter, upkeep],
    earlier,
    lone,
    deadlines,
    publisher,
    intake,
    admission,
    background: {
      bans: response,
      cosigner,
      "final aborts": abortFinality,
      confirmations,
      review,
      records: follower,
      "outcome feed": outcomeFeed,
      aborts: missedAborts,
      receipts,
      "pre-votes": preVotes,
      ...mode.tasks,
    },
  };
  const dispatcher: Dispatcher = new Dispatcher(options, deps, parts);
  return { ...parts, dispatcher };
}
