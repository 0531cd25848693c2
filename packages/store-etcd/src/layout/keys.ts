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
  parseValue,
  type TxId,
  type Value,
  VIOLATION_TYPES,
  type ViolationType,
} from "@quorate/core";

/**
 * Every key of the cluster; no other file spells one. All ids are free of "/",
 * so a key's parts are what lies between the slashes. @see spec §7.1
 */
export interface Keys {
  /** With its "/" at the end: the range of everything that belongs to the cluster. */
  readonly root: string;
  voteCount(txId: TxId, value: Value): string;
  /** All counters of one transaction. */
  voteCountsOf(txId: TxId): string;
  vote(txId: TxId, nodeId: NodeId): string;
  /** All votes of one transaction. */
  votesOf(txId: TxId): string;
  status(txId: TxId): string;
  readonly statuses: string;
  record(txId: TxId): string;
  /** The value for which the submitter has claimed a transaction. Only the submitter may write below `claims`. */
  claim(txId: TxId): string;
  readonly claims: string;
  decision(txId: TxId): string;
  /** What the submitter asks signatures for. Only the submitter may write below `batches`. */
  batch(id: Bytes32): string;
  readonly batches: string;
  signature(batchId: Bytes32, signer: EvmAddress): string;
  signaturesOf(batchId: Bytes32): string;
  violation(txId: TxId, peerId: PeerId, type: ViolationType): string;
  violationsOf(txId: TxId): string;
  readonly violations: string;
  banned(peerId: PeerId): string;
  readonly bans: string;
  /** Receipts that were written together. @param sequence the first one's */
  receipts(nodeId: NodeId, runStartedAtMs: number, sequence: number): string;
  readonly allReceipts: string;
  readonly config: string;
  /** For people, like `trustee`; nothing reads them. [spec §7.1] */
  readonly threshold: string;
  readonly totalNodes: string;
  readonly epoch: string;
  /** How the cluster's keys are to be read; absent: version 1. */
  readonly dataVersion: string;
  trustee(nodeId: NodeId): string;
  /** The charter of an epoch, with its signatures. */
  charter(epoch: Epoch): string;
  readonly charters: string;
  proposal(fingerprint: Bytes32): string;
  readonly proposals: string;
  approval(fingerprint: Bytes32, signer: EvmAddress): string;
  approvalsOf(fingerprint: Bytes32): string;
  readonly approvals: string;
  presence(peerId: PeerId): string;
  readonly presences: string;
  /** Makes etcd count a Txn against its quota; says nothing. */
  readonly counted: string;
  /** Only the submitter's processes stand for election, and only they may write below `elections`. */
  readonly elections: string;
  /** All candidates for one leadership. @param name any text; it is escaped. */
  candidates(name: string): string;
  candidate(name: string, leaseId: string): string;
}

