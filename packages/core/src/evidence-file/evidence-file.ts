import {
  bytesToHex,
  concatBytes,
  equalBytes,
  fromBase64,
  hash,
  lengthPrefixed,
  toBase64,
  utf8,
} from "../bytes.ts";
import { type Charter, type Charters, peerIdBytesOf } from "../charter/charter.ts";
import { charterFromJson, charterToJson } from "../charter/charter-file.ts";
import { type Evidence, namedVote, verifyEvidence } from "../evidence/evidence.ts";
import {
  canonicalText,
  EVIDENCE_FORMAT,
  type EvidenceFile,
  evidenceOf,
  readCanonical,
  type TallyJson,
} from "./evidence-file-shape.ts";
import { checkTally, silenceFinding, tallyOf } from "./evidence-tally.ts";
import {
  type ClusterId,
  type Epoch,
  type NodeId,
  type ParseError,
  type PeerId,
  parsePeerId,
  parseTxId,
  type TxId,
} from "../ids.ts";
import { assert, err, ok, type Result } from "../result.ts";
import type { TxSnapshot, Violation } from "../tally/tally.ts";
import { gradeOf, VIOLATION_TYPES, type ViolationType } from "../evidence/violation.ts";
import type { Verify } from "../vote/verify.ts";
import type { Vote } from "../vote/vote.ts";
import { isoTime, voteFromJson, type VoteJson } from "../vote/vote-json.ts";

const SIGNATURE_DOMAIN = "quorate/evidence-file/v1";

/** The rule that each type of violation breaks, in the wording that evidence files contain. */
const RULES: Readonly<Record<ViolationType, string>> = {
  DOUBLE_VOTING: "A trustee signs at most one value for a transaction (specification 3.1, Type 1).",
  MINORITY_VOTE:
    "A trustee votes no other value than the one that a threshold of trustees voted (specification 3.1, Type 2).",
  INVALID_SIGNATURE:
    "A trustee publishes no vote with a signature that is not the named voter's; the publisher answers for it, by its own signature on the message (specification 3.1, Type 3).",
  SILENT_FAILURE:
    "A trustee votes on every transaction before its deadline (specification 3.1, Type 4).",
};

/** Identifies a violation uniquely within a cluster. */
export type EvidenceId = Pick<Violation, "txId" | "peerId" | "type">;

/** Formats a violation's id as `txId/peerId/TYPE`. */
export function evidenceIdText({ txId, peerId, type }: EvidenceId): string {
  return `${txId}/${peerId}/${type}`;
}

/** Parses a violation's id from the form `txId/peerId/TYPE`. */
export function parseEvidenceId(
  text: string,
): Result<
  EvidenceId,
  { readonly code: ParseError["code"] | "EVIDENCE_ID_INVALID"; readonly message: string }
> {
  const [tx, peer, word, ...rest] = text.split("/");
  const type = VIOLATION_TYPES.find((t) => t === word);
  if (type === undefined || rest.length > 0)
    return err({
      code: "EVIDENCE_ID_INVALID",
      message: `evidence id must be TX/PEER/TYPE with one of ${VIOLATION_TYPES.join(", ")}`,
    });
  const txId = parseTxId(tx);
  if (!txId.ok) return txId;
  const peerId = parsePeerId(peer);
  return peerId.ok ? ok({ txId: txId.value, peerId: peerId.value, type }) : peerId;
}

/**
 * The transaction id that the evidence itself names. Null if the evidence is unreadable, or is of a
 * missed deadline, which names no id.
 */
export function evidenceTxId(evidence: Evidence): TxId | null {
  return namedVotes(evidence).at(-1)?.txId ?? null;
}

/** Decodes the accused trustee's votes without verifying them. An unreadable vote gives null. */
function namedVotes(evidence: Evidence): readonly (Pick<Vote, "txId" | "epoch"> | null)[] {
  const named = (json: VoteJson): Vote | null => {
    const read = voteFromJson(json);
    return read.ok ? read.value.vote : null;
  };
  if (evidence.type === "DOUBLE_VOTING") return [evidence.first, evidence.second].map(named);
  if (evidence.type === "MINORITY_VOTE") return [named(evidence.vote)];
  const data = evidence.type === "INVALID_SIGNATURE" ? fromBase64(evidence.envelope.data) : null;
  return data === null ? [] : [namedVote(data)];
}

export interface EvidenceFileInput {
  readonly violation: Pick<Violation, keyof EvidenceId | "evidence" | "detectedAtMs">;
  readonly clusterId: ClusterId;
  /** All known charters. Only those that the evidence needs go into the file. */
  readonly sets: Charters;
  /**
   * A snapshot of the id's voting state. It is included in the file only for a minority vote or a
   * missed deadline.
   */
  readonly tally: { readonly snapshot: TxSnapshot; readonly revision: bigint };
  /**
   * The exporting node's peer id. The file gives it the node id from the newest included charter
   * that lists it.
   */
  readonly exporter: PeerId;
  readonly exportedAtMs: number;
}

