import { createNodeClient } from "@quorate/api";
import {
  addTrustee,
  type Charter,
  type Evidence,
  parseEvmAddress,
  parseNodeId,
  unwrap,
  type ViolationType,
} from "@quorate/core";
import type { LocalNode } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { envelop, type WireMessage } from "../../../kit/envelope.ts";
import { ORDER } from "../cluster/cluster.ts";
import { type Sample, samplesOf } from "../cluster/metrics.ts";
import type { ScenarioContext } from "../scenario.ts";
import { Scene, type SceneOptions } from "../scene.ts";
import { approveCharter } from "./approve-charter.ts";
import {
  frameBytes,
  type Identity,
  identityOf,
  stolenIdentity,
  type VoteFields,
} from "./identity.ts";
import { RawPeer } from "./raw-peer.ts";

const TIMEOUT_MS = 20_000;
const BAN_POLL_MS = 3;
const REFUSAL_TIMEOUT_MS = 30_000;

/** The transaction that an attack is about. */
export const TARGET = "target";

/** The terms of a new charter: it is valid for a day. */
export const forADay = () => ({ validUntilSeconds: Math.round(Date.now() / 1_000) + 86_400 });

/** An identity that keeps to no rule, on the network. */
export interface Joined {
  readonly key: Identity;
  readonly peer: RawPeer;
}

/** A scene with an attacker in it: identities on real libp2p that sign and send whatever they are told. */
export class Stage extends Scene {
  readonly target = TARGET;
  readonly topic = `quorate/${this.cluster.clusterId}/votes/1`;
  /** Under which votes are signed. */
  epoch: number = this.cluster.set.epoch;
  charter: string = this.cluster.set.fingerprint;
  /** Damage that only shows while an attack lasts. It counts like a finding of the judge. */
  readonly harms: string[] = [];
  #publishedAtMs: number | null = null;
  #round = 0;
  #markers = 0;

  /** Starts the cluster. Nothing is offered yet but what the rate says. */
  static async set(context: ScenarioContext, options: SceneOptions): Promise<Stage> {
    return new Stage(context, ...(await Scene.prepare(context, options)), options);
  }

  /** A trustee's key: the attacker's own, or one that the rehearsal lends it to make a point. */
  key(nodeId = this.evil[0] ?? ""): Identity {
    return stolenIdentity(this.cluster, nodeId);
  }

  /** Opens a peer that has no connection yet. */
  async open(key: Identity, listen?: string[]): Promise<Joined> {
    const peer = await RawPeer.open(key, this.topic, listen);
    this.context.atEnd(() => peer.close());
    return { key, peer };
  }

  /** Brings a trustee's key on the network, let in by every honest node. */
  async join(name?: string): Promise<Joined> {
    const joined = await this.open(this.key(name));
    await joined.peer.join(this.addresses);
    return joined;
  }

  /** Of the honest nodes. */
  get addresses(): readonly string[] {
    return this.honest.map(({ address }) => address);
  }

  /** Puts a charter in force, as the trustees would. */
  async putInForce(next: Charter): Promise<void> {
    await approveCharter(this.cluster, next);
    this.epoch = next.epoch;
    this.charter = next.fingerprint;
  }

  /** Admits a sixth trustee, who never runs: a new epoch begins on every node. */
  async beginNextEpoch(): Promise<void> {
    const { name, publicKey, peerId } = identityOf("trustee-6");
    const evmAddress = unwrap(parseEvmAddress(`0x${"66".repeat(20)}`));
    const newcomer = { nodeId: unwrap(parseNodeId(name)), peerId, publicKey, evmAddress };
    await this.putInForce(unwrap(addTrustee(this.cluster.set, newcomer, forADay())));
  }

  /** Votes under one signature. By default each is the signer's, for 7 on the target. */
  frame(signer: Identity, ...votes: readonly Partial<VoteFields>[]): Uint8Array {
    const own = { txId: TARGET, value: "7", charter: this.charter, epoch: this.epoch };
    const whole = votes.map((vote) => ({ ...own, ...vote }));
    return frameBytes(signer, whole);
  }

  envelop(author: Identity, data: Uint8Array, seqno?: Uint8Array): WireMessage {
    return envelop(author, this.topic, data, seqno);
  }

  /** A sound message with a sound vote in it. */
  message(signer: Identity, value: string, txId = TARGET): WireMessage {
    return this.envelop(signer, this.frame(signer, { txId, value }));
  }

  /** Publishes a sound vote, and waits until it is in etcd. @param to peer ids; default all */
  async cast({ key, peer }: Joined, value: string, txId = TARGET, to?: string[]): Promise<void> {
    await peer.publish([this.message(key, value, txId)], to);
    await this.recorded(txId, key.name);
  }

  /** Publishes the crime itself, and notes when. Bare bytes go in the peer's own envelope. @param to default all */
  async strike(
    { key, peer }: Joined,
    parts: readonly (WireMessage | Uint8Array)[],
    to: readonly LocalNode[] = [],
  ): Promise<void> {
    const messages = parts.map((one) => (one instanceof Uint8Array ? this.envelop(key, one) : one));
    const peerIds = to.map(({ peerId }) => peerId);
    this.struck();
    if ((await peer.publish(messages, peerIds)) === 0)
      throw new Error("the publication reached no node");
  }

  /** The crime is complete. */
  struck(): void {
    this.#publishedAtMs ??= Date.now();
  }

  /** Every honest node votes on a transaction, which must be decided. */
  async decide(txId = TARGET): Promise<void> {
    await this.vote(txId);
    await this.reached(txId);
  }

