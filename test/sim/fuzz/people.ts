import { createHash } from "node:crypto";
import {
  type Bytes32,
  bytesToHex,
  type Charter,
  DEFAULT_RULES,
  hash,
  makeCharter,
  type PeerId,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  peerIdOf,
  unwrap,
  utf8,
} from "@quorate/core";
import type { VoteSigner } from "@quorate/core/ports";
import { nodeVoteSigner } from "@quorate/testkit";
import { envelop } from "../../kit/envelope.ts";
import { messageOf, u64 } from "../../kit/signed-bytes.ts";

type Kind = "honest" | "byzantine" | "outsider";

/** Names a key, the same in every run: its kind, its first epoch (0 if it never changes), and an index. */
export type Who = `${Kind}/${number}/${number}`;

export interface Person {
  readonly who: Who;
  readonly kind: Kind;
  readonly seed: Uint8Array;
  readonly signer: VoteSigner;
  readonly peerId: PeerId;
}

/** Four agree, and four are honest: the adversary has all it may have (N − t), and cannot elect a value alone. */
export const THRESHOLD = 4;
export const HONEST = 4;
export const BYZANTINE = 3;
export const OUTSIDERS = 4;
/** Below `LIMITS.epochsKept`, so that no set is forgotten. */
export const EPOCHS_MAX = 60;
/** As long as ids may be. */
export const CLUSTER = unwrap(parseClusterId(`fuzz-${"c".repeat(58)}`));
export const TOPIC = `quorate/${CLUSTER}/votes/1`;
/** A long life between the deadline of a transaction and a stage's end: silence is not what is fuzzed. */
const RULES = { ...DEFAULT_RULES, deadlineMs: 3_600_000 };
/** What another cluster's votes are cast under; also what the first charter here follows. */
export const OTHER_CHARTER = unwrap(parseBytes32(`0x${bytesToHex(hash(utf8("elsewhere")))}`));

const HONEST_NAMES = ["self", `h${"-".repeat(61)}1`, "h", "node-003"];

/** Which values honest trustees vote for, by transaction: one for all of them. */
export function honestValue(txId: string): bigint {
  const digest = createHash("sha256").update(txId).digest();
  const edges = [0n, 1n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 1n, 255n];
  return edges[digest[0] ?? 0] ?? digest.readBigUInt64BE(8);
}

const people = new Map<Who, Person>();
const byPeer = new Map<PeerId, Person>();

export function personOf(who: Who): Person {
  if (!people.has(who)) {
    const seed = hash(utf8(`quorate/fuzz/${who}`));
    const signer = nodeVoteSigner(seed);
    const kind = who.split("/")[0] as Kind;
    const person = { who, kind, seed, signer, peerId: peerIdOf(signer.publicKey) };
    people.set(who, person);
    byPeer.set(person.peerId, person);
  }
  return people.get(who)!;
}

export const honest = (index: number): Person => personOf(`honest/0/${index}`);
export const outsider = (index: number): Person => personOf(`outsider/0/${index}`);

/** A Byzantine trustee of an epoch. The last of them keeps its key for two epochs, under another name each. */
export const byzantine = (epoch: number, index: number): Person =>
  personOf(`byzantine/${index === BYZANTINE - 1 ? epoch - (epoch % 2) : epoch}/${index}`);

/** Who has a key; null for a key that nobody was ever given. */
export const ownerOf = (peerId: PeerId): Person | null => byPeer.get(peerId) ?? null;

const epochs: { readonly set: Charter; readonly byName: ReadonlyMap<string, Person> }[] = [];

/** Who is who in an epoch, from 1 up. */
export const epochOf = (epoch: number) => (epochs[epoch] ??= makeEpoch(epoch));

function makeEpoch(epoch: number) {
  // The first two Byzantine names go from key to key.
  const liars = ["b", `b${"x".repeat(61)}0`, `b-${epoch}`];
  const byName = new Map([
    ...HONEST_NAMES.map((name, i) => [name, honest(i)] as const),
    ...liars.map((name, i) => [name, byzantine(epoch, i)] as const),
  ]);
  const set = makeCharter({
    clusterId: CLUSTER,
    chainId: 31_337,
    epoch: unwrap(parseEpoch(epoch)),
    previous: epoch === 1 ? OTHER_CHARTER : charterOf(epoch - 1),
    threshold: THRESHOLD,
    trustees: [...byName].map(([name, person]) => ({
      nodeId: unwrap(parseNodeId(name)),
      peerId: person.peerId,
      publicKey: person.signer.publicKey,
      evmAddress: evmAddressOf(person),
    })),
    rules: RULES,
    validUntilSeconds: 0,
  });
  return { set: unwrap(set), byName };
}

export const nameIn = (epoch: number, { peerId }: Person): string =>
  epochOf(epoch).set.trustees.find((one) => one.peerId === peerId)?.nodeId ?? "nobody";

/** What votes of an epoch are cast under. */
export const charterOf = (epoch: number): Bytes32 => epochOf(epoch).set.fingerprint;

/** Signs charters and certificates, with a key that `testRecover` knows by its address. */
export const evmAddressOf = ({ signer }: Person) =>
  unwrap(parseEvmAddress(`0x${bytesToHex(hash(signer.publicKey)).slice(0, 40)}`));

export const signLeaves = (leaves: readonly Uint8Array[], by: Person): Uint8Array =>
  by.signer.sign(messageOf(leaves));

/** A gossip message in somebody's name, sealed with their key. */
export const seal = ({ signer }: Person, data: Uint8Array, sequence: bigint) =>
  envelop(signer, TOPIC, data, u64(sequence));