export function keysOf(clusterId: ClusterId): Keys {
  const root = `/quorate/${clusterId}/`;
  const elections = `${root}locks/election/`;
  const candidates = (name: string): string => `${elections}${encodeURIComponent(name)}/`;
  return {
    root,
    voteCount: (txId, value) => `${root}vote_counts/${txId}/${value}`,
    voteCountsOf: (txId) => `${root}vote_counts/${txId}/`,
    vote: (txId, nodeId) => `${root}votes/${txId}/${nodeId}`,
    votesOf: (txId) => `${root}votes/${txId}/`,
    status: (txId) => `${root}transaction_status/${txId}`,
    statuses: `${root}transaction_status/`,
    record: (txId) => `${root}transactions/${txId}`,
    claim: (txId) => `${root}claims/${txId}`,
    claims: `${root}claims/`,
    decision: (txId) => `${root}decisions/${txId}`,
    batch: (id) => `${root}batches/${id}`,
    batches: `${root}batches/`,
    signature: (batchId, signer) => `${root}signatures/${batchId}/${signer}`,
    signaturesOf: (batchId) => `${root}signatures/${batchId}/`,
    violation: (txId, peerId, type) => `${root}violations/${txId}/${peerId}/${type}`,
    violationsOf: (txId) => `${root}violations/${txId}/`,
    violations: `${root}violations/`,
    banned: (peerId) => `${root}banned/${peerId}`,
    bans: `${root}banned/`,
    receipts: (nodeId, runStartedAtMs, sequence) =>
      `${root}receipts/${nodeId}/${runStartedAtMs}/${padded(sequence)}`,
    allReceipts: `${root}receipts/`,
    config: `${root}config/`,
    threshold: `${root}config/threshold`,
    totalNodes: `${root}config/total_nodes`,
    epoch: `${root}config/epoch`,
    dataVersion: `${root}config/data_version`,
    trustee: (nodeId) => `${root}config/trustees/${nodeId}`,
    charter: (epoch) => `${root}config/epochs/${epoch}`,
    charters: `${root}config/epochs/`,
    proposal: (fingerprint) => `${root}config/proposals/${fingerprint}`,
    proposals: `${root}config/proposals/`,
    approval: (fingerprint, signer) => `${root}config/approvals/${fingerprint}/${signer}`,
    approvalsOf: (fingerprint) => `${root}config/approvals/${fingerprint}/`,
    approvals: `${root}config/approvals/`,
    presence: (peerId) => `${root}nodes/${peerId}`,
    presences: `${root}nodes/`,
    counted: `${root}locks/counted`,
    elections,
    candidates,
    candidate: (name, leaseId) => `${candidates(name)}${leaseId}`,
  };
}

// As many digits as the largest safe integer has: then keys sort as their numbers do.
const SEQUENCE_DIGITS = 16;
const padded = (sequence: number): string => String(sequence).padStart(SEQUENCE_DIGITS, "0");

type TxKind = "status" | "record" | "claim" | "decision";

/** What a key names. */
export type ParsedKey =
  | { readonly kind: "vote-count"; readonly txId: TxId; readonly value: Value }
  | { readonly kind: "vote"; readonly txId: TxId; readonly nodeId: NodeId }
  | { readonly kind: TxKind; readonly txId: TxId }
  | { readonly kind: "batch"; readonly id: Bytes32 }
  | { readonly kind: "signature"; readonly batchId: Bytes32; readonly signer: EvmAddress }
  | {
      readonly kind: "violation";
      readonly txId: TxId;
      readonly peerId: PeerId;
      readonly type: ViolationType;
    }
  | { readonly kind: "ban" | "presence"; readonly peerId: PeerId }
  | {
      readonly kind: "receipts";
      readonly nodeId: NodeId;
      readonly runStartedAtMs: number;
      readonly sequence: number;
    }
  | { readonly kind: "config" | "lock" }
  | { readonly kind: "unreadable"; readonly problem: string };

/** The violation that a word names, or null. */
function violationTypeOf(word: unknown): ViolationType | null {
  return VIOLATION_TYPES.find((type) => type === word) ?? null;
}

/** The epoch that a charter's key names, or null. */
export function epochOf(keys: Keys, key: string): Epoch | null {
  const epoch = parseEpoch(key.slice(keys.charters.length));
  return epoch.ok && keys.charter(epoch.value) === key ? epoch.value : null;
}

const unreadable = (problem: string): ParsedKey => ({ kind: "unreadable", problem });

/** Reads a key of this cluster. Total: whatever is not ours is "unreadable". */
export function parseKey(keys: Keys, key: string): ParsedKey {
  if (!key.startsWith(keys.root)) return unreadable("key is not of this cluster");
  const [section = "", ...parts] = key.slice(keys.root.length).split("/");
  switch (section) {
    case "vote_counts":
      return parseVoteCount(parts);
    case "votes":
      return parseVote(parts);
    case "transaction_status":
      return parseTx("status", parts);
    case "transactions":
      return parseTx("record", parts);
    case "claims":
      return parseTx("claim", parts);
    case "decisions":
      return parseTx("decision", parts);
    case "batches":
      return parseBatch(parts);
    case "signatures":
      return parseSignatureKey(parts);
    case "violations":
      return parseViolation(parts);
    case "banned":
      return parsePeer("ban", parts);
    case "receipts":
      return parseReceipts(parts);
    case "nodes":
      return parsePeer("presence", parts);
    case "config":
      return { kind: "config" };
    case "locks":
      return { kind: "lock" };
    default:
      return unreadable("unknown part of the key space");
  }
}

