import { createEvmChain, createLocalSigner } from "@quorate/chain-evm";
import { LIMITS, signingDigest } from "@quorate/core";
import { SubmitterService, TrustedCharters } from "@quorate/engine";
import { StartUp } from "@quorate/settings";
import {
  castVotes,
  createMemoryAuditLog,
  createMemorySubmissionStore,
  MemoryTallyStore,
  memoryCharterFile,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  nodeVerify,
  SharedTally,
  SimClock,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import { onTestFinished } from "vitest";
import { jsonRpcFace } from "./json-rpc-face.ts";

export const SECOND = 1_000;
export const GWEI = 10n ** 9n;
/** Results that are still on their way at any moment. */
export const UNDER_WAY = 3;
const BLOCK_MS = 4 * SECOND;
const RESULT_EVERY_MS = 20 * SECOND;
const finality = { kind: "confirmations", blocks: 2 } as const;
const SETTINGS = {
  candidate: "submitter",
  leaseTtlSeconds: 10,
  claims: { windowMs: 10, batchMax: 100 },
  certifier: { batchWindowMs: 100 },
  batchMax: LIMITS.chainBatchMax,
  sender: {
    windowMax: LIMITS.nonceWindowDefault,
    resendMs: 15 * SECOND,
    bumpAfterMs: 60 * SECOND,
    cancelAfterMs: 900 * SECOND,
    feeCapWei: 500n * GWEI,
    requeuesMax: 5,
  },
  finality,
};

/** What an endpoint says that is not so: a result, an `{ error }`, or a whole `Response`. Undefined where it says what is. */
export type Lie = (method: string, params: unknown[], signal: AbortSignal) => unknown;
/** It was asked too often. */
export const busy: Lie = () => new Response("", { status: 429 });

/**
 * A submitter as it runs, with the real client of the chain, beside a trustee that decides a result now and then. It ends
 * with the test.
 * @param lies one for each endpoint, null while it is honest. A submitter that is lied to from the start is not waited for.
 */
export async function startSubmitter(lies: (Lie | null)[] = [null]) {
  // What outlives a process.
  const clock = new SimClock();
  const tally = new SharedTally({ clock });
  const cluster = testCluster({ trustees: 1, threshold: 1 });
  const trustee = new MemoryTallyStore(tally, { clock });
  const face = jsonRpcFace(cluster, clock);
  const submissions = createMemorySubmissionStore({ nowMs: () => clock.nowMs() });
  const file = memoryCharterFile();
  const signer = createLocalSigner({ privateKey: `0x${"42".repeat(32)}` });
  const { set, recover } = cluster;
  const { clusterId } = set;
  const { chainId, contractAddress, domain } = face.chain;
  /** Methods that were asked for. */
  const asked = new Set<string>();

  const respond = async (url: string, init: { body: string; signal: AbortSignal }) => {
    const { id, method, params } = JSON.parse(init.body);
    asked.add(method);
    const lie = await lies[Number(/\d+/.exec(url))]?.(method, params, init.signal);
    if (lie instanceof Response) return lie;
    if (Object(lie).error) return Response.json({ jsonrpc: "2.0", id, ...Object(lie) });
    return Response.json({
      jsonrpc: "2.0",
      id,
      result: lie ?? (await face.answer(method, params)),
    });
  };
  const post = async (...request: Parameters<typeof respond>) => {
    const { status, headers, body } = await respond(...request);
    return { status, location: headers.get("location"), body: body ?? new Blob([]).stream() };
  };
  face.chain.fund(signer.address, 10n ** 18n);
  // The deployment is final when the first submitter starts.
  face.chain.mine(3);
  await trustee.initCluster(set);

  /** The trustee signs each batch that it is asked for. */
  function signAll(signal: AbortSignal): Promise<void> {
    const { certifier } = nodeAt(cluster, 0);
    return trustee.watch(
      0n,
      async ({ changes }) => {
        for (const change of changes) {
          if (change.kind !== "batch" || change.batch === null) continue;
          const signature = certifier.sign(signingDigest(change.id, domain));
          await trustee.answer(change.id, certifier.address, signature);
        }
      },
      { signal },
    );
  }

  async function startProcess(isWaitedFor: boolean) {
    const ended = new AbortController();
    const { signal } = ended;
    const [store, logger] = [new MemoryTallyStore(tally, { clock }), memoryLogger()];
    const rpcUrls = lies.map((_, index) => `http://chain-${index}.invalid`);
    const where = { rpcUrls, chainId, contractAddress, clusterId, timeoutMs: 10 * SECOND };
    const chain = createEvmChain(where, { clock, logger, post });
    const ports = { store, chain, recover, clock, logger };
    const service = new SubmitterService(
      { ...SETTINGS, clusterId },
      {
        ...ports,
        election: store,
        submissions,
        audit: createMemoryAuditLog(),
        charters: new TrustedCharters(
          { clusterId, first: set.fingerprint, finality },
          { ...ports, addressOf: () => contractAddress, file },
        ),
        signer,
        verify: nodeVerify,
        metrics: memoryMetrics(),
        onFatal: (error) => {
          throw error;
        },
      },
    );
    void signAll(signal);
    // It waits for the chain, as the program does.
    const started = new StartUp({ clock, logger })
      .reach(() => chain.start({ signal }), { signal })
      .then(() => service.start());
    await world.pass(BLOCK_MS);
    if (isWaitedFor) await started;
    const stop = async (): Promise<void> => {
      const stopped = service.stop();
      ended.abort();
      await clock.advance(20 * SECOND);
      await stopped;
    };
    return { service, stop };
  }

  const world = {
    chain: face.chain,
    lies,
    asked,
    decided: 0,
    isQuiet: false,
    /** Lets time pass, with a block now and then; on a quiet chain only when a transaction waits for it. */
    async pass(ms: number): Promise<void> {
      for (let at = 0; at < ms; at += BLOCK_MS) {
        await clock.advance(BLOCK_MS);
        if (!world.isQuiet || face.chain.poolSize > 0) face.chain.mine();
      }
    },
    /** The same, and the cluster goes on deciding. */
    async passDeciding(ms: number): Promise<void> {
      for (let at = 0; at < ms; at += RESULT_EVERY_MS) {
        const [txId, nowMs] = [txIdOf(`tx-${world.decided++}`), clock.nowMs()];
        face.announce(txId);
        const request = { txId, votes: [vote(cluster, 0, txId, 7, nowMs)], nowMs };
        await castVotes(trustee, set, (await trustee.readConfig()).epochVersion, request);
        await world.pass(RESULT_EVERY_MS);
      }
    },
    /** Another process over the same database, etcd and chain. */
    async restart(): Promise<void> {
      await running.stop();
      running = await startProcess(true);
    },
    recorded: async () => (await face.chain.recordedEvents(0n, face.chain.tip.number)).length,
    async confirmed(): Promise<number> {
      const reads = Array.from({ length: world.decided }, (_, i) =>
        trustee.read(txIdOf(`tx-${i}`)),
      );
      return (await Promise.all(reads)).filter((one) => one.snapshot.status === "CONFIRMED").length;
    },
    /** What the submitter has against itself. */
    problems: (): readonly object[] => running.service.checks().filter(({ ok }) => !ok),
  };
  let running = await startProcess(lies.every((lie) => lie === null));
  onTestFinished(async () => {
    await running.stop();
    await trustee.stop();
  });
  return world;
}
