import {
  type ClaimDecision,
  decide,
  decideClaim,
  decideConfirm,
  type DecideInput,
  type Decision,
  type Evidence,
  type Rules,
  type SignedVote,
  type TxSnapshot,
  type VerifiedVote,
  verifyEvidence,
} from "@quorate/core";
import {
  onlySet,
  nodeAt,
  TallyFold,
  type TestCluster,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";

/** The largest cluster of the properties. */
export const NODES_MAX = 9;
export const POLICIES = ["strict-abort", "quarantine-and-continue"] as const;
export const TX = txIdOf("tx");
export const ON_CHAIN = { txHash: `0x${"ab".repeat(32)}`, blockNumber: "7" };

/** A node by its index, and the value that it votes for. */
export type Cast = readonly [node: number, value: number];

export interface Terms {
  readonly trustees: number;
  readonly threshold: number;
  readonly policy?: Rules["policy"];
}

// Signing is what costs; the same votes serve all runs.
const clusters = new Map<string, TestCluster>();
const signed = new Map<string, VerifiedVote>();

function kept<T>(cache: Map<string, T>, key: readonly unknown[], make: () => T): T {
  if (!cache.has(key.join())) cache.set(key.join(), make());
  return cache.get(key.join())!;
}

/** The keys are the same in all of them. */
export const clusterOf = ({ trustees, threshold, policy = "strict-abort" }: Terms): TestCluster =>
  kept(clusters, [trustees, threshold, policy], () =>
    testCluster({ trustees, threshold, rules: { policy } }),
  );

/** One cluster and its tally; transaction "tx" unless another is named. */
export class Scenario {
  readonly cluster: TestCluster;
  readonly fold: TallyFold;

  constructor(terms: Terms) {
    this.cluster = clusterOf(terms);
    this.fold = new TallyFold(this.cluster.set);
  }

  vote([node, value]: Cast, txId: string = TX): VerifiedVote {
    const key = [this.cluster.set.fingerprint, node, txId, value];
    return kept(signed, key, () => vote(this.cluster, node, txId, value));
  }

  /** Commits these votes together. */
  cast(casts: readonly Cast[], input: Partial<DecideInput> = {}, txId = TX): Decision {
    return this.fold.commit(txId, { votes: casts.map((one) => this.vote(one, txId)), ...input });
  }

  /** Commits these trustees' votes for 1 together. */
  agree(...nodes: readonly number[]): this {
    this.cast(nodes.map((node) => [node, 1]));
    return this;
  }

  /** Decides, and commits nothing. */
  decide(input: Partial<DecideInput>, snapshot = this.snapshot(), set = this.cluster.set) {
    const context = { set, bans: this.fold.banGrades(), verify: this.cluster.verify };
    return decide(snapshot, { votes: [], nowMs: 0, deadlinePassed: false, ...input }, context);
  }

  /** Changes the snapshot, as somebody with write access could. */
  forge(changes: Partial<TxSnapshot>): this {
    this.fold.forge({ ...this.snapshot(), ...changes });
    return this;
  }

  /** Changes its record, likewise. */
  forgeRecord(changes: Partial<NonNullable<TxSnapshot["record"]>>): this {
    return this.forge({ record: { ...this.snapshot().record!, ...changes } });
  }

  /** Puts a vote under a node's key, likewise. */
  plant(node: number, stored: SignedVote): this {
    return this.forge({ votes: new Map(this.snapshot().votes).set(this.idOf(node), stored) });
  }

  snapshot(txId = TX): TxSnapshot {
    return this.fold.snapshot(txId);
  }

  claim(txId = TX): ClaimDecision {
    const decision = decideClaim(this.snapshot(txId), this.cluster.set, this.cluster.verify);
    if (decision.kind === "claim") this.fold.apply(decision.writes);
    return decision;
  }

  /** @returns whether there was something to confirm. */
  confirm(txId = TX): boolean {
    const writes = decideConfirm(this.snapshot(txId), ON_CHAIN);
    if (writes !== null) this.fold.apply(writes);
    return writes !== null;
  }

  /** Status and value or reason, as a line. */
  outcome(txId = TX): string {
    const { status, record } = this.snapshot(txId);
    return [status ?? "-", record?.value ?? record?.reason ?? ""].join(" ").trim();
  }

  /** Whom evidence convicts before a stranger. */
  convicted(evidence: Evidence): string | null {
    const found = verifyEvidence(evidence, onlySet(this.cluster.set), this.cluster.verify);
    return found.ok ? found.value.nodeId : null;
  }

  idOf(node: number) {
    return nodeAt(this.cluster, node).nodeId;
  }
}

/** Five trustees, of whom four must agree. */
export const five = (terms: Partial<Terms> = {}): Scenario =>
  new Scenario({ trustees: 5, threshold: 4, ...terms });

/** What became of each vote, as words. */
export const outcomesOf = (decision: Decision): readonly string[] =>
  decision.outcomes.map(({ kind }) => kind);
