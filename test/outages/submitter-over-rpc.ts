import { createEvmChain, createLocalSigner } from "@quorate/chain-evm";
import { assert, LIMITS, signingDigest } from "@quorate/core";
import { SubmitterService, TrustedCharters } from "@quorate/engine";
import type { Chain } from "@quorate/ports";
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
  nodeEd25519,
  SharedTally,
  SimClock,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import { vi } from "vitest";
import { type Failing, JsonRpcFace } from "./json-rpc-face.ts";

export const SECOND = 1_000;
const BLOCK_MS = 4 * SECOND;
const RESULT_EVERY_MS = 20 * SECOND;
const GWEI = 10n ** 9n;
const KEY = `0x${"42".repeat(32)}` as const;

/** What an endpoint says that is not so; undefined where it says what is. */
export type Lie = (method: string, params: readonly unknown[]) => unknown;
/** Said instead of an answer: it was asked too often. */
export const BUSY = Symbol("busy");

/** What outlives a process. */
class Surroundings {
  readonly clock = new SimClock();
  readonly tally = new SharedTally({ clock: this.clock });
  readonly cluster = testCluster({ trustees: 1, threshold: 1 });
  /** The trustee's. */
  readonly store = new MemoryTallyStore(this.tally, { clock: this.clock });
  readonly face = new JsonRpcFace(this.cluster, { clock: this.clock });
  readonly submissions = createMemorySubmissionStore({ nowMs: () => this.clock.nowMs() });
  readonly charters = memoryCharterFile();
  decided = 0;
}

/** A submitter as it runs, with the real client of the chain, beside a trustee that decides a result now and then. */
export class SubmitterOverRpc {
  /** One for each endpoint; null while it is honest. */
  readonly lies: (Lie | null)[];
  isQuiet = false;
  readonly #around: Surroundings;
  readonly #chain: Chain;
  readonly #service: SubmitterService;
  readonly #ended = new AbortController();

