import {
  ABORT_REASONS,
  BAN_REASONS,
  type Batch,
  certificateToJson,
  err,
  type EvidenceGrade,
  evidenceOf,
  type FinalDecision,
  isoTime,
  isRecord,
  LIMITS,
  type NodeId,
  ok,
  parseNodeId,
  parsePeerId,
  parseSignature,
  parseValue,
  type PeerId,
  readCertificate,
  type Receipt,
  receiptFromJson,
  recordFromJson,
  recordToJson,
  type Result,
  type Signature,
  type SignedVote,
  TX_STATUSES,
  type TxId,
  type TxRecord,
  type TxStatus,
  type Value,
  voteFromJson,
} from "@quorate/core";
import type { Presence, StandaloneViolation } from "@quorate/ports";

/** A value that etcd holds, read back; or what is wrong with it. Reading never throws: anybody may have written it. */
export type Read<T> = Result<T, string>;

type Fields = Readonly<Record<string, unknown>>;

export function parseObject(text: string): Read<Fields> {
  try {
    const json: unknown = JSON.parse(text);
    return isRecord(json) ? ok(json) : err("value is not a JSON object");
  } catch {
    return err("value is not JSON");
  }
}

/** Beyond the bound there are no dates, and to print one would throw. */
const isTime = (value: unknown): value is number =>
  typeof value === "number" &&
  Number.isSafeInteger(value) &&
  value >= 0 &&
  value <= LIMITS.issuedAtMsMax;

export function readStatus(text: string): Read<TxStatus> {
  const status = TX_STATUSES.find((word) => word === text);
  return status === undefined ? err("unknown status word") : ok(status);
}

export function readCount(text: string): Read<number> {
  return /^(?:0|[1-9][0-9]{0,8})$/.test(text) ? ok(Number(text)) : err("not a whole number");
}

/** The value of a claim, in decimal digits. */
export function readClaim(text: string): Read<Value> {
  const value = parseValue(text);
  return value.ok ? value : err(value.error.message);
}

export function readSignature(text: string): Read<Signature> {
  const signature = parseSignature(text);
  return signature.ok ? signature : err(signature.error.message);
}

/** A batch as the submitter asks for it: a certificate without signatures yet. */
export function writeBatch(batch: Batch): string {
  return JSON.stringify(certificateToJson({ batch, signatures: [] }));
}

/** Its id is not derived anew: whoever signs does that. */
export function readBatch(text: string): Read<Batch> {
  const object = parseObject(text);
  const read = object.ok ? readCertificate(object.value, "batch") : object;
  return read.ok ? ok(read.value.batch) : read;
}

/** `SUBMIT:<value>` or `ABORT:<reason>`. */
export function writeDecision(decision: FinalDecision): string {
  return decision.kind === "SUBMIT" ? `SUBMIT:${decision.value}` : `ABORT:${decision.reason}`;
}

export function readDecision(text: string): Read<FinalDecision> {
  const colon = text.indexOf(":");
  const rest = text.slice(colon + 1);
  if (text.slice(0, colon) === "SUBMIT") {
    const value = parseValue(rest);
    return value.ok ? ok({ kind: "SUBMIT", value: value.value }) : err(value.error.message);
  }
  const reason = ABORT_REASONS.find((word) => word === rest);
  if (text.slice(0, colon) === "ABORT" && reason !== undefined)
    return ok({ kind: "ABORT", reason });
  return err("unknown decision");
}

export function writeRecord(record: TxRecord): string {
  return JSON.stringify(recordToJson(record));
}

export function readRecord(text: string): Read<TxRecord> {
  const object = parseObject(text);
  return object.ok ? recordFromJson(object.value, "record") : object;
}

/**
 * The text of core's `voteToJson`, which states the format. Put together by hand, with
 * Node's own base64, because this is the store's hottest path; nothing in it needs escaping.
 */
