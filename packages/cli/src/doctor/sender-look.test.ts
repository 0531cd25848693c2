import { LIMITS, parseEvmAddress, recordKeyOf, unwrap } from "@quorate/core";
import {
  certifiedBatch,
  createMemorySubmissionStore,
  MemoryChain,
  SimClock,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { expect, test } from "vitest";
import { lineOf } from "../testing/fixtures.ts";
import { lookAtSender, type SenderWorld } from "./sender-look.ts";

const ADDRESS = unwrap(parseEvmAddress(`0x${"a1".repeat(20)}`));
const [GWEI, ETHER] = [10n ** 9n, 10n ** 18n];
const MAINNET = { chainId: 1 };
const FINALIZED = { finality: { kind: "finalized" } } as const;
const confirmations = (blocks: number) =>
  ({ finality: { kind: "confirmations", blocks } }) as const;

type ChainKind = { readonly chainId?: number; readonly finalizedDepth?: number };
type World = Awaited<ReturnType<typeof newWorld>>;

/** A submitter that leads, and two endpoints that hold the same 100 blocks, one every 12 s until now. */
async function newWorld({ chainId = 31_337, ...kind }: ChainKind = {}) {
  const clock = new SimClock();
  const away = new Set<string>();
  const unless = <T>(part: string, answer: T): T => {
    if (away.has(part)) throw new Error(`${part} is away`);
    return answer;
  };
  const cluster = testCluster({ trustees: 4, threshold: 3, chainId });
  const endpoint = (name: string) => {
    const fault = () => (away.has(name) ? { fail: true } : null);
    return new MemoryChain({ cluster, fault, ...kind }, { clock });
  };
  const both = [endpoint("chain"), endpoint("other")] as const;
  for (const one of both) one.fund(ADDRESS, ETHER);
  for (let i = 0; i < 100; i++) {
    await clock.advance(12_000);
    for (const one of both) one.mine();
  }
  const faults = { before: () => unless("postgres", undefined) };
  const store = createMemorySubmissionStore({ nowMs: () => clock.nowMs(), faults });
  const sender = { chainId, address: ADDRESS };
  const leaders = new Map<string, string>();
  const lead = () => {
    leaders.set(`submitter/${chainId}/${ADDRESS}`, "host/1");
    return store.becomeLeader(sender, 0n);
  };
  const enqueue = async (name: string) => {
    const { clusterId, epoch } = cluster.set;
    const item = { txId: txIdOf(name), value: valueOf(7), epoch, decisionRevision: 42n };
    await store.enqueue([{ ...item, key: recordKeyOf(clusterId, item.txId) }], sender);
    return item;
  };
  const lines = async (settings: Partial<SenderWorld> = {}) => {
    const { checks } = await lookAtSender({
      ...confirmations(1),
      isDevelopment: chainId === 31_337,
      schemaName: "quorate_test",
      batchMax: LIMITS.chainBatchMax,
      pollMs: 1_000,
      feeCapWei: 500n * GWEI,
      address: async () => unless("key", ADDRESS),
      election: { leader: async (name) => unless("etcd", leaders.get(name) ?? null) },
      schema: async () => unless("postgres", { kind: "current" }),
      submissions: store,
      chain: both[0],
      endpoints: both,
      clock,
      ...settings,
    });
    return checks.map(lineOf);
  };
  return { clock, away, both, chain: both[0], other: both[1], store, sender, lead, enqueue, lines };
}

const line = (pattern: RegExp) => expect.stringMatching(pattern);
const verdictsOf = (lines: readonly string[]) => lines.map((one) => one.split(":")[0] ?? "");

test("it finds nothing where all is well, but that nobody leads before any submitter ran", async () => {
  const { lead, lines } = await newWorld();
  expect((await lines()).filter((one) => !one.startsWith("ok"))).toEqual([line(/^warn leader/)]);
  await lead();
  const names =
    "key,postgres,rpc memory,rpc memory,agreement,finality,polling,fees,balance,nonces,frozen,queue,quarantine,leader";
  expect(verdictsOf(await lines())).toEqual(names.split(",").map((name) => `ok ${name}`));
});

test.each([
  ["postgres", /^fail postgres: .* → see/],
  ["chain", /^fail rpc memory: .* → see/],
])("without %s it fails for that alone, and says what to do", async (part, said) => {
  const { lead, away, lines } = await newWorld();
  await lead();
  away.add(part);
  expect((await lines()).filter((one) => one.startsWith("fail"))).toEqual([line(said)]);
});

test("it reports without anything that answers, and throws nothing", async () => {
  const { away, lines } = await newWorld();
  for (const part of ["key", "chain", "other", "etcd", "postgres"]) away.add(part);
  expect(await lines()).toContainEqual(line(/^fail key: key is away/));
  expect(await lines()).not.toContainEqual(line(/^ok/));
});

test.each<[ChainKind, Partial<SenderWorld>, RegExp]>([
  [MAINNET, FINALIZED, /^ok finality: finalized: block 36, 64 behind the head → null/],
  [MAINNET, FINALIZED, /^ok polling: .*a block takes 12 s → null/],
  [MAINNET, FINALIZED, /^ok fees: base fee 1 gwei; offers a tip of 1 and 3 at most → null/],
  [MAINNET, FINALIZED, /^ok balance: .* → null/],
  [
    { finalizedDepth: Infinity },
    FINALIZED,
    /^fail finality: .*no finalized block.* → set chain.fi/,
  ],
  [
    MAINNET,
    confirmations(2),
    /^warn finality: .*finalized block is 64 blocks behind the head → .*finality to finalized/,
  ],
  [MAINNET, { pollMs: 250 }, /^warn polling: .* → .*set chain.pollMs to 4000/],
  [{ chainId: 1_337 }, confirmations(2), /^warn finality/],
  // On a chain for development anything may count as final, at any pace.
  [{}, confirmations(2), /^ok finality/],
  [{}, { pollMs: 250 }, /^ok polling/],
])("on the chain %j with %j it says %s", async (kind, settings, said) => {
  expect(await (await newWorld(kind)).lines(settings)).toContainEqual(line(said));
});

test("a chain that makes no blocks without transactions is told how to be final", async () => {
  const { clock, lines } = await newWorld({ chainId: 2_018, finalizedDepth: Infinity });
  await clock.advance(3_600_000);
  expect(await lines(confirmations(64))).toContainEqual(line(/^warn finality: .*finality to 0/));
  expect(await lines(confirmations(0))).toContainEqual(line(/^ok finality/));
});

test("it fails for a schema that is missing, and for one of another version", async () => {
  const { lines } = await newWorld();
  const missing = await lines({
    schema: async () => ({ kind: "missing", exists: false, mayCreate: true }),
  });
  expect(missing).toContainEqual(line(/^fail postgres: .*was not created yet/));
  // What the tables hold can't be told of another schema.
  expect(missing).toContainEqual(line(/^warn nonces: not checked/));
  const other = await lines({ schema: async () => ({ kind: "other", problem: "version 2" }) });
  expect(other).toContainEqual(line(/^fail postgres: version 2/));
});

const holding =
  (wei: bigint) =>
  ({ both }: World) => {
    for (const one of both) one.fund(ADDRESS, wei - ETHER);
  };

const atBaseFee = ({ both }: World, wei: bigint): void => {
  for (const one of both) {
    one.setBaseFee(wei);
    if (wei === 0n) one.terms.marketTipWei = 0n;
    one.mine();
  }
};

type Lease = Awaited<ReturnType<World["lead"]>>;

test.each<[string, (world: World, lease: Lease) => unknown, ...RegExp[]]>([
  ["different blocks at one height", ({ other }) => other.reorg(3), /^fail agreement: .*block 99/],
  [
    "an endpoint that is behind",
    ({ chain }) => chain.mine(10),
    /^ok rpc/,
    /^warn rpc .*10 blocks behind/,
    /^ok agreement: .* block \d+ \(0x[0-9a-f]{64}\)/,
  ],
  ["a head that stands still", ({ clock }) => clock.advance(600_000), /^warn rpc .*s old/],
  ["no money", holding(0n), /^fail balance/],
  ["too little for a batch", holding(ETHER / 1_000n), /^fail balance/],
  ["money for few batches", holding(ETHER / 20n), /^warn balance/],
  [
    "a nonce that the database does not know",
    ({ chain }) => chain.takeNonce(ADDRESS),
    /^fail nonces: .*1 transactions of this account/,
  ],
  [
    "a signed transaction in no mempool",
    async ({ store, enqueue }, lease) => {
      const { id, certificate } = certifiedBatch([await enqueue("a")]);
      await store.certify(lease, certificate);
      await store.reserve(lease, { batch: id, windowMax: 8, gasLimit: 1n });
    },
    /^warn nonces: .*in no mempool/,
  ],
  [
    "a freeze after a rollback",
    async ({ store, sender, enqueue }, lease) => {
      const { id, certificate } = certifiedBatch([await enqueue("a")]);
      await store.certify(lease, certificate);
      await store.reserve(lease, { batch: id, windowMax: 8, gasLimit: 1n });
      await store.freeze(sender, "block 9 (0xab) was considered final, but is no longer there");
    },
    /^warn nonces: .*in no mempool → .*wait until it is unfrozen/,
    /^fail frozen: .* → Pause the programs/,
  ],
  [
    "a frozen sender",
    ({ store, sender }) => store.freeze(sender, "the key is known"),
    /^fail frozen: .*the key is known → .*quorate submissions unfreeze/,
  ],
])("%s is named", async (_what, arrange, ...patterns) => {
  const world = await newWorld();
  await arrange(world, await world.lead());
  expect(await world.lines()).toEqual(expect.arrayContaining(patterns.map(line)));
});

test("where gas costs nothing an account without money is well", async () => {
  const world = await newWorld();
  atBaseFee(world, 0n);
  holding(0n)(world);
  expect(await world.lines()).toContain("ok fees: gas costs nothing here → null");
  expect(await world.lines()).toContain("ok balance: 0 ETH; gas costs nothing here → null");
});

test("it names the operator's objects that stop a migration", async () => {
  const older = { kind: "older", version: 4, mayMigrate: true, obstacles: ["view a", "view b"] };
  const lines = await (await newWorld()).lines({ schema: async () => older });
  expect(lines).toContainEqual(line(/^fail postgres: .*version 4.* → view a; and view b$/));
});

test("gas above the fee cap is a failure, and a batch above geth's cap a warning", async () => {
  const world = await newWorld();
  atBaseFee(world, 200n * GWEI);
  expect(await world.lines()).toContainEqual(line(/^warn fees: .*batch may cost.*--rpc.txfeecap/));
  const capped = await world.lines({ feeCapWei: 200n * GWEI });
  expect(capped).toContainEqual(line(/^fail fees: .* → raise sender.feeCapGwei/));
});

test("it warns of what waits too long, and of what waits for a person", async () => {
  const { lead, enqueue, store, clock, lines } = await newWorld();
  const lease = await lead();
  await enqueue("a");
  await store.quarantine(lease, (await enqueue("b")).txId, "another value stands");
  await clock.advance(60_000);
  const counts = "1 queued, 0 certified, 0 assigned, 0 included";
  expect(await lines()).toContain(`ok queue: ${counts}, the oldest 60 s old → null`);
  await clock.advance(3_600_000);
  expect(await lines()).toContainEqual(line(/^warn queue/));
  expect(await lines()).toContainEqual(line(/^warn quarantine: 1 submissions/));
});
