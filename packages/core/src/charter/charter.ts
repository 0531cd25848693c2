import { base58 } from "@scure/base";
import { bytesToHex, concatBytes, equalBytes, keccak256, utf8 } from "../bytes.ts";
import type { Bytes32, ClusterId, Epoch, EvmAddress, NodeId, PeerId } from "../ids.ts";
import { parsePeerId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result, unwrap } from "../result.ts";
import { type LogRestart, restartField } from "./restart.ts";
import { type Rules, rulesProblems } from "./rules.ts";
import { safeThreshold } from "./threshold.ts";
import {
  bytes32Of,
  hashOfWords,
  structHash,
  typeHash,
  wordOfAddress,
  wordOfHash,
  wordOfNumber,
} from "../typed-data.ts";
import { type ValueBits, valueBitsOf } from "../value.ts";

/** One member: the operator's name, its network key and its EVM account. */
export interface Trustee {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  /** The 32-byte Ed25519 key that verifies the trustee's votes. The peer id is derived from it. */
  readonly publicKey: Uint8Array;
  /** The account with which the trustee signs charters, results and aborts. */
  readonly evmAddress: EvmAddress;
}

/**
 * The data that `quorate migrate` carries over from a cluster of the legacy release, which had no
 * charters.
 */
export interface Precharter {
  /** The SHA-256 of the list of old ids, which must never be used again. */
  readonly oldIdsSha256: Bytes32;
  /** The keys that were banned with proof. None of them can be a trustee. */
  readonly banned: readonly PeerId[];
}

/** The inputs of a charter. All its other fields are derived from these. */
export interface CharterTerms {
  readonly clusterId: ClusterId;
  readonly chainId: number;
  readonly epoch: Epoch;
  /**
   * The previous charter's fingerprint. In the first charter it is random, so that no two clusters
   * share a fingerprint.
   */
  readonly previous: Bytes32;
  readonly threshold: number;
  readonly trustees: readonly Trustee[];
  readonly rules: Rules;
  /**
   * The width of voted values, in bits, which is the same in all charters of a cluster. Absent
   * means 64, so read it with `valueBitsOf`.
   */
  readonly valueBits?: ValueBits | undefined;
  /**
   * Data inherited from a legacy cluster. Present only after `quorate migrate`, and then the same
   * in all charters of the cluster.
   */
  readonly precharter?: Precharter | undefined;
  /**
   * Present only in a charter that restarts the consensus log of BFT mode. Later charters do not
   * inherit it.
   */
  readonly restart?: LogRestart | undefined;
  /**
   * The last block time at which the contract accepts this charter, in seconds since the Unix
   * epoch. It is 0 in the first charter.
   */
  readonly validUntilSeconds: number;
}

/**
 * Defines who may vote during one epoch, how many must agree, and under which rules. Only this
 * document makes a node a trustee; being connected to the network does not. A charter is immutable.
 * Its successor needs `quorumOf` signatures, and must be accepted by the contract.
 */
export interface Charter extends CharterTerms {
  /** The committee's members, sorted by node id. */
  readonly trustees: readonly Trustee[];
  readonly byNodeId: ReadonlyMap<NodeId, Trustee>;
  readonly byPeerId: ReadonlyMap<PeerId, Trustee>;
  /** The trustees' EVM addresses in ascending order, as the contract requires. */
  readonly signers: readonly EvmAddress[];
  /**
   * The keccak256 of the charter's JSON document (`documentOf`). The contract sees only this hash.
   */
  readonly document: Bytes32;
  /**
   * The EIP-712 struct hash that identifies the charter in votes, certificates and configuration
   * files.
   */
  readonly fingerprint: Bytes32;
}

/** The charters that votes may belong to, by epoch. */
export type Charters = ReadonlyMap<Epoch, Charter>;

// Protobuf of libp2p's PublicKey {type: Ed25519, data: 32 bytes} inside an identity multihash.
const PEER_ID_PREFIX = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20);

/** The peer id that belongs to an Ed25519 public key. @param publicKey 32 bytes. */
export function peerIdOf(publicKey: Uint8Array): PeerId {
  return unwrap(parsePeerId(base58.encode(peerIdBytesOf(publicKey))));
}