export function writeVote({ vote, proof }: SignedVote, peerId: PeerId): string {
  const head = `{"value":"${vote.value}","timestamp":"${isoTimeOf(vote.issuedAtMs)}"`;
  const signed = `"signature":"${base64Of(proof.signature)}","peer_id":"${peerId}"`;
  const place = `"leaf":"${base64Of(proof.leaf)}","index":${proof.index},"size":${proof.size}`;
  return `${head},${signed},${place},"path":"${base64OfPath(proof.path)}"}`;
}

let lastTime = { ms: 0, text: isoTime(0) };

/** Votes that wait together were mostly signed together. */
function isoTimeOf(ms: number): string {
  if (lastTime.ms !== ms) lastTime = { ms, text: isoTime(ms) };
  return lastTime.text;
}

function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("base64");
}

// Sixteen siblings are twice what the longest path has.
const pathBytes = Buffer.alloc(32 * 16);

function base64OfPath(path: SignedVote["proof"]["path"]): string {
  let length = 0;
  for (const sibling of path) {
    pathBytes.set(sibling, length);
    length += sibling.length;
  }
  return pathBytes.toString("base64", 0, length);
}

/** A stored vote that belongs where it lies: its signed bytes name the same transaction and node as its key. */
export function readVote(
  text: string,
  place: { readonly txId: TxId; readonly nodeId: NodeId },
): Read<{ readonly vote: SignedVote; readonly peerId: PeerId }> {
  const object = parseObject(text);
  if (!object.ok) return object;
  const signed = voteFromJson(object.value);
  if (!signed.ok) return err(signed.error.message);
  const peerId = parsePeerId(object.value["peer_id"]);
  if (!peerId.ok) return err(peerId.error.message);
  const { vote } = signed.value;
  if (vote.txId !== place.txId || vote.nodeId !== place.nodeId)
    return err("vote is signed for another transaction or by another node than its key says");
  return ok({ vote: signed.value, peerId: peerId.value });
}

type OpenViolation = StandaloneViolation["violation"];
type OpenBan = StandaloneViolation["ban"];

export function writeViolation(violation: OpenViolation): string {
  return JSON.stringify({
    node_id: violation.nodeId,
    grade: violation.grade,
    detected_at: isoTime(violation.detectedAtMs),
    evidence: violation.evidence,
  });
}

export function readViolation(
  text: string,
  key: Pick<OpenViolation, "txId" | "peerId" | "type">,
): Read<OpenViolation> {
  const object = parseObject(text);
  if (!object.ok) return object;
  const common = readAccusation(object.value, object.value["detected_at"]);
  if (!common.ok) return common;
  const evidence = evidenceOf(object.value["evidence"], "evidence");
  if (!evidence.ok) return evidence;
  const { nodeId, grade, atMs } = common.value;
  const { txId, peerId, type } = key;
  return ok({ txId, peerId, type, nodeId, grade, evidence: evidence.value, detectedAtMs: atMs });
}

/** The specification's three fields, and what is needed to upgrade the ban. [spec §7.1] */
export function writeBan(ban: OpenBan, txId: TxId): string {
  return JSON.stringify({
    reason: ban.reason,
    banned_at: isoTime(ban.bannedAtMs),
    evidence: Buffer.from(JSON.stringify(ban.evidence)).toString("base64"),
    node_id: ban.nodeId,
    grade: ban.grade,
    tx_id: txId,
  });
}

export function readBan(text: string, peerId: PeerId): Read<OpenBan> {
  const object = parseObject(text);
  if (!object.ok) return object;
  const common = readAccusation(object.value, object.value["banned_at"]);
  if (!common.ok) return common;
  const reason = BAN_REASONS.find((word) => word === object.value["reason"]);
  if (reason === undefined) return err("ban has an unknown reason");
  const encoded = object.value["evidence"];
  if (typeof encoded !== "string") return err("ban has no evidence");
  const inner = parseObject(Buffer.from(encoded, "base64").toString("utf8"));
  if (!inner.ok) return inner;
  const evidence = evidenceOf(inner.value, "evidence");
  if (!evidence.ok) return evidence;
  const { nodeId, grade, atMs } = common.value;
  return ok({ peerId, nodeId, reason, grade, bannedAtMs: atMs, evidence: evidence.value });
}

