import {
  type Charter,
  parseEvmAddress,
  type TxRecord,
  type TxStatus,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import type { ChangeSet, SenderLease } from "@quorate/ports";
import {
  createMemorySubmissionStore,
  MemoryChain,
  type MemoryLogger,
  type MemoryMetrics,
  type MemorySubmissionStore,
  MemoryTallyStore,
  memoryLogger,
  memoryMetrics,
  type TallyFault,
  type TallyOperation,
  valueOf,
  vote,
} from "@quorate/testkit";
import { expect } from "vitest";
import { AbortReview } from "../claims/abort-review.ts";
import { submitterMetrics } from "../telemetry/metrics.ts";
import { ExpiredClaims } from "../claims/expired-claims.ts";
import { Muted } from "../byzantine/muted.ts";
import { Problems } from "../util/problems.ts";
import { SeenVotes } from "../byzantine/seen-votes.ts";
import { SubmissionClaims } from "../claims/submission-claims.ts";
import { SubmissionSpans } from "../telemetry/submission-spans.ts";
import { TallyView } from "../tally/tally-view.ts";
import { TestTracer } from "./test-tracer.ts";
import { tx, World } from "./node-world.ts";

export const address = unwrap(parseEvmAddress(`0x${"aa".repeat(20)}`));
export const SETTLE_MS = 500;

/** A submitter's claims as `SubmitterService` runs them. */
export interface ClaimsProcess {
  readonly claims: SubmissionClaims;
  readonly expired: ExpiredClaims;
  readonly view: TallyView;
  readonly queued: string[];
  readonly logger: MemoryLogger;
  readonly metrics: MemoryMetrics;
  readonly problems: Problems;
  readonly tracer: TestTracer;
  readonly signal: AbortSignal;
  fault: (operation: TallyOperation) => TallyFault | null;
  crash(): void;
}

/** One test's cluster, database and chain, with as many submitters as it starts. */
export class ClaimsStage {
  readonly world: World;
  readonly submissions: MemorySubmissionStore;
  readonly chain: MemoryChain;
  readonly lease: SenderLease;
  /** Which of the newest two charters a submitter knows to count. */
  counting: (newest: readonly Charter[]) => readonly Charter[] = (newest) => newest;
  /** Whether etcd holds a charter that the submitters have yet to adopt. */
  isBehind = false;
  /** Whether the submitters have read in the contract that old charters are closed. */
  knowsClosed = true;
  readonly #faults: ClaimsFaults;
  readonly #stops: AbortController[] = [];

  private constructor(
    world: World,
    submissions: MemorySubmissionStore,
    chain: MemoryChain,
    lease: SenderLease,
    faults: ClaimsFaults,
  ) {
    this.world = world;
    this.submissions = submissions;
    this.chain = chain;
    this.lease = lease;
    this.#faults = faults;
  }

  static async open(): Promise<ClaimsStage> {
    const world = await World.open({ running: 1 });
    const faults: ClaimsFaults = { store: () => {} };
    const submissions = createMemorySubmissionStore({
      nowMs: () => world.clock.nowMs(),
      faults: {
        before: (operation) => faults.store(operation, "before"),
        after: (operation) => faults.store(operation, "after"),
      },
    });
    const chain = new MemoryChain({ cluster: world.cluster }, { clock: world.clock });
    const lease = await submissions.becomeLeader({ chainId: chain.chainId, address }, 0n);
    return new ClaimsStage(world, submissions, chain, lease, faults);
  }

  async close(): Promise<void> {
    for (const stop of this.#stops.splice(0)) stop.abort(new Error("the test is over"));
    await this.world.close();
  }

  set storeFault(fault: ClaimsFaults["store"]) {
    this.#faults.store = fault;
  }

  /** @param viewEntriesMax how many transactions fit its view */
  async start(viewEntriesMax?: number): Promise<ClaimsProcess> {
    const { world, submissions, chain, lease } = this;
    const stop = new AbortController();
    this.#stops.push(stop);
    const { signal } = stop;
    const view = new TallyView(viewEntriesMax === undefined ? {} : { entriesMax: viewEntriesMax });
    const logger = memoryLogger();
    const metrics = memoryMetrics();
    const queued: string[] = [];
    const tracer = new TestTracer();
    const store = new MemoryTallyStore(
      world.shared,
      { clock: world.clock },
      { fault: ({ operation }) => process.fault(operation) },
    );
    let config = await world.config();
    const muted = new Muted({ view, verify: world.cluster.verify, config: () => config });
    const seen = new SeenVotes({
      muted,
      view,
      clock: world.clock,
      verify: world.cluster.verify,
      config: () => config,
    });
    const problems = new Problems({ clock: world.clock, logger });
    const common = {
      seen,
      muted,
      verify: world.cluster.verify,
      store,
      view,
      submissions,
      chain,
      lease,
      clock: world.clock,
      logger,
      metrics: submitterMetrics(metrics),
      problems,
      config: () => ({ ...config, isBehind: this.isBehind }),
      charters: {
        counting: () => this.counting([...config.sets.values()].slice(-2).reverse()),
        closedAt: (epoch: number) => (this.knowsClosed && epoch < config.set.epoch - 1 ? 1n : null),
      },
    };
    const aborts = new AbortReview({
      ...common,
      onAborted: () => {},
    });
    const expired = new ExpiredClaims(common);
    const claims = new SubmissionClaims(
      { windowMs: 10, batchMax: 100 },
      {
        ...common,
        clusterId: world.cluster.set.clusterId,
        onQueued: (txIds) => void queued.push(...txIds),
        spans: new SubmissionSpans({ tracer, clock: world.clock }),
      },
    );
    const process: ClaimsProcess = {
      claims,
      expired,
      view,
      queued,
      logger,
      metrics,
      problems,
      tracer,
      signal,
      fault: () => null,
      crash: () => stop.abort(new Error("crash")),
    };
    const revision = await store.revision();
    const open = await store.listTransactions({ after: null, limit: 100 });
    for (const { txId, status, record } of open) view.noteExisting(txId, status, record);
    muted.load((await store.readBans()).bans);
    claims.onListed(open);
    aborts.onListed(open);
    const onChanges = async (set: ChangeSet): Promise<void> => {
      if (set.changes.some((change) => change.kind === "config")) config = await store.readConfig();
      const touched = view.apply(set);
      muted.onChanges(set);
      seen.onView(touched);
      claims.onView(touched);
      aborts.onView(touched);
    };
    void store.watch(revision, onChanges, { signal });
    void claims.run({ signal });
    void aborts.run({ signal });
    void expired.run({ signal });
    return process;
  }

  /** Has trustees vote, one after the other, recorded by the one node that runs. */
  async votes(
    txId: string,
    values: readonly (number | null)[],
    under = this.world.cluster,
  ): Promise<void> {
    const { world } = this;
    for (const [i, value] of values.entries())
      if (value !== null) world.nodes[0]?.pipeline.offer(vote(under, i, txId, value));
    await world.clock.advance(20);
  }

  async status(txId: string): Promise<TxStatus | null> {
    return (await this.world.snapshot(txId)).status;
  }

  /** What trustees signed for one transaction, as if it had been for another. */
  copied(from: string, to: string, value: number): readonly VerifiedVote[] {
    return [0, 1, 2, 3].map((i) => {
      const real = vote(this.world.cluster, i, from, value);
      return { ...real, vote: { ...real.vote, txId: tx(to) } };
    });
  }

  /** Writes a state that no rule produced, as somebody with write access to the store could. */
  async forge(
    txId: string,
    to: { readonly status: TxStatus; readonly value: number; readonly under?: Charter },
    stolen: readonly VerifiedVote[] = [],
  ): Promise<void> {
    const { world } = this;
    const record: TxRecord = {
      epoch: (to.under ?? world.cluster.set).epoch,
      excluded: [],
      openedAtMs: world.clock.nowMs(),
      deadlineAtMs: world.clock.nowMs() + 30_000,
      value: valueOf(to.value),
      unanimous: true,
      thresholdAtMs: world.clock.nowMs(),
      reason: null,
      offenders: [],
      absent: null,
      chain: null,
    };
    const { version, revision } = await world.store.read(tx(txId));
    const [outcome] = await world.store.commit(
      [
        {
          version,
          votesSeen: revision,
          writes: {
            txId: tx(txId),
            newVotes: stolen,
            counts: new Map([[valueOf(to.value), 4]]),
            status: to.status,
            record,
            decision: null,
            violations: [],
            bans: [],
          },
        },
      ],
      (await world.config()).epochVersion,
    );
    expect(outcome?.kind).toBe("committed");
  }
}

interface ClaimsFaults {
  store: (operation: string, when: "before" | "after") => void;
}
