import {
  type Batch,
  batchIdOf,
  type Charter,
  checkCertificate,
  orderSignatures,
  type ResultItem,
  statusWrites,
} from "@quorate/core";
import type { ChangeSet } from "@quorate/ports";
import {
  type ChainFault,
  MemoryChain,
  type MemoryOutcomeJournal,
  MemoryTallyStore,
  memoryLogger,
  memoryMetrics,
  memoryOutcomeJournal,
  nodeAt,
  SimClock,
  signedCharter,
  type TallyFault,
  type TestCluster,
  valueOf,
} from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { Cosigner, type CosignerDependencies } from "./cosigner.ts";
import { TallyView } from "../tally/tally-view.ts";
import { CLUSTER, Tally, votesBy } from "../testing/cosigner-world.ts";
import { contractOf, nextOf, tx } from "../testing/node-world.ts";

const SEVEN = valueOf(7);
const DAY_MS = 86_400_000;
const item = (id: string, value = SEVEN): ResultItem => ({ txId: tx(id), value });

let clock: SimClock;
let chain: MemoryChain;
let tally: Tally;
/** Whether no endpoint answers. */
let isAway: boolean;
const stops: AbortController[] = [];

beforeEach(async () => {
  clock = new SimClock();
  isAway = false;
  const fault = (): ChainFault => ({ fail: isAway });
  chain = new MemoryChain({ cluster: CLUSTER, finalizedDepth: 1, fault }, { clock });
  chain.mine(2);
  tally = await Tally.open(clock);
});
afterEach(() => {
  for (const stop of stops.splice(0)) stop.abort();
});

const results = (items: readonly ResultItem[], { fingerprint }: Charter = CLUSTER.set): Batch => ({
  kind: "results",
  charter: fingerprint,
  items,
});
const aborts = (...ids: readonly string[]): Batch => ({
  kind: "aborts",
  charter: CLUSTER.set.fingerprint,
  txIds: ids.map(tx),
});

interface Signing {
  readonly journal?: MemoryOutcomeJournal;
  readonly at?: Tally;
  readonly endpoints?: number;
  readonly fault?: () => TallyFault;
  readonly reads?: CosignerDependencies["chain"];
}

/** One trustee's cosigner with a view of its own. @returns its journal, and how it ends */
async function start(
  index: number,
  {
    journal = memoryOutcomeJournal(),
    at = tally,
    endpoints = 2,
    fault,
    reads = chain,
  }: Signing = {},
): Promise<{ readonly journal: MemoryOutcomeJournal; readonly cosigner: Cosigner; stop(): void }> {
  const stop = new AbortController();
  stops.push(stop);
  const store = new MemoryTallyStore(at.shared, { clock }, fault === undefined ? {} : { fault });
  const view = new TallyView();
  const { charters, recover } = contractOf(CLUSTER, { clock, store: at.store, chain });
  let config = await charters.follow();
  void charters.run((changed) => {
    config = changed;
  }, stop);
  await journal.open();
  const cosigner = new Cosigner(
    { finality: { kind: "finalized" }, endpoints },
    {
      store,
      view,
      config: () => config,
      charters,
      chain: reads,
      signer: nodeAt(CLUSTER, index).certifier,
      journal,
      verify: CLUSTER.verify,
      recover,
      clock,
      logger: memoryLogger(),
      metrics: nodeMetrics(memoryMetrics()),
    },
  );
  const onChanges = async (set: ChangeSet): Promise<void> => {
    cosigner.onChanges(set, view.apply(set));
    if (set.changes.some(({ kind }) => kind === "config")) config = await charters.readChanged();
  };
  void store.watch(0n, onChanges, stop);
  void cosigner.run(stop);
  await clock.advance(10);
  return { journal, cosigner, stop: () => stop.abort() };
}

/** Writes the charter to etcd. @returns puts it in force on the chain */
async function advance({ set }: TestCluster, { store } = tally): Promise<() => void> {
  const signed = signedCharter(CLUSTER, set, chain.domain, [0, 1, 2, 3]);
  await store.advanceCharter(signed, (await store.readConfig()).epochVersion);
  return () => {
    chain.putInForce(set);
    chain.mine();
  };
}

