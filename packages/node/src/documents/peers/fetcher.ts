import { appendFile } from "node:fs/promises";
import {
  err,
  formatValueHex,
  type NodeId,
  ok,
  type QuestionName,
  type Result,
  type Value,
} from "@quorate/core";
import type { Clock, Logger, PeerAnswer, PeerRequests } from "@quorate/core/ports";
import {
  CHUNK_BYTES,
  type DocumentForm,
  type DocumentKey,
  type DocumentPaths,
  type DocumentStore,
} from "@quorate/platform/journals";
import { LRUCache } from "lru-cache";
import { isHashForm, typesOf } from "../form.ts";
import type { Cluster, Peer } from "../cluster.ts";
import type { TaskThreads } from "../thread/task-threads.ts";
import type { Hashed, Progress } from "../thread/tasks.ts";
import { chunkIn, chunkRequest, formIn, formRequest } from "./protocol.ts";

/** After `graceMs`, a peer must average this rate. The largest document then takes 22 minutes. */
const SLOWEST = { bytesPerSecond: 100 * 1_024, graceMs: 10_000 };
/** How often, and after what pause in ms, a fetch continues when its connection has broken. */
const RECONNECT = { triesMax: 5, pauseMs: 1_000 };
/** The interrupted fetches that are kept, and for how long in ms. Each may take 128 MiB of disk. */
const PARTS = { max: 4, keptMs: 3_600_000 };
/** How long a peer's fault is reported, in ms, unless a later fetch from it succeeds. */
const FAULT_MS = 3_600_000;

/** What a peer did that no healthy node does. */
const FAULTS = {
  wrong: "sent bytes that do not have the value",
  malformed: "sent a malformed answer",
  oversized: "sent more bytes than a document or a chunk may have",
  slow: "sent the file too slowly",
} as const;
const FAILURES = {
  ...FAULTS,
  lacking: "does not have it",
  unreachable: "is not connected, is banned, or runs a release without documents",
  full: "has it, but this node's quota or disk has no room for it",
} as const;
type Failure = keyof typeof FAILURES;

/** The bytes from one peer so far. Those of two peers are never mixed, so each fault has an author. */
interface Part {
  readonly draft: DocumentPaths;
  /** The size that the peer has stated. */
  bytes: number | null;
  chunks: number;
}

export interface Fetched extends Hashed {
  readonly draft: DocumentPaths;
}

export interface FetchPlan {
  /** The trustees that are known to have the value. They are asked first. */
  readonly sources: readonly NodeId[];
  /** Whether the store could take a document of this size. */
  readonly mayKeep: (bytes: number) => boolean;
  readonly progress: Progress;
}

export interface FetcherDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly cluster: Cluster;
  readonly requests: PeerRequests;
  readonly store: DocumentStore;
  readonly threads: TaskThreads;
  /** Aborts when the node stops. */
  readonly signal: AbortSignal;
}

/** Fetches documents from the other trustees, and trusts none of them. */
export class Fetcher {
  readonly #deps: FetcherDependencies;
  readonly #parts: LRUCache<string, Part>;
  readonly #faults = new Map<NodeId, { readonly text: string; readonly atMs: number }>();

