import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClient, NODE_API } from "@quorate/api";
import { type NodeId, type PeerId, parseWideValue, unwrap, type Value } from "@quorate/core";
import type { Clock, PeerAnswer, PeerRequests } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { createApiToken, createOpsServer } from "@quorate/platform/http";
import { DocumentStore } from "@quorate/platform/journals";
import { createMetrics } from "@quorate/platform/telemetry";
import { memoryLogger, realClock, testCluster } from "@quorate/testkit";
import { onTestFinished, vi } from "vitest";
import { addDocumentRoutes } from "../../http/documents/document-routes.ts";
import type { QuestionValues } from "../cluster.ts";
import { wireDocuments } from "../wire-documents.ts";

/** Changes what a trustee answers. It gets the honest answer, and the request as JSON. */
export type Tamper = (honest: Uint8Array, request: Record<string, unknown>) => PeerAnswer;

interface TestQuestion {
  readonly values: Map<NodeId, Value>;
  result: Value | null;
  /** When it was withdrawn or got its result. Null while it is open. */
  endedAtMs: number | null;
}

export const answered = (data: Uint8Array, tookMs = 1): PeerAnswer => ({
  kind: "answered",
  data,
  tookMs,
});

/**
 * Several nodes' documents, each with its real store, threads, HTTP server and client, until the test
 * ends. The test plays the questions and the network.
 */
export async function documentsWorld({ bytesMax = 2 ** 30, valueBits = 256, size = 4 } = {}) {
  const { trustees } = testCluster({ trustees: size, threshold: size - 1 }).set;
  const time = { aheadMs: 0 };
  const clock: Clock = {
    ...realClock,
    nowMs: () => Date.now() + time.aheadMs,
    monotonicMs: () => performance.now() + time.aheadMs,
    sleep: (_ms, options) => realClock.sleep(1, options),
  };
  const questions = new Map<string, TestQuestion>();
  const questionOf = (name: string): TestQuestion =>
    questions.getOrInsertComputed(name, () => ({
      values: new Map(),
      result: null,
      endedAtMs: null,
    }));
  const listeners = new Map<PeerId, Parameters<PeerRequests["listen"]>[0]>();
  const tampers = new Map<PeerId, Tamper>();

  const start = async ({ nodeId, peerId }: (typeof trustees)[number]) => {
    const directory = mkdtempSync(join(tmpdir(), "documents-"));
    const [logger, metrics] = [memoryLogger(), createMetrics()];
    const factsOf = (name: string): QuestionValues => {
      const { values, result, endedAtMs } = questionOf(name);
      const own = values.get(nodeId) ?? null;
      const others = new Map([...values].filter(([id]) => id !== nodeId));
      const isOpen = own !== null && endedAtMs === null;
      return { own, result, isOpen, changedAtMs: endedAtMs ?? 0, values: others };
    };
    const ask: PeerRequests["ask"] = async (peer, request) => {
      const honest = await listeners.get(peer)?.(peerId, request);
      if (honest === undefined) return { kind: "unreachable" };
      const json = JSON.parse(Buffer.from(request).toString());
      return tampers.get(peer)?.(honest, json) ?? answered(honest);
    };
    const problems = new Problems({ clock, logger });
    const parts = wireDocuments({
      clock,
      logger,
      metrics,
      problems,
      program: join(import.meta.dirname, "thread.ts"),
      store: new DocumentStore(directory, { cluster: `0x${"9".repeat(64)}`, bytesMax }),
      requests: { ask, listen: (listener) => void listeners.set(peerId, listener) },
      cluster: {
        factsOf,
        peers: () => trustees.filter((other) => other.nodeId !== nodeId),
        valueBits: () => valueBits,
      },
    });
    const { token, entry } = createApiToken("backend", "vote");
    const server = createOpsServer({
      host: "127.0.0.1",
      port: 0,
      metrics,
      logger,
      version: "0",
      checks: () => [],
      tokens: () => [entry],
      api: NODE_API,
    });
    server.addRoutes((app) => addDocumentRoutes(app, parts));
    onTestFinished(async () => {
      await parts.stop();
      await server.stop({ signal: AbortSignal.timeout(100) }).catch(() => {});
      await parts.store.close();
      rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    });
    await parts.open();
    await server.start();
    const url = `http://127.0.0.1:${server.address()?.port}`;
    return {
      ...parts,
      nodeId,
      url,
      metrics,
      headers: { authorization: `Bearer ${token}` },
      client: createNodeClient({ url, token }),
      /** Plays the backend, which gives the value of what it has stored. */
      give: (name: string, { value }: { readonly value: string }): void =>
        void questionOf(name).values.set(nodeId, unwrap(parseWideValue(value))),
      /** Runs each of the two jobs once. A job reports to `problems` when its run ends. */
      runJobs: async (): Promise<void> => {
        using advise = vi.spyOn(problems, "advise");
        const stop = new AbortController();
        const running = parts.run({ signal: stop.signal });
        await vi.waitUntil(() => advise.mock.calls.length >= 2, { interval: 1, timeout: 30_000 });
        stop.abort();
        await running;
        for (const [, error] of advise.mock.calls) if (error !== null) throw error;
      },
      tamper: (how: Tamper): void => void tampers.set(peerId, how),
    };
  };

  const [a, b, c, d] = await Promise.all(trustees.map(start));
  if (!(a && b && c && d)) throw new Error("the cluster has at least four trustees");
  return {
    nodes: [a, b, c, d] as const,
    time,
    /** Ends a question, with the value of this document as its result if one is given. */
    end: (name: string, result?: { readonly value: string }): void =>
      void Object.assign(questionOf(name), {
        result: result ? unwrap(parseWideValue(result.value)) : null,
        endedAtMs: clock.nowMs(),
      }),
  };
}

export type TestNode = Awaited<ReturnType<typeof documentsWorld>>["nodes"][number];

export const addressOf = (number: number): string => `0x${number.toString(16).padStart(40, "0")}`;

/** The rows 1 to `count`, each with ten times its number. */
export const rowsOf = (count: number): [string, string][] =>
  Array.from({ length: count }, (_, at) => [addressOf(at + 1), String(10 * (at + 1))]);

/** Stores a list or a document at a node, and gives its value. */
export async function giveFile(
  node: TestNode,
  name: string,
  file: string | Uint8Array | string[][],
) {
  const { storeList, storeDocument } = node.client;
  const stored = await (Array.isArray(file) ? storeList(name, file) : storeDocument(name, file));
  node.give(name, stored);
  return stored;
}