/**
 * Extracts the 32-byte Ed25519 public key that is embedded in a peer id. Null if the peer id does
 * not embed one.
 */
export function publicKeyOf(peerId: PeerId): Uint8Array | null {
  const bytes = base58.decode(peerId);
  const prefix = PEER_ID_PREFIX.length;
  if (bytes.length !== prefix + 32) return null;
  return equalBytes(bytes.subarray(0, prefix), PEER_ID_PREFIX) ? bytes.slice(prefix) : null;
}

/** The peer id's multihash bytes, as gossip messages carry them. @param publicKey 32 bytes. */
export function peerIdBytesOf(publicKey: Uint8Array): Uint8Array {
  return concatBytes(PEER_ID_PREFIX, publicKey);
}

const CHARTER_TYPE = typeHash(
  "Charter(uint64 epoch,bytes32 previous,uint64 threshold,address[] signers,bytes32 document,uint64 validUntil)",
);
const ZERO_ADDRESS = `0x${"0".repeat(40)}`;

/** Builds a charter, or returns every problem with the terms. */
export function makeCharter(terms: CharterTerms): Result<Charter, readonly string[]> {
  const { epoch, previous, threshold, rules, chainId, validUntilSeconds } = terms;
  const problems = [
    ...thresholdProblems(terms.trustees.length, threshold),
    ...rulesProblems(rules),
  ];
  if (!Number.isSafeInteger(chainId) || chainId < 1)
    problems.push(`chain id must be a whole number from 1 up, but is ${chainId}`);
  const isTime = validUntilSeconds >= 0 && validUntilSeconds * 1_000 <= LIMITS.issuedAtMsMax;
  if (!Number.isSafeInteger(validUntilSeconds) || !isTime)
    problems.push(`validUntil must be a time in seconds, but is ${validUntilSeconds}`);
  if (![64, 256].includes(valueBitsOf(terms)))
    problems.push(`valueBits must be 64 or 256, but is ${terms.valueBits}`);
  if (terms.restart !== undefined && (rules.version < 2 || terms.restart.segment >= epoch))
    problems.push("a restart needs rules version 2, and must name an earlier epoch as its segment");
  const trustees = [...terms.trustees].sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
  const byNodeId = new Map(trustees.map((t) => [t.nodeId, t]));
  const byPeerId = new Map(trustees.map((t) => [t.peerId, t]));
  const signers = trustees.map((t) => t.evmAddress).sort();
  if (byNodeId.size !== trustees.length) problems.push("two trustees have the same node id");
  if (byPeerId.size !== trustees.length) problems.push("two trustees have the same peer id");
  problems.push(...addressProblems(trustees));
  for (const t of trustees) {
    if (terms.precharter?.banned.includes(t.peerId))
      problems.push(`trustee ${t.nodeId}: its key was banned with proof before the migration`);
    if (t.publicKey.length !== 32)
      problems.push(`trustee ${t.nodeId}: public key must be 32 bytes`);
    else if (peerIdOf(t.publicKey) !== t.peerId)
      problems.push(`trustee ${t.nodeId}: peer id does not belong to its public key`);
  }
  if (problems.length > 0) return err(problems);
  const document = bytes32Of(keccak256(utf8(JSON.stringify(documentOf({ ...terms, trustees })))));
  const fingerprint = structHash(
    CHARTER_TYPE,
    wordOfNumber(epoch),
    wordOfHash(previous),
    wordOfNumber(threshold),
    hashOfWords(signers.map(wordOfAddress)),
    wordOfHash(document),
    wordOfNumber(validUntilSeconds),
  );
  const said = { clusterId: terms.clusterId, chainId, epoch, previous, threshold, trustees, rules };
  return ok({
    ...said,
    ...widthField(terms),
    ...precharterField(terms),
    ...restartField(terms.restart),
    validUntilSeconds,
    byNodeId,
    byPeerId,
    signers,
    document,
    fingerprint,
  });
}

/**
 * Omits `valueBits` for 64-bit clusters, so that charters from release 0.1.0 keep their
 * fingerprints.
 */
function widthField({ valueBits }: CharterTerms): { readonly valueBits?: 256 } {
  return valueBits === 256 ? { valueBits } : {};
}

