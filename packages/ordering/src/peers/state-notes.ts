import {
  fieldsOf,
  hash,
  isRecord,
  listOf,
  type PeerId,
  textLike,
  toBase64,
  utf8,
} from "@quorate/core";
import type { Packet } from "@quorate/consensus";
import type { Clock } from "@quorate/ports";
import type { Note } from "./notes.ts";
import type { PeerNetwork } from "./peer-network.ts";

export interface StateNotesDependencies {
  readonly clock: Clock;
  readonly network: Pick<PeerNetwork, "linked" | "send" | "sendPacket">;
  readonly isOnline: (peer: PeerId) => boolean;
}

/**
 * The notes that describe their sender's state, each with how often it is repeated to a peer that
 * acknowledges nothing, in ms. Releases up to 0.4.0 need a `hello` and a `status` at every beat:
 * only a `hello` brings a peer back online there, and they read its height from its `status`.
 */
const WITHOUT_ACKS_MS = { hello: 0, status: 0, snapshots: 30_000 } as const;
type StateKind = keyof typeof WITHOUT_ACKS_MS;

/**
 * How often an unchanged note is repeated to any other peer, in ms. `unacknowledged` leaves time for
 * the peer's next heartbeat, which it sends every 3 s.
 */
const REPEAT_MS = { unacknowledged: 3_500, acknowledged: 300_000 } as const;

/** A tag has 48 bits. A collision would only delay one note until it is repeated. */
const TAG_CHARS = 8;
const tag = textLike(new RegExp(`^[A-Za-z0-9+/]{${TAG_CHARS}}$`), "a tag");
const readTag = fieldsOf({ tag });
/** The limit leaves room for the kinds of later releases. */
const readAcks = fieldsOf({ acks: listOf(tag, 16) });

/** What this node has exchanged with one peer since they connected. */
interface Exchanged {
  /** The newest note of each kind that was sent, with the time on the monotonic clock. */
  readonly sent: Map<StateKind, { readonly tag: string; readonly atMs: number }>;
  /** The tag of the newest note of each kind that was received. */
  readonly received: Map<StateKind, string>;
  /** The tags in the peer's last heartbeat. Null if it had no such list, or is outdated. */
  acks: readonly string[] | null;
}

export interface StateNote {
  readonly kind: StateKind;
}

export function isStateNote(note: object): note is StateNote {
  return isRecord(note) && Object.hasOwn(WITHOUT_ACKS_MS, String(note["kind"]));
}

/**
 * Sends this node's state only to the peers that lack it, so that an idle node sends nothing but the
 * heartbeat of consensus (`head`).
 *
 * Each state note carries a tag, which is a hash of its content. Each heartbeat acknowledges the
 * tags that its sender holds from its receiver. A note is sent when it changes, and again until it
 * is acknowledged. Earlier releases ignore both fields.
 */
export class StateNotes {
  readonly #deps: StateNotesDependencies;
  readonly #peers = new Map<PeerId, Exchanged>();

  constructor(dependencies: StateNotesDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Call it at every beat with the current note of each kind.
   * @param to a peer that gets the note in any case, or null for all peers that need it
   */
  send(to: PeerId | null, note: StateNote): void {
    const { clock, network } = this.#deps;
    const sent = { tag: tagOf(note), atMs: clock.monotonicMs() };
    const peers = to ? [to] : network.linked.filter((peer) => this.#isDue(peer, note, sent.tag));
    if (peers.length === 0) return;
    const json = JSON.stringify({ ...note, tag: sent.tag });
    for (const peer of peers) {
      this.#exchangedWith(peer).sent.set(note.kind, sent);
      network.send(peer, json);
    }
  }

  /** @param to null: all linked peers */
  sendHeartbeat(to: PeerId | null, head: Packet): void {
    const { network } = this.#deps;
    for (const peer of to ? [to] : network.linked) {
      const acks = [...this.#exchangedWith(peer).received.values()];
      network.sendPacket(peer, JSON.stringify({ ...head, acks }));
    }
  }

  /** @param json the heartbeat as it was received */
  onHeartbeat(from: PeerId, json: unknown): void {
    const read = readAcks(json, "");
    this.#exchangedWith(from).acks = read.ok ? read.value.acks : null;
  }

  /** @param json the note as it was received */
  onNote(from: PeerId, note: Note, json: unknown): void {
    // The echo may name a second process with this key, which then receives the peer's heartbeats.
    if (note.kind === "echo") this.#exchangedWith(from).acks = null;
    if (!isStateNote(note)) return;
    const { received } = this.#exchangedWith(from);
    const read = readTag(json, "");
    if (read.ok) received.set(note.kind, read.value.tag);
    else received.delete(note.kind);
  }

  /** Starts over with a peer, which may have restarted, possibly with another release. */
  onConnect(peer: PeerId): void {
    this.#peers.delete(peer);
  }

  #isDue(peer: PeerId, { kind }: StateNote, current: string): boolean {
    const { clock, isOnline } = this.#deps;
    const { sent, acks } = this.#exchangedWith(peer);
    const last = sent.get(kind);
    if (last?.tag !== current) return true;
    const ageMs = clock.monotonicMs() - last.atMs;
    if (acks === null || !isOnline(peer)) return ageMs >= WITHOUT_ACKS_MS[kind];
    return ageMs >= (acks.includes(current) ? REPEAT_MS.acknowledged : REPEAT_MS.unacknowledged);
  }

  #exchangedWith(peer: PeerId): Exchanged {
    const known = this.#peers.get(peer) ?? { sent: new Map(), received: new Map(), acks: null };
    this.#peers.set(peer, known);
    return known;
  }
}

/** The height in a `status` is left out, because each heartbeat has it too. */
function tagOf(note: StateNote): string {
  const content = JSON.stringify({ ...note, height: undefined });
  return toBase64(hash(utf8(content))).slice(0, TAG_CHARS);
}
