import {
  decodeFrame,
  encodeFrame,
  signOwnVotes,
  unwrap,
  type VerifiedVote,
  verifyFrame,
} from "@quorate/core";
import { envelop } from "../../../kit/envelope.ts";
import { identityOf } from "../attack/identity.ts";
import { RawPeer } from "../attack/raw-peer.ts";
import { membersOf } from "../cluster/trustees.ts";
import type { DilatedCluster } from "../committee/dilated-cluster.ts";
import { within } from "../within.ts";

/** The peers order the votes in place of their nodes. `failed` rejects if they cannot go on. */
export interface PeersOrdering extends AsyncDisposable {
  readonly failed: Promise<unknown>;
}

/** The benchmark has made the signatures, or the node under test has. */
export const trusting = (): boolean => true;

const JOIN_MS_MAX = 300_000;

/** Plays all trustees but the first, each over its own libp2p connection to the first's node. */
export class Peers implements AsyncDisposable {
  readonly all;
  readonly #dilated: DilatedCluster;
  readonly #topic: string;
  #cast: VerifiedVote[] = [];

  private constructor(dilated: DilatedCluster, topic: string, all) {
    this.#dilated = dilated;
    this.#topic = topic;
    this.all = all;
  }

  static async open(dilated: DilatedCluster): Promise<Peers> {
    const { cluster } = dilated;
    const topic = `quorate/${cluster.clusterId}/votes/1`;
    const others = membersOf(cluster).filter(({ nodeId }) => nodeId !== dilated.nodes[0].name);
    const all = await Promise.all(
      others.map(async (member) => {
        const key = identityOf(member.nodeId, member.seed);
        return { ...member, key, peer: await RawPeer.open(key, topic) };
      }),
    );
    return new Peers(dilated, topic, all);
  }

  /** The time between a busy node's frames, as `VotePublisher.intervalMs` has it by default. */
  get frameMs(): number {
    const trustees = this.all.length + 1;
    const times = 2 ** Math.ceil(Math.log2((trustees * (trustees - 1)) / 20));
    return 50 * Math.min(8, Math.max(1, times));
  }

  async join(): Promise<void> {
    const { address } = this.#dilated.nodes[0];
    for (const { nodeId, peer } of this.all) {
      const joins = async () => (await peer.connect(address, 20_000)) === null;
      if (!(await within(JOIN_MS_MAX, joins, { pollMs: 500 })))
        throw new Error(`the node does not let ${nodeId} in`);
    }
  }

  /** Each peer sends the node one frame with these votes. */
  async vote(ids: readonly { readonly txId: string; readonly value: string }[]): Promise<void> {
    const { set } = this.#dilated.cluster;
    const head = { charter: set.fingerprint, epoch: set.epoch, issuedAtMs: this.#dilated.wallMs() };
    for (const { nodeId, key, peer } of this.all) {
      const votes = ids.map(({ txId, value }) => ({ ...head, nodeId, txId, value: BigInt(value) }));
      const frame = unwrap(signOwnVotes(votes, set, key.sign, trusting));
      this.#cast.push(...frame.votes);
      await peer.publish([envelop(key, this.#topic, encodeFrame(frame))]);
    }
  }

  /** The votes that the peers and the node have cast since the last call. */
  takeVotes(): readonly VerifiedVote[] {
    const { set } = this.#dilated.cluster;
    const [first] = this.all.map(({ peer }) => peer.heard.splice(0));
    const heard = first.flatMap(({ data }) =>
      unwrap(verifyFrame(unwrap(decodeFrame(data)), set, trusting)),
    );
    return [...this.#cast.splice(0), ...heard];
  }

  /** What a peer says about itself to the node. */
  presenceOf({ nodeId, peerId }) {
    const startedAtMs = this.#dilated.wallMs();
    return { nodeId, peerId, addresses: [], apiUrl: null, version: "benchmark", startedAtMs };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map(({ peer }) => peer.close()));
  }
}

/** Repeats a step until it is disposed of. */
export function keepOrdering(step: () => Promise<void>, end: () => unknown): PeersOrdering {
  let isOver = false;
  const failed = (async () => {
    while (!isOver) await step();
  })();
  failed.catch(() => {});
  return {
    failed,
    [Symbol.asyncDispose]: async () => {
      isOver = true;
      await failed.catch(() => {});
      await end();
    },
  };
}