  private constructor(around: Surroundings, lies: (Lie | null)[]) {
    this.#around = around;
    this.lies = lies;
    const { clock, tally, face, submissions, cluster } = around;
    const { set, recover } = cluster;
    const { clusterId } = set;
    const signer = createLocalSigner({ privateKey: KEY });
    const store = new MemoryTallyStore(tally, { clock });
    const logger = memoryLogger();
    const { chainId, contractAddress } = face.chain;
    const finality = { kind: "confirmations", blocks: 2 } as const;
    const chain = createEvmChain(
      {
        rpcUrls: lies.map((_, index) => `http://chain-${index}.invalid`),
        chainId,
        contractAddress,
        clusterId,
        timeoutMs: 10 * SECOND,
      },
      { clock, logger },
    );
    this.#chain = chain;
    this.#service = new SubmitterService(
      {
        candidate: "submitter",
        leaseTtlSeconds: 10,
        clusterId,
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
      },
      {
        store,
        election: store,
        submissions,
        audit: createMemoryAuditLog(),
        chain,
        charters: new TrustedCharters(
          { clusterId, first: set.fingerprint, finality },
          {
            store,
            chain,
            addressOf: () => contractAddress,
            file: around.charters,
            recover,
            clock,
            logger,
          },
        ),
        recover,
        signer,
        ed25519: nodeEd25519,
        clock,
        logger,
        metrics: memoryMetrics(),
        onFatal: (error) => {
          throw error;
        },
      },
    );
  }

  /** @param failing what fails from the start on: then it is not waited for */
  static async start({
    endpoints = 1,
    failing = null,
  }: {
    readonly endpoints?: number;
    readonly failing?: Failing | null;
  } = {}): Promise<SubmitterOverRpc> {
    const around = new Surroundings();
    around.face.failing = failing;
    const { address } = createLocalSigner({ privateKey: KEY });
    around.face.chain.fund(address, 10n ** 18n);
    // The deployment is final when the first submitter starts.
    around.face.chain.mine(3);
    await around.store.initCluster(around.cluster.set);
    const honest = Array.from({ length: endpoints }, () => null);
    return await new SubmitterOverRpc(around, honest).#begin();
  }

  async #begin(): Promise<this> {
    vi.stubGlobal("fetch", this.#fetch);
    void this.#sign();
    const started = this.#start();
    await this.pass(BLOCK_MS);
    if (this.face.failing === null) await started;
    return this;
  }

  /** Waits for the chain, as the program does. */
  async #start(): Promise<void> {
    const { signal } = this.#ended;
    const startUp = new StartUp({ clock: this.#around.clock, logger: memoryLogger() });
    await startUp.reach(() => this.#chain.start({ signal }), { signal });
    await this.#service.start();
  }

  /** Another process over the same database, etcd and chain. */
  async restart(): Promise<SubmitterOverRpc> {
    await this.#stop();
    return await new SubmitterOverRpc(this.#around, this.lies).#begin();
  }

  get face(): JsonRpcFace {
    return this.#around.face;
  }

  get decided(): number {
    return this.#around.decided;
  }

  readonly #fetch = async (url: unknown, init?: RequestInit): Promise<Response> => {
    assert(typeof init?.body === "string", "a request has a body");
    const { id, method, params } = JSON.parse(init.body);
    const said = await this.lies[Number(/\d+/.exec(String(url)))]?.(method, params);
    if (said === undefined) return await this.face.fetch(url, init);
    if (said === BUSY) return new Response("", { status: 429 });
    return new Response(JSON.stringify({ jsonrpc: "2.0", id, result: said }));
  };

  /** The trustee signs each batch that it is asked for. */
  async #sign(): Promise<void> {
    const { certifier } = nodeAt(this.#around.cluster, 0);
    const { domain } = this.face.chain;
    await this.#around.store.watch(
      0n,
      async ({ changes }) => {
        for (const change of changes) {
          if (change.kind !== "batch" || change.batch === null) continue;
          const signature = certifier.sign(signingDigest(change.id, domain));
          await this.#around.store.answer(change.id, certifier.address, signature);
        }
      },
      { signal: this.#ended.signal },
    );
  }

  /** Lets time pass, with a block now and then; on a quiet chain only when a transaction waits for it. */
  async pass(ms: number): Promise<void> {
    const { chain } = this.face;
    for (let at = 0; at < ms; at += BLOCK_MS) {
      await this.#around.clock.advance(BLOCK_MS);
      if (!this.isQuiet || chain.poolSize > 0) chain.mine();
    }
  }

  /** The same, and the cluster goes on deciding. */
  async passDeciding(ms: number): Promise<void> {
    for (let at = 0; at < ms; at += RESULT_EVERY_MS) {
      const name = `tx-${this.#around.decided++}`;
      this.face.announce(txIdOf(name));
      const nowMs = this.#around.clock.nowMs();
      const votes = [vote(this.#around.cluster, 0, name, 7, nowMs)];
      const { epochVersion } = await this.#around.store.readConfig();
      const request = { txId: txIdOf(name), votes, nowMs };
      await castVotes(this.#around.store, this.#around.cluster.set, epochVersion, request);
      await this.pass(RESULT_EVERY_MS);
    }
  }

  async recorded(): Promise<number> {
    const { chain } = this.face;
    return (await chain.recordedEvents(0n, chain.tip.number)).length;
  }

  async confirmed(): Promise<number> {
    let count = 0;
    for (let i = 0; i < this.decided; i++)
      if ((await this.#around.store.read(txIdOf(`tx-${i}`))).snapshot.status === "CONFIRMED")
        count++;
    return count;
  }

  /** What the submitter has against itself. */
  problems(): readonly string[] {
    return this.#service.checks().flatMap(({ ok, detail }) => (ok ? [] : [detail]));
  }

  async #stop(): Promise<void> {
    const stopped = this.#service.stop();
    this.#ended.abort();
    await this.#around.clock.advance(20 * SECOND);
    await stopped;
  }

  async close(): Promise<void> {
    await this.#stop();
    await this.#around.store.stop();
    vi.unstubAllGlobals();
  }
}
