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
import type { Clock } from "@quorate/core/ports";
import type { Packet } from "../../consensus/messages.ts";
import type { Note } from "./notes.ts";
import type { PeerNetwork } from "./peer-network.ts";

export interface StateNotesDependencies {
  readonly clock: Clock;
  readonly network: Pick<PeerNetwork, "linked" | "send" | "sendPacket">;
  readonly isOnline: (peer: PeerId) => boolean;
}

/**
 * For each kind of state message, how often it is repeated to a peer that is offline or has sent no
 * heartbeat yet, in ms. With 0 it is repeated whenever `send` is called.
 */
const WITHOUT_ACKS_MS = { hello: 0, status: 0, snapshots: 30_000 } as const;
type StateKind = keyof typeof WITHOUT_ACKS_MS;

/**
 * How often an unchanged state message is repeated to a peer that sends acknowledgements, in ms.
 * `unacknowledged` leaves time for the peer's next heartbeat, which it sends every 3 s.
 */
const REPEAT_MS = { unacknowledged: 3_500, acknowledged: 300_000 } as const;

/**
 * The length of a tag, the hash by which a state message is acknowledged: 48 bits in base64. A
 * collision would only delay one message until it is repeated.
 */
const TAG_CHARS = 8;
const tag = textLike(new RegExp(`^[A-Za-z0-9+/]{${TAG_CHARS}}$`), "a tag");
const readTag = fieldsOf({ tag });
/**
 * Reads a heartbeat's acknowledgements. The limit of 16 leaves room for kinds of message that later
 * releases may add.
 */
const readAcks = fieldsOf({ acks: listOf(tag, 16) });

/** What this node has exchanged with one peer since they connected. */
interface Exchanged {
  /**
   * The newest state message of each kind that was sent to the peer: its hash, and the time on the
   * monotonic clock.
   */
  readonly sent: Map<StateKind, { readonly tag: string; readonly atMs: number }>;
  /** The hash of the newest state message of each kind that was received from the peer. */
  readonly received: Map<StateKind, string>;
  /**
   * The message hashes that the peer acknowledged in its last heartbeat. Null before its first one.
   */
  acks: readonly string[] | null;
}

export interface StateNote {
  readonly kind: StateKind;
}

export function isStateNote(note: object): note is StateNote {
  return isRecord(note) && Object.hasOwn(WITHOUT_ACKS_MS, String(note["kind"]));
}

/**
 * Sends this node's state to the peers that lack it, so that an idle node sends little besides the
 * heartbeat of consensus (`head`).
 *
 * Each state note carries a tag, which is a hash of its content. Each heartbeat acknowledges the
 * tags that its sender holds from its receiver. A note is sent when it changes, and again until it
 * is acknowledged.
 */
export class StateNotes {
  readonly #deps: StateNotesDependencies;
  readonly #peers = new Map<PeerId, Exchanged>();

  constructor(dependencies: StateNotesDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Sends a state message to the peers that need it. Call it periodically with the current message
   * of each kind.
   * @param to a peer that gets the message in any case, or null for all peers that need it
   */
  send(to: PeerId | null, note: StateNote): void {
    if (to === null) this.sendIfDue(this.#deps.network.linked, note);
    else this.#send([to], note, tagOf(note));
  }

  /** Sends a state message to those of the given peers that need it. */
  sendIfDue(peers: readonly PeerId[], note: StateNote): void {
    if (peers.length === 0) return;
    const current = tagOf(note);
    const due = peers.filter((peer) => this.#isDue(peer, note, current));
    if (due.length > 0) this.#send(due, note, current);
  }

  #send(peers: readonly PeerId[], note: StateNote, current: string): void {
    const { clock, network } = this.#deps;
    const sent = { tag: current, atMs: clock.monotonicMs() };
    const json = JSON.stringify({ ...note, tag: current });
    for (const peer of peers) {
      this.#exchangedWith(peer).sent.set(note.kind, sent);
      network.send(peer, json);
    }
  }

  /**
   * Sends a consensus heartbeat with this node's acknowledgements.
   * @param to null sends it to all linked peers
   */
  sendHeartbeat(to: PeerId | null, head: Packet): void {
    const { network } = this.#deps;
    for (const peer of to ? [to] : network.linked) {
      const acks = [...this.#exchangedWith(peer).received.values()];
      network.sendPacket(peer, JSON.stringify({ ...head, acks }));
    }
  }

  /**
   * Stores the acknowledgements in a peer's heartbeat.
   * @param json the heartbeat as it was received
   */
  onHeartbeat(from: PeerId, json: unknown): void {
    const read = readAcks(json, "");
    this.#exchangedWith(from).acks = read.ok ? read.value.acks : [];
  }

  /**
   * Stores the hash of a peer's state message, so that the next heartbeat acknowledges it.
   * @param json the message as it was received
   */
  onNote(from: PeerId, note: Note, json: unknown): void {
    // An `echo` may reveal a second process with this node's key. That process would receive the
    // peer's heartbeats instead, so none would show that the peer now lacks this node's `hello`.
    if (note.kind === "echo") this.#exchangedWith(from).sent.delete("hello");
    if (!isStateNote(note)) return;
    const { received } = this.#exchangedWith(from);
    const read = readTag(json, "");
    if (read.ok) received.set(note.kind, read.value.tag);
    else received.delete(note.kind);
  }

  /**
   * Forgets what was exchanged with a reconnected peer, because it may have restarted.
   */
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

/**
 * Hashes a state message for acknowledgement. A `status` message's height is left out, because each
 * heartbeat carries it too.
 */
function tagOf(note: StateNote): string {
  const content = JSON.stringify({ ...note, height: undefined });
  return toBase64(hash(utf8(content))).slice(0, TAG_CHARS);
}
