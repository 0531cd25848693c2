/**
 * Every bound of the protocol in one place, each with the reason for its number.
 * Gossip, receipts and the HTTP server keep their own bounds beside their code.
 */
export const LIMITS = {
  /** Longest transaction id, in characters. It becomes part of etcd keys and URLs; 128 keeps both short. */
  txIdCharsMax: 128,
  /** Longest operator-chosen node id, in characters: a DNS label. */
  nodeIdCharsMax: 63,
  /** Longest cluster id, in characters: a DNS label. */
  clusterIdCharsMax: 63,
  /** Largest value of a 64-bit cluster. */
  valueMax: 2n ** 64n - 1n,
  /** Largest value of a 256-bit cluster: one word of the EVM. */
  wideValueMax: 2n ** 256n - 1n,
  /** Trustees in one set. A commit folds one transaction's votes into one etcd Txn of at most 128 operations. */
  trusteesMax: 100,
  /** One canonical vote, in bytes: 7 length-prefixed fields at their longest are 300. */
  voteLeafBytesMax: 512,
  /** Votes under one signature: 8 levels of Merkle path, and a frame that still fits `voteFrameBytesMax`. */
  votesPerFrameMax: 256,
  /** One gossip frame, in bytes: 256 votes of ordinary length, and less than a yamux window. */
  voteFrameBytesMax: 65_536,
  /**
   * Votes of one author that a node traces: seven spans each, 0.2 ms of a core. An author can choose ids that are
   * traced, so the ratio alone is no bound.
   */
  tracedVotes: { perSecond: 20, burst: 100 },
  /** Own votes that are being traced between the request and their frame: more than two frames hold. */
  tracedCastsMax: 1_000,
  /** Latest time that a vote may carry, in ms since the Unix epoch: beyond it ECMAScript has no dates. */
  issuedAtMsMax: 8_640_000_000_000_000,
  /** A vote's clock difference that passes without remark, in ms. */
  clockSkewToleratedMs: 5_000,
  /** A vote's clock difference beyond which it is refused as stale or from the future, in ms. */
  clockSkewRejectedMs: 30_000,
  /** Newest transactions that a starting node reads to learn who votes. A trustee at work is in one of them. */
  absenceReadsMax: 16,
  /** GossipSub duplicate cache: entries and their life in ms. */
  gossipSeenMax: 10_000,
  gossipSeenTtlMs: 60_000,
  /** Valid frame signatures that a process remembers: 25 s of a busy cluster of ten, and 2 MB. */
  validSignaturesMax: 2_500,
  /** Votes waiting in a node's memory to be committed. Beyond it new votes are refused with a receipt. */
  pendingVotesMax: 50_000,
  /**
   * Ids that lack votes under a running deadline, with the own votes that wait for their record. The window holds the
   * decisions of `spanMs`, and at least twice `intakeVotesMin`. An id stays for one default deadline at most.
   */
  undecidedWindow: { spanMs: 2_000, max: 4_096, graceMs: 5_000, staysMs: 30_000 },
  /**
   * Own votes that may always wait for their record. A calm node takes two full batches. An overloaded one takes
   * one, because each trustee may open other ids. If recording a vote has taken more than 8 s,
   * `slow` applies for the next 5 s.
   */
  intakeVotesMin: { calm: 512, overloaded: 256, slow: 64 },
  /**
   * Settled results that wait for signatures. A calm node takes `max`. An overloaded one takes the signatures of
   * `spanMs`, and at least a batch. A starved submitter may pause for 20 s, so only a longer silence lifts the window.
   */
  unsignedWindow: { spanMs: 5_000, min: 256, max: 2_048, liftsAfterMs: 30_000 },
  /** Ids that a node opens even while a window is full. Their decision shows that the ids before them are stuck. */
  idsPerSecondMin: 2,
  /** Unsigned votes that wait for room: a few MB. Their clients are told to repeat them several times before they expire. */
  parkedVotes: { max: 20_000, expiresMs: 60_000, retrySecondsMax: 10 },
  /** @deprecated Unused: see `undecidedWindow`. */
  intakeWaitMs: 1_000,
  /** @deprecated Unused: see `unsignedWindow`. */
  intakeBacklog: { max: 2_048, weight: 4, promptMs: 3_000, resultMs: 100, awayMs: 10_000 },
  /** Results that wait for the chain. With so many a node refuses new ids: half an hour at 50 ids a second. */
  undeliveredResultsMax: 100_000,
  /** The oldest of those, which a node looks for in the contract. Its watch has room for `viewTransactionsMax`, so new results fit beside them. */
  watchedResultsMax: 15_000,
  /** Transactions that a node holds in its view of the tally, older finished ones dropped first: about 4 kB each with five votes, of the 512 MB a node has. */
  viewTransactionsMax: 20_000,
  /** Transactions that a node keeps in view though the contract holds them: more than its API lists. */
  finishedTransactionsMin: 500,
  /**
   * Majority votes that the evidence of one commit may hold. Each dissenter's violation and ban carry t of them, about
   * 1 kB each with its place in a large frame, and etcd takes 1.5 MiB: of many dissenters the rest comes with the next commit.
   */
  evidenceVotesPerCommitMax: 800,
  /** Trustee sets kept in force for old transactions and evidence: one a change, and a set of 100 is 20 kB. */
  epochsKept: 64,
  /** Charters of one cluster, for its life: a change a day for ten years is 3,650, and each is at most 30 kB. */
  chartersMax: 4_000,
  /** How long a charter that was replaced still counts, in seconds by block time: the contract's GRACE. */
  charterGraceSeconds: 86_400,
  /** How long a proposal may wait for the contract, in seconds: a signature can't be taken back. */
  proposalSecondsMax: 365 * 86_400,
  /** Batches that a node keeps to sign: the submitter has a few out at once, and each is 20 kB. */
  askedBatchesMax: 500,
  /** Proposals for the next charter at once: more than one a trustee is a quarrel or an attack. */
  proposalsMax: 100,
  /** Life of receipts in etcd, in seconds: history has them long before, and etcd must not fill with refusals. */
  receiptsTtlSeconds: 3_600,
  /** Receipts in one etcd value: about 600 B each, far below a request's 1.5 MiB. */
  receiptsPerWriteMax: 100,
  /** Votes of one author that a node judges: more than etcd records. */
  authorVotes: { perSecond: 5_000, burst: 15_000 },
  /** A frame counts as at least so many votes, for its signatures. That allows 100 a second; an honest author publishes 20. */
  frameCostVotesMin: 50,
  /** Votes of one author that are verified though they are stale, and again as many beyond its quota: 2 % of a core each. */
  authorSpareVotes: { perSecond: 250, burst: 1_000 },
  /**
   * Lone ids that one trustee has opened, at once: 4 MB of etcd. An honest one that is half a second ahead of the others at
   * 2,000 transactions a second has half of it. As many of its votes beyond that wait in memory for other voters.
   */
  authorLoneTransactionsMax: 2_000,
  /** Lone ids that a node opens in etcd for another trustee: each costs every process about half a millisecond. */
  authorLoneOpenings: { perSecond: 50, burst: 50 },
  /** How long a lone id stays in etcd, in ms: as long as a replaced charter counts. */
  loneTransactionMs: 86_400_000,
  /** Authors whose allowance is kept: all trustees of several epochs. */
  authorAllowancesMax: 1_000,
  /** Peers whose reputation is read at once: every trustee of every epoch that is kept. */
  reputationsMax: 6_400,
  /** Votes of refused messages remembered to be held against later ones (equivocation outside the tally). */
  refusedVotesMax: 20_000,
  /** Operations in one etcd Txn, parent and deepest child together (etcd's default). */
  etcdTxnOpsMax: 128,
  /** Results in one chain transaction: above this gas per result stops falling (25 k each). */
  chainBatchMax: 200,
  /** Unconfirmed chain transactions of one sender (geth keeps 16 executable slots per account). */
  nonceWindowDefault: 8,
  nonceWindowMax: 16,
  /** Mined nonces beyond the window whose receipts can't be read: an hour of a busy sender, and 10 MB. */
  unreadNoncesMax: 1_000,
  /** Transactions of one account that a pool may hold beyond the chain (geth keeps 64 queued ones): more nonces are never left unused. */
  pooledNoncesMax: 64,
  /** What the next nonce may rise by at once. A backup may be weeks old; one wrong answer must not put it out of reach. */
  nonceJumpMax: 1_000_000,
  /** An exported evidence file, in bytes: the largest, 200 votes with two sets of 100 trustees, stays below 450 kB. */
  evidenceFileBytesMax: 524_288,
  /** Why an operator stepped in, in characters, and who did it: kept for ever. */
  reasonCharsMax: 500,
  operatorCharsMax: 100,
  /** Request body of the HTTP API, in bytes: a vote request is under 300. */
  httpBodyBytesMax: 8_192,
} as const;
