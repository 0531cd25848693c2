import type { CallFate, GossipFault, SeededRandom } from "@quorate/testkit";
import { prng } from "@quorate/testkit";
import type { Fault, FaultKind } from "./faults.ts";

/** A client's number among the clients of a server. */
export interface Place {
  readonly index: number;
  readonly of: number;
}

/** The faults that are on at present, and what they do to each message and call. */
export class Weather {
  readonly on = new Set<Fault>();
  /** How often each kind struck, to be reported. */
  readonly struck: Partial<Record<FaultKind, number>> = {};

  strike(kind: FaultKind): void {
    this.struck[kind] = (this.struck[kind] ?? 0) + 1;
  }

  /** The first fault of a kind that befalls this client. A target beyond the last one means all. */
  at(kind: FaultKind, { index, of }: Place): Fault | undefined {
    for (const fault of this.on)
      if (fault.kind === kind && [of, index].includes(fault.target % (of + 1))) return fault;
    return undefined;
  }

  /** The same, if it strikes this time. */
  hits(kind: FaultKind, place: Place, strikes = (_extent: number) => true): Fault | undefined {
    const fault = this.at(kind, place);
    if (fault === undefined || !strikes(fault.extent)) return undefined;
    this.strike(kind);
    return fault;
  }

  /** What happens to a message on the link between two trustees. */
  gossip(random: SeededRandom, from: number, to: number, of: number): GossipFault {
    let delayMs = 1 + random.next() * 12;
    const sender = { index: from, of };
    if (this.#isGossipCut(from, to, of)) return { drop: true };
    if (this.hits("gossip-loss", sender, (extent) => random.next() < 0.2 + 0.8 * extent))
      return { drop: true };
    delayMs += extraMs(random, this.hits("gossip-delay", { index: to, of }), 3_000);
    const twice = this.hits("gossip-duplicate", sender, () => random.next() <= 0.5);
    return twice ? { delayMs, repeat: 1 + random.below(3) } : { delayMs };
  }

  #isGossipCut(from: number, to: number, trustees: number): boolean {
    const cut = [...this.on].find((fault) =>
      fault.kind === "gossip-partition"
        ? sideOf(fault, from) !== sideOf(fault, to)
        : fault.kind === "gossip-isolate" && [from, to].includes(fault.target % trustees),
    );
    if (cut !== undefined) this.strike(cut.kind);
    return cut !== undefined;
  }

  etcd(random: SeededRandom, place: Place, operation: string): CallFate {
    const fate = { requestMs: 0.3 + random.next() * 2, replyMs: 0.3 + random.next() * 2 };
    const slow = this.hits("etcd-slow", place);
    fate.requestMs += extraMs(random, slow, 3_500);
    fate.replyMs += extraMs(random, slow, 1_500);
    if (operation === "watch")
      fate.replyMs += extraMs(random, this.hits("etcd-watch-lag", place), 4_000);
    return { ...fate, ...this.#loss(random, place, "etcd-reply-lost", "etcd-request-lost") };
  }

  pg(random: SeededRandom, place: Place): CallFate {
    const slowMs = extraMs(random, this.hits("pg-slow", place), 2_000);
    const fate = { requestMs: 0.2 + random.next() + slowMs, replyMs: 0.2 + random.next() };
    return { ...fate, ...this.#loss(random, place, "pg-commit-unknown") };
  }

  rpc(random: SeededRandom, place: Place): CallFate {
    const slowMs = extraMs(random, this.hits("rpc-slow", place), 3_000);
    const fate = { requestMs: 2 + random.next() * 15 + slowMs, replyMs: 2 + random.next() * 15 };
    return { ...fate, ...this.#loss(random, place, "rpc-reply-lost") };
  }

  #loss(
    random: SeededRandom,
    place: Place,
    reply: FaultKind,
    request?: FaultKind,
  ): Partial<CallFate> {
    const how = random.next() < 0.6 ? "at once" : "silently";
    const strikes = (extent: number): boolean => random.next() < 0.1 + 0.6 * extent;
    if (request && this.hits(request, place, strikes)) return { requestLost: how };
    return this.hits(reply, place, strikes) ? { replyLost: how } : {};
  }
}

const extraMs = (random: SeededRandom, fault: Fault | undefined, msMax: number): number =>
  fault === undefined ? 0 : random.next() * msMax * fault.extent;

/** On which side of a partition a trustee is. */
function sideOf(fault: Fault, index: number): boolean {
  return prng(fault.salt + index).next() < 0.5;
}