function parseVoteCount([tx, valueText, ...rest]: readonly string[]): ParsedKey {
  const txId = parseTxId(tx);
  const value = parseValue(valueText);
  if (!txId.ok) return unreadable(txId.error.message);
  if (!value.ok) return unreadable(value.error.message);
  if (rest.length > 0) return unreadable("key has too many parts");
  return { kind: "vote-count", txId: txId.value, value: value.value };
}

function parseVote([tx, node, ...rest]: readonly string[]): ParsedKey {
  const txId = parseTxId(tx);
  const nodeId = parseNodeId(node);
  if (!txId.ok) return unreadable(txId.error.message);
  if (!nodeId.ok) return unreadable(nodeId.error.message);
  if (rest.length > 0) return unreadable("key has too many parts");
  return { kind: "vote", txId: txId.value, nodeId: nodeId.value };
}

function parseTx(kind: TxKind, parts: readonly string[]): ParsedKey {
  const txId = parseTxId(parts[0]);
  if (!txId.ok) return unreadable(txId.error.message);
  return parts.length > 1 ? unreadable("key has too many parts") : { kind, txId: txId.value };
}

function parseBatch([hash, ...rest]: readonly string[]): ParsedKey {
  const id = parseBytes32(hash);
  if (!id.ok) return unreadable(id.error.message);
  return rest.length > 0 ? unreadable("key has too many parts") : { kind: "batch", id: id.value };
}

function parseSignatureKey([hash, address, ...rest]: readonly string[]): ParsedKey {
  const batchId = parseBytes32(hash);
  const signer = parseEvmAddress(address);
  if (!batchId.ok) return unreadable(batchId.error.message);
  if (!signer.ok) return unreadable(signer.error.message);
  if (signer.value !== address) return unreadable("the address is not in lower case");
  if (rest.length > 0) return unreadable("key has too many parts");
  return { kind: "signature", batchId: batchId.value, signer: signer.value };
}

function parseViolation([tx, peer, word, ...rest]: readonly string[]): ParsedKey {
  const txId = parseTxId(tx);
  const peerId = parsePeerId(peer);
  const type = violationTypeOf(word);
  if (!txId.ok) return unreadable(txId.error.message);
  if (!peerId.ok) return unreadable(peerId.error.message);
  if (type === null) return unreadable("unknown violation type");
  if (rest.length > 0) return unreadable("key has too many parts");
  return { kind: "violation", txId: txId.value, peerId: peerId.value, type };
}

function parsePeer(kind: "ban" | "presence", parts: readonly string[]): ParsedKey {
  const peerId = parsePeerId(parts[0]);
  if (!peerId.ok) return unreadable(peerId.error.message);
  return parts.length > 1 ? unreadable("key has too many parts") : { kind, peerId: peerId.value };
}

const DECIMAL = /^(?:0|[1-9][0-9]{0,15})$/;

function parseReceipts([node, run = "", first = "", ...rest]: readonly string[]): ParsedKey {
  const nodeId = parseNodeId(node);
  if (!nodeId.ok) return unreadable(nodeId.error.message);
  if (!DECIMAL.test(run) || !Number.isSafeInteger(Number(run))) return unreadable("no run");
  const sequence = Number(first);
  if (!Number.isSafeInteger(sequence) || padded(sequence) !== first)
    return unreadable("no sequence number");
  if (rest.length > 0) return unreadable("key has too many parts");
  return { kind: "receipts", nodeId: nodeId.value, runStartedAtMs: Number(run), sequence };
}
