import { getDefaultHighWaterMark, setDefaultHighWaterMark } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { backoffMs, LogPace } from "@quorate/core";
import { CompactedError, StoreError } from "@quorate/core/ports";
import type { Etcd3, ICallable, IWatchCreateRequest } from "etcd3";
import type { Bookmarks } from "./client/bookmarks.ts";
import type { StreamHost } from "./client/etcd-hosts.ts";
import { keyBytes, rangeEnd } from "./client/ops.ts";
import { isTooLarge, lasting, storeErrorOf } from "./client/store-error.ts";
import { readWatchResponse, type WatchEvent, type WatchResponse } from "./client/watch-response.ts";
import type { Etcd } from "./layout/changes.ts";

/** All events of one revision. Empty for a progress notification. */
export interface Revision {
  readonly revision: bigint;
  readonly events: readonly WatchEvent[];
}

export interface WatchRequest {
  /** The key to watch, or a prefix if it ends with "/". */
  readonly target: string;
  readonly after: bigint;
  readonly signal: AbortSignal;
  readonly lineage: LineagePin;
  /** If set, each connection first checks that etcd still has the revisions that were delivered. */
  readonly bookmarks?: Bookmarks;
}

/**
 * The id of the etcd cluster that this process first watched. A restored snapshot has another id,
 * and reuses revision numbers for different changes.
 */
export interface LineagePin {
  id: string | null;
}

interface StreamRequest extends WatchRequest {
  /**
   * Whether to ask etcd to split large replies into fragments. A lagging watch gets 1,000 revisions
   * in one reply, and etcd is a hundred times slower at splitting that than at sending it whole. So
   * fragments are requested only after a reply was too large, and only for that one reply.
   */
  readonly fragment: boolean;
}

/** While processing a large reply, yield to the event loop after this many events. */
const EVENTS_PER_TURN = 4_000;
const ENDED = new Error("etcd ended the watch stream");
const BACKOFF_MS_MIN = 50;
const BACKOFF_MS_MAX = 2_000;

/**
 * Calls back with every revision after `after`, in order, complete and exactly once, across
 * reconnects and host changes. It runs until aborted, or until the callback returns "stop".
 *
 * etcd3's own Watcher is not used: on every connect it assumes that the server's current revision
 * was delivered, so it loses events if the connection drops while it catches up.
 * @throws StoreError CORRUPT if revisions after `after` were compacted, or a snapshot was restored
 */
export async function watchRevisions(
  etcd: Etcd,
  request: WatchRequest,
  onRevision: (revision: Revision) => Promise<"go on" | "stop">,
): Promise<void> {
  const { hosts, clock, logger } = etcd;
  const { target, signal } = request;
  const pace = new LogPace();
  const progress = { last: request.after, failures: 0 };
  const pauseAfter = async (end: Error): Promise<void> => {
    if (signal.aborted) return;
    if (pace.isDue(end instanceof StoreError ? end.code : end.message, clock.monotonicMs()))
      logger.warn("etcd watch was interrupted and resumes", {
        target,
        after: progress.last,
        error: end.message,
      });
    const retryMs = backoffMs(progress.failures++, BACKOFF_MS_MIN, BACKOFF_MS_MAX);
    // An abort ends the sleep early, and then the loop.
    await clock.sleep(retryMs, { signal }).catch(() => {});
  };
  let fragment = false;
  while (!signal.aborted) {
    const host = await hosts.stream(signal).catch((error: unknown) => storeErrorOf(error, "watch"));
    if (host instanceof StoreError) {
      await pauseAfter(host);
      continue;
    }
    const ended = AbortSignal.any([signal, host.moved]);
    const rest: StreamRequest = { ...request, after: progress.last, signal: ended, fragment };
    const revisions = streamRevisions(etcd, host, rest);
    const end = await follow(revisions, progress, onRevision);
    if (end === "stopped" || signal.aborted) return;
    if (end instanceof StoreError && end.code === "CORRUPT") throw end;
    const hasTakenFragments: boolean = fragment && end === ENDED && progress.last > rest.after;
    fragment = !fragment && isTooLarge(end);
    if (fragment || hasTakenFragments) continue;
    if (!host.moved.aborted) host.failed(end);
    await pauseAfter(end);
  }
}

/**
 * Passes one stream's revisions to the callback, whose errors propagate.
 * @returns the stream's error, or "stopped" if the callback asked to stop
 */
async function follow(
  revisions: AsyncGenerator<Revision, void, void>,
  progress: { last: bigint; failures: number },
  onRevision: (revision: Revision) => Promise<"go on" | "stop">,
): Promise<Error | "stopped"> {
  try {
    for (;;) {
      let item: IteratorResult<Revision, void>;
      try {
        item = await revisions.next();
      } catch (error) {
        return storeErrorOf(error, "watch");
      }
      if (item.done === true) return ENDED;
      progress.failures = 0;
      const { revision, events } = item.value;
      if (revision <= progress.last) continue;
      if (events.length > 0 && (await onRevision(item.value)) === "stop") return "stopped";
      progress.last = revision;
    }
  } finally {
    await revisions.return();
  }
}

