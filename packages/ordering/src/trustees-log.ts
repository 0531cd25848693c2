import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import {
  type Block,
  type Context,
  type Effect,
  type Event,
  quorumSizeOf,
  readPacket,
  type Replica,
  restore,
  step,
} from "@quorate/consensus";
import {
  type Charter,
  fromBase64,
  LogPace,
  ok,
  parseJson,
  type PeerId,
  toBase64,
  type TxId,
  utf8,
} from "@quorate/core";
import type {
  Check,
  Gossip,
  Ordering,
  OrderingHost,
  PeerLink,
  Presence,
  RecorderHooks,
} from "@quorate/ports";
import { checkOf, News } from "@quorate/runtime";
import { Deliverer, type DelivererDependencies } from "./deliverer.ts";
import { Exchange, type Options } from "./exchange.ts";
import { LogLedger, type LogLedgerDependencies } from "./log-ledger.ts";
import { LogStore, type Tell } from "./log-store.ts";
import { Mempool } from "./mempool.ts";
import { readNote } from "./notes.ts";

export interface LogDependencies
  extends Omit<LogLedgerDependencies, "store" | "tell">,
    Pick<DelivererDependencies, "chain" | "send" | "turnMs"> {
  readonly directory: string;
  readonly first: Charter;
  /** Where some trustees are. The rest is learnt from them. */
  readonly peers: ReadonlyMap<PeerId, readonly string[]>;
  readonly gossip: Pick<Gossip, "setAddresses"> & { readonly link: PeerLink };
}

/** An event, and what is told the work that it has caused. */
type Queued = readonly [Event, ((workMs: number) => void)?];

/** The state is committed so long after a block, in ms. A restart executes the blocks since then again. */
const COMMIT_MS = 1_000;
const BEAT_MS = 2_000;
/** Another process with this key answers within so long, once the peers know of both. In ms. */
const DOUBLE_MS = 3_000;
/** Estimates of work, in ms of a core. A peer that causes too much is read more slowly. */
const COST_MS = { packet: 0.3, fault: 10, note: 2, noteByte: 0.002, servedByte: 0.000_05 } as const;
const FAULTS = {
  equivocation: "a trustee has signed twice in a round of the log",
  withholding: "a trustee withholds blocks, and is passed over",
};

/**
 * A node's part in the trustees' log. It carries out what `step` says, one event at a time.
 *
 *     mempool → step ⇄ link        final block → tally → the node's watch
 *                 ↓ journal                         ↳ ledger, deliverer
 */
export class TrusteesLog implements Ordering {
  readonly store: LogStore;
  readonly exchange: Exchange;
  readonly deliverer: Deliverer;
  readonly #deps: LogDependencies & { readonly store: LogStore; readonly tell: Tell };
  readonly #events: Queued[] = [];
  readonly #news = new News();
  readonly #pace = new LogPace();
  /** From `load` on. */
  ledger!: LogLedger;
  #replica!: Replica;
  /** From `wire` on. */
  #node!: OrderingHost;
  #mempool!: Mempool;
  #linked: readonly PeerId[] = [];
  #due = { tickMs: 0, beatMs: 0, commitMs: Infinity };
  /** The height at which it has rejoined, until f + 1 other trustees have proposed since. */
  #rejoinedAt: number | null = null;
  #votesFromMs = 0;

