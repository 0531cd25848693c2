import { createIdlePace } from "@quorate/core/runtime";
import { createEvmChain, createLocalSigner } from "@quorate/evm";
import { memoryLogger, SimClock, testCluster, txIdOf } from "@quorate/testkit";
import { onTestFinished } from "vitest";
import { MemorySubmitter } from "../../kit/memory-submitter.ts";
import { jsonRpcFace } from "./json-rpc-face.ts";

export const SECOND = 1_000;
export const GWEI = 10n ** 9n;
/** Results that are still on their way at any moment. */
export const UNDER_WAY = 3;
const BLOCK_MS = 4 * SECOND;
const RESULT_EVERY_MS = 20 * SECOND;
const finality = { kind: "confirmations", blocks: 2 } as const;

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
  const cluster = testCluster({ trustees: 1, threshold: 1 });
  const face = jsonRpcFace(cluster, clock);
  const signer = createLocalSigner({ privateKey: `0x${"42".repeat(32)}` });
  const submitter = new MemorySubmitter(cluster, signer, clock);
  const { clusterId } = cluster.set;
  const { chainId, contractAddress } = face.chain;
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
  await submitter.createCluster();

  async function startProcess(isWaitedFor: boolean) {
    const rpcUrls = lies.map((_, index) => `http://chain-${index}.invalid`);
    const where = { rpcUrls, chainId, contractAddress, clusterId, timeoutMs: 10 * SECOND };
    const idlePace = createIdlePace({ pollMs: SECOND, idlePollMs: 50 * SECOND }, clock);
    const chain = createEvmChain(where, { clock, logger: memoryLogger(), post, idlePace });
    const process = submitter.startProcess(chain, finality, idlePace);
    await world.pass(BLOCK_MS);
    if (isWaitedFor) await process.started;
    const stop = async (): Promise<void> => {
      const stopped = process.stop();
      await clock.advance(20 * SECOND);
      await stopped;
    };
    return { problems: process.problems, stop };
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
        const txId = txIdOf(`tx-${world.decided++}`);
        face.announce(txId);
        await submitter.decide(txId);
        await world.pass(RESULT_EVERY_MS);
      }
    },
    /** Another process over the same database, etcd and chain. */
    async restart(): Promise<void> {
      await running.stop();
      running = await startProcess(true);
    },
    recorded: async () => (await face.chain.recordedEvents(0n, face.chain.tip.number)).length,
    confirmed: (): Promise<number> =>
      submitter.confirmedOf(Array.from({ length: world.decided }, (_, i) => `tx-${i}`)),
    problems: (): readonly object[] => running.problems(),
  };
  let running = await startProcess(lies.every((lie) => lie === null));
  onTestFinished(async () => {
    await running.stop();
    await submitter.stop();
  });
  return world;
}
