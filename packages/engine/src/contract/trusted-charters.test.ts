import {
  addTrustee,
  type Charter,
  changeThreshold,
  makeCharter,
  parseClusterId,
  parseEvmAddress,
  removeTrustee,
  type SignedCharter,
  signingDigest,
  unwrap,
} from "@quorate/core";
import { type ClusterConfig, StoreError, type TallyStore } from "@quorate/ports";
import {
  type ChainFault,
  MemoryChain,
  MemoryTallyStore,
  memoryCharterFile,
  memoryLogger,
  nodeAt,
  SharedTally,
  SimClock,
  signedCharter,
  testCluster,
} from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { overriding } from "../util/port-overrides.ts";
import { type TrustDependencies, TrustedCharters, type TrustOptions } from "./trusted-charters.ts";

const CLUSTER = testCluster({ trustees: 4, threshold: 3 });
const FIRST = CLUSTER.set;
const TERMS = { validUntilSeconds: 4_000_000_000 };
const withThreshold = (threshold: number, before: Charter = FIRST): Charter =>
  unwrap(changeThreshold(before, { ...TERMS, threshold }));
const DAY_SECONDS = 86_400;

/** A cluster with its contract, and processes that look at both. */
class TrustWorld {
  readonly clock = new SimClock();
  readonly shared = new SharedTally({ clock: this.clock });
  readonly store = new MemoryTallyStore(this.shared, { clock: this.clock });
  readonly file = memoryCharterFile();
  readonly logger = memoryLogger();
  readonly stop = new AbortController();
  chain: MemoryChain;
  readonly first: Charter;
  fault: ChainFault | null = null;

  constructor(first: Charter = FIRST) {
    this.first = first;
    this.chain = new MemoryChain(
      { cluster: { ...CLUSTER, set: first }, finalizedDepth: 1, fault: () => this.fault },
      { clock: this.clock },
    );
    this.chain.mine(2);
  }

  charters(
    options: Partial<TrustOptions> = {},
    dependencies: Partial<TrustDependencies> = {},
  ): TrustedCharters {
    const { clusterId, fingerprint } = this.first;
    return new TrustedCharters(
      { clusterId, first: fingerprint, finality: { kind: "finalized" }, ...options },
      {
        store: this.store,
        chain: this.chain,
        addressOf: () => this.chain.contractAddress,
        file: this.file,
        recover: CLUSTER.recover,
        clock: this.clock,
        logger: this.logger,
        ...dependencies,
      },
    );
  }

  /** Signed by trustees of the charter before. */
  signed(charter: Charter, by?: readonly number[]): SignedCharter {
    return signedCharter(CLUSTER, charter, this.chain.domain, by);
  }

  /** In force in the contract at a final block. */
  putInForce(charter: Charter): void {
    this.chain.putInForce(charter);
    this.chain.mine();
  }

  /** What somebody who reaches etcd writes there. */
  async claim(next: SignedCharter): Promise<void> {
    await this.store.advanceCharter(next, (await this.store.readConfig()).epochVersion);
  }

  async propose(charter: Charter, by: readonly number[]): Promise<void> {
    await this.store.propose(charter);
    const digest = signingDigest(charter.fingerprint, this.chain.domain);
    for (const index of by) {
      const { certifier } = nodeAt(CLUSTER, index);
      await this.store.approve(charter.fingerprint, certifier.address, certifier.sign(digest));
    }
  }
}

let world: TrustWorld;
beforeEach(async () => {
  world = new TrustWorld();
  await world.store.initCluster(FIRST);
});
afterEach(() => world.stop.abort());

const epochs = (charters: readonly Charter[]): readonly number[] => charters.map((c) => c.epoch);
const epochOf = async (config: Promise<ClusterConfig>): Promise<number> => (await config).set.epoch;

describe("the first charter", () => {
  test("is known by its fingerprint, and needs no endpoint", async () => {
    world.fault = { fail: true };
    const charters = world.charters();
    expect((await charters.follow()).set).toEqual(FIRST);
    expect([charters.problem, charters.counting()]).toEqual([null, [FIRST]]);
  });

  const other = unwrap(makeCharter({ ...FIRST, validUntilSeconds: 1 }));
  test.each([
    [{ first: other.fingerprint }, {}, "etcd holds no charter 0x"],
    [{ clusterId: unwrap(parseClusterId("other")) }, {}, 'correct the setting "clusterId"'],
    [
      {},
      { addressOf: () => unwrap(parseEvmAddress(`0x${"ab".repeat(20)}`)) },
      /stands at 0x(ab){20}, .* go on with that version, or begin a new cluster$/,
    ],
  ])(
    "of another cluster or contract is refused with a sentence: %#",
    async (options, deps, why) => {
      const reading = world.charters(options, deps).follow();
      await expect(reading).rejects.toMatchObject({ code: "CHARTER", retryable: false });
      await expect(reading).rejects.toThrow(why);
    },
  );

  test("on disk that is another's is refused too", async () => {
    await world.file.save({ charters: [{ charter: other, signatures: [] }], approved: [] });
    await expect(world.charters().follow()).rejects.toThrow("remove the file");
  });
});

