import {
  type Bytes32,
  type ClusterId,
  type Epoch,
  type EvmAddress,
  type NodeId,
  type PeerId,
  parseBytes32,
  parseEpoch,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseWideValue,
  RecentCache,
  type Result,
  type TxId,
  type Value,
  VIOLATION_TYPES,
  type ViolationType,
} from "@quorate/core";
import { PROOFS_NAME } from "./proofs.ts";

export type Keys = Readonly<ReturnType<typeof keysOf>>;

/**
 * The keys whose presence shows that an etcd holds this Quorate cluster. One is enough. A node's
 * etcd user can't delete `dataVersion`.
 */
export const dataKeysOf = (keys: Keys): readonly string[] => [keys.dataVersion, keys.epoch];

/**
 * Builds every key of the cluster. A name that ends with "/" is a range. No id contains "/", so a
 * key can be split at its slashes.
 */
export function keysOf(clusterId: ClusterId) {
  const root = `/quorate/${clusterId}/`;
  const elections = `${root}locks/election/`;
  const candidates = (name: string): string => `${elections}${encodeURIComponent(name)}/`;
  return {
    root,
    /**
     * Splits a key into its section and up to three more path segments, and detects any further
     * segment. A cluster id needs no regex escaping.
     */
    parts: new RegExp(`^${root}([^/]*)(?:/([^/]*))?(?:/([^/]*))?(?:/([^/]*))?(/)?`),
    voteCount: (txId: TxId, value: Value) => `${root}vote_counts/${txId}/${value}`,
    voteCountsOf: (txId: TxId) => `${root}vote_counts/${txId}/`,
    vote: (txId: TxId, nodeId: NodeId) => `${root}votes/${txId}/${nodeId}`,
    votesOf: (txId: TxId) => `${root}votes/${txId}/`,
    allVotes: `${root}votes/`,
    /** The Merkle proofs that the votes of one Txn share. */
    proofs: (name: string) => `${root}proofs/${name}`,
    allProofs: `${root}proofs/`,
    status: (txId: TxId) => `${root}transaction_status/${txId}`,
    statuses: `${root}transaction_status/`,
    record: (txId: TxId) => `${root}transactions/${txId}`,
    /**
     * The value that the submitter has committed to sending to the chain for an id (its claim).
     * Only the submitter may write this key.
     */
    claim: (txId: TxId) => `${root}claims/${txId}`,
    claims: `${root}claims/`,
    decision: (txId: TxId) => `${root}decisions/${txId}`,
    decisions: `${root}decisions/`,
    /**
     * A block number by which every result that was deleted from etcd had been recorded on the
     * chain. The key is under the elections' prefix, because in every release only the submitter's
     * role may write there.
     */
    retiredThrough: `${elections}retired_through`,
    /**
     * When a submitter last noticed a rollback of etcd, in ms since 1970, or 0. It is rewritten
     * while history grows, and is under the elections' prefix for the same reason.
     */
    beacon: `${elections}beacon`,
    /** A batch that the submitter wants signed. Only the submitter may write batches. */
    batch: (id: Bytes32) => `${root}batches/${id}`,
    batches: `${root}batches/`,
    signature: (batchId: Bytes32, signer: EvmAddress) => `${root}signatures/${batchId}/${signer}`,
    signaturesOf: (batchId: Bytes32) => `${root}signatures/${batchId}/`,
    violation: (txId: TxId, peerId: PeerId, type: ViolationType) =>
      `${root}violations/${txId}/${peerId}/${type}`,
    violationsOf: (txId: TxId) => `${root}violations/${txId}/`,
    violations: `${root}violations/`,
    banned: (peerId: PeerId) => `${root}banned/${peerId}`,
    bans: `${root}banned/`,
    /**
     * A group of receipts (signed refusals of messages) that were written together.
     * @param sequence the first receipt's sequence number
     */
    receipts: (nodeId: NodeId, runStartedAtMs: number, sequence: number) =>
      `${root}receipts/${nodeId}/${runStartedAtMs}/${padded(sequence)}`,
    allReceipts: `${root}receipts/`,
    config: `${root}config/`,
    /**
     * `threshold`, `totalNodes` and `trustee` are for people who inspect etcd. No code reads them.
     */
    threshold: `${root}config/threshold`,
    totalNodes: `${root}config/total_nodes`,
    trustee: (nodeId: NodeId) => `${root}config/trustees/${nodeId}`,
    epoch: `${root}config/epoch`,
    /** The format version of the cluster's keys. */
    dataVersion: `${root}config/data_version`,
    /** The charter of an epoch, with its signatures. */
    charter: (epoch: Epoch) => `${root}config/epochs/${epoch}`,
    charters: `${root}config/epochs/`,
    proposal: (fingerprint: Bytes32) => `${root}config/proposals/${fingerprint}`,
    proposals: `${root}config/proposals/`,
    approval: (fingerprint: Bytes32, signer: EvmAddress) =>
      `${root}config/approvals/${fingerprint}/${signer}`,
    approvalsOf: (fingerprint: Bytes32) => `${root}config/approvals/${fingerprint}/`,
    approvals: `${root}config/approvals/`,
    /** The checkpoint that the ledger's writer wants cosigned. Only the submitter may write it. */
    ledgerRequest: `${root}ledger/request`,
    ledgerReply: (nodeId: NodeId) => `${root}cosignatures/${nodeId}`,
    presence: (peerId: PeerId) => `${root}nodes/${peerId}`,
    presences: `${root}nodes/`,
    /**
     * An id's entry in the index of open ids. It is under `locks/`, because release 0.1.0 ignores
     * keys there and lets nodes write them.
     */
    open: (txId: TxId) => `${root}locks/open/${txId}`,
    openIndex: `${root}locks/open/`,
    /**
     * A node's request for the abort certificates that it missed. It is under `locks/`, which
     * release 0.1.0 ignores.
     */
    abortRequest: (nodeId: NodeId) => `${root}locks/abort_requests/${nodeId}`,
    abortRequests: `${root}locks/abort_requests/`,
    /** A dummy key. A put to it makes etcd check a Txn against its storage quota. */
    counted: `${root}locks/counted`,
    /**
     * The prefix of leader elections. Only submitters are candidates, and only they may write here.
     */
    elections,
    /**
     * The prefix of all candidates' keys in one election.
     * @param name the election's name, which is escaped
     */
    candidates,
    candidate: (name: string, leaseId: string) => `${candidates(name)}${leaseId}`,
    /**
     * The key with the format versions that an election candidate supports. It shares the lease of
     * the candidate's own key.
     */
    formatsOf: (candidateKey: string) => `${candidateKey}/formats`,
  };
}