const enact = async (next: TestCluster, at = tally) => (await advance(next, at))();

describe("results", () => {
  test("that are claimed and voted for are signed, and t signatures are a certificate", async () => {
    for (const index of [0, 1, 2, 3]) await start(index);
    await tally.decide("a", "b");
    const batch = results([item("a"), item("b")]);
    expect(await tally.ask(batch)).toEqual([0, 1, 2, 3]);
    const [asked] = await tally.store.asked();
    const signatures = orderSignatures(asked?.signatures ?? new Map());
    const certificate = { batch, signatures };
    expect(checkCertificate(certificate, CLUSTER.set, chain.domain, CLUSTER.recover).ok).toBe(true);
  });

  test("are signed as soon as the claim is seen, when the batch came first", async () => {
    await start(0);
    await tally.vote("a", votesBy([0, 1, 2, 3], "a"));
    expect(await tally.ask(results([item("a")]))).toEqual([]);
    await tally.claim("a");
    await clock.advance(10);
    expect(await tally.signersOf(results([item("a")]))).toEqual([0]);
  });

  test("are signed though somebody had written another batch under the name of theirs", async () => {
    await start(0);
    await tally.decide("a");
    const batch = results([item("a")]);
    const id = batchIdOf(batch, CLUSTER.set.clusterId);
    for (const written of [results([item("b")]), batch]) {
      tally.shared.batches.set(id, { batch: written, signatures: new Map() });
      tally.shared.publish([{ kind: "batch", id, batch: written }]);
      await clock.advance(100);
    }
    expect(await tally.signersOf(batch)).toEqual([0]);
  });

  test("are signed against the own vote, and whatever dissent comes after the claim", async () => {
    await start(4);
    await tally.decide("a");
    await tally.vote("a", votesBy([4], "a", 8));
    expect((await tally.store.read(tx("a"))).snapshot.votes.size).toBe(5);
    expect(await tally.ask(results([item("a")]))).toEqual([4]);
  });

  test("of votes that somebody forged in etcd are not signed", async () => {
    const { journal } = await start(0);
    await tally.vote("a", votesBy([0, 1, 2], "a"));
    const genuine = votesBy([0], "a")[0]!;
    const { nodeId } = nodeAt(CLUSTER, 3);
    const forged = { ...genuine, vote: { ...genuine.vote, nodeId } };
    const decision = { kind: "SUBMIT", value: SEVEN } as const;
    const claim = statusWrites(tx("a"), "SUBMITTED", { record: null, decision });
    await tally.commit(tx("a"), { ...claim, newVotes: [forged], counts: new Map([[SEVEN, 4]]) });
    expect((await tally.store.read(tx("a"))).snapshot).toMatchObject({ claim: SEVEN });
    expect(await tally.ask(results([item("a")]))).toEqual([]);
    await clock.advance(60_000);
    expect([await tally.signersOf(results([item("a")])), journal.kept.size]).toEqual([[], 0]);
  });

  test("wait for a view that is behind, and are signed when it has caught up", async () => {
    let delayMs = 5_000;
    await start(0, { fault: () => ({ delayMs }) });
    await tally.decide("a");
    expect(await tally.ask(results([item("a")]))).toEqual([]);
    delayMs = 0;
    await clock.advance(30_000);
    expect(await tally.signersOf(results([item("a")]))).toEqual([0]);
  });

  test("hold up no other: one that can't be signed binds nobody to the rest of its batch", async () => {
    const { journal } = await start(0);
    await tally.decide("a");
    await tally.split("b", "c");
    expect(await tally.ask(results([item("a"), item("b"), item("c")]))).toEqual([]);
    expect(journal.kept.size).toBe(0);
    expect(await tally.ask(results([item("a")]))).toEqual([0]);
    expect(await tally.ask(aborts("b", "c"))).toEqual([0]);
  });

  test("need a charter that counts: the one before for a day, with what its trustees voted", async () => {
    await start(0);
    await tally.decide("a", "b");
    const next = nextOf(CLUSTER, { threshold: 3 });
    const putInForce = await advance(next);
    expect(await tally.ask(results([item("a")], next.set))).toEqual([]);
    putInForce();
    await clock.advance(20_000);
    expect(await tally.signersOf(results([item("a")], next.set))).toEqual([0]);
    expect(await tally.ask(results([item("b")]))).toEqual([0]);
    await tally.vote("c", votesBy([0, 1, 2, 3], "c", 7, next), next.set);
    await tally.claim("c", next.set);
    await clock.advance(DAY_MS);
    expect(await tally.ask(results([item("c")]))).toEqual([]);
    expect(await tally.ask(results([item("c")], next.set))).toEqual([0]);
    // Signed before, and so again, under the charter that counts now.
    expect(await tally.ask(results([item("b")], next.set))).toEqual([0]);
  });

  test("are left to those who were trustees when it was voted: a newcomer has signed no abort of it", async () => {
    await start(0);
    await start(4);
    const four = nextOf(CLUSTER, { threshold: 3, trustees: CLUSTER.set.trustees.slice(0, 4) });
    await enact(four);
    await clock.advance(20_000);
    await tally.vote("a", votesBy([0, 1, 2], "a", 7, four), four.set);
    await tally.claim("a", four.set);
    const five = nextOf(four, { trustees: CLUSTER.set.trustees });
    await enact(five);
    await clock.advance(20_000);
    expect(await tally.ask(results([item("a")], five.set))).toEqual([0]);
  });
});

