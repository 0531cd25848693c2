import { type Charter, charterToJson, type PeerId, type Receipt } from "@quorate/core";
import type {
  Change,
  ChangeSet,
  CharterStore,
  Clock,
  NodeTally,
  PeerLink,
  Presence,
  SignatureAnswers,
} from "@quorate/ports";
import { News } from "@quorate/runtime";
import { LogReader, refused } from "./log-reader.ts";
import type { Mempool } from "./mempool.ts";
import type { NoteOf } from "./notes.ts";
import type { Head } from "./state-store.ts";
import { ReplicatedTally, type TallyDependencies } from "./tally.ts";

/** Sends JSON to one peer, or to all. */
export type Tell = (to: PeerId | null, message: object, everywhere?: boolean) => void;

export interface LogStoreDependencies extends TallyDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly link: Pick<PeerLink, "isConnected">;
  readonly tell: Tell;
  readonly requests: () => SignatureAnswers;
  /** There is none until the node has started. */
  readonly mempool: () => Mempool | undefined;
}

/** A peer without a hello for so long is offline, in ms. */
const PRESENCE_MS = 10_000;
const RECEIPTS_MAX = 10_000;

/**
 * The log's tally, as its node reads it. A revision is a number of this process: one for each
 * block, and one for each piece of news from beside the log. Receipts stay with the node that signed them.
 */
export class LogStore extends LogReader implements NodeTally {
  readonly tally: ReplicatedTally;
  readonly #deps: LogStoreDependencies;
  #revision = 1n;
  readonly #unwatched: ChangeSet[] = [];
  readonly #news = new News();
  readonly #online = new Map<PeerId, { readonly presence: Presence; readonly atMs: number }>();
  #receipts: readonly Receipt[] = [];
  #proposals = "[]";

  constructor(directory: string, first: Charter, dependencies: LogStoreDependencies) {
    super(directory, true);
    this.#deps = dependencies;
    this.tally = new ReplicatedTally(first, this.state, dependencies);
    if (this.tally.head.charters[0]?.charter.fingerprint !== first.fingerprint)
      throw refused(
        `${directory} holds another cluster's log: correct the setting "consensus.directory"`,
      );
    this.blocks.note("online", "", []);
  }

  protected override head(): Head {
    return this.tally.head;
  }

  protected override now(): bigint {
    return this.#revision;
  }

  publish(changes: readonly Change[]): void {
    this.#unwatched.push({ revision: ++this.#revision, changes });
    this.#news.tell();
  }

  /** For the node's one watch. Nothing older is kept. */
  watch: NodeTally["watch"] = async (after, onChanges, options) => {
    while (options.signal?.aborted !== true) {
      const set = this.#unwatched.shift();
      if (set === undefined) await this.#news.next(options);
      else if (set.revision > after) await onChanges(set);
    }
  };

  answer: NodeTally["answer"] = (...reply) => this.#deps.requests().answer(...reply);

  asked: NodeTally["asked"] = (options) => this.#deps.requests().asked(options);

  recordViolation: NodeTally["recordViolation"] = (entry, options) =>
    this.#deps.mempool()?.accuse(entry, options) ??
    Promise.reject(refused("the log has not begun"));

  /** The node repeats this until the log has the charter. */
  override advanceCharter: CharterStore["advanceCharter"] = async (next) => {
    this.#deps.mempool()?.attest([], next);
    return "pending";
  };

  recordReceipts: NodeTally["recordReceipts"] = async (receipts) => {
    this.#receipts = [...receipts.toReversed(), ...this.#receipts].slice(0, RECEIPTS_MAX);
  };

  readReceipts: NodeTally["readReceipts"] = async (limit) => this.#receipts.slice(0, limit);

  announce: NodeTally["announce"] = async (presence, _, options) => {
    this.#setOnline(presence.peerId, presence);
    this.greet(null);
    await new News().next(options);
  };

  isOnline(peer: PeerId): boolean {
    return this.#online.has(peer);
  }

  /** Tells who this is, and what it has proposed. */
  greet(to: PeerId | null): void {
    const { presence } = this.#online.get(this.#deps.self) ?? {};
    const own = this.offered("own").flatMap(({ proposals }) => proposals);
    const proposals = own.map((one) => ({ ...one, charter: charterToJson(one.charter) }));
    if (presence !== undefined) this.#deps.tell(to, { kind: "hello", presence, proposals });
  }

  /** Call it every few seconds. */
  beat(): void {
    const { self, clock, link } = this.#deps;
    this.greet(null);
    for (const [peer, { atMs }] of this.#online) {
      const isGone = !link.isConnected(peer) || clock.monotonicMs() - atMs > PRESENCE_MS;
      if (peer !== self && isGone) this.#setOnline(peer, null);
    }
    const all = this.offered().flatMap(({ proposals }) => proposals);
    const proposals = JSON.stringify(
      all.map((one) => [one.charter.charter.fingerprint, one.approvals]),
    );
    if (proposals !== this.#proposals) this.publish([{ kind: "config" }]);
    this.#proposals = proposals;
  }

  onHello(peerId: PeerId, { presence, proposals }: NoteOf<"hello">): void {
    if (this.#setOnline(peerId, { ...presence, peerId }))
      this.#deps.tell(peerId, { kind: "echo", presence }, true);
    if (proposals.length > 0) this.blocks.note("proposals", peerId, { source: peerId, proposals });
  }

  onEcho({ presence }: NoteOf<"echo">): void {
    const peerId = this.#deps.self;
    if (presence.startedAtMs !== this.#online.get(peerId)?.presence.startedAtMs)
      this.publish([{ kind: "presence", peerId, presence: { ...presence, peerId } }]);
  }

  /** @returns whether that is news */
  #setOnline(peerId: PeerId, presence: Presence | null): boolean {
    const before = this.#online.get(peerId)?.presence;
    if (presence === null) this.#online.delete(peerId);
    else this.#online.set(peerId, { presence, atMs: this.#deps.clock.monotonicMs() });
    const isSame = before !== undefined && before.signature === presence?.signature;
    if (isSame && peerId !== this.#deps.self) return false;
    this.publish([{ kind: "presence", peerId, presence }]);
    const online = Array.from(this.#online.values(), (one) => one.presence);
    this.blocks.note("online", "", online);
    if (presence !== null) this.blocks.note("address", peerId, presence);
    return true;
  }
}
