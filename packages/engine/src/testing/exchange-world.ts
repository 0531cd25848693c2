import {
  type Charter,
  type NodeId,
  type PeerId,
  type PreVote,
  parseQuestionName,
  type QuestionName,
  unwrap,
  type Value,
} from "@quorate/core";
import { Problems } from "@quorate/core/runtime";
import {
  type GossipFault,
  MemoryGossip,
  MemoryNetwork,
  memoryLogger,
  SimClock,
  type TestNode,
  testCluster,
  valueOf,
} from "@quorate/testkit";
import { TallyView } from "../shared/tally/tally-view.ts";
import { type Bounds, boundsFor } from "../trustee/pre-votes/bounds.ts";
import { decodeMessage, encodeMessage, type Message } from "../trustee/pre-votes/messages.ts";
import { PreVoteExchange } from "../trustee/pre-votes/pre-vote-exchange.ts";
import type { PreVoteHost } from "../trustee/pre-votes/pre-votes.ts";

const nameOf = (text: string): QuestionName => unwrap(parseQuestionName(text));

/** @param value null for a withdrawal */
export function preVote(name: string, value: number | null, more: Partial<PreVote> = {}): PreVote {
  return {
    name: nameOf(name),
    value: value === null ? null : valueOf(value),
    hasGivenUp: false,
    attempt: 1,
    isReady: false,
    earlyVote: null,
    correctedOn: 0,
    heldBy: [],
    isConfirmed: false,
    ...more,
  };
}

/** Exchanges of pre-votes on one network, each with a backend that a test plays. */
export class ExchangeWorld {
  readonly clock = new SimClock();
  readonly network: MemoryNetwork;
  readonly bounds: Bounds;
  readonly seats: readonly Seat[];
  /** No connection is made between a seat in it and any other. */
  readonly #isolated = new Set<PeerId>();
  set: Charter;
  fault: (from: PeerId, to: PeerId) => GossipFault = () => ({ delayMs: 10 });
  onSend: ((from: Seat, message: Message, bytes: number) => void) | null = null;

  constructor(trustees: number, bounds: Partial<Bounds> = {}) {
    const { set, nodes } = testCluster({ trustees, threshold: Math.floor(trustees / 2) + 1 });
    this.set = set;
    this.bounds = { ...boundsFor(100_000), ...bounds };
    this.network = new MemoryNetwork(this, {
      preVoteFault: ({ from, to }) => this.fault(from, to),
      linked: (one, other) => !this.#isolated.has(one) && !this.#isolated.has(other),
    });
    this.seats = nodes.map((identity) => new Seat(this, identity));
  }

  isolate({ peerId }: Seat, isIsolated = true): void {
    if (isIsolated) this.#isolated.add(peerId);
    else this.#isolated.delete(peerId);
    this.network.reconnect();
  }
}

/** One trustee. Its questions and records survive a restart. */
export class Seat implements PreVoteHost {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly view = new TallyView();
  readonly problems: Problems;
  readonly questions = new Map<QuestionName, PreVote>();
  readonly records = new Map<QuestionName, Value>();
  /** What the exchange has passed on, oldest first. */
  readonly heard: { readonly nodeId: NodeId; readonly preVote: PreVote }[] = [];
  presenceCalls = 0;
  storeReads = 0;
  isStoreBroken = false;
  gossip!: MemoryGossip;
  exchange!: PreVoteExchange;
  readonly #world: ExchangeWorld;
  readonly #identity: TestNode;
  #running = new AbortController();

  constructor(world: ExchangeWorld, identity: TestNode) {
    this.nodeId = identity.nodeId;
    this.peerId = identity.peerId;
    this.problems = new Problems({ clock: world.clock, logger: memoryLogger() });
    this.#world = world;
    this.#identity = identity;
    this.start();
  }

  start({ loads = true } = {}): void {
    const world = this.#world;
    const { clock, bounds } = world;
    const { view, problems } = this;
    this.gossip = new MemoryGossip(this.#identity, world.network);
    const link = this.gossip.preVoteLink;
    link.forge = (data) => {
      if (world.onSend === null) return [data];
      const message = decodeMessage(data, world.set);
      if (message.ok) world.onSend(this, message.value, data.length);
      return [data];
    };
    const own = { clock, bounds, view, problems, link, set: () => world.set, host: () => this };
    this.exchange = new PreVoteExchange(this.nodeId, own);
    this.#running = new AbortController();
    const { signal } = this.#running;
    this.exchange.run({ signal }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    void this.gossip.start();
    this.exchange.publish([...this.questions.values()].filter(({ name }) => this.isOpen(name)));
    if (loads) this.exchange.onLoaded();
  }

  restart(options?: { loads: boolean }): void {
    this.#running.abort();
    this.gossip.crash();
    this.start(options);
  }

  /** The backend gives, corrects or withdraws values. */
  give(preVotes: readonly PreVote[]): void {
    const closed = preVotes.map(({ name }) => name).filter((name) => !this.isOpen(name));
    for (const one of preVotes) this.questions.set(one.name, one);
    this.exchange.onAsked(closed.filter((name) => this.isOpen(name)));
    this.exchange.publish(preVotes);
  }

  record(names: readonly string[], value: number): void {
    for (const name of names) this.records.set(nameOf(name), valueOf(value));
    this.exchange.onResults(names.map(nameOf));
  }

  /** Sends what its exchange would not. */
  forge(to: Seat, message: Message | Uint8Array): void {
    const data = message instanceof Uint8Array ? message : encodeMessage(message);
    this.gossip.preVoteLink.send(to.peerId, data);
  }

  /** The other trustee's cached pre-vote. */
  cached(author: Seat, name: string): PreVote | undefined {
    return this.exchange.on(nameOf(name)).get(author.nodeId);
  }

  sees(other: Seat): boolean {
    return this.exchange.isOnline(other.nodeId);
  }

  own(name: QuestionName): PreVote | null {
    this.#read();
    return this.questions.get(name) ?? null;
  }

  hasRecord(name: QuestionName): boolean {
    this.#read();
    return this.records.has(name);
  }

  isOverruled(name: QuestionName): boolean {
    return this.hasRecord(name) && this.records.get(name) !== this.questions.get(name)?.value;
  }

  isOpen(name: QuestionName): boolean {
    const own = this.questions.get(name);
    return own !== undefined && own.value !== null && !own.hasGivenUp && !this.records.has(name);
  }

  onPreVotes(nodeId: NodeId, preVotes: readonly PreVote[]): void {
    if (this.isStoreBroken) throw new Error("the disk has failed");
    for (const one of preVotes) this.heard.push({ nodeId, preVote: one });
  }

  onLateValues(nodeId: NodeId, preVotes: readonly PreVote[]): void {
    this.onPreVotes(nodeId, preVotes);
  }

  onPresence(): void {
    this.presenceCalls++;
  }

  #read(): void {
    this.storeReads++;
    if (this.isStoreBroken) throw new Error("the disk has failed");
  }
}
