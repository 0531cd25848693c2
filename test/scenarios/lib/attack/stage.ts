import { createNodeClient } from "@quorate/api";
import type { Evidence, ViolationType } from "@quorate/core";
import { waitUntil } from "@quorate/devkit";
import type { LocalNode } from "@quorate/localcluster";
import { metricOf } from "../cluster/metrics.ts";
import type { ScenarioContext } from "../scenario.ts";
import { Scene, type SceneOptions } from "../scene.ts";
import { type Attacker, EvilPeer, startAttacker } from "./attacker.ts";
import { frameBytes, type Identity, stolenIdentity, type VoteFields, voteOf } from "./identity.ts";
import { readRefusals } from "./refusals.ts";
import { envelop, type WireMessage } from "./wire.ts";

const TIMEOUT_MS = 20_000;
const BAN_POLL_MS = 3;
const REFUSAL_TIMEOUT_MS = 30_000;
/** Transactions in each round of honest votes. */
const ROUND = 2;
const MEBIBYTE = 1_024 * 1_024;

/** What a vote of the attack says; the rest is the signer's and the cluster's own. */
export type EvilVote = Pick<VoteFields, "txId" | "value"> & Partial<VoteFields>;

/** An identity that keeps to no rule, on the network. */
export interface Joined {
  readonly key: Identity;
  readonly peer: EvilPeer;
}

/** A scene with an attacker in it: identities on real libp2p that sign and send whatever they are told. */
export class Stage extends Scene {
  readonly topic = `quorate/${this.cluster.clusterId}/votes/1`;
  /** Under which votes are signed. */
  epoch: number = this.cluster.set.epoch;
  charter: string = this.cluster.set.fingerprint;
  /** Damage that only shows while an attack lasts. It counts like a finding of the judge. */
  readonly harms: string[] = [];
  #attacker: Attacker | null = null;
  #publishedAtMs: number | null = null;
  #round = 0;
  #markers = 0;

  /** Starts the cluster. Nothing is offered yet but what the rate says. */
  static async set(context: ScenarioContext, options: SceneOptions): Promise<Stage> {
    return new Stage(context, ...(await Scene.prepare(context, options)), options);
  }