/** Only how sure a ban is. */
export function readBanGrade(text: string): EvidenceGrade | null {
  const object = parseObject(text);
  const grade = object.ok ? object.value["grade"] : null;
  return grade === "PROOF" || grade === "OPINION" ? grade : null;
}

function readAccusation(
  fields: Fields,
  isoText: unknown,
): Read<{ readonly nodeId: NodeId | null; readonly grade: EvidenceGrade; readonly atMs: number }> {
  const node = fields["node_id"] === null ? ok(null) : parseNodeId(fields["node_id"]);
  const { grade } = fields;
  const atMs = typeof isoText === "string" ? Date.parse(isoText) : Number.NaN;
  if (!node.ok) return err(node.error.message);
  if (grade !== "PROOF" && grade !== "OPINION") return err("unknown grade of evidence");
  if (!isTime(atMs)) return err("not an ISO 8601 time");
  return ok({ nodeId: node.value, grade, atMs });
}

export function writePresence(presence: Presence): string {
  return JSON.stringify({
    node_id: presence.nodeId,
    addresses: presence.addresses,
    api_url: presence.apiUrl,
    version: presence.version,
    started_at: isoTime(presence.startedAtMs),
    answers: presence.answers,
    signature: presence.signature,
  });
}

export function readPresence(text: string, peerId: PeerId): Read<Presence> {
  const object = parseObject(text);
  if (!object.ok) return object;
  const f = object.value;
  const nodeId = parseNodeId(f["node_id"]);
  const addresses = f["addresses"];
  const apiUrl = f["api_url"];
  const version = f["version"];
  const startedAt = f["started_at"];
  const startedAtMs = typeof startedAt === "string" ? Date.parse(startedAt) : Number.NaN;
  if (!nodeId.ok) return err(nodeId.error.message);
  if (!Array.isArray(addresses) || !addresses.every((a): a is string => typeof a === "string"))
    return err("presence has no addresses");
  if (apiUrl !== null && typeof apiUrl !== "string") return err("presence has an unreadable URL");
  if (typeof version !== "string" || !isTime(startedAtMs))
    return err("presence has no version or start time");
  const signed = {
    answers: typeof f["answers"] === "number" ? f["answers"] : undefined,
    signature: typeof f["signature"] === "string" ? f["signature"] : undefined,
  };
  return ok({ peerId, nodeId: nodeId.value, addresses, apiUrl, version, startedAtMs, ...signed });
}

type ReceiptsKey = Pick<Receipt, "nodeId" | "runStartedAtMs" | "sequence">;

/** What a value under `/receipts/` says; all of it is by the node and the run that its key names. */
export function readReceiptsValue(text: string, key: ReceiptsKey): Read<readonly Receipt[]> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return err("value is not JSON");
  }
  if (!Array.isArray(json) || json.length === 0 || json.length > LIMITS.receiptsPerWriteMax)
    return err("value is no list of receipts");
  const receipts: Receipt[] = [];
  for (const item of json) {
    const receipt = receiptFromJson(item);
    if (!receipt.ok) return receipt;
    const { nodeId, runStartedAtMs, sequence } = receipt.value;
    if (nodeId !== key.nodeId || runStartedAtMs !== key.runStartedAtMs)
      return err("receipt is by another node or of another run than its key says");
    const before = receipts.at(-1)?.sequence;
    if (before === undefined ? sequence !== key.sequence : sequence <= before)
      return err("receipts are not in the order of their numbers");
    receipts.push(receipt.value);
  }
  return ok(receipts);
}