describe("the next charter", () => {
  test("comes from a proposal that the contract has taken, and is noted in etcd for all others", async () => {
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    world.putInForce(next);
    expect((await world.charters().follow()).set).toEqual(next);
    expect((await world.store.readConfig()).set).toEqual(next);
    // The others need no proposal any more.
    expect(await world.store.readProposals()).toEqual([]);
    const other = world.charters({}, { file: memoryCharterFile() });
    expect((await other.follow()).set).toEqual(next);
  });

  test("that etcd claims and the contract does not hold changes nothing, and stops no commit", async () => {
    const charters = world.charters();
    await charters.follow();
    const forged = withThreshold(1);
    await world.claim(world.signed(forged));
    const config = await charters.follow();
    expect(config.set).toEqual(FIRST);
    expect(config.epochVersion).toBe((await world.store.readConfig()).epochVersion);
    expect(charters.problem).toBe(
      "etcd claims charter 2, but the contract does not hold charter 2 at a final block: charter 1 stays in force",
    );
    expect(await epochOf(charters.readConfig())).toBe(1);
  });

  test("counts only from a final block on", async () => {
    const charters = world.charters();
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    world.chain.putInForce(next);
    expect(await epochOf(charters.follow())).toBe(1);
    world.chain.mine();
    expect(await epochOf(charters.follow())).toBe(2);
  });

  test("that too few have signed is not believed, whatever an endpoint says", async () => {
    const forged = withThreshold(1);
    world.putInForce(forged);
    await world.claim(world.signed(forged, [0, 1]));
    const charters = world.charters();
    expect(await epochOf(charters.follow())).toBe(1);
    expect(charters.problem).toContain("with enough signatures");
  });

  test("is the one that the contract took, of two that enough have signed", async () => {
    const [taken, rival] = [withThreshold(4), withThreshold(2)];
    await world.claim(world.signed(rival));
    await world.propose(taken, [1, 2, 3]);
    world.putInForce(taken);
    expect((await world.charters().follow()).set).toEqual(taken);
    expect((await world.store.readConfig()).set).toEqual(taken);
  });

  test("takes the place of a rival that an endpoint once showed, and etcd hears of it", async () => {
    const [taken, rival] = [withThreshold(4), withThreshold(2)];
    await world.propose(taken, [0, 1, 2]);
    await world.propose(rival, [0, 1, 2]);
    world.putInForce(taken);
    const honest = world.chain.charterInForce.bind(world.chain);
    world.chain.charterInForce = async (at) => {
      const held = await honest(at);
      return held && { ...held, fingerprint: rival.fingerprint };
    };
    const charters = world.charters();
    expect((await charters.follow()).set).toEqual(rival);
    world.chain.charterInForce = honest;
    const changed: Charter[] = [];
    void charters.run(({ set }) => void changed.push(set), world.stop);
    await world.clock.advance(120_000);
    expect([changed, charters.problem]).toEqual([[taken], null]);
    expect((await world.store.readConfig()).set).toEqual(taken);
    expect((await world.charters().follow()).set).toEqual(taken);
  });

  test("is followed where endpoints keep the state of 128 blocks, and finality is 1,000 behind", async () => {
    world.chain = new MemoryChain(
      { cluster: CLUSTER, finalizedDepth: 1_000 },
      { clock: world.clock },
    );
    const { chain, clock } = world;
    chain.terms.stateBlocks = 128;
    await clock.advance(1_000);
    chain.mine(1_100);
    const charters = world.charters();
    await charters.follow();
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    await clock.advance(1_000);
    chain.putInForce(next);
    await clock.advance(1_000);
    chain.mine(999);
    expect(await epochOf(charters.follow())).toBe(1);
    chain.mine(2);
    expect((await charters.follow()).set).toEqual(next);
    expect([charters.problem, epochs(charters.counting())]).toEqual([null, [2, 1]]);
  });

  test("is asked for at a change in etcd and once a minute, however often the configuration is read", async () => {
    let asked = 0;
    const honest = world.chain.charterInForce.bind(world.chain);
    world.chain.charterInForce = (at) => {
      asked += 1;
      return honest(at);
    };
    const charters = world.charters();
    void charters.run(() => {}, world.stop);
    await world.clock.advance(1_000);
    for (let read = 0; read < 11; read++) {
      await charters.readConfig();
      await world.clock.advance(5_000);
    }
    expect(asked).toBe(1);
    await charters.readChanged();
    await world.clock.advance(1);
    expect(asked).toBe(2);
    await world.clock.advance(60_000);
    expect(asked).toBe(3);
  });

  test("is followed by the clock once the endpoint is back", async () => {
    const charters = world.charters();
    await charters.follow();
    const told = new Set<number>();
    void charters.run(({ set }) => void told.add(set.epoch), world.stop);
    const next = withThreshold(4);
    await world.claim(world.signed(next));
    world.putInForce(next);
    world.fault = { fail: true };
    await charters.readChanged();
    await world.clock.advance(20_000);
    expect(told.has(next.epoch)).toBe(false);
    world.fault = { disagree: true };
    await world.clock.advance(20_000);
    expect(told.has(next.epoch)).toBe(false);
    world.fault = null;
    await world.clock.advance(6_000);
    expect([told.has(next.epoch), charters.problem]).toEqual([true, null]);
  });

  test("is not needed to hear that etcd was wrong about the epoch key's version, by which commits are guarded", async () => {
    let isLying = false;
    const readConfig: TallyStore["readConfig"] = async (options) => {
      const truth = await world.store.readConfig(options);
      return isLying ? { ...truth, epochVersion: truth.epochVersion + 1n } : truth;
    };
    const charters = world.charters({}, { store: overriding(world.store, { readConfig }) });
    let { epochVersion } = await charters.follow();
    const truth = epochVersion;
    void charters.run((config) => {
      epochVersion = config.epochVersion;
    }, world.stop);
    isLying = true;
    ({ epochVersion } = await charters.readConfig());
    isLying = false;
    await world.clock.advance(61_000);
    expect(epochVersion).toBe(truth);
  });

  test("is followed though somebody took the proposal out of etcd before its block was final", async () => {
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    await world.charters().follow();
    world.chain.putInForce(next);
    world.shared.proposals.clear();
    world.chain.mine();
    const restarted = world.charters();
    expect((await restarted.follow()).set).toEqual(next);
    // Written back, so that those follow who had not seen it.
    const other = world.charters({}, { file: memoryCharterFile() });
    expect((await other.follow()).set).toEqual(next);
    expect([restarted.problem, other.problem]).toEqual([null, null]);
  });

  test("that the contract has and etcd lacks is told of", async () => {
    const charters = world.charters();
    void charters.run(() => {}, world.stop);
    world.putInForce(withThreshold(4));
    await charters.readChanged();
    await world.clock.advance(2_000);
    expect(charters.problem).toBe(
      "the contract is at charter 2, but etcd holds no charter 2: charter 1 stays in force here",
    );
  });
});