describe("one outcome a transaction, for ever", () => {
  test("an abort is not signed after a result, nor a result after an abort, over restarts too", async () => {
    await tally.decide("a");
    await tally.abort("b");
    const first = await start(0);
    expect(await tally.ask(results([item("a")]))).toEqual([0]);
    expect(await tally.ask(aborts("b"))).toEqual([0]);
    first.stop();
    // Whoever holds etcd shows each of them the other way round.
    const forged = await Tally.open(clock);
    await forged.abort("a");
    await forged.decide("b");
    await start(0, { journal: first.journal.restarted(), at: forged });
    await start(1, { at: forged });
    expect(await forged.ask(aborts("a"))).toEqual([1]);
    expect(await forged.ask(results([item("b")]))).toEqual([1]);
    await clock.advance(60_000);
    expect(await forged.signersOf(aborts("a"))).toEqual([1]);
  });

  test("who shows a claim to some and an abort to others gets one certificate at most", async () => {
    const other = await Tally.open(clock);
    await tally.decide("a");
    await other.abort("a");
    const journals = CLUSTER.nodes.map(() => memoryOutcomeJournal());
    const show = async (at: Tally, ...indices: readonly number[]): Promise<void> => {
      for (const index of indices) {
        const journal = (journals[index] ?? memoryOutcomeJournal()).restarted();
        const running = await start(index, { journal, at });
        await clock.advance(100);
        running.stop();
      }
    };
    await tally.store.ask(results([item("a")]));
    await other.store.ask(aborts("a"));
    await show(tally, 0, 1, 2);
    await show(other, 3, 4, 0, 1, 2);
    await show(tally, 3, 4);
    expect(await tally.signersOf(results([item("a")]))).toEqual([0, 1, 2]);
    expect(await other.signersOf(aborts("a"))).toEqual([3, 4]);
  });

  test("nothing is signed that is not on disk, and neither when it is asked for again", async () => {
    const { journal } = await start(0);
    await tally.decide("a");
    journal.isFull = true;
    expect(await tally.ask(results([item("a")]))).toEqual([]);
    journal.isFull = false;
    await clock.advance(60_000);
    expect(await tally.signersOf(results([item("a")]))).toEqual([]);
  });

  /** Signed as a result, under a charter that is replaced then; etcd calls it aborted. */
  async function takenBack(endpoints: number): Promise<Tally> {
    await tally.decide("a");
    const first = await start(0);
    expect(await tally.ask(results([item("a")]))).toEqual([0]);
    first.stop();
    const later = await Tally.open(clock);
    await later.abort("a");
    const next = nextOf(CLUSTER, { threshold: 3 });
    await enact(next, later);
    await start(0, { journal: first.journal.restarted(), at: later, endpoints });
    await later.store.ask({ ...aborts("a"), charter: next.set.fingerprint });
    await clock.advance(DAY_MS - 60_000);
    expect(await signedAborts(later)).toBe(0);
    return later;
  }
  const signedAborts = async ({ store }: Tally): Promise<number> =>
    (await store.asked())[0]?.signatures.size ?? 0;

  test("a result binds until its charter counts no more and the contract holds nothing, by two endpoints", async () => {
    const later = await takenBack(2);
    await clock.advance(120_000);
    expect(await signedAborts(later)).toBe(0);
    chain.mine(2);
    await clock.advance(120_000);
    expect(await signedAborts(later)).toBe(1);
  });

  test("a result that is in the contract binds for ever, and with one endpoint every one does", async () => {
    chain.plant(tx("a"), SEVEN);
    const later = await takenBack(2);
    const alone = await takenBackAlone();
    await clock.advance(120_000);
    chain.mine(2);
    await clock.advance(120_000);
    expect([await signedAborts(later), await signedAborts(alone)]).toEqual([0, 0]);
  });

  async function takenBackAlone(): Promise<Tally> {
    clock = new SimClock();
    chain = new MemoryChain({ cluster: CLUSTER, finalizedDepth: 1 }, { clock });
    chain.mine(2);
    tally = await Tally.open(clock);
    return await takenBack(1);
  }
});

