import { setTimeout as sleep } from "node:timers/promises";
import type {} from "@fastify/websocket";
import { LEDGER_API, Refusal, refuse } from "@quorate/api";
import { serve } from "@quorate/platform/http";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { LRUCache } from "lru-cache";
import { MANIFEST } from "../documents.ts";
import { tileIn } from "../memory-store.ts";
import { PACK_TILES_MAX, PACK_TYPE, pack } from "./packs.ts";
import { type LedgerReader, type LedgerRoutes, type LivePosition, ledgerReader } from "./reader.ts";
import { type CheckWriter, isSignedRequest } from "./writer-signature.ts";

const { routes } = LEDGER_API;
const TEXT = "text/plain; charset=utf-8";
const DOCUMENTS = new Map([
  ["checkpoint", TEXT],
  ["policy", TEXT],
  [MANIFEST, "application/ld+json"],
]);
const OPEN = { access: "open", rateLimit: false } as const;
const LISTENERS_MAX = 20;
const POLL_MS = 250;
/**
 * Maximum concurrent requests per token, or per address where none is needed, so that one caller
 * can't crowd out the trustees.
 */
const WAITING_MAX = 40;
/** What the cache of tiles charges for an entry's key and bookkeeping. */
const ENTRY_BYTES = 1_024;
/** The caller's name for a request that the submitter has signed. No token's name has a space. */
const WRITER = "the ledger's writer";

/** Who may read the ledger's files, besides the holders of a token. */
export interface LedgerPolicy {
  /** The setting `api.open`. With "ledger", anyone may. */
  readonly open: readonly "ledger"[];
  /** Admits the submitter's signed requests. Only a node in etcd mode has it. */
  readonly checkWriter?: CheckWriter | undefined;
}

/**
 * Serves the ledger's files and the verification API. Both need a token, except the checkpoint,
 * which holds only a size, a root and signatures.
 */
export function addLedgerRoutes(
  app: FastifyInstance,
  sources: LedgerRoutes,
  policy: LedgerPolicy,
): void {
  serveLedger(app, ledgerReader(sources), policy);
}

/** Tells callers that the ledger is off, which they could not tell from a missing token. */
export function serveNoLedger(app: FastifyInstance): void {
  const refuseAll = (): never => {
    throw refuse("LEDGER_OFF");
  };
  app.get("/ledger/*", { config: OPEN }, refuseAll);
  const views = Object.values(routes).filter(({ path }) => !path.startsWith("/ledger/"));
  for (const { method, path } of views)
    app.route({ method, url: path, config: { access: "read" }, handler: refuseAll });
}

/** Like `addLedgerRoutes`, for a reader that may run in another thread. */
export function serveLedger(
  app: FastifyInstance,
  reader: LedgerReader,
  policy: LedgerPolicy,
): void {
  addFiles(app, reader, policy);
  addLive(app, reader);
  serve(app, routes.events, (request) => reader.events(request));
  serve(app, routes.stateAt, (request) => reader.stateAt(request));
  serve(app, routes.discardReceipts, (request) => reader.discardReceipts(request));
  serve(app, routes.verifyChain, (request) => reader.verifyChain(request));
  serve(app, routes.proof, (request) => reader.proof(request));
}

type FileRequest = FastifyRequest<{ Params: { "*": string } }>;

function addFiles(app: FastifyInstance, reader: LedgerReader, policy: LedgerPolicy): void {
  const isPublic = policy.open.includes("ledger");
  const send = fileSender(reader, isPublic);
  const admit = ({ params, headers: { authorization = "" } }: FastifyRequest) => {
    if (policy.checkWriter === undefined || !isSignedRequest(authorization)) return null;
    const path = String(Object(params)["*"]);
    return policy.checkWriter(path, authorization).then((refusal) => refusal ?? WRITER);
  };
  const config = isPublic ? OPEN : ({ ...OPEN, access: "read", servesEarly: true, admit } as const);
  app.get("/ledger/checkpoint", { config: OPEN }, (request, reply) =>
    send("checkpoint", request, reply),
  );
  app.get("/ledger/*", { config }, (request: FileRequest, reply) =>
    send(request.params["*"], request, reply),
  );
}

/** The tiles that the query's `also` asks for. None if it is malformed. */
function furtherTilesOf({ query }: FastifyRequest): readonly string[] {
  const paths = String(Object(query)["also"] ?? "").split(",");
  return paths.length < PACK_TILES_MAX && paths.every(tileIn) ? paths : [];
}

