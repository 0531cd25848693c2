import {
  bytesToHex,
  type ClusterId,
  type Epoch,
  type EvmAddress,
  err,
  fieldsOf,
  hash,
  hexToBytes,
  LIMITS,
  listOf,
  type NodeId,
  ok,
  type PeerId,
  parseClusterId,
  parsedBy,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  peerIdOf,
  type Reader,
  type Result,
  textLike,
  utf8,
  wholeNumber,
} from "@quorate/core";
import { readJson } from "@quorate/platform/files";

export interface Trustee {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** The trustee's Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  readonly evmAddress: EvmAddress;
}

/** The unsigned forerunner of a charter: who voted during one epoch, and how many had to agree. */
export interface TrusteeSet {
  readonly clusterId: ClusterId;
  readonly epoch: Epoch;
  readonly threshold: number;
  /** The set's trustees, sorted by node id. */
  readonly trustees: readonly Trustee[];
  readonly byNodeId: ReadonlyMap<NodeId, Trustee>;
  readonly byPeerId: ReadonlyMap<PeerId, Trustee>;
}

export type TrusteeSets = ReadonlyMap<Epoch, TrusteeSet>;

const addressInAnyCase: Reader<EvmAddress> = (input, at) => {
  const address = parseEvmAddress(input);
  return address.ok ? address : err(`${at} is not an EVM address`);
};

const setFields = fieldsOf({
  clusterId: parsedBy(parseClusterId),
  epoch: parsedBy(parseEpoch),
  threshold: wholeNumber,
  trustees: listOf(
    fieldsOf({
      nodeId: parsedBy(parseNodeId),
      peerId: parsedBy(parsePeerId),
      publicKey: textLike(/^[0-9a-f]{64}$/i, "64 hexadecimal digits"),
      evmAddress: addressInAnyCase,
    }),
    LIMITS.trusteesMax,
  ),
});

/** Reads a set in the layout of `cluster.json`, and checks each peer id against its key. */
export function readTrusteeSet(json: unknown, at = "the trustee set"): Result<TrusteeSet, string> {
  const read = setFields(json, at);
  if (!read.ok) return read;
  const { clusterId, epoch, threshold } = read.value;
  const trustees = read.value.trustees
    .map((trustee) => ({ ...trustee, publicKey: hexToBytes(trustee.publicKey) }))
    .toSorted((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
  if (threshold < 1 || threshold > trustees.length)
    return err(`${at} has the threshold ${threshold} for ${trustees.length} trustees`);
  const byNodeId = new Map(trustees.map((trustee) => [trustee.nodeId, trustee]));
  const byPeerId = new Map(trustees.map((trustee) => [trustee.peerId, trustee]));
  if (byNodeId.size !== trustees.length || byPeerId.size !== trustees.length)
    return err(`${at} has two trustees with the same node id or peer id`);
  const mismatched = trustees.find(({ publicKey, peerId }) => peerIdOf(publicKey) !== peerId);
  if (mismatched !== undefined)
    return err(`${at}: the peer id of ${mismatched.nodeId} does not belong to its public key`);
  return ok({ clusterId, epoch, threshold, trustees, byNodeId, byPeerId });
}

/** Reads the trustee set of a saved `cluster.json`. */
export function loadClusterFile(path: string): Result<TrusteeSet, string> {
  const json = readJson(path);
  const subject = `cluster file ${path}`;
  return json.ok ? readTrusteeSet(json.value, subject) : err(`${subject} ${json.error.why}`);
}

/** The hash that identifies a trustee set, as 64 hexadecimal digits without 0x. */
export function trusteeSetFingerprint(set: TrusteeSet): string {
  const { clusterId, epoch, threshold } = set;
  const trustees = set.trustees.map(({ nodeId, peerId, publicKey, evmAddress }) => ({
    nodeId,
    peerId,
    publicKey: bytesToHex(publicKey),
    evmAddress,
  }));
  const content = JSON.stringify({ clusterId, epoch, threshold, trustees });
  return bytesToHex(hash(utf8(`quorate/trustee-set/v1\n${content}`)));
}