describe("aborts", () => {
  test("are signed of what is aborted and not claimed, and final with t signatures", async () => {
    const running = [await start(0), await start(1), await start(2)];
    await tally.abort("a");
    await tally.decide("b");
    expect(await tally.ask(aborts("a", "b"))).toEqual([]);
    expect(await tally.ask(aborts("a"))).toEqual([0, 1, 2]);
    const finals = () => running.map(({ cosigner }) => cosigner.isAborted(tx("a")));
    expect(finals()).toEqual([false, false, false]);
    await start(3);
    await clock.advance(1_000);
    expect(finals()).toEqual([true, true, true]);
  });

  test("are not final while the charter before counts: its trustees may have signed a result", async () => {
    const running = [await start(0), await start(1), await start(2), await start(3)];
    const next = nextOf(CLUSTER, { threshold: 3, trustees: CLUSTER.set.trustees.slice(0, 4) });
    await enact(next, tally);
    await clock.advance(20_000);
    const finalOf = async (id: string): Promise<readonly boolean[]> => {
      const split = [0, 1, 2, 3].flatMap((i) => votesBy([i], id, i, next));
      await tally.vote(id, split, next.set);
      const batch = { ...aborts(id), charter: next.set.fingerprint };
      expect(await tally.ask(batch)).toEqual([0, 1, 2, 3]);
      return running.map(({ cosigner }) => cosigner.isAborted(tx(id)));
    };
    expect(await finalOf("a")).toEqual([false, false, false, false]);
    expect(await finalOf("paid")).toEqual([false, false, false, false]);
    // It restarts, and can't tell while its endpoints are away. The batch is gone, and what it said stays.
    const [first] = running;
    first?.stop();
    const [asked] = await tally.store.asked();
    if (asked === undefined) throw new Error("the batch is asked for still");
    await tally.store.withdraw([asked.id]);
    isAway = true;
    const again = await start(0, { journal: first?.journal.restarted() ?? memoryOutcomeJournal() });
    await clock.advance(DAY_MS);
    expect(again.cosigner.isAborted(tx("a"))).toBe(false);
    isAway = false;
    chain.plant(tx("paid"), SEVEN);
    chain.mine(2);
    await clock.advance(100_000);
    for (const { cosigner } of [again, ...running.slice(1)])
      expect([cosigner.isAborted(tx("a")), cosigner.isAborted(tx("paid"))]).toEqual([true, false]);
    const late = await finalOf("b");
    expect(late.slice(1)).toEqual([true, true, true]);
  });

  test("are not signed of what t trustees voted for and none against, before or after somebody called it aborted", async () => {
    const { journal } = await start(0);
    await tally.vote("before", votesBy([0, 1, 2, 3], "before"));
    await tally.vote("after", votesBy([0, 1], "after"));
    await clock.advance(1_000);
    await tally.forgeAbort("before");
    await tally.forgeAbort("after");
    await tally.vote("after", votesBy([2, 3], "after"));
    await start(1);
    for (const id of ["before", "after"]) expect(await tally.ask(aborts(id))).toEqual([]);
    await clock.advance(2 * CLUSTER.set.rules.deadlineMs);
    for (const id of ["before", "after"]) expect(await tally.signersOf(aborts(id))).toEqual([]);
    expect(journal.kept.size).toBe(0);
  });

  test("are signed though votes come after the deadline that would have been enough", async () => {
    await start(0);
    await tally.vote("a", votesBy([0, 1, 2], "a"));
    await clock.advance(CLUSTER.set.rules.deadlineMs);
    await tally.forgeAbort("a");
    await tally.vote("a", votesBy([3], "a"));
    expect(await tally.ask(aborts("a"))).toEqual([0]);
  });

  test("are not signed of ids that nobody voted on, or one trustee alone", async () => {
    const { journal } = await start(0);
    await tally.vote("lone", votesBy([4], "lone"));
    for (const id of ["made-up", "lone"]) {
      await tally.forgeAbort(id);
      expect(await tally.ask(aborts(id))).toEqual([]);
    }
    await tally.split("genuine");
    expect(await tally.ask(aborts("genuine"))).toEqual([0]);
    expect([...journal.kept.keys()]).toEqual([tx("genuine")]);
  });

  test("are not signed of what the contract holds, though nobody here remembers it", async () => {
    const { cosigner, journal } = await start(0);
    await tally.decide("a");
    expect(await tally.ask(results([item("a")]))).toEqual([0]);
    chain.plant(tx("a"), SEVEN);
    chain.mine();
    cosigner.recorded([tx("a")], chain.tip.number - 1n);
    expect(journal.kept.size).toBe(0);
    const forged = await Tally.open(clock);
    await forged.abort("a");
    await start(0, { journal: journal.restarted(), at: forged });
    expect(await forged.ask(aborts("a"))).toEqual([]);
  });

  test("are not signed after a restart of what an endpoint, being behind, does not hold yet", async () => {
    const behind = await chain.finalizedHead({ kind: "finalized" });
    const { cosigner, journal } = await start(0);
    await tally.decide("a");
    expect(await tally.ask(results([item("a")]))).toEqual([0]);
    chain.plant(tx("a"), SEVEN);
    chain.mine(2);
    cosigner.recorded([tx("a")], chain.tip.number - 1n);
    const forged = await Tally.open(clock);
    await forged.abort("a");
    chain.finalizedHead = async () => behind;
    await start(0, { journal: journal.restarted(), at: forged });
    expect(await forged.ask(aborts("a"))).toEqual([]);
    await clock.advance(30_000);
    expect(await forged.signersOf(aborts("a"))).toEqual([]);
  });

  test("that others have made final stay so when the own signature comes last", async () => {
    const running = [await start(0), await start(1), await start(2), await start(3)];
    const slow = await start(4, {
      reads: {
        domain: chain.domain,
        finalizedHead: async (...asked) => {
          await clock.sleep(300);
          return chain.finalizedHead(...asked);
        },
        recordsOf: (...asked) => chain.recordsOf(...asked),
      },
    });
    await tally.abort("a");
    expect(await tally.ask(aborts("a"))).toEqual([0, 1, 2, 3]);
    await clock.advance(10_000);
    expect(await tally.signersOf(aborts("a"))).toEqual([0, 1, 2, 3, 4]);
    const said = [...running, slow].map(({ cosigner }) => cosigner.isAborted(tx("a")));
    expect(said).toEqual([true, true, true, true, true]);
  });
});