function fileSender(reader: LedgerReader, isPublic: boolean) {
  const waiting = new Map<string, number>();
  const count = (caller: string, more: number): number => {
    const sum = (waiting.get(caller) ?? 0) + more;
    if (sum === 0) waiting.delete(caller);
    else waiting.set(caller, sum);
    return sum;
  };
  // Requests for one tile share the lookup, which may copy the tile from another thread.
  const lookups = new Map<string, Promise<Uint8Array | null>>();
  const recent = (path: string): Promise<Uint8Array | null> => {
    const lookup = lookups.get(path) ?? reader.recentTile(path).finally(() => lookups.delete(path));
    lookups.set(path, lookup);
    return lookup;
  };
  const load = async (path: string) => (await recent(path)) ?? (await reader.file(path));
  /** The packs that are being built, by their key. */
  const packing = new Set<string>();
  /** Packs the tiles before the first missing one. */
  const loadPack = async (key: string): Promise<Uint8Array | null> => {
    packing.add(key);
    try {
      const loaded = await Promise.all(key.split(",").map((path) => tiles.fetch(path)));
      const found: Uint8Array[] = [];
      for (const tile of loaded) {
        if (tile === undefined) break;
        found.push(tile);
      }
      return found.length === 0 ? null : await pack(found);
    } finally {
      packing.delete(key);
    }
  };
  // A short-lived cache, because all trustees request the same tiles at the same moment. A pack's
  // key lists its paths.
  const tiles: LRUCache<string, Uint8Array> = new LRUCache({
    maxSize: 16 * 1_048_576,
    // A pack or a partial tile is a view, which keeps its whole buffer alive.
    sizeCalculation: ({ buffer }) => buffer.byteLength + ENTRY_BYTES,
    ttl: 5_000,
    fetchMethod: async (key) =>
      (await (key.includes(",") ? loadPack(key) : load(key))) ?? undefined,
    ignoreFetchAbort: true,
  });
  return async (path: string, request: FastifyRequest, reply: FastifyReply) => {
    const caller = request.caller || request.ip;
    const type = DOCUMENTS.get(path);
    if (!type && !tileIn(path)) throw refuse("LEDGER_LACKS", { what: "such file" });
    // The writer's signature covers only the path.
    const asked = type || caller === WRITER ? [] : furtherTilesOf(request);
    const key = [path, ...asked].join();
    // Tiles and packs in memory are served even beyond the limit, because the trustees may share a
    // token, or behind a proxy an address.
    const isAtLimit = count(caller, 0) >= WAITING_MAX && !packing.has(key) && !tiles.has(key);
    const isBusy = isAtLimit && !tiles.has(path) && !(await recent(path));
    if (isBusy) throw refuse("RATE_LIMITED", { max: WAITING_MAX });
    const further = isAtLimit ? [] : asked;
    count(caller, 1);
    const reading = type ? reader.file(path) : tiles.fetch([path, ...further].join());
    const bytes = await reading.finally(() => count(caller, -1));
    if (!bytes) throw refuse("LEDGER_LACKS", { what: "such file" });
    const publicCaching = type ? "no-cache" : "max-age=60";
    return (
      reply
        .type(type ?? (further.length > 0 ? PACK_TYPE : "application/octet-stream"))
        // A proxy's cache would give a private file to callers without a token.
        .header("cache-control", isPublic ? publicCaching : "no-store")
        .header("x-content-type-options", "nosniff")
        .send(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    );
  };
}

/**
 * Adds the WebSocket feed. One loop over the certified tree sends both past and new entries, so
 * none is missed between the two.
 */
function addLive(app: FastifyInstance, reader: LedgerReader): void {
  const listeners = new Set<AbortController>();
  app.addHook("preClose", async () => {
    for (const listener of listeners) listener.abort();
  });
  const follow = async (start: LivePosition, send: Send, signal: AbortSignal) => {
    for (let position = start; !signal.aborted;) {
      const { session } = position;
      const { checkpoint, events, next, isLast } = await reader.livePage(position);
      if (events.length > 0) await send({ type: "checkpoint", checkpoint });
      for (const event of events) await send({ type: "event_committed", session, event });
      position = next;
      if (isLast) await sleep(POLL_MS, undefined, { signal });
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
    follow({ session: named.data.session, from: asked.data.from ?? 0 }, send, stop.signal)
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