  /** The same with two new transactions. */
  async round(): Promise<void> {
    this.#round++;
    await Promise.all([0, 1].map((i) => this.decide(`honest-${this.#round}-${i}`)));
  }

  /**
   * Has each node record a vote of the attacker's own, sent to that node alone: streams keep their order, so whatever was
   * sent before it has been judged by then.
   */
  async allJudged(evil: Joined): Promise<void> {
    this.#markers++;
    for (const { name, peerId } of this.honest)
      await this.cast(evil, "1", `marker-${this.#markers}-${name}`, [peerId]);
  }

  /** Waits until a trustee's vote is in etcd. */
  async recorded(txId: string, nodeId: string): Promise<void> {
    await waitUntil(async () => (await this.under(`votes/${txId}/`)).has(nodeId), {
      timeoutMs: TIMEOUT_MS,
      what: `the vote of ${nodeId} on ${txId}`,
    });
  }

  /** No vote on it is in etcd. */
  async nothingRecorded(txId: string, what: string): Promise<void> {
    this.expect((await this.under(`votes/${txId}/`)).size === 0, `${what} was recorded`);
  }

  /**
   * Waits until a trustee is banned in etcd and by every honest node, and disconnected, and notes how long each took from
   * the crime on. It is guilty from then on: at the end its ban must stand, with evidence that verifies.
   */
  async caught(evil: Pick<Joined, "key"> & Partial<Joined>, reason: ViolationType): Promise<void> {
    const { name, peerId } = evil.key;
    this.guilty.add(name);
    const sinceMs = this.#publishedAtMs ?? Date.now();
    const wait = async (how: string, holds: () => boolean | Promise<boolean>): Promise<number> => {
      const what = `${name} to be ${how}`;
      await waitUntil(holds, { timeoutMs: TIMEOUT_MS, what, pollMs: BAN_POLL_MS });
      return Date.now() - sinceMs;
    };
    const ban = async () => (await this.under("banned/")).get(peerId);
    const bans = async (node: LocalNode) =>
      (await createNodeClient(node).bans()).bans.some((one) => one.peerId === peerId);
    const [inEtcd, ...atNodes] = await Promise.all([
      wait("banned in etcd", async () => (await ban()) !== undefined),
      ...this.honest.map((node) => wait(`banned on ${node.name}`, () => bans(node))),
    ]);
    this.recovery[`${name} banned in etcd`] = inEtcd;
    this.recovery[`${name} banned everywhere`] = Math.max(inEtcd, ...atNodes);
    const isOut = (): boolean => evil.peer?.admittedBy().length === 0;
    if (evil.peer && ORDER === "trustees" && reason === "MINORITY_VOTE")
      await this.#staysUnheard({ ...evil, peer: evil.peer });
    else if (evil.peer) this.recovery[`${name} disconnected`] = await wait("disconnected", isOut);
    const found: unknown = JSON.parse((await ban()) ?? "{}").reason;
    this.expect(found === reason, `${name} is banned for ${String(found)}, not for ${reason}`);
  }

  /** A trustee that is banned without proof keeps its part in the trustees' log, and its gossip is dropped. */
  async #staysUnheard({ key, peer }: Joined): Promise<void> {
    await peer.publish([this.message(key, "9", "after-the-ban")]);
    await this.round();
    await this.nothingRecorded("after-the-ban", `a vote of the banned ${key.name}`);
    const { length } = peer.admittedBy();
    this.expect(length === this.honest.length, `only ${length} nodes keep ${key.name} connected`);
  }

  /** How often the honest nodes refused something, by the reason or verdict that they give. */
  async refusals(): Promise<Record<string, number>> {
    const sums: Record<string, number> = {};
    for (const sample of (await Promise.all(this.honest.map(samplesOf))).flat()) {
      const reason = reasonOf(sample);
      if (reason !== null && sample.value > 0) sums[reason] = (sums[reason] ?? 0) + sample.value;
    }
    return sums;
  }

  /** Waits for so many refusals for any of these reasons: only then is it known that the attack arrived. */
  async turnedAway(atLeast: number, ...reasons: readonly string[]): Promise<void> {
    let seen: Record<string, number> = {};
    const isEnough = async (): Promise<boolean> => {
      seen = await this.refusals();
      return reasons.reduce((sum, reason) => sum + (seen[reason] ?? 0), 0) >= atLeast;
    };
    const what = `${atLeast} refusals for ${reasons.join(" or ")}`;
    await waitUntil(isEnough, { timeoutMs: REFUSAL_TIMEOUT_MS, what, pollMs: 50 }).catch(() =>
      this.problems.push(`there are not ${what}, only ${JSON.stringify(seen)}`),
    );
  }

  /** Stored evidence against a trustee, by type, and the ids under which it is exported. */
  async accusationsOf(nodeId: string) {
    const found = new Map<string, { readonly id: string; readonly evidence: Evidence }>();
    for (const [id, json] of await this.under("violations/")) {
      const [, peerId, type = ""] = id.split("/");
      const { evidence } = JSON.parse(json);
      if (peerId === this.node(nodeId).peerId) found.set(type, { id, evidence });
    }
    return found;
  }
}

function reasonOf({ name, labels }: Sample): string | null {
  if (name === "gossipsub_messages_total" && labels["direction"] === "in")
    return labels["verdict"] === "ACCEPT" ? null : `gossip ${labels["verdict"]}`;
  if (name === "gossipsub_duplicates_dropped_total") return "gossip duplicate";
  const refuses = /reject|refus|dropped|receipt/.test(name) && name.endsWith("_total");
  return refuses ? (labels["reason"] ?? null) : null;
}