  constructor(dependencies: LogDependencies) {
    const tell: Tell = (to, message, all) => this.#send(to, JSON.stringify(message), all);
    const { directory, first, gossip } = dependencies;
    const parts = {
      tell,
      link: gossip.link,
      mempool: () => this.#mempool,
      requests: () => this.exchange,
    };
    this.store = new LogStore(directory, first, { ...dependencies, ...parts });
    this.#deps = { ...dependencies, tell, store: this.store };
    this.exchange = new Exchange(this.#deps);
    const isDone = (txId: TxId): boolean => this.#standingOf(txId).status !== null;
    this.deliverer = new Deliverer({ ...this.#deps, exchange: this.exchange, isDone });
  }

  /** By the contract and by signed aborts alone. */
  #standingOf(txId: TxId) {
    return this.#node.standingOf({ txId, status: null, claim: null });
  }

  /** Executes the stored blocks that the state lacks. */
  async load(): Promise<void> {
    const { blocks, state, tally } = this.store;
    const { self, first, directory } = this.#deps;
    this.ledger = await LogLedger.load(this.#deps);
    if (tally.head.height > 0 && blocks.from(tally.head.height).length === 0)
      throw new Error(`log.db is older than state.db: remove ${directory}, and the node rejoins`);
    for (let page; (page = blocks.from(tally.head.height + 1)).length > 0; this.#commit()) {
      state.db.begin();
      for (const json of page) this.ledger.apply(tally.execute(JSON.parse(json).block));
    }
    this.#rejoinedAt = blocks.notes<number | null>("rejoined")[0] ?? null;
    const at = { height: tally.head.height + 1, parent: tally.head.hash };
    const own = { self, nonce: randomBytes(16).toString("hex"), journal: blocks.loadJournal() };
    this.#replica = restore({ log: first.fingerprint, committee: tally.committee, ...at, ...own });
  }

  wire(node: OrderingHost, hooks: RecorderHooks): Mempool {
    const onWork = (): void => {
      this.#due.tickMs = 0;
      this.#news.tell();
    };
    this.#node = node;
    this.#mempool = new Mempool({ ...this.#deps, ...hooks, onWork });
    const isSeen = (txId: TxId): boolean => this.#standingOf(txId).value !== null;
    node.observe((seen) => {
      if (seen.kind === "confirmed") this.#mempool.attest([...seen.txIds].filter(isSeen));
    });
    return this.#mempool;
  }

  /** Rejects when the disk fails. A node that can't keep its journal must end. */
  async run(options: Options): Promise<void> {
    const { store, gossip, clock } = this.#deps;
    const onConnect = (peer: PeerId): void => {
      store.greet(peer);
      this.#push({ kind: "connected", peer });
    };
    gossip.link.listen((from, data) => this.#receive(from, data, options), onConnect);
    this.#refreshPeers();
    for (const id of store.state.withStatus("SUBMITTED"))
      void this.#node.lookAtContract(id, options);
    const delivering = this.deliverer.run(options);
    for (const due = this.#due; !options.signal.aborted; ) {
      const nowMs = clock.monotonicMs();
      const waitMs = Math.ceil(Math.min(...Object.values(due)) - nowMs);
      if (nowMs >= Math.min(due.commitMs, due.beatMs)) await this.#keepHouse(nowMs);
      else if (this.#events.length > 0 || waitMs <= 0) await this.#step(this.#events.shift());
      else await this.#news.next(options).finally(clock.schedule(waitMs, () => this.#news.tell()));
    }
    for (const [, done] of this.#events.splice(0)) done?.(0);
    await delivering;
    this.#commit();
  }

  async #keepHouse(nowMs: number): Promise<void> {
    if (nowMs >= this.#due.commitMs) this.#commit();
    if (nowMs >= this.#due.beatMs) {
      this.#due.beatMs = nowMs + BEAT_MS;
      this.store.beat();
    }
    await this.ledger.certify();
  }

  #push(...event: Queued): void {
    this.#events.push(event);
    this.#news.tell();
  }

  #send(to: PeerId | null, json: string, everywhere = false): void {
    const data = utf8(json);
    for (const peer of to ? [to] : this.#linked)
      this.#deps.gossip.link.send(peer, data, everywhere);
  }

  /** @returns the work that it has caused */
  async #receive(from: PeerId, data: Uint8Array, { signal }: Options): Promise<number> {
    const json = parseJson(Buffer.from(data).toString(), "", ok);
    if (!json.ok || signal.aborted) return COST_MS.fault;
    const packet = readPacket(json.value, "");
    if (packet.ok)
      return new Promise((done) =>
        this.#push({ kind: "packet", from, packet: packet.value }, done),
      );
    const note = readNote(json.value);
    if (note?.kind === "hello") this.store.onHello(from, note);
    else if (note?.kind === "echo") this.store.onEcho(note);
    else if (note?.kind === "ask") this.exchange.onAsk(from, note.certificate);
    else if (note?.kind === "answer") this.exchange.onAnswer(from, note.batchId, note.signature);
    else if (note?.kind === "checkpoint") await this.ledger.onCheckpoint(from, note.note);
    else if (note?.kind === "cosignature") await this.ledger.onCosignature(from, note.note);
    return COST_MS.note + data.length * COST_MS.noteByte;
  }

  async #step([first, done]: Queued = [{ kind: "tick" }]): Promise<void> {
    let workMs: number = COST_MS.packet;
    for (let event = first; ; event = { kind: "executed", committee: this.store.tally.committee }) {
      const context = this.#context();
      const { state, effects, dueMs } = step(this.#replica, event, context);
      if (state.standing !== this.#replica.standing) this.#noteStanding(state);
      this.#replica = state;
      // Before the first pause, so that work which comes meanwhile is not forgotten.
      this.#due.tickMs = Math.min(dueMs, this.#mempool.dueAfter(context.nowMs));
      for (const effect of effects)
        if (effect.kind === "persist") await this.store.blocks.persist(effect.journal);
        else workMs += this.#carryOut(effect) ?? 0;
      if (state.committee !== null) return done?.(workMs);
      // A long catch-up must not keep the node's watch, or its API, from its turn.
      await setImmediate();
    }
  }

  #noteStanding({ standing, height }: Replica): void {
    const { logger, clock } = this.#deps;
    if (height > 1) this.#votesFromMs = clock.monotonicMs() + DOUBLE_MS;
    if (this.#replica.standing === "rejoining") this.#noteRejoin(height);
    if (standing !== "rejoining") return logger.info("this node signs blocks", { height });
    logger.warn("the log's journal is missing or older, so this node rejoins before it signs");
    this.#node.noteGaps();
  }

  #noteRejoin(height: number | null): void {
    this.#rejoinedAt = height;
    this.store.blocks.note("rejoined", "", height);
  }

  #context(): Context {
    const { clock, signer, verify, gossip, store, self } = this.#deps;
    return {
      nowMs: clock.monotonicMs(),
      sign: (text) => toBase64(signer.sign(utf8(text))),
      verify: (peer, text, signature) => {
        const { publicKey } =
          peer === self ? signer : (store.tally.charter.byPeerId.get(peer) ?? {});
        const bytes = fromBase64(signature);
        return publicKey !== undefined && bytes !== null && verify(publicKey, utf8(text), bytes);
      },
      // A process that stands still keeps its connections for a while.
      isConnected: (peer) => gossip.link.isConnected(peer) && store.isOnline(peer),
      hasWork: () => this.#rejoinedAt !== null || this.#mempool.hasWork(),
      payload: () => this.#mempool.payload(),
      isValid: (block) => store.tally.isValid(block, clock.nowMs()),
    };
  }

  /** @returns the work that it has caused for the packet's sender */
  #carryOut(effect: Exclude<Effect, { kind: "persist" }>): number | void {
    const { logger, clock, store, tell } = this.#deps;
    if (effect.kind === "send") return tell(effect.to, effect.packet);
    if (effect.kind === "final") {
      store.blocks.append(effect.final);
      return this.#execute(effect.final.block);
    }
    if (effect.kind === "serve") {
      const json = `{"kind":"finals","finals":[${store.blocks.from(effect.height).join()}]}`;
      this.#send(effect.to, json);
      return json.length * COST_MS.servedByte;
    }
    if (this.#pace.isDue(`${effect.kind} ${effect.peer}`, clock.monotonicMs()))
      logger.error(FAULTS[effect.kind], { ...effect, nodeId: this.#nameOf(effect.peer) });
    return COST_MS.fault;
  }

  #execute(block: Block): void {
    const { store, self, clock } = this.#deps;
    store.state.db.begin();
    const executed = store.tally.execute(block);
    const { changes } = executed;
    this.ledger.apply(executed);
    this.#mempool.onExecuted(executed, block.proposer === self);
    this.deliverer.onChanges(changes);
    store.publish(changes);
    if (changes.some(({ kind }) => kind === "ban" || kind === "config")) this.#refreshPeers();
    const { head, witnesses } = store.tally;
    const since = [...head.said].filter(
      ([by, { height }]) => by !== self && height >= (this.#rejoinedAt ?? 0),
    );
    if (this.#rejoinedAt !== null && since.length >= witnesses) this.#noteRejoin(null);
    this.#due.commitMs = Math.min(this.#due.commitMs, clock.monotonicMs() + COMMIT_MS);
    if (this.ledger.isFull) this.#commit();
  }

  /** The state must never be ahead of the blocks on disk. */
  #commit(): void {
    const { state, blocks, tally } = this.store;
    this.#due.commitMs = Infinity;
    state.db.begin();
    this.ledger.save();
    state.putHead(tally.head);
    blocks.sync();
    state.db.commit();
  }

  /** A ban with proof ends the link too, unless the log would stop for lack of trustees. */
  #refreshPeers(): void {
    const { store, self, gossip, peers } = this.#deps;
    const members = store.tally.committee;
    const fit = members.filter((peerId) => !store.tally.isKnown({ peerId }));
    const trustees = fit.length >= quorumSizeOf(members.length) ? fit : members;
    // One that is no member yet may know only trustees that its log has yet to reach.
    const guides = members.includes(self) ? [] : peers.keys();
    this.#linked = [...new Set([...trustees, ...guides])].filter((peer) => peer !== self);
    gossip.link.setPeers(this.#linked);
    for (const peer of this.#linked) {
      const heard = store.blocks.notes<Presence>("address", peer)[0]?.addresses ?? [];
      gossip.setAddresses(peer, [...(peers.get(peer) ?? []), ...heard]);
    }
  }

  readonly #nameOf = (peer: PeerId) => this.store.tally.charter.byPeerId.get(peer)?.nodeId ?? peer;

  /** Until then the log may hold, or be about to get, a vote that this node has forgotten. */
  get mayVote(): boolean {
    const hasWaited = this.#deps.clock.monotonicMs() >= this.#votesFromMs;
    return this.#replica.standing === "signing" && this.#rejoinedAt === null && hasWaited;
  }

  checks(): readonly Check[] {
    const log = checkOf("log", this.#problem(), `block ${this.store.tally.head.height} is final`);
    return [log, ...this.deliverer.checks(), this.ledger.health.check()];
  }

  #problem(): string | null {
    const { self, gossip, clock, store } = this.#deps;
    const { peers, height, round, standing, activeMs } = this.#replica;
    const { committee, witnesses } = store.tally;
    const away = committee.filter((peer) => peer !== self && !gossip.link.isConnected(peer));
    const [present, needed] = [committee.length - away.length, quorumSizeOf(committee.length)];
    if (present < needed)
      return `${present} of ${needed} needed trustees are connected, and not ${away.map(this.#nameOf).join(", ")}`;
    // The word of f + 1, for one peer may claim any height.
    const leads = Array.from(peers.values(), (peer) => peer.height - height);
    const behind = leads.sort((a, b) => b - a)[witnesses - 1] ?? 0;
    if (behind > 50) return `it catches up, and lacks ${behind} blocks`;
    if (standing === "asking") return "it asks the others what it has signed before";
    const lost = height === 1 ? "it lacks a journal, or blocks/new" : "its journal is lost";
    if (standing === "rejoining") return `${lost}, and ${needed} others must let it rejoin`;
    if (!this.mayVote) return "it waits a moment for votes, or a second process, with its key";
    const waitS = Math.round((clock.monotonicMs() - (activeMs ?? Infinity)) / 1_000);
    return waitS < 10 ? null : `block ${height} is not final after ${waitS} s, in round ${round}`;
  }
}
