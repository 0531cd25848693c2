import { decideConfirm, onlySet, type TxId } from "@quorate/core";
import {
  type ChainFault,
  MemoryChain,
  type MemoryLogger,
  memoryLogger,
  memoryMetrics,
  SimClock,
  valueOf,
} from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { Confirmations, type Standing } from "./confirmations.ts";
import { TallyView } from "../tally/tally-view.ts";
import { peek, tx } from "../testing/node-world.ts";
import { CLUSTER, Tally } from "../testing/cosigner-world.ts";

const SEVEN = valueOf(7);
const SUBMITTED: Standing = { status: "SUBMITTED", final: false, value: null };
const CONFIRMED: Standing = { status: "CONFIRMED", final: true, value: SEVEN };
const UNSURE: Standing = { status: "CONFIRMED", final: false, value: SEVEN };

let clock: SimClock;
let chain: MemoryChain;
let tally: Tally;
let view: TallyView;
let confirmations: Confirmations;
let stop: AbortController;
let told: string[];
let logger: MemoryLogger;
let aborted: Set<TxId>;
let reads: number;
let fault: ChainFault;

beforeEach(async () => {
  clock = new SimClock();
  reads = 0;
  fault = {};
  const onCall = (): ChainFault => {
    reads++;
    return fault;
  };
  chain = new MemoryChain({ cluster: CLUSTER, finalizedDepth: 2, fault: onCall }, { clock });
  chain.mine(3);
  tally = await Tally.open(clock);
  stop = new AbortController();
});
afterEach(() => stop.abort());

async function start(endpoints = 2): Promise<void> {
  const { store } = tally;
  told = [];
  logger = memoryLogger();
  aborted = new Set();
  view = new TallyView();
  confirmations = new Confirmations(
    { finality: { kind: "finalized" }, endpoints },
    {
      chain,
      store,
      view,
      charters: () => onlySet(CLUSTER.set),
      verify: CLUSTER.verify,
      clock,
      logger,
      metrics: nodeMetrics(memoryMetrics()),
      isAborted: (txId) => aborted.has(txId),
      onConfirmed: (txIds) => void told.push(...txIds),
    },
  );
  void store.watch(0n, (set) => confirmations.onView(view.apply(set)), stop);
  void confirmations.run(stop);
  await clock.advance(10);
}

/** Voted and claimed; confirmed as far as etcd says. */
async function submit(id: string, isConfirmed = false): Promise<void> {
  await tally.decide(id);
  if (!isConfirmed) return;
  const { snapshot } = await tally.store.read(tx(id));
  const writes = decideConfirm(snapshot, { txHash: "0x1", blockNumber: "1" });
  await tally.commit(tx(id), writes ?? expect.fail("a claimed transaction is confirmed"));
}

/** Puts 7 into the contract, and so many blocks on top. */
function plant(id: string, blocks: number): void {
  chain.plant(tx(id), SEVEN);
  chain.mine(blocks);
}

const standing = async (id: string): Promise<Standing> =>
  confirmations.standingOf((await tally.store.read(tx(id))).snapshot);