/** Yields the revisions of one connection, with backpressure. */
async function* streamRevisions(
  { clock, hosts: { requestTimeoutMs } }: Etcd,
  { client, checkReply }: StreamHost,
  request: StreamRequest,
): AsyncGenerator<Revision, void, void> {
  const { after, signal } = request;
  const stream = await openStream(client);
  const close = (): void => {
    // End the stream before cancelling it, because etcd3 treats an error on a writable stream as a
    // host failure.
    stream.end();
    stream.cancel();
  };
  // Time out the first response, because a frozen host accepts the stream and then sends nothing.
  const stopTimer = clock.schedule(requestTimeoutMs, close);
  signal.addEventListener("abort", close, { once: true });
  if (signal.aborted) close();
  try {
    stream.write({ create_request: createRequest(request) });
    let open: { revision: number; events: WatchEvent[] } | null = null;
    for await (const item of stream) {
      const response: WatchResponse = item;
      stopTimer();
      if (response.canceled) throw cancellation(response, after);
      if (response.created) {
        checkReply(response);
        await checkLineage(client, response, request, requestTimeoutMs);
        const evidence = (await request.bookmarks?.verify({ signal })) ?? null;
        if (evidence !== null)
          throw lasting("CORRUPT", `etcd went back to an older copy of its data: ${evidence}`);
        continue;
      }
      let count = 0;
      for (const event of response.events) {
        if (++count % EVENTS_PER_TURN === 0) {
          await setImmediate();
          if (signal.aborted) return;
        }
        const { revision } = event;
        if (open !== null && open.revision !== revision) {
          yield { revision: BigInt(open.revision), events: open.events };
          open = null;
        }
        open ??= { revision, events: [] };
        open.events.push(event);
      }
      // A large revision comes in fragments; only the last one completes it.
      if (response.fragment) continue;
      if (open !== null) yield { revision: BigInt(open.revision), events: open.events };
      // A progress notification. Advancing the position makes it less likely that a reconnect asks
      // for a compacted revision.
      else yield { revision: BigInt(response.header.revision), events: [] };
      open = null;
      if (request.fragment) return;
    }
  } finally {
    stopTimer();
    signal.removeEventListener("abort", close);
    close();
  }
}

/**
 * Opens a watch stream as etcd3 does, but decodes responses with the faster `readWatchResponse`.
 */
function openStream({ watchClient }: Etcd3) {
  const pool: ICallable<unknown> = Reflect.get(watchClient, "client");
  return pool.withConnection("Watch", ({ resource, client, metadata }) => {
    const { path, requestSerialize, responseDeserialize } = Reflect.get(client, "watch");
    const decode = (bytes: Buffer) => readWatchResponse(bytes, responseDeserialize);
    const stream = withoutReadAhead(() =>
      client.makeBidiStreamRequest(path, requestSerialize, decode, metadata),
    );
    return stream.on("error", (error) => stream.writable && pool.markFailed(resource, error));
  });
}

/**
 * Creates a stream without read-ahead. gRPC's streams take no options, and by Node's default they
 * buffer 16 replies of any size.
 */
function withoutReadAhead<T>(createStream: () => T): T {
  const usual = getDefaultHighWaterMark(true);
  setDefaultHighWaterMark(true, 0);
  try {
    return createStream();
  } finally {
    setDefaultHighWaterMark(true, usual);
  }
}

/**
 * Throws if etcd was restored from a snapshot. Otherwise etcd would accept a watch from a future
 * revision, and stay silent until it reaches it.
 */
async function checkLineage(
  client: Etcd3,
  { header }: WatchResponse,
  { target, after, lineage }: WatchRequest,
  requestTimeoutMs: number,
): Promise<void> {
  lineage.id ??= header.cluster_id;
  if (lineage.id !== header.cluster_id)
    throw restored(`etcd's cluster id has changed (${header.cluster_id}, it was ${lineage.id})`);
  if (BigInt(header.revision) >= after) return;
  // This member may merely be lagging, so confirm with a linearizable read.
  const key = keyBytes(target);
  const deadline = Date.now() + requestTimeoutMs;
  const current = await client.kv.range({ key, count_only: true }, { deadline });
  const revision = BigInt(current.header.revision);
  if (revision < after) throw restored(`etcd's history ends at ${revision}, before ${after}`);
}

const restored = (what: string) => lasting("CORRUPT", `${what}: a snapshot was restored`);

function createRequest({ target, after, fragment }: StreamRequest): IWatchCreateRequest {
  const common = {
    key: keyBytes(target),
    start_revision: (after + 1n).toString(),
    progress_notify: true,
    fragment,
  };
  return target.endsWith("/") ? { ...common, range_end: rangeEnd(target) } : common;
}

function cancellation(response: WatchResponse, after: bigint): StoreError {
  const compacted = BigInt(response.compact_revision);
  if (compacted > 0n)
    return new CompactedError(
      `etcd has compacted away revisions after ${after}: its history begins at ${compacted}`,
      compacted,
    );
  return new StoreError("UNAVAILABLE", `etcd ended the watch: ${response.cancel_reason}`, {
    retryable: true,
  });
}
