import {
  assert,
  bytesToHex,
  type Charter,
  type Charters,
  DEFAULT_RULES,
  decide,
  decodeFrame,
  type EnvelopeJson,
  type EvmAddress,
  emptySnapshot,
  encodeFrame,
  envelopeSigningBytes,
  hash,
  makeCharter,
  type NodeId,
  type PeerId,
  parseBytes32,
  parseClusterId,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parseSignature,
  parseTxId,
  parseWideValue,
  peerIdBytesOf,
  peerIdOf,
  type Recover,
  type Rules,
  type Signature,
  signFrame,
  type Trustee,
  type TxId,
  toBase64,
  unwrap,
  utf8,
  type Value,
  type ValueBits,
  type VerifiedVote,
  type Verify,
  type Vote,
  type VoteFrame,
  verifyFrame,
} from "@quorate/core";
import type { CertificateSigner, StandaloneViolation, VoteSigner } from "@quorate/core/ports";
import { nodeVerify, nodeVoteSigner } from "./node-ed25519.ts";

/** A trustee together with its secret. */
export interface TestNode {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** 32 bytes: the Ed25519 seed, which libp2p's key is made of too. */
  readonly seed: Uint8Array;
  readonly signer: VoteSigner;
  /** Not a curve's signature: `testRecover` alone knows it. */
  readonly certifier: CertificateSigner;
  readonly trustee: Trustee;
}

export interface TestCluster {
  readonly set: Charter;
  /** In the order of the trustee set: node-001, node-002, … */
  readonly nodes: readonly TestNode[];
  readonly verify: Verify;
  /** Knows the signatures of all nodes of this cluster. */
  readonly recover: Recover;
}

export interface TestClusterOptions {
  readonly trustees: number;
  readonly threshold: number;
  readonly clusterId?: string;
  readonly epoch?: number;
  readonly chainId?: number;
  /** Default 64. */
  readonly valueBits?: ValueBits | undefined;
  /** What differs from the defaults. */
  readonly rules?: Partial<Rules>;
  /** Other seeds give other keys. */
  readonly seed?: number;
  /** Another kind of key than Ed25519's; `verify` is then of no use. */
  readonly signerOf?: (seed: Uint8Array) => VoteSigner;
  /** Real EVM keys, which a real contract needs. Default: `testCertifier`. */
  readonly evm?: {
    readonly certifierOf: (seed: Uint8Array) => CertificateSigner;
    readonly recover: Recover;
  };
}

/** A cluster with keys of its own, the same at each call. */
export function testCluster(options: TestClusterOptions): TestCluster {
  const { trustees, threshold, clusterId = "test", epoch = 1, seed = 1 } = options;
  const { signerOf = nodeVoteSigner, evm } = options;
  const nodes = Array.from({ length: trustees }, (_, index): TestNode => {
    const own = hash(utf8(`quorate/testkit/${seed}/${index}`));
    const [signer, certifier] = [signerOf(own), (evm?.certifierOf ?? seededCertifier)(own)];
    const { publicKey } = signer;
    const nodeId = unwrap(parseNodeId(`node-${String(index + 1).padStart(3, "0")}`));
    const peerId = peerIdOf(publicKey);
    const trustee = { nodeId, peerId, publicKey, evmAddress: certifier.address };
    return { nodeId, peerId, seed: own, signer, certifier, trustee };
  });
  const set = makeCharter({
    clusterId: unwrap(parseClusterId(clusterId)),
    epoch: unwrap(parseEpoch(epoch)),
    threshold,
    trustees: nodes.map((node) => node.trustee),
    chainId: options.chainId ?? 31_337,
    previous: unwrap(parseBytes32(`0x${bytesToHex(hash(utf8(`${clusterId}/${epoch - 1}`)))}`)),
    rules: { ...DEFAULT_RULES, ...options.rules },
    valueBits: options.valueBits,
    validUntilSeconds: 0,
  });
  const addresses = nodes.map((node) => node.trustee.evmAddress);
  const recover = evm?.recover ?? testRecover(addresses);
  return { set: unwrap(set), nodes, verify: nodeVerify, recover };
}

function seededCertifier(seed: Uint8Array): CertificateSigner {
  return testCertifier(unwrap(parseEvmAddress(`0x${bytesToHex(hash(seed)).slice(0, 40)}`)));
}

/** Signs in an account's name without a curve: a hash of both, in the shape of a signature. */
export function testCertifier(address: EvmAddress): CertificateSigner {
  return { address, sign: (digest) => testSignature(address, digest) };
}

/** Finds the account among these whose `testCertifier` made a signature. */
export function testRecover(addresses: readonly EvmAddress[]): Recover {
  return (digest, signature) =>
    addresses.find((address) => testSignature(address, digest) === signature) ?? null;
}