/**
 * Builds the self-contained evidence file of one violation. The same input gives the same bytes,
 * and a file that `verifyEvidenceFile` would reject is never returned.
 * @param sign signs with the exporting node's Ed25519 key
 * @returns the file's text, or why the evidence does not support the recorded violation
 */
export function makeEvidenceFile(
  input: EvidenceFileInput,
  sign: (message: Uint8Array) => Uint8Array,
  verify: Verify,
): Result<string, string> {
  const { violation, clusterId, exporter, exportedAtMs } = input;
  const evidence = evidenceOf(violation.evidence, "the stored evidence");
  if (!evidence.ok) return evidence;
  const tally = needsTally(violation.type) ? tallyOf(input.tally, input.sets, verify) : ok(null);
  if (!tally.ok) return tally;
  const sets = neededSets(evidence.value, tally.value, exporter, input.sets);
  if (!sets.ok) return sets;
  const member = sets.value.findLast((set) => set.byPeerId.has(exporter))?.byPeerId.get(exporter);
  assert(member !== undefined, "one of the needed sets knows the exporter");
  const claim: Claim = {
    id: violation,
    evidence: evidence.value,
    tally: tally.value,
    exporter: member.nodeId,
    sets: new Map(sets.value.map((set) => [set.epoch, set])),
  };
  const statement = prove(claim, verify);
  if (!statement.ok) return statement;
  const { finding, ...accusation } = statement.value;
  const content: Omit<EvidenceFile, "signature"> = {
    format: EVIDENCE_FORMAT,
    clusterId,
    ...accusation,
    detectedAt: isoTime(violation.detectedAtMs),
    charters: sets.value.map((charter) => charterToJson({ charter, signatures: [] })),
    evidence: evidence.value,
    tally: tally.value,
    finding,
    exportedBy: { nodeId: member.nodeId, peerId: exporter, at: isoTime(exportedAtMs) },
  };
  const signature = toBase64(sign(signedBytes(content)));
  const text = canonicalText({ ...content, signature });
  const checked = verifyEvidenceFile(utf8(text), verify);
  return checked.ok ? ok(text) : checked;
}

/**
 * What a valid evidence file establishes. That holds only under the file's own charters, which the
 * file does not authenticate, so the caller must check their fingerprints.
 */
export interface EvidenceVerdict
  extends Pick<
    EvidenceFile,
    "id" | "clusterId" | "type" | "grade" | "rule" | "finding" | "detectedAt" | "exportedBy"
  > {
  readonly txId: TxId;
  readonly accused: { readonly nodeId: NodeId; readonly peerId: PeerId };
  /** Every charter in the file, oldest first. */
  readonly sets: readonly {
    readonly epoch: Epoch;
    readonly threshold: number;
    readonly trustees: number;
    readonly fingerprint: string;
  }[];
}

/**
 * Verifies an exported evidence file using only its own bytes. It never throws, whatever the input.
 * Changing any byte of a valid file makes it invalid.
 */
export function verifyEvidenceFile(
  bytes: Uint8Array,
  verify: Verify,
): Result<EvidenceVerdict, string> {
  const read = readCanonical(bytes);
  if (!read.ok) return read;
  const { signature, ...content } = read.value;
  const sets = setsOf(content);
  if (!sets.ok) return sets;
  const signed = checkExporter(content, signature, sets.value, verify);
  if (!signed.ok) return signed;
  const id = parseEvidenceId(content.id);
  if (!id.ok) return err(id.error.message);
  const { evidence, tally, exportedBy } = content;
  const needed = neededSets(evidence, tally, exportedBy.peerId, sets.value);
  if (!needed.ok) return needed;
  if (needed.value.length !== sets.value.size)
    return err("the file holds a charter that its evidence does not need");
  const claim = { id: id.value, evidence, tally, exporter: exportedBy.nodeId, sets: sets.value };
  const statement = prove(claim, verify);
  if (!statement.ok) return statement;
  const lie = STATED.find(
    (key) => JSON.stringify(content[key]) !== JSON.stringify(statement.value[key]),
  );
  if (lie !== undefined)
    return err(
      `the file's ${lie} is not what its evidence proves: that field differs from the result of verifying the evidence`,
    );
  return ok({
    id: content.id,
    clusterId: content.clusterId,
    txId: id.value.txId,
    accused: { nodeId: content.accused.nodeId, peerId: content.accused.peerId },
    type: content.type,
    grade: content.grade,
    rule: content.rule,
    finding: content.finding,
    detectedAt: content.detectedAt,
    sets: needed.value.map((set) => ({
      epoch: set.epoch,
      threshold: set.threshold,
      trustees: set.trustees.length,
      fingerprint: set.fingerprint,
    })),
    exportedBy,
  });
}

type Content = Omit<EvidenceFile, "signature">;

function signedBytes(content: Content): Uint8Array {
  return concatBytes(lengthPrefixed(utf8(SIGNATURE_DOMAIN)), hash(utf8(canonicalText(content))));
}

