import { setTimeout as sleep } from "node:timers/promises";
import type {} from "@fastify/websocket";
import { LEDGER_API, Refusal, refuse } from "@quorate/api";
import { serve } from "@quorate/http";
import { LedgerError, MANIFEST, receiptsDigest, tileIn } from "@quorate/ledger";
import type { LedgerFiles, TallyFeed } from "@quorate/ports";
import type { FastifyInstance } from "fastify";
import { LRUCache } from "lru-cache";
import { certifiedIn } from "./views.ts";

export interface LedgerRoutes {
  readonly files: LedgerFiles;
  readonly store: Pick<TallyFeed, "readReceipts">;
  /** Called when the stored files contradict their own checkpoint. */
  readonly onDamage: (error: LedgerError) => void;
  /** Returns a tile if it is still in memory, which saves a read of the store. */
  readonly recent?: (path: string) => Uint8Array | null;
}

const { routes } = LEDGER_API;
const TEXT = "text/plain; charset=utf-8";
const DOCUMENTS = new Map([
  ["checkpoint", TEXT],
  ["policy", TEXT],
  [MANIFEST, "application/ld+json"],
]);
const EVENTS_MAX = 1_000;
const RECEIPTS_MAX = 10_000;
const LISTENERS_MAX = 20;
const POLL_MS = 250;
/**
 * Maximum concurrent store reads for the ledger's files, which need no token. The submitter's other
 * work shares the same database connections.
 */
const READS_MAX = 3;
/**
 * Maximum concurrent requests per address, so that an unauthenticated caller can't crowd out the
 * trustees.
 */
const WAITING_MAX = 40;

/**
 * Serves the ledger's files without authentication, and the verification API to callers with a
 * token.
 */
export function addLedgerRoutes(app: FastifyInstance, sources: LedgerRoutes): void {
  const { files, store, onDamage } = sources;
  const damaged = (error: unknown): Refusal => {
    if (!(error instanceof LedgerError)) throw error;
    onDamage(error);
    return refuse("LEDGER_DAMAGED", { entry: error.at?.entry ?? 0 });
  };
  const view: typeof serve = (to, route, answer) => serve(to, route, answer, damaged);
  addFiles(app, sources);
  addLive(app, files);
  const sessionOf = async (name: string) => (await certifiedIn(files)).session(name);
  view(app, routes.events, async ({ params, query }) => {
    const certified = await certifiedIn(files);
    const session = certified.session(params.session);
    const { found, next } = await session.scan(query.from ?? 0, query.to ?? Infinity, EVENTS_MAX);
    return { events: found.map(({ entry }) => entry.json), next, checkpoint: certified.note };
  });
  view(app, routes.stateAt, async ({ params, query }) =>
    (await sessionOf(params.session)).stateAt(params.sequence, query.from ?? 0),
  );
  view(app, routes.discardReceipts, async ({ params, query }) => {
    const session = await sessionOf(params.session);
    const page = await session.scan(query.from ?? 0, query.to ?? Infinity, 100, "receipts");
    const kept = page.found.length === 0 ? [] : await store.readReceipts(RECEIPTS_MAX);
    const batches = page.found.flatMap(({ entry: { claim, json } }) => {
      if (claim.type !== "receipts") return [];
      const own = kept
        .filter((one) => one.nodeId === claim.nodeId && one.runStartedAtMs === claim.runStartedAtMs)
        .filter(({ sequence }) => sequence >= claim.first)
        .sort((a, b) => a.sequence - b.sequence)
        .slice(0, claim.count);
      return [{ event: json, receipts: receiptsDigest(own) === claim.digest ? own : null }];
    });
    return { batches, next: page.next };
  });
  view(app, routes.verifyChain, async ({ body: { session, from = 0, to = Infinity } }) => {
    try {
      const own = await sessionOf(session);
      // Filter by the nonexistent type "none", so that the scan verifies every entry's hash but
      // parses no entry.
      const { next } = await own.scan(from, to, 1, "none");
      return { ok: true, from, to: next ?? Math.min(to, own.shard.head.size), problem: null };
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      onDamage(error);
      return {
        ok: false,
        from,
        to: error.at?.entry ?? from,
        problem: `entry ${error.at?.entry} is damaged`,
      };
    }
  });
  view(app, routes.proof, async ({ params, query }) => ({
    proof: await (await certifiedIn(files)).proofFile(params.txId, query.to),
  }));
}