// Sequences are zero-padded to the width of the largest safe integer, so that keys sort
// numerically.
const SEQUENCE_DIGITS = 16;
const padded = (sequence: number): string => String(sequence).padStart(SEQUENCE_DIGITS, "0");

/** Parses a key's kind and ids. Never throws: an unknown or foreign key is "unreadable". */
export function parseKey(keys: Keys, key: string) {
  const parts = keys.parts.exec(key);
  const parsed = parts && parseParts(parts);
  return parsed ?? ({ kind: "unreadable", problem: "no process writes such a key" } as const);
}

const valueOr = <T>(result: Result<T, unknown>): T | null => (result.ok ? result.value : null);

const txIds = new RecentCache<string, TxId>();
let lastTxId: TxId | null = null;

/**
 * Interns ids, so that all keys of an id share one string. It is then validated and hashed once,
 * and maps compare it by identity.
 */
function txIdOf(part = ""): TxId | null {
  if (part !== lastTxId) lastTxId = txIds.get(part) ?? newTxId(part);
  return lastTxId;
}

function newTxId(part: string): TxId | null {
  // Copy the text, because a V8 substring keeps the whole key in memory, and a forged key may be
  // huge.
  const txId = valueOr(parseTxId(String(Buffer.from(part))));
  return txId && txIds.set(txId, txId);
}

/** The number of path parts after each section. Sections that are not listed have one. */
const PARTS = new Map(
  Object.entries({ votes: 2, vote_counts: 2, signatures: 2, violations: 3, receipts: 3 }),
);

function parseParts({ 1: section = "", 2: first, 3: second, 4: third, 5: rest }: RegExpExecArray) {
  if (section === "config") return { kind: "config" } as const;
  if (section === "locks") return { kind: "lock" } as const;
  const txId = txIdOf(first);
  const count = rest ? 4 : third !== undefined ? 3 : second !== undefined ? 2 : 1;
  if (count !== (PARTS.get(section) ?? 1)) return null;
  switch (section) {
    case "vote_counts": {
      const value = valueOr(parseWideValue(second));
      return value === null ? null : txId && ({ kind: "vote-count", txId, value } as const);
    }
    case "votes": {
      const nodeId = valueOr(parseNodeId(second));
      return txId && nodeId && ({ kind: "vote", txId, nodeId } as const);
    }
    case "proofs":
      return PROOFS_NAME.test(first ?? "") ? ({ kind: "proofs" } as const) : null;
    case "transaction_status":
      return txId && ({ kind: "status", txId } as const);
    case "transactions":
      return txId && ({ kind: "record", txId } as const);
    case "claims":
      return txId && ({ kind: "claim", txId } as const);
    case "decisions":
      return txId && ({ kind: "decision", txId } as const);
    case "batches": {
      const id = valueOr(parseBytes32(first));
      return id && ({ kind: "batch", id } as const);
    }
    case "signatures": {
      const [batchId, signer] = [valueOr(parseBytes32(first)), signerOf(second)];
      return batchId && signer && ({ kind: "signature", batchId, signer } as const);
    }
    case "violations": {
      const peerId = valueOr(parsePeerId(second));
      const type = VIOLATION_TYPES.find((word) => word === third);
      return txId && peerId && type && ({ kind: "violation", txId, peerId, type } as const);
    }
    case "ledger":
      return first === "request" ? ({ kind: "ledger", nodeId: null } as const) : null;
    case "cosignatures": {
      const nodeId = valueOr(parseNodeId(first));
      return nodeId && ({ kind: "ledger", nodeId } as const);
    }
    case "banned":
    case "nodes": {
      const peerId = valueOr(parsePeerId(first));
      if (section === "banned") return peerId && ({ kind: "ban", peerId } as const);
      return peerId && ({ kind: "presence", peerId } as const);
    }
    case "receipts": {
      const nodeId = valueOr(parseNodeId(first));
      const [runStartedAtMs, sequence] = [Number(second), Number(third)];
      const areWhole = [runStartedAtMs, sequence].every((n) => Number.isSafeInteger(n) && n >= 0);
      if (!areWhole || `${runStartedAtMs}` !== second || padded(sequence) !== third) return null;
      return nodeId && ({ kind: "receipts", nodeId, runStartedAtMs, sequence } as const);
    }
    default:
      return null;
  }
}

/** Parses a key's path segment as a lower-case EVM address, or returns null. */
export function signerOf(part: string | undefined): EvmAddress | null {
  const signer = valueOr(parseEvmAddress(part));
  return signer === part ? signer : null;
}

/** The epoch that a charter's key names, or null. */
export function epochOf(keys: Keys, key: string): Epoch | null {
  const epoch = parseEpoch(key.slice(keys.charters.length));
  return epoch.ok && keys.charter(epoch.value) === key ? epoch.value : null;
}
