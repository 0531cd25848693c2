import { type Chain, ChainError, type ChainSigner, SignerError } from "@quorate/ports";
import {
  createMemoryAuditLog,
  createMemorySubmissionStore,
  MemoryChain,
  MemoryTallyStore,
  memoryChainSigner,
  memoryCharterFile,
  memoryLogger,
  memoryMetrics,
  nodeEd25519,
  vote,
} from "@quorate/testkit";
import { expect, test } from "vitest";
import { SubmitterService } from "./submitter-service.ts";
import { address } from "./testing/claims-world.ts";
import { TestTrustees } from "./testing/test-trustees.ts";
import { World } from "./testing/node-world.ts";
import { TrustedCharters } from "./contract/trusted-charters.ts";

const SECOND = 1_000;
const OUTAGE_MS = 600 * SECOND;
const BLOCK_MS = 4 * SECOND;
const RESULT_EVERY_MS = 20 * SECOND;

/** How far results get while a method fails: all the way, onto the chain, or nowhere. */
const METHODS = {
  watchHeads: "confirmed",
  transactionCount: "confirmed",
  nonceFloor: "confirmed",
  balanceWei: "confirmed",
  emptyTransferGas: "confirmed",
  charterInForce: "confirmed",
  finalizedHead: "recorded",
  blockAt: "recorded",
  // What others may have delivered is found in the contract, and so is what was not seen to be mined.
  receipt: "confirmed",
  recordsOf: "queued",
  suggestFees: "queued",
  simulateDelivery: "queued",
  send: "queued",
  sign: "queued",
} as const satisfies Partial<Record<keyof Chain | "sign", "confirmed" | "recorded" | "queued">>;

/** A submitter with its cluster, on a chain of which one method can fail. */
class Outage {
  readonly world: World;
  readonly chain: MemoryChain;
  readonly service: SubmitterService;
  readonly trustees: TestTrustees;
  readonly #ended = new AbortController();
  /** A method of the chain's client, or `sign`. */
  failing: string | null = null;
  decided = 0;
  readonly fatal: unknown[] = [];

  constructor(world: World) {
    const { clock } = world;
    this.world = world;
    const { set, recover } = world.cluster;
    const { clusterId } = set;
    const finality = { kind: "confirmations", blocks: 2 } as const;
    this.chain = new MemoryChain({ cluster: world.cluster }, { clock });
    this.chain.fund(address, 10n ** 18n);
    const store = new MemoryTallyStore(world.shared, { clock });
    const chain = this.#breakable(this.chain, (text) => {
      return new ChainError("RPC_UNREACHABLE", text, { retryable: true });
    });
    const { signal } = this.#ended;
    this.trustees = new TestTrustees({ cluster: world.cluster, store, chain: this.chain, signal });
    this.service = new SubmitterService(
      {
        candidate: "submitter",
        leaseTtlSeconds: 10,
        clusterId,
        claims: { windowMs: 10, batchMax: 100 },
        certifier: { batchWindowMs: 100 },
        batchMax: 200,
        sender: {
          windowMax: 8,
          resendMs: 15 * SECOND,
          bumpAfterMs: 60 * SECOND,
          cancelAfterMs: 900 * SECOND,
          feeCapWei: 500n * 10n ** 9n,
          requeuesMax: 5,
        },
        finality,
      },
      {
        store,
        election: store,
        submissions: createMemorySubmissionStore({ nowMs: () => clock.nowMs() }),
        audit: createMemoryAuditLog(),
        chain,
        charters: new TrustedCharters(
          { clusterId, first: set.fingerprint, finality },
          {
            store,
            chain,
            addressOf: () => this.chain.contractAddress,
            file: memoryCharterFile(),
            recover,
            clock,
            logger: memoryLogger(),
          },
        ),
        recover,
        signer: this.#breakable(memoryChainSigner(address), (text) => {
          return new SignerError("TIMEOUT", text);
        }),
        ed25519: nodeEd25519,
        clock,
        logger: memoryLogger(),
        metrics: memoryMetrics(),
        onFatal: (error) => void this.fatal.push(error),
      },
    );
  }

  async stop(): Promise<void> {
    this.#ended.abort();
    await Promise.all([this.service.stop(), this.world.clock.advance(SECOND)]);
    await this.world.close();
  }

  #breakable<Port extends Chain | ChainSigner>(port: Port, errorOf: (text: string) => Error): Port {
    return new Proxy(port, {
      get: (target, property) => {
        const member: unknown = Reflect.get(target, property, target);
        if (typeof member !== "function") return member;
        if (!Object.hasOwn(METHODS, property)) return member.bind(target);
        if (property === "watchHeads")
          return (onHead: Parameters<Chain["watchHeads"]>[0], options: { signal: AbortSignal }) =>
            this.chain.watchHeads((head) => {
              if (this.failing !== "watchHeads") return onHead(head);
            }, options);
        return async (...args: readonly unknown[]) => {
          if (property !== this.failing) return Reflect.apply(member, target, args);
          const text = `${property} fails`;
          if (property === "send") return { kind: "unreachable", detail: text };
          throw errorOf(text);
        };
      },
    });
  }

  /** Blocks come, and a decided result now and then. */
  async pass(ms: number, { deciding }: { readonly deciding: boolean }): Promise<void> {
    const { world, chain } = this;
    for (let at = 0; at < ms; at += BLOCK_MS) {
      if (deciding && at % RESULT_EVERY_MS === 0) {
        const txId = `tx-${this.decided++}`;
        for (const i of [0, 1, 2, 3, 4])
          world.nodes[0]?.pipeline.offer(vote(world.cluster, i, txId, 7));
      }
      await world.clock.advance(BLOCK_MS);
      chain.mine();
    }
  }

  async confirmed(): Promise<number> {
    let count = 0;
    for (let i = 0; i < this.decided; i++)
      if ((await this.world.snapshot(`tx-${i}`)).status === "CONFIRMED") count++;
    return count;
  }

  async recorded(): Promise<number> {
    return (await this.chain.recordedEvents(0n, this.chain.tip.number)).length;
  }
}

