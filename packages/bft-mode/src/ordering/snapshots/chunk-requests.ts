import { backoffMs, type PeerId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { NoteOf, Tell } from "../peers/notes.ts";
import { type ChunkName, openChunk } from "../storage/snapshot-format.ts";

export interface ChunkRequestDependencies {
  readonly clock: Clock;
  readonly tell: Tell;
  readonly onFailure: (peer: PeerId, failure: ChunkFailure, name: ChunkName) => void;
}

/** How long a peer is skipped after each kind of failure, in ms. */
const PASSED_OVER_MS = { false: 60_000, silent: 10_000, lacking: 4_000 } as const;
export type ChunkFailure = keyof typeof PASSED_OVER_MS;

/**
 * Timeout for a chunk request, after which another peer is asked too. The largest chunk arrives
 * within it at 0.5 Mbit/s.
 */
const ANSWER_MS = 10_000;
/**
 * Each unanswered request doubles the time for which its peer is skipped, up to this many
 * doublings.
 */
const OVERDUE_MAX = 4;

interface Chunk {
  readonly name: ChunkName;
  readonly compressed: Uint8Array;
}

interface Source {
  asked: { readonly name: ChunkName; readonly atMs: number } | null;
  /** How long the last request to this peer took. */
  tookMs: number;
  passedOverUntilMs: number;
  /**
   * Chunks that this peer did not send in time. They are still accepted, because on a slow link
   * every chunk is late.
   */
  overdue: readonly ChunkName[];
}

/**
 * Requests one snapshot chunk at a time from each peer, and keeps the chunks that match the hash in
 * their name.
 */
export class ChunkRequests {
  receivedBytes = 0;
  readonly #deps: ChunkRequestDependencies;
  readonly #sources = new Map<PeerId, Source>();
  readonly #verified: Chunk[] = [];

  constructor(dependencies: ChunkRequestDependencies) {
    this.#deps = dependencies;
  }

  /** Removes and returns the verified chunks that have arrived since the last call. */
  takeVerified(): readonly Chunk[] {
    return this.#verified.splice(0);
  }

  /**
   * Requests chunks from idle peers, giving the first name to the fastest. Call it after each
   * reply, and every few seconds.
   */
  request(names: readonly ChunkName[], peers: readonly PeerId[]): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const open = new Set(names);
    for (const [peer, { asked }] of this.#sources) {
      if (asked === null) continue;
      if (nowMs - asked.atMs >= ANSWER_MS) this.#end(peer, "silent");
      else open.delete(asked.name);
    }
    const idle = peers
      .map((peer) => ({ peer, source: this.#sourceOf(peer) }))
      .filter(({ source }) => source.asked === null && source.passedOverUntilMs <= nowMs)
      .sort((a, b) => a.source.tookMs - b.source.tookMs);
    for (const name of open) {
      const next = idle.shift();
      if (next === undefined) return;
      next.source.asked = { name, atMs: nowMs };
      this.#deps.tell(next.peer, { kind: "getChunk", name });
    }
  }

  /**
   * Handles a peer's reply with a chunk.
   * @returns false if this peer was not asked for the chunk, or its late reply is unusable
   */
  onChunk(from: PeerId, { name, data }: NoteOf<"chunk">): boolean {
    const source = this.#sources.get(from);
    const isAwaited = source?.asked?.name === name;
    if (!isAwaited && !source?.overdue.includes(name)) return false;
    const compressed = data === null ? null : Buffer.from(data, "base64");
    if (!isAwaited) return this.#takeLate(this.#sourceOf(from), name, compressed);
    if (compressed === null) this.#end(from, "lacking");
    else if (openChunk(name, compressed) === null) this.#end(from, "false");
    else {
      this.#keep({ name, compressed });
      this.#end(from, null);
    }
    return true;
  }

  #takeLate(source: Source, name: ChunkName, compressed: Uint8Array | null): boolean {
    source.overdue = source.overdue.filter((one) => one !== name);
    if (compressed === null || openChunk(name, compressed) === null) return false;
    this.#keep({ name, compressed });
    return true;
  }

  #keep(chunk: Chunk): void {
    this.#verified.push(chunk);
    this.receivedBytes += chunk.compressed.length;
  }

  #end(peer: PeerId, failure: ChunkFailure | null): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const source = this.#sourceOf(peer);
    const { asked } = source;
    if (asked === null) return;
    source.asked = null;
    source.tookMs = nowMs - asked.atMs;
    if (failure !== "silent") source.overdue = [];
    if (failure === null) return;
    const skippedMs = backoffMs(source.overdue.length, PASSED_OVER_MS[failure], Infinity);
    source.passedOverUntilMs = nowMs + skippedMs;
    if (failure === "silent") source.overdue = [...source.overdue, asked.name].slice(-OVERDUE_MAX);
    this.#deps.onFailure(peer, failure, asked.name);
  }

  #sourceOf(peer: PeerId): Source {
    const source = this.#sources.get(peer) ?? {
      asked: null,
      tookMs: 0,
      passedOverUntilMs: -Infinity,
      overdue: [],
    };
    this.#sources.set(peer, source);
    return source;
  }
}
