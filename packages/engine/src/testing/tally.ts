import {
  decideClaim,
  decideConfirm,
  type SignedCharter,
  statusWrites,
  type TxSnapshot,
  type TxStatus,
  type TxWrites,
} from "@quorate/core";
import type { ChangeSet, ClusterConfig, PurgeLevel } from "@quorate/core/ports";
import {
  allStored,
  castVotes,
  MemoryTallyStore,
  SharedTally,
  SimClock,
  type TallyFault,
  type TallyOperation,
  type TestCluster,
} from "@quorate/testkit";
import { expect } from "vitest";
import { CLUSTER, nextOf, testScope, tx, votesOf } from "./fixtures.ts";

export type TallyFaults = (operation: TallyOperation) => TallyFault | null;

/** One cluster's etcd in memory, under a simulated clock, and what a test writes there past the nodes. */
export class Tally {
  readonly cluster: TestCluster;
  readonly clock: SimClock;
  readonly shared: SharedTally;
  /** A client without faults, for the test itself. */
  readonly store: MemoryTallyStore;
  readonly signal = testScope().signal;

  constructor(cluster = CLUSTER, clock = new SimClock()) {
    this.cluster = cluster;
    this.clock = clock;
    this.shared = new SharedTally({ clock });
    this.shared.setConfig(cluster.set);
    this.store = this.client();
  }

  client(faults: TallyFaults = () => null, name = "test"): MemoryTallyStore {
    return new MemoryTallyStore(this.shared, this, { name, fault: (at) => faults(at.operation) });
  }

  pass(ms: number): Promise<void> {
    return this.clock.advance(ms);
  }

  /** Follows the changes after a revision until the test ends. */
  watch(onChanges: (set: ChangeSet) => void | Promise<void>, after = 0n): void {
    void this.store.watch(after, onChanges, this);
  }

  config(): Promise<ClusterConfig> {
    return this.store.readConfig();
  }

  list() {
    return allStored(this.store);
  }

  async snapshot(id: string): Promise<TxSnapshot> {
    return (await this.store.read(tx(id))).snapshot;
  }

  async status(id: string): Promise<TxStatus | null> {
    return (await this.snapshot(id)).status;
  }

  async putCharter(signed: SignedCharter): Promise<void> {
    await this.store.advanceCharter(signed, (await this.config()).epochVersion);
  }

  /** Puts the next charter in force, and lets watchers see it. */
  async advance(next = nextOf(this.cluster)): Promise<TestCluster> {
    await this.putCharter({ charter: next.set, signatures: [] });
    await this.pass(10);
    return next;
  }

  /** Commits what any trustee's user in etcd can, whether a rule produced it or not. */
  async write(id: string, what: Partial<TxWrites>): Promise<void> {
    const { snapshot, version, revision } = await this.store.read(tx(id));
    const nothing = { record: null, decision: null };
    const writes = { ...statusWrites(tx(id), snapshot.status ?? "COLLECTING", nothing), ...what };
    const commit = { version, writes, votesSeen: revision, bansSeen: revision };
    const outcomes = await this.store.commit([commit], (await this.config()).epochVersion);
    expect(outcomes).toMatchObject([{ kind: "committed" }]);
  }

  /** Records a ballot by the rules, at once. */
  async vote(id: string, ballot: string, under = this.cluster): Promise<void> {
    const input = { txId: tx(id), votes: votesOf(id, ballot, under) };
    await castVotes(this.store, under.set, (await this.config()).epochVersion, input);
  }

  async claim(id: string, { set, verify } = this.cluster): Promise<void> {
    const claim = decideClaim(await this.snapshot(id), set, verify);
    await this.write(id, claim.kind === "claim" ? claim.writes : expect.fail(claim.kind));
  }

  /** Voted by four, and claimed. */
  async decide(id: string, under = this.cluster): Promise<void> {
    await this.vote(id, "7777", under);
    await this.claim(id, under);
  }

  /** Decided, and confirmed as far as etcd says. */
  async confirm(id: string): Promise<void> {
    await this.decide(id);
    const writes = decideConfirm(await this.snapshot(id), { txHash: "0x11", blockNumber: "1" });
    await this.write(id, writes ?? expect.fail("a claimed transaction is confirmed"));
  }

  /** Says that it is aborted, and nothing else. */
  async forgeAbort(id: string): Promise<void> {
    const reason = "SILENT_FAILURE" as const;
    const { record } = await this.snapshot(id);
    const ended = { record: record && { ...record, reason }, status: "ABORTED_BYZANTINE" } as const;
    await this.write(id, { ...ended, decision: { kind: "ABORT", reason } });
  }

  async purge(id: string, level: PurgeLevel = "votes"): Promise<void> {
    const request = { txId: tx(id), level, throughRevision: this.shared.revision };
    expect(await this.store.purge([request])).toEqual(["purged"]);
  }
}