function setsOf(content: Content): Result<Charters, string> {
  const sets = new Map<Epoch, Charter>();
  let last = 0;
  for (const json of content.charters) {
    const read = charterFromJson(json, `the charter of epoch ${json.epoch}`);
    if (!read.ok) return read;
    const { charter, signatures } = read.value;
    if (charter.clusterId !== content.clusterId || signatures.length > 0)
      return err("each charter in the file must belong to its cluster, and have no signatures");
    if (json.epoch <= last) return err("the charters are not in the order of their epochs");
    last = json.epoch;
    sets.set(json.epoch, charter);
  }
  return ok(sets);
}

function checkExporter(
  content: Content,
  signature: string,
  sets: Charters,
  verify: Verify,
): Result<null, string> {
  const { nodeId, peerId } = content.exportedBy;
  const member = [...sets.values()]
    .map((set) => set.byPeerId.get(peerId))
    .find((trustee) => trustee?.nodeId === nodeId);
  if (member === undefined)
    return err("the node that exported the file is in none of the file's charters");
  const bytes = fromBase64(signature);
  if (bytes === null || !verify(member.publicKey, signedBytes(content), bytes))
    return err(`the file is not as ${nodeId} exported it: its signature is not valid`);
  return ok(null);
}

function needsTally(type: ViolationType): boolean {
  return type === "MINORITY_VOTE" || type === "SILENT_FAILURE";
}

/**
 * Selects the charters that are needed to verify the evidence, oldest first. These are the charters
 * of the epochs that it refers to. If the message's publisher or the exporter is in none of them,
 * the newest charter that lists that node is added.
 */
function neededSets(
  evidence: Evidence,
  tally: TallyJson | null,
  exporter: PeerId,
  available: Charters,
): Result<readonly Charter[], string> {
  const needed = new Map<Epoch, Charter>();
  const epochs = namedVotes(evidence).flatMap((vote) => vote?.epoch ?? []);
  if (tally !== null && needsTally(evidence.type)) epochs.push(tally.record.epoch);
  for (const epoch of epochs) {
    const set = available.get(epoch);
    if (set === undefined)
      return err(
        `the charter of epoch ${epoch} is not there: the evidence needs it, but it was not supplied`,
      );
    needed.set(epoch, set);
  }
  const newestFirst = [...available.values()].sort((a, b) => b.epoch - a.epoch);
  const include = (knows: (set: Charter) => boolean): boolean => {
    if ([...needed.values()].some(knows)) return true;
    const set = newestFirst.find(knows);
    if (set !== undefined) needed.set(set.epoch, set);
    return set !== undefined;
  };
  if (evidence.type === "INVALID_SIGNATURE") {
    const from = fromBase64(evidence.envelope.from);
    include((set) =>
      set.trustees.some((t) => from !== null && equalBytes(peerIdBytesOf(t.publicKey), from)),
    );
  }
  if (!include((set) => set.byPeerId.has(exporter)))
    return err(`the exporting node ${exporter} is not a trustee in any known epoch`);
  return ok([...needed.values()].sort((a, b) => a.epoch - b.epoch));
}

interface Claim {
  readonly id: EvidenceId;
  readonly evidence: Evidence;
  readonly tally: TallyJson | null;
  readonly exporter: NodeId;
  readonly sets: Charters;
}

/**
 * The fields in which a file summarises its evidence. The verifier recomputes each one with
 * `prove`, and requires a match.
 */
const STATED = ["id", "type", "grade", "rule", "finding", "accused"] as const;
type Statement = Pick<EvidenceFile, (typeof STATED)[number]>;

function prove(claim: Claim, verify: Verify): Result<Statement, string> {
  const { evidence, tally, sets } = claim;
  const { type } = claim.id;
  if (evidence.type !== type)
    return err(
      `the evidence is of ${evidence.type}, not of ${type}: the file's id and its evidence must name the same type of violation`,
    );
  if (needsTally(type) !== (tally !== null))
    return err(`evidence of ${type} must come ${tally === null ? "with" : "without"} the tally`);
  if (tally !== null) {
    const good = checkTally(tally, claim.id.txId, evidence, sets, verify);
    if (!good.ok) return good;
  }
  const found =
    evidence.type === "SILENT_FAILURE" && tally !== null
      ? silenceFinding(evidence, tally, claim.id, claim.exporter, sets)
      : verifyEvidence(evidence, sets, verify);
  if (!found.ok) return found;
  const { nodeId, peerId, txId, sentence } = found.value;
  const member = [...sets.values()].map((set) => set.byPeerId.get(peerId)).find(Boolean);
  assert(member !== undefined, "who is found guilty is in one of the sets");
  // Valid evidence may still prove a different violation from the one that was recorded.
  const id = evidenceIdText({ txId, peerId, type });
  if (id !== evidenceIdText(claim.id))
    return err(`the evidence is of ${id}, which is not the violation that was named`);
  return ok({
    id,
    accused: { nodeId, peerId, publicKey: bytesToHex(member.publicKey) },
    type,
    grade: gradeOf(type),
    rule: RULES[type],
    finding: sentence,
  });
}