function testSignature(address: EvmAddress, digest: Uint8Array): Signature {
  const half = bytesToHex(hash(utf8(address), digest));
  return unwrap(parseSignature(`0x${half}${half}1b`));
}

/** The node at an index; out of range is a mistake in the test. */
export function nodeAt(cluster: TestCluster, index: number): TestNode {
  const node = cluster.nodes[index];
  assert(node !== undefined, `the cluster has no node at index ${index}`);
  return node;
}

/** A transaction id out of a literal. */
export function txIdOf(text: string): TxId {
  return unwrap(parseTxId(text));
}

/** A value out of a literal. */
export function valueOf(value: number | bigint): Value {
  return unwrap(parseWideValue(BigInt(value)));
}

/** An account's address: one byte in hex, twenty times. */
export function addressOf(byte: string): EvmAddress {
  return unwrap(parseEvmAddress(`0x${byte.repeat(20)}`));
}

/** What a vote is made of; ids may be plain texts. */
interface VoteSpec {
  readonly txId: string;
  readonly value: number | bigint;
  /** In ms since the Unix epoch. */
  readonly issuedAtMs?: number;
}

const ISSUED_AT_MS = 1_700_000_000_000;

/** A vote before it is signed, in the cluster's name and epoch. */
export function unsignedVote(cluster: TestCluster, nodeIndex: number, spec: VoteSpec): Vote {
  return {
    charter: cluster.set.fingerprint,
    epoch: cluster.set.epoch,
    txId: txIdOf(spec.txId),
    value: valueOf(spec.value),
    nodeId: nodeAt(cluster, nodeIndex).nodeId,
    issuedAtMs: spec.issuedAtMs ?? ISSUED_AT_MS,
  };
}

/** One node's votes under one signature. @param specs 1 to LIMITS.votesPerFrameMax. */
export function signedFrame(
  cluster: TestCluster,
  nodeIndex: number,
  specs: readonly VoteSpec[],
): VoteFrame {
  const { signer } = nodeAt(cluster, nodeIndex);
  return signFrame(
    specs.map((spec) => unsignedVote(cluster, nodeIndex, spec)),
    (message) => signer.sign(message),
  );
}

/** One node's votes as the others get them: signed, encoded, decoded, verified. */
export function votes(
  cluster: TestCluster,
  nodeIndex: number,
  specs: readonly VoteSpec[],
): readonly VerifiedVote[] {
  const bytes = encodeFrame(signedFrame(cluster, nodeIndex, specs));
  return unwrap(verifyFrame(unwrap(decodeFrame(bytes)), cluster.set, cluster.verify));
}

/** One vote, signed alone, as the others get it. */
export function vote(
  cluster: TestCluster,
  nodeIndex: number,
  txId: string,
  value: number | bigint,
  issuedAtMs: number = ISSUED_AT_MS,
): VerifiedVote {
  const [only] = votes(cluster, nodeIndex, [{ txId, value, issuedAtMs }]);
  assert(only !== undefined, "one vote in, one vote out");
  return only;
}

/** A gossip envelope around bytes, signed by a node as strict signing does. */
export function signedEnvelope(
  cluster: TestCluster,
  nodeIndex: number,
  data: Uint8Array,
  topic = "quorate/test/votes",
): EnvelopeJson {
  const { signer } = nodeAt(cluster, nodeIndex);
  const from = peerIdBytesOf(signer.publicKey);
  const sequenceNumber = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1);
  const signature = signer.sign(envelopeSigningBytes({ from, data, sequenceNumber, topic }));
  return {
    from: toBase64(from),
    data: toBase64(data),
    seqno: toBase64(sequenceNumber),
    topic,
    signature: toBase64(signature),
  };
}

/** A copy with some bits of one byte flipped. @param mask 1 to 255. */
export function tamper(bytes: Uint8Array, at: number, mask = 1): Uint8Array {
  assert(at >= 0 && at < bytes.length, "the place lies inside the bytes");
  assert(mask >= 1 && mask <= 255, "a mask of 0 would change nothing");
  const copy = Uint8Array.from(bytes);
  copy[at] = (copy[at] ?? 0) ^ mask;
  return copy;
}

/** What is recorded when a trustee has voted 8 on "earlier", and all the others 7. */
export function minorityOffence(cluster: TestCluster, index: number): StandaloneViolation {
  const votes = cluster.nodes.map((_, by) => vote(cluster, by, "earlier", by === index ? 8 : 7));
  const input = { votes, nowMs: 1_000, deadlinePassed: false };
  const context = { ...cluster, bans: new Map() };
  const { writes } = decide(emptySnapshot(txIdOf("earlier")), input, context);
  const [violation, ban] = [writes?.violations[0], writes?.bans[0]];
  if (violation === undefined || ban === undefined) throw new Error("the others are no majority");
  return { violation, ban };
}

/** One charter where a map of them is asked for. */
export const onlySet = (set: Charter): Charters => new Map([[set.epoch, set]]);