describe("a transaction", () => {
  test("is confirmed when the contract holds its value at a final block, whatever etcd says", async () => {
    await start();
    await submit("a", true);
    await clock.advance(60_000);
    expect([await standing("a"), told]).toEqual([SUBMITTED, []]);
    plant("a", 1);
    await clock.advance(20_000);
    expect(await standing("a")).toEqual(SUBMITTED);
    chain.mine(1);
    await clock.advance(20_000);
    expect([await standing("a"), told]).toEqual([CONFIRMED, ["a"]]);
  });

  test("is found in the contract by the clock, though etcd never says so", async () => {
    await start();
    await submit("a");
    await clock.advance(30_000);
    plant("a", 2);
    await clock.advance(15_000);
    expect(await standing("a")).toEqual(CONFIRMED);
  });

  test("that is aborted after its claim is looked for no more", async () => {
    await start();
    await submit("a");
    await clock.advance(30_000);
    aborted.add(tx("a"));
    await clock.advance(30_000);
    const before = reads;
    await clock.advance(60_000);
    expect(reads).toBe(before);
  });

  test("that etcd calls confirmed is looked for within a second or so", async () => {
    await start();
    await submit("z");
    await clock.advance(60_000);
    plant("a", 2);
    await submit("a", true);
    await clock.advance(1_500);
    expect(await standing("a")).toEqual(CONFIRMED);
  });

  test("that somebody asks for is looked for, and the asker hears when that is done", async () => {
    await start();
    plant("old", 2);
    const looked = peek(confirmations.look(tx("old"), stop).then(() => true));
    await clock.advance(1_500);
    expect(looked.value()).toBe(true);
    expect(confirmations.standingOf({ txId: tx("old"), status: "CONFIRMED", claim: null })).toEqual(
      CONFIRMED,
    );
  });

  test("that is aborted is final when enough trustees have signed so", async () => {
    await start();
    const snapshot = { txId: tx("a"), status: "ABORTED_BYZANTINE", claim: null } as const;
    expect(confirmations.standingOf(snapshot).final).toBe(false);
    aborted.add(tx("a"));
    const final: Standing = { status: "ABORTED_BYZANTINE", final: true, value: null };
    expect(confirmations.standingOf(snapshot)).toEqual(final);
    for (const status of ["COLLECTING", "SUBMITTED", "CONFIRMED"] as const)
      expect(confirmations.standingOf({ ...snapshot, status, claim: SEVEN })).toEqual(final);
  });

  test("that etcd calls aborted is submitted when it is claimed", async () => {
    await start();
    const snapshot = { txId: tx("a"), status: "ABORTED_BYZANTINE", claim: SEVEN } as const;
    expect(confirmations.standingOf(snapshot)).toEqual(SUBMITTED);
  });
});

test("what etcd calls confirmed and the contract lacks for a minute is an alarm", async () => {
  await start();
  await submit("a", true);
  await submit("b");
  const alarms = (): readonly string[] =>
    logger.records.filter(({ level }) => level === "error").map(({ message }) => message);
  await clock.advance(55_000);
  expect(alarms()).toEqual([]);
  await clock.advance(25_000);
  expect(alarms()).toEqual([expect.stringContaining("etcd says that a is confirmed")]);
});

describe("endpoints", () => {
  test("that disagree confirm nothing", async () => {
    await start();
    await submit("a", true);
    plant("a", 2);
    fault = { disagree: true };
    await clock.advance(60_000);
    expect(await standing("a")).toEqual(SUBMITTED);
    fault = {};
    await clock.advance(20_000);
    expect(await standing("a")).toEqual(CONFIRMED);
  });

  test("of which there is one are believed only what t trustees voted, after a restart too", async () => {
    await submit("a", true);
    await submit("b", true);
    chain.plant(tx("a"), valueOf(8));
    plant("b", 2);
    await start(1);
    view.distrust(tx("b"));
    await clock.advance(60_000);
    expect([await standing("a"), await standing("b")]).toEqual([SUBMITTED, UNSURE]);
  });

  test("of which there is one are believed for as long as they say so", async () => {
    await start(1);
    await submit("a", true);
    const honest = chain.recordsOf.bind(chain);
    chain.recordsOf = async (txIds) => txIds.map(() => ({ value: SEVEN, blockNumber: 1n }));
    await clock.advance(30_000);
    expect(await standing("a")).toEqual(UNSURE);
    chain.recordsOf = honest;
    await clock.advance(30_000);
    expect(await standing("a")).toEqual(SUBMITTED);
  });

  test("that keep the state of 128 blocks are enough where finality is 1,000 behind", async () => {
    chain = new MemoryChain({ cluster: CLUSTER, finalizedDepth: 1_000 }, { clock });
    chain.terms.stateBlocks = 128;
    chain.mine(1_100);
    await start();
    await submit("a", true);
    plant("a", 16);
    await clock.advance(20_000);
    chain.mine(983);
    await clock.advance(20_000);
    expect(await standing("a")).toEqual(SUBMITTED);
    chain.mine(1);
    await clock.advance(20_000);
    expect(await standing("a")).toEqual(CONFIRMED);
  });
});

test("many are read together, and less often while nothing comes", async () => {
  await start();
  for (let i = 0; i < 250; i++) await submit(`tx-${i}`);
  await clock.advance(60_000);
  reads = 0;
  await clock.advance(60_000);
  // Each fifteen seconds the final block, and twice a recent one and what it holds for 250.
  expect(reads).toBeLessThanOrEqual(20);
  expect(reads).toBeGreaterThanOrEqual(9);
});