function addFiles(app: FastifyInstance, { files, recent }: LedgerRoutes): void {
  const lanes = Array.from({ length: READS_MAX }, (): Promise<unknown> => Promise.resolve());
  const waiting = new Map<string, number>();
  const read = (path: string): Promise<Uint8Array | null> => {
    const turn = (lanes.shift() ?? Promise.resolve()).then(() => files.read(path));
    lanes.push(turn.catch(() => {}));
    return turn;
  };
  const count = (address: string, more: number): number => {
    const sum = (waiting.get(address) ?? 0) + more;
    if (sum === 0) waiting.delete(address);
    else waiting.set(address, sum);
    return sum;
  };
  // A short-lived cache, because all trustees request the same tiles at the same moment.
  const tiles = new LRUCache<string, Uint8Array>({
    maxSize: 16 * 1_048_576,
    sizeCalculation: (bytes) => bytes.length + 1,
    ttl: 5_000,
    fetchMethod: async (path) => recent?.(path) ?? (await read(path)) ?? undefined,
    ignoreFetchAbort: true,
  });
  const config = { access: "open", rateLimit: false } as const;
  app.get<{ Params: { "*": string } }>("/ledger/*", { config }, async ({ params, ip }, reply) => {
    const path = params["*"];
    const type = DOCUMENTS.get(path);
    if (!type && !tileIn(path)) throw refuse("LEDGER_LACKS", { what: "such file" });
    // Tiles in memory are served even beyond the limit, because behind a proxy the trustees share
    // an address with unauthenticated callers.
    const isBusy = count(ip, 0) >= WAITING_MAX && !tiles.has(path) && !recent?.(path);
    if (isBusy) throw refuse("RATE_LIMITED", { max: WAITING_MAX });
    count(ip, 1);
    const bytes = await (type ? read(path) : tiles.fetch(path)).finally(() => count(ip, -1));
    if (!bytes) throw refuse("LEDGER_LACKS", { what: "such file" });
    return reply
      .type(type ?? "application/octet-stream")
      .header("cache-control", type ? "no-cache" : "max-age=60")
      .header("x-content-type-options", "nosniff")
      .send(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  });
}

/**
 * Adds the WebSocket feed. One loop over the certified tree sends both past and new entries, so
 * none is missed between the two.
 */
function addLive(app: FastifyInstance, files: LedgerFiles): void {
  const listeners = new Set<AbortController>();
  app.addHook("preClose", async () => {
    for (const listener of listeners) listener.abort();
  });
  const follow = async (name: string, from: number, send: Send, signal: AbortSignal) => {
    for (let [session, next] = [name, from]; !signal.aborted; ) {
      const certified = await certifiedIn(files);
      const own = certified.session(session);
      const page = await own.scan(next, Infinity, EVENTS_MAX);
      const { year, size } = own.shard.head;
      if (page.found.length > 0) await send({ type: "checkpoint", checkpoint: certified.note });
      for (const { entry } of page.found)
        await send({ type: "event_committed", session, event: entry.json });
      next = page.next ?? Math.max(next, size);
      if (page.next !== null) continue;
      const later = certified.shards.find(({ head }) => head.year > year);
      if (later === undefined) await sleep(POLL_MS, undefined, { signal });
      else [session, next] = [`${later.head.year}${session.slice(4)}`, 0];
    }
  };
  const { path, params, query } = routes.live;
  app.get(path, { websocket: true }, (socket, request) => {
    const [named, asked] = [params.safeParse(request.params), query.safeParse(request.query)];
    if (!named.success || !asked.success) return socket.close(1008, "session or from is malformed");
    if (listeners.size >= LISTENERS_MAX)
      return socket.close(1013, "too many clients are listening");
    const stop = new AbortController();
    listeners.add(stop);
    socket.on("close", () => stop.abort());
    stop.signal.addEventListener("abort", () => socket.terminate());
    // Backpressure: wait until each message is written, so that messages don't pile up for a slow
    // listener.
    const send: Send = (message) =>
      new Promise((resolve, reject) =>
        socket.send(JSON.stringify(message), (error?: Error) =>
          error ? reject(error) : resolve(),
        ),
      );
    follow(named.data.session, asked.data.from ?? 0, send, stop.signal)
      .catch((error: unknown) =>
        socket.close(
          1011,
          error instanceof Refusal ? error.body.error.message : "the ledger can't be read",
        ),
      )
      .finally(() => listeners.delete(stop));
  });
}

type Send = (message: object) => Promise<void>;
