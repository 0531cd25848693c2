import {
  type Batch,
  batchIdOf,
  decideClaim,
  statusWrites,
  type TxId,
  type TxWrites,
  type VerifiedVote,
} from "@quorate/core";
import {
  castVotes,
  MemoryTallyStore,
  SharedTally,
  SimClock,
  type TestCluster,
  testCluster,
  vote,
} from "@quorate/testkit";
import { expect } from "vitest";
import { tx } from "./node-world.ts";

export const CLUSTER: TestCluster = testCluster({ trustees: 5, threshold: 4 });

/** One etcd, as whoever writes to it shows it. */
export class Tally {
  readonly shared: SharedTally;
  readonly store: MemoryTallyStore;
  readonly #clock: SimClock;

  private constructor(clock: SimClock) {
    this.#clock = clock;
    this.shared = new SharedTally({ clock });
    this.store = new MemoryTallyStore(this.shared, { clock });
  }

  static async open(clock: SimClock): Promise<Tally> {
    const made = new Tally(clock);
    await made.store.initCluster(CLUSTER.set);
    return made;
  }

  async vote(id: string, votes: readonly VerifiedVote[], set = CLUSTER.set): Promise<void> {
    const { epochVersion } = await this.store.readConfig();
    await castVotes(this.store, set, epochVersion, { txId: tx(id), votes });
  }

  async commit(txId: TxId, writes: TxWrites): Promise<void> {
    const { epochVersion } = await this.store.readConfig();
    const { version } = await this.store.read(txId);
    const [outcome] = await this.store.commit([{ version, writes }], epochVersion);
    expect(outcome?.kind).toBe("committed");
  }

  async claim(id: string, set = CLUSTER.set): Promise<void> {
    const { snapshot } = await this.store.read(tx(id));
    const claim = decideClaim(snapshot, set, CLUSTER.verify);
    if (claim.kind !== "claim") throw new Error(`expected a claim, got ${claim.kind}`);
    await this.commit(tx(id), claim.writes);
  }

  /** Voted by four, and claimed. */
  async decide(...ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      await this.vote(id, votesBy([0, 1, 2, 3], id));
      await this.claim(id);
    }
  }

  /** Voted by four, and aborted by the dissent of the fifth. */
  async abort(id: string): Promise<void> {
    await this.vote(id, [...votesBy([0, 1, 2, 3], id), ...votesBy([4], id, 8)]);
  }

  /** Two voted against two, and four must agree. */
  async split(...ids: readonly string[]): Promise<void> {
    for (const id of ids) await this.vote(id, [...votesBy([0, 1], id), ...votesBy([2, 3], id, 8)]);
  }

  /** Says that it is aborted, and nothing else, as any trustee's user in etcd can. */
  async forgeAbort(id: string): Promise<void> {
    const { snapshot } = await this.store.read(tx(id));
    const reason = "SILENT_FAILURE";
    const decision = { kind: "ABORT", reason } as const;
    const record = snapshot.record && ({ ...snapshot.record, reason } as const);
    await this.commit(tx(id), statusWrites(tx(id), "ABORTED_BYZANTINE", { record, decision }));
  }

  /** Has a batch signed. @returns which trustees do within some seconds */
  async ask(batch: Batch): Promise<readonly number[]> {
    await this.store.ask(batch);
    await this.#clock.advance(100);
    return this.signersOf(batch);
  }

  async signersOf(batch: Batch): Promise<readonly number[]> {
    const id = batchIdOf(batch, CLUSTER.set.clusterId);
    const asked = (await this.store.asked()).find((each) => each.id === id);
    return CLUSTER.nodes.flatMap(({ certifier }, i) =>
      asked?.signatures.has(certifier.address) === true ? [i] : [],
    );
  }
}

export function votesBy(
  by: readonly number[],
  id: string,
  value = 7,
  cluster: TestCluster = CLUSTER,
): readonly VerifiedVote[] {
  return by.map((index) => vote(cluster, index, id, value));
}