  /** Its process begins with the first question for it. */
  get attacker(): Attacker {
    if (this.#attacker !== null) return this.#attacker;
    const attacker = startAttacker();
    this.context.atEnd(() => attacker.stop());
    this.#attacker = attacker;
    return attacker;
  }

  /** A trustee's key: the attacker's own, or one that the rehearsal lends it to make a point. */
  key(nodeId: string): Promise<Identity> {
    return stolenIdentity(this.cluster, nodeId);
  }

  /** Brings a trustee's key on the network, let in by every honest node. */
  async join(name = this.evil[0] ?? ""): Promise<Joined> {
    const key = await this.key(name);
    const peer = await this.open(name, key);
    const outcomes = await peer.connect(this.addresses, [this.topic], TIMEOUT_MS);
    const out = outcomes.filter(({ admitted }) => !admitted);
    if (out.length > 0) throw new Error(`${name} was not let in: ${JSON.stringify(out)}`);
    return { key, peer };
  }

  /** Opens an identity that is connected with nobody yet. */
  open(
    name: string,
    { seed }: Identity,
    options: { readonly listen?: readonly string[] } = {},
  ): Promise<EvilPeer> {
    return EvilPeer.open(this.attacker, { name, seed, ...options });
  }

  /** Tries every honest node, and must be let in by none. */
  async notLetIn(peer: EvilPeer, how: string): Promise<void> {
    for (const { address, admitted } of await peer.connect(this.addresses, [this.topic], 2_000))
      this.expect(!admitted, `${address} let ${peer.name} in ${how}`);
  }

  /** Gossip of the cluster that it has heard. */
  async overheard({ peer }: Joined): Promise<readonly WireMessage[]> {
    const heard = (await peer.heard()).filter(({ topic }) => topic === this.topic);
    this.expect(heard.length > 0, "nothing was overheard, so nothing is replayed");
    return heard;
  }

  /** Of the honest nodes. */
  get addresses(): readonly string[] {
    return this.honest.map(({ address }) => address);
  }

  /** Frame bytes: votes of one signer under one signature; by default they say that they are the signer's. */
  frame(signer: Identity, ...votes: readonly EvilVote[]): Uint8Array {
    const own = { nodeId: signer.name, charter: this.charter, epoch: this.epoch };
    return frameBytes(
      signer,
      votes.map((vote) => voteOf({ ...own, ...vote })),
    );
  }

  envelop(author: Identity, data: Uint8Array, seqno?: Uint8Array): WireMessage {
    return envelop(author, this.topic, data, seqno);
  }

  /** A sound message with a sound vote in it. */
  message(signer: Identity, value: string, txId = this.target): WireMessage {
    return this.envelop(signer, this.frame(signer, { txId, value }));
  }

  /** The transaction that the attack is about. */
  readonly target = "target";

  /** Publishes the crime itself, and notes when. @param to default all */
  async strike(
    { peer }: Pick<Joined, "peer">,
    messages: readonly WireMessage[],
    to: readonly LocalNode[] = [],
  ): Promise<void> {
    const peerIds = to.map(({ peerId }) => peerId);
    const { sent, atMs } = await peer.publish(messages, peerIds);
    if (sent === 0) throw new Error("the publication reached nobody");
    this.struck(atMs);
  }

  /** The crime is complete. @param atMs since the Unix epoch */
  struck(atMs = Date.now()): void {
    this.#publishedAtMs ??= atMs;
  }

  /** Some transactions on which every honest node votes; each must be decided. */
  async round(): Promise<void> {
    this.#round++;
    const ids = Array.from({ length: ROUND }, (_, i) => `honest-${this.#round}-${i}`);
    await Promise.all(ids.map((txId) => this.vote(txId)));
    await Promise.all(ids.map((txId) => this.reached(txId)));
  }

  /**
   * Has each node record a vote of the attacker's own, sent to that node alone: streams keep their order, so whatever was
   * sent before it has been judged by then.
   */
  async allJudged({ peer, key }: Joined): Promise<void> {
    this.#markers++;
    for (const node of this.honest) {
      const txId = `marker-${this.#markers}-${node.name}`;
      await peer.publish([this.message(key, "1", txId)], [node.peerId]);
      await this.recorded(txId, key.name);
    }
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
  async caught({ key, peer }: Partial<Joined>, reason: ViolationType): Promise<void> {
    const nodeId = key?.name ?? this.evil[0] ?? "";
    const { peerId } = this.node(nodeId);
    this.guilty.add(nodeId);
    const sinceMs = this.#publishedAtMs ?? Date.now();
    const wait = async (what: string, holds: () => Promise<boolean>): Promise<number> => {
      await waitUntil(holds, { timeoutMs: TIMEOUT_MS, what, pollMs: BAN_POLL_MS });
      return Date.now() - sinceMs;
    };
    const [inEtcd, ...atNodes] = await Promise.all([
      wait(`the ban of ${nodeId} in etcd`, async () => (await this.under("banned/")).has(peerId)),
      ...this.honest.map((node) =>
        wait(`the ban of ${nodeId} on ${node.name}`, async () => await bans(node, peerId)),
      ),
    ]);
    this.recovery[`${nodeId} banned in etcd`] = inEtcd;
    this.recovery[`${nodeId} banned everywhere`] = Math.max(inEtcd, ...atNodes);
    if (peer !== undefined)
      this.recovery[`${nodeId} disconnected`] = await wait(
        `${nodeId} to be disconnected everywhere`,
        async () => (await peer.admittedBy()).length === 0,
      );
    const ban = (await this.under("banned/")).get(peerId) ?? "{}";
    const { reason: found }: { reason?: string } = JSON.parse(ban);
    this.expect(found === reason, `${nodeId} is banned for ${found}, not for ${reason}`);
  }

  /** Has the attacker's trustee banned for a double vote, as the way to attacks by a banned peer. */
  async getBanned(): Promise<Joined> {
    const txId = "prelude";
    const joined = await this.join();
    await this.vote(txId, this.honest.slice(0, 1));
    this.mustAbort.add(txId);
    const both = ["7", "8"].map((value) => this.message(joined.key, value, txId));
    await this.strike(joined, both);
    await this.caught(joined, "DOUBLE_VOTING");
    await joined.peer.close();
    return joined;
  }

  /** A peer that nobody lets in publishes a vote, which must come to nothing. */
  async voteIsNotTaken({ peer, key }: Joined): Promise<void> {
    const txId = `vote-of-${peer.name}`;
    await peer.publish([this.message(key, "9", txId)]);
    await this.round();
    await this.nothingRecorded(txId, `a vote of the banned ${key.name}`);
    const links = await peer.admittedBy();
    this.expect(links.length === 0, `${peer.name} is let in by ${links.length} nodes`);
  }

  /**
   * Waits until refusals for any of these reasons have been counted at least so often: only then is it known that the
   * attack arrived and was turned away.
   */
  async turnedAway(atLeast: number, ...reasons: readonly string[]): Promise<void> {
    let seen: ReadonlyMap<string, number> = new Map();
    await waitUntil(
      async () => {
        seen = await readRefusals(this.honest);
        return reasons.reduce((sum, reason) => sum + (seen.get(reason) ?? 0), 0) >= atLeast;
      },
      { timeoutMs: REFUSAL_TIMEOUT_MS, what: "refusals", pollMs: 50 },
    ).catch(() => {
      const all = [...seen].map(([reason, n]) => `${reason} ${n}`).join(", ") || "nothing";
      const wanted = `${atLeast} for ${reasons.join(" or ")}`;
      this.expect(false, `only ${all} was turned away, not ${wanted}`);
    });
  }

  /**
   * Memory that each honest node holds on to, in bytes: old and large objects, for garbage mostly dies before it gets there.
   */
  async memory(): Promise<ReadonlyMap<string, number>> {
    const spaces = ["old", "large_object"];
    const held = async (node: LocalNode): Promise<number> => {
      const name = "nodejs_heap_space_size_used_bytes";
      const sizes = spaces.map((space) => metricOf(node, name, { space }));
      return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
    };
    const sizes = this.honest.map(async (node) => [node.name, await held(node)] as const);
    return new Map(await Promise.all(sizes));
  }

  /** Checks how much more the nodes hold on to than before. */
  async memoryGrewAtMost(before: ReadonlyMap<string, number>, bytesMax: number): Promise<void> {
    const now = await this.memory();
    const grown = Math.max(...[...now].map(([name, size]) => size - (before.get(name) ?? size)));
    const mebibytes = Math.round((10 * grown) / MEBIBYTE) / 10;
    this.figures["memory grown, MiB"] = mebibytes;
    this.expect(
      grown <= bytesMax,
      `a node holds ${mebibytes} MiB more than before, more than ${bytesMax / MEBIBYTE}`,
    );
  }

  /** The longest that an honest node's event loop was held up since this was last asked, in ms. */
  async worstLagMs(): Promise<number> {
    const lags = this.honest.map((node) => metricOf(node, "nodejs_eventloop_lag_max_seconds"));
    return Math.round(Math.max(...(await Promise.all(lags))) * 1_000);
  }

  /** Stored evidence against a trustee, by type, and the ids under which it is exported. */
  async accusationsOf(
    nodeId: string,
  ): Promise<ReadonlyMap<string, { readonly id: string; readonly evidence: Evidence }>> {
    const { peerId } = this.node(nodeId);
    const all = await this.under("violations/");
    return new Map(
      [...all].flatMap(([id, json]) => {
        const [, peer, type = ""] = id.split("/");
        const { evidence }: { evidence: Evidence } = JSON.parse(json);
        return peer === peerId ? [[type, { id, evidence }] as const] : [];
      }),
    );
  }
}

/** Whether a node acts on a peer's ban. */
async function bans(node: LocalNode, peerId: string): Promise<boolean> {
  const body = await createNodeClient(node).bans();
  return body.bans.some((ban) => ban.peerId === peerId);
}