test.each(Object.entries(METHODS))(
  "while %s alone fails for ten minutes results are %s, and a minute later all are confirmed",
  async (method, reach) => {
    const world = await World.open({ running: 1 });
    const outage = new Outage(world);
    try {
      await outage.service.start();
      await outage.pass(60 * SECOND, { deciding: true });
      expect(await outage.confirmed()).toBeGreaterThanOrEqual(outage.decided - 1);
      const before = outage.decided;
      outage.failing = method;
      await outage.pass(OUTAGE_MS, { deciding: true });
      const came = { recorded: await outage.recorded(), confirmed: await outage.confirmed() };
      const isThrough = (count: number): boolean => count >= outage.decided - 3;
      expect({ recorded: isThrough(came.recorded), confirmed: isThrough(came.confirmed) }).toEqual({
        recorded: reach !== "queued",
        confirmed: reach === "confirmed",
      });
      expect(outage.decided - before).toBe(OUTAGE_MS / RESULT_EVERY_MS);
      outage.failing = null;
      await outage.pass(60 * SECOND, { deciding: false });
      expect(await outage.confirmed()).toBe(outage.decided);
      expect(await outage.recorded()).toBe(outage.decided);
      expect(outage.chain.duplicates()).toEqual([]);
      expect(outage.fatal).toEqual([]);
      expect(outage.service.checks().filter(({ ok }) => !ok)).toEqual([]);
    } finally {
      await outage.stop();
    }
  },
);

test.each(["submitter", "projector"])(
  "a %s that loses its lease ends, and says so",
  async (role) => {
    const world = await World.open({ running: 1 });
    const outage = new Outage(world);
    await outage.service.start();
    await outage.pass(BLOCK_MS, { deciding: false });
    for (const [name, [leader]] of world.shared.queues)
      if (name.startsWith(role) && leader !== undefined) world.shared.endLease(leader.leaseId);
    await outage.pass(BLOCK_MS, { deciding: false });
    await outage.stop();
    expect(outage.fatal).toEqual([new Error(`the ${role}'s lease was lost`)]);
  },
);