function precharterField({ precharter }: CharterTerms): { readonly precharter?: Precharter } {
  if (precharter === undefined) return {};
  return { precharter: { oldIdsSha256: precharter.oldIdsSha256, banned: precharter.banned } };
}

/**
 * The charter's document, with its keys in the canonical order for hashing. The contract sees only
 * its hash.
 */
export function documentOf(terms: CharterTerms) {
  const { clusterId, chainId, trustees, rules } = terms;
  const { version, policy, settleMs, deadlineMs } = rules;
  return {
    clusterId,
    chainId,
    trustees: trustees.map(({ nodeId, publicKey, evmAddress }) => ({
      nodeId,
      publicKey: bytesToHex(publicKey),
      evmAddress,
    })),
    rules: { version, policy, settleMs, deadlineMs },
    ...widthField(terms),
    ...precharterField(terms),
    ...restartField(terms.restart),
  };
}

/**
 * Rejects zero and duplicate EVM addresses. Two trustees with one address count as one signer, so t
 * distinct signers might not exist.
 */
function addressProblems(trustees: readonly Trustee[]): readonly string[] {
  const owners = new Map<EvmAddress, NodeId>();
  return trustees.flatMap(({ nodeId, evmAddress }) => {
    const other = owners.get(evmAddress);
    owners.set(evmAddress, nodeId);
    if (other !== undefined) return [`${other} and ${nodeId} have the same EVM address`];
    return evmAddress === ZERO_ADDRESS ? [`trustee ${nodeId}: the EVM address is zero`] : [];
  });
}

/**
 * The number of trustees that must sign a new charter or an on-chain ledger checkpoint: the
 * threshold t, or a majority if that is more.
 */
export function quorumOf({ threshold, trustees }: Pick<Charter, "threshold" | "trustees">): number {
  return Math.max(threshold, Math.floor(trustees.length / 2) + 1);
}

/** Lists why N trustees and threshold t are not a valid combination. Empty if they are valid. */
export function thresholdProblems(trusteeCount: number, threshold: number): readonly string[] {
  const problems: string[] = [];
  if (!Number.isInteger(trusteeCount) || trusteeCount < 1 || trusteeCount > LIMITS.trusteesMax)
    problems.push(`number of trustees must be 1 to ${LIMITS.trusteesMax}, but is ${trusteeCount}`);
  if (!Number.isInteger(threshold) || threshold < 1)
    problems.push(`threshold must be a whole number from 1 up, but is ${threshold}`);
  else if (threshold > trusteeCount)
    problems.push(
      `threshold ${threshold} is more than the ${trusteeCount} trustees, so nothing could ever be decided`,
    );
  return problems;
}

/** The faults that a cluster with N trustees and threshold t tolerates. */
export interface FaultBounds {
  /**
   * A cautious bound on the number of Byzantine trustees: ⌊(N−t)/2⌋, for N trustees and threshold
   * t. No voting rule depends on it.
   */
  readonly specified: number;
  /**
   * The maximum number of Byzantine trustees for which two values cannot both reach t: 2t−N−1. If
   * it is negative, honest disagreement alone can bring two values to t.
   */
  readonly safety: number;
  /** Trustees that may be absent while t can still be reached: N−t. */
  readonly liveness: number;
  /** Warnings for the operator about a low threshold. Empty if t ≥ ⌈2N/3⌉. */
  readonly warnings: readonly string[];
}

export function faultBounds(trusteeCount: number, threshold: number): FaultBounds {
  const warnings: string[] = [];
  const recommended = safeThreshold(trusteeCount);
  if (threshold * 2 <= trusteeCount)
    warnings.push(
      `threshold ${threshold} is at most half of ${trusteeCount} trustees: two different values could both reach it`,
    );
  else if (threshold < recommended)
    warnings.push(
      `threshold ${threshold} is below the recommended ${recommended} (two thirds of ${trusteeCount} trustees)`,
    );
  return {
    specified: Math.floor((trusteeCount - threshold) / 2),
    safety: 2 * threshold - trusteeCount - 1,
    liveness: trusteeCount - threshold,
    warnings,
  };
}