describe("what was adopted", () => {
  const next = withThreshold(4);
  beforeEach(async () => {
    await world.propose(next, [0, 1, 2]);
    world.putInForce(next);
    await world.charters().follow();
    world.fault = { fail: true };
  });

  test("stands after a restart without an endpoint", async () => {
    const charters = world.charters();
    expect((await charters.follow()).set).toEqual(next);
    expect(epochs(charters.counting())).toEqual(epochs([next]));
  });

  test("is not taken back by an etcd that was restored, which hears of it again", async () => {
    const restored = new MemoryTallyStore(new SharedTally({ clock: world.clock }), world);
    await restored.initCluster(FIRST);
    const config = await world.charters({}, { store: restored }).follow();
    expect(config.set).toEqual(next);
    const { set, epochVersion } = await restored.readConfig();
    expect([set, epochVersion]).toEqual([next, config.epochVersion]);
  });
});

describe("what somebody takes out of etcd", () => {
  const two = withThreshold(4);
  const three = withThreshold(3, two);
  beforeEach(async () => {
    for (const next of [two, three]) {
      await world.claim(world.signed(next));
      world.putInForce(next);
    }
    await world.charters().follow();
  });
  const newcomer = (): TrustedCharters => world.charters({}, { file: memoryCharterFile() });

  test.each([
    ["the first charter", FIRST.epoch],
    ["one in the middle", two.epoch],
    ["the newest one", three.epoch],
    ["all of them", null],
  ])("stops no process that knows the charters, which writes it back: %s", async (_, epoch) => {
    const running = world.charters();
    await running.follow();
    world.shared.loseCharters(epoch);
    expect(await epochOf(running.readConfig())).toBe(three.epoch);
    const restarted = world.charters();
    expect(await epochOf(restarted.follow())).toBe(three.epoch);
    expect(restarted.problem).toBeNull();
    expect(await epochOf(newcomer().follow())).toBe(three.epoch);
  });

  test("or writes there as another release is told, and ends only what starts without charters", async () => {
    const problem = new StoreError("SCHEMA", "kept as version 3", { retryable: false });
    const readConfig: TallyStore["readConfig"] = async (options) => {
      if (options?.known?.length === 0) throw problem;
      return { ...(await world.store.readConfig(options)), problem };
    };
    const store = overriding<TrustDependencies["store"]>(world.store, { readConfig });
    const charters = world.charters({}, { store });
    expect(await epochOf(charters.follow())).toBe(three.epoch);
    expect(charters.problem).toBe("kept as version 3: charter 3 stays in force");
    const fresh = world.charters({}, { store, file: memoryCharterFile() });
    await expect(fresh.follow()).rejects.toBe(problem);
  });
});