  constructor(dependencies: FetcherDependencies) {
    this.#deps = dependencies;
    this.#parts = new LRUCache({
      max: PARTS.max,
      ttl: PARTS.keptMs,
      ttlAutopurge: true,
      // A fetch that resumes a part deletes its entry, and owns the draft from then on.
      dispose: ({ draft }, _key, reason) => {
        if (reason !== "delete") dependencies.store.discard(draft).catch(() => {});
      },
    });
  }

  /** What each trustee has done wrong in the last hour. */
  faults(): ReadonlyMap<NodeId, string> {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const [nodeId, { atMs }] of this.#faults)
      if (nowMs - atMs > FAULT_MS) this.#faults.delete(nodeId);
    return new Map(this.#faults.entries().map(([nodeId, { text }]) => [nodeId, text]));
  }

  /** The trustees that name each form for a question's value, the most frequent form first. */
  async askForms(
    name: QuestionName,
    value: Value,
  ): Promise<readonly { readonly form: DocumentForm; readonly trustees: readonly NodeId[] }[]> {
    const { cluster, requests, signal } = this.#deps;
    const named = await Promise.all(
      cluster.peers().map(async ({ nodeId, peerId }) => {
        const answer = await requests.ask(peerId, formRequest(name, value), { signal });
        const form = answer.kind === "answered" ? formIn(answer.data) : null;
        return form === null ? [] : [{ nodeId, form }];
      }),
    );
    return [...Map.groupBy(named.flat(), ({ form }) => form)]
      .map(([form, all]) => ({ form, trustees: all.map(({ nodeId }) => nodeId) }))
      .toSorted((a, b) => b.trustees.length - a.trustees.length);
  }

  /**
   * Asks one trustee after another, until one sends bytes that have the value in this form.
   * @returns a draft that the caller must keep or discard, or what each trustee did
   */
  async fetch(key: DocumentKey, plan: FetchPlan): Promise<Result<Fetched, string>> {
    const faults = this.faults();
    const rank = ({ nodeId }: Peer): number =>
      2 * Number(faults.has(nodeId)) + Number(!plan.sources.includes(nodeId));
    const peers = this.#deps.cluster.peers().toSorted((a, b) => rank(a) - rank(b));
    const failed = new Map<Failure, NodeId[]>();
    for (const peer of peers) {
      const outcome = await this.#fetchFrom(peer, key, plan);
      if (typeof outcome !== "string") {
        this.#faults.delete(peer.nodeId);
        return ok(outcome);
      }
      failed.getOrInsert(outcome, []).push(peer.nodeId);
      if (outcome in FAULTS) this.#noteFault(peer, key, FAILURES[outcome]);
    }
    const lines = [...failed].map(([how, who]) => `${who.join(", ")}: ${FAILURES[how]}`);
    return err(lines.join("; ") || "there is no other trustee");
  }

  #noteFault({ nodeId }: Peer, key: DocumentKey, what: string): void {
    const value = formatValueHex(key.value);
    this.#deps.logger.warn("a trustee failed to serve a document", {
      trustee: nodeId,
      value,
      what,
    });
    const atMs = this.#deps.clock.monotonicMs();
    this.#faults.set(nodeId, { text: `${what}, when asked for the document ${value}`, atMs });
  }

  async #fetchFrom(peer: Peer, key: DocumentKey, plan: FetchPlan): Promise<Fetched | Failure> {
    const { store } = this.#deps;
    const id = `${peer.peerId} ${key.value} ${key.form}`;
    const part = this.#parts.get(id) ?? { draft: store.newDraft(), bytes: null, chunks: 0 };
    this.#parts.delete(id);
    const outcome = await this.#complete(peer, key, part, plan).catch(async (error: unknown) => {
      await store.discard(part.draft);
      throw error;
    });
    const mayResume = part.chunks > 0 && (outcome === "unreachable" || outcome === "slow");
    if (mayResume) this.#parts.set(id, part);
    else if (typeof outcome === "string") await store.discard(part.draft);
    return outcome;
  }

  async #complete(
    peer: Peer,
    key: DocumentKey,
    part: Part,
    plan: FetchPlan,
  ): Promise<Fetched | Failure> {
    const failure = await this.#download(peer, key, part, plan);
    if (failure !== null) return failure;
    const hashed = await this.#hash(key.form, part, plan.progress);
    const hasValue = hashed.ok && hashed.value.value === key.value;
    return hasValue ? { ...hashed.value, draft: part.draft } : "wrong";
  }

  /** @returns null once the part is complete */
  async #download(
    peer: Peer,
    key: DocumentKey,
    part: Part,
    plan: FetchPlan,
  ): Promise<Failure | null> {
    const { clock, requests, store, signal } = this.#deps;
    let allowedMs = SLOWEST.graceMs;
    let reconnects = 0;
    while (part.bytes === null || part.chunks * CHUNK_BYTES < part.bytes) {
      const share = Math.floor((100 * part.chunks * CHUNK_BYTES) / (part.bytes ?? 1));
      plan.progress(`fetching the file from ${peer.nodeId}: ${share}%`);
      const answer = await requests.ask(peer.peerId, chunkRequest(key, part.chunks), { signal });
      if (answer.kind === "unreachable" && part.chunks > 0 && reconnects++ < RECONNECT.triesMax) {
        await clock.sleep(RECONNECT.pauseMs, { signal });
        continue;
      }
      if (answer.kind !== "answered") return failureOf(answer);
      const read = chunkIn(answer.data, part.chunks);
      if (typeof read === "string") return read;
      if (part.bytes === null) {
        if (!plan.mayKeep(read.bytes) || !(await store.hasDiskSpace(read.bytes))) return "full";
        part.bytes = read.bytes;
      }
      if (read.bytes !== part.bytes) return "malformed";
      await appendFile(part.draft.path, read.chunk, { mode: 0o600 });
      part.chunks++;
      allowedMs += (1_000 * read.chunk.length) / SLOWEST.bytesPerSecond - answer.tookMs;
      if (allowedMs < 0) return "slow";
    }
    return null;
  }

  #hash(form: DocumentForm, part: Part, progress: Progress): Promise<Result<Hashed, string>> {
    const { threads } = this.#deps;
    const { draft } = part;
    const work = { bytes: part.bytes ?? 0, progress };
    return isHashForm(form)
      ? threads.run("hashDocument", { draft, algorithm: form }, work)
      : threads.run("hashList", { draft, types: typesOf(form) ?? [] }, work);
  }
}

const failureOf = ({ kind }: Exclude<PeerAnswer, { kind: "answered" }>): Failure =>
  kind === "timeout" ? "slow" : kind;