describe("signatures count", () => {
  test("under the charter before for a day by block time, to the second, and no result can come after it", async () => {
    const charters = world.charters();
    await charters.follow();
    void charters.run(() => {}, world.stop);
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    world.putInForce(next);
    await charters.readChanged();
    await world.clock.advance(1_000);
    expect(epochs(charters.counting())).toEqual(epochs([next, FIRST]));
    expect(charters.closedAt(FIRST.epoch)).toBeNull();
    // The contract took it when the clock began.
    await world.clock.advance(DAY_SECONDS * 1_000 - world.clock.monotonicMs());
    expect(epochs(charters.counting())).toEqual(epochs([next, FIRST]));
    await world.clock.advance(1_000);
    expect(epochs(charters.counting())).toEqual(epochs([next]));
    // The chain has stood still: only a final block of later time ends it for good.
    expect(charters.closedAt(FIRST.epoch)).toBeNull();
    world.chain.mine(2);
    await world.clock.advance(61_000);
    expect(charters.closedAt(FIRST.epoch)).toBe(world.chain.tip.number - 1n);
    expect(charters.closedAt(next.epoch)).toBeNull();
  });

  test("under the charter before for a day, though an endpoint has once named a block of 2100", async () => {
    const honest = world.chain.finalizedHead.bind(world.chain);
    world.chain.finalizedHead = async (mode) => {
      const head = await honest(mode);
      return head && { ...head, timestampSeconds: 4_102_444_800n };
    };
    const charters = world.charters();
    await charters.follow();
    world.chain.finalizedHead = honest;
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    world.putInForce(next);
    await charters.follow();
    expect(epochs(charters.counting())).toEqual(epochs([next, FIRST]));
  });

  test("under the charter before after a restart too, though nothing is new", async () => {
    const next = withThreshold(4);
    await world.propose(next, [0, 1, 2]);
    world.putInForce(next);
    await world.charters().follow();
    const restarted = world.charters();
    await restarted.follow();
    expect(epochs(restarted.counting())).toEqual(epochs([next, FIRST]));
  });

  test("never under one before the last two: who founded a cluster alone does not rule it", async () => {
    const founder = unwrap(
      makeCharter({ ...FIRST, trustees: [nodeAt(CLUSTER, 0).trustee], threshold: 1 }),
    );
    world = new TrustWorld(founder);
    await world.store.initCluster(founder);
    const charters = world.charters();
    void charters.run(() => {}, world.stop);
    const two = unwrap(addTrustee(founder, nodeAt(CLUSTER, 1).trustee, { ...TERMS, threshold: 2 }));
    const three = unwrap(addTrustee(two, nodeAt(CLUSTER, 2).trustee, TERMS));
    await world.claim(world.signed(two, [0]));
    world.putInForce(two);
    expect((await charters.follow()).set).toEqual(two);
    expect(epochs(charters.counting())).toEqual(epochs([two, founder]));
    await world.claim(world.signed(three, [0, 1]));
    world.putInForce(three);
    expect((await charters.follow()).set).toEqual(three);
    expect(epochs(charters.counting())).toEqual(epochs([three, two]));
    expect(charters.closedAt(founder.epoch)).not.toBeNull();
    // Its key alone changes nothing either.
    const back = unwrap(
      removeTrustee(three, nodeAt(CLUSTER, 1).nodeId, { ...TERMS, threshold: 1 }),
    );
    await world.claim(world.signed(back, [0]));
    world.putInForce(back);
    expect((await charters.follow()).set).toEqual(three);
  });
});
