import {
  assert,
  bytesToHex,
  concatBytes,
  type Epoch,
  type Evidence,
  type EvidenceVerdict,
  equalBytes,
  err,
  evidenceIdText,
  fromBase64,
  gradeOf,
  hash,
  lengthPrefixed,
  type NodeId,
  ok,
  type PeerId,
  parseEvidenceId,
  peerIdBytesOf,
  type Result,
  type TxId,
  utf8,
  type Verify,
  type ViolationType,
} from "@quorate/core";
import { canonicalText, type EvidenceFile, readCanonical, type TallyJson } from "./file-shape.ts";
import { decodeFrame } from "./frame.ts";
import { checkTally, silenceFinding } from "./tally.ts";
import {
  readTrusteeSet,
  type TrusteeSet,
  type TrusteeSets,
  trusteeSetFingerprint,
} from "./trustee-set.ts";
import { verifyEvidence } from "./violations.ts";
import { voteFromJson } from "./vote.ts";

const SIGNATURE_DOMAIN = "quorate/evidence-file/v1";

/** The rule behind each violation type, in the exact words that an evidence file must contain. */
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
interface EvidenceId {
  readonly txId: TxId;
  readonly peerId: PeerId;
  readonly type: ViolationType;
}

/** Verifies a file of the format `quorate-evidence/1` from its bytes alone. It never throws. */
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
    return err("the file contains a trustee set that its evidence does not need");
  const claim: Claim = {
    id: id.value,
    evidence,
    tally,
    exporter: exportedBy.nodeId,
    sets: sets.value,
  };
  const statement = prove(claim, verify);
  if (!statement.ok) return statement;
  const lie = differenceOf(content, statement.value);
  if (lie !== null)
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
      fingerprint: trusteeSetFingerprint(set),
    })),
    exportedBy,
  });
}

type Content = Omit<EvidenceFile, "signature">;

function signedBytes(content: Content): Uint8Array {
  return concatBytes(lengthPrefixed(utf8(SIGNATURE_DOMAIN)), hash(utf8(canonicalText(content))));
}

function setsOf(content: Content): Result<TrusteeSets, string> {
  const sets = new Map<Epoch, TrusteeSet>();
  let last = 0;
  for (const json of content.trusteeSets) {
    const set = readTrusteeSet(
      { clusterId: content.clusterId, ...json },
      `the trustee set of epoch ${json.epoch}`,
    );
    if (!set.ok) return set;
    if (json.epoch <= last) return err("the trustee sets are not in the order of their epochs");
    last = json.epoch;
    sets.set(json.epoch, set.value);
  }
  return ok(sets);
}

function checkExporter(
  content: Content,
  signature: string,
  sets: TrusteeSets,
  verify: Verify,
): Result<null, string> {
  const { nodeId, peerId } = content.exportedBy;
  const member = [...sets.values()]
    .map((set) => set.byPeerId.get(peerId))
    .find((trustee) => trustee?.nodeId === nodeId);
  if (member === undefined)
    return err("the node that exported the file is in none of its trustee sets");
  const bytes = fromBase64(signature);
  if (bytes === null || !verify(member.publicKey, signedBytes(content), bytes))
    return err(`the file is not as ${nodeId} exported it: its signature is not valid`);
  return ok(null);
}

function needsTally(type: ViolationType): boolean {
  return type === "MINORITY_VOTE" || type === "SILENT_FAILURE";
}

/**
 * The trustee sets that are needed to verify the evidence, oldest first: those of the epochs that
 * it refers to. If the message's publisher or the exporting node is in none of them, the newest set
 * that lists that node is added.
 */
function neededSets(
  evidence: Evidence,
  tally: TallyJson | null,
  exporter: PeerId,
  available: TrusteeSets,
): Result<readonly TrusteeSet[], string> {
  const needed = new Map<Epoch, TrusteeSet>();
  for (const epoch of epochsOf(evidence, tally)) {
    const set = available.get(epoch);
    if (set === undefined) return err(`the trustee set of epoch ${epoch} is missing`);
    needed.set(epoch, set);
  }
  const newestFirst = [...available.values()].sort((a, b) => b.epoch - a.epoch);
  const include = (knows: (set: TrusteeSet) => boolean): boolean => {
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

function epochsOf(evidence: Evidence, tally: TallyJson | null): readonly Epoch[] {
  const ofVotes = (votes: readonly unknown[]): readonly Epoch[] =>
    votes.flatMap((json) => {
      const read = voteFromJson(json);
      return read.ok ? [read.value.vote.epoch] : [];
    });
  const ofTally = tally === null ? [] : [tally.record.epoch];
  if (evidence.type === "DOUBLE_VOTING") return ofVotes([evidence.first, evidence.second]);
  if (evidence.type === "MINORITY_VOTE") return [...ofVotes([evidence.vote]), ...ofTally];
  if (evidence.type !== "INVALID_SIGNATURE") return ofTally;
  const data = fromBase64(evidence.envelope.data);
  const frame = data === null ? null : decodeFrame(data);
  return frame === null ? [] : [frame.vote.epoch];
}

interface Claim {
  readonly id: EvidenceId;
  readonly evidence: Evidence;
  readonly tally: TallyJson | null;
  readonly exporter: NodeId;
  readonly sets: TrusteeSets;
}

/** The fields that are derived from the evidence. The file must contain exactly these values. */
type Statement = Pick<EvidenceFile, "id" | "accused" | "type" | "grade" | "rule" | "finding">;

function prove(claim: Claim, verify: Verify): Result<Statement, string> {
  const { evidence, tally, sets } = claim;
  const { type } = claim.id;
  if (evidence.type !== type) return err(`the evidence is for ${evidence.type}, not for ${type}`);
  if (needsTally(type) !== (tally !== null))
    return err(`evidence of ${type} must come ${tally === null ? "with" : "without"} the tally`);
  if (tally !== null) {
    const good = checkTally(tally, claim.id.txId, evidence, sets, verify);
    if (!good.ok) return good;
  }
  const found =
    evidence.type === "SILENT_FAILURE" && tally !== null
      ? silenceFinding(evidence, tally, claim)
      : verifyEvidence(evidence, sets, verify);
  if (!found.ok) return found;
  const { nodeId, peerId, txId, sentence } = found.value;
  const member = [...sets.values()].map((set) => set.byPeerId.get(peerId)).find(Boolean);
  assert(member !== undefined, "who is found guilty is in one of the sets");
  // Valid evidence may prove a different violation than the one that the file names.
  const id = evidenceIdText({ txId, peerId, type });
  if (id !== evidenceIdText(claim.id)) return err(`the evidence is for ${id}`);
  return ok({
    id,
    accused: { nodeId, peerId, publicKey: bytesToHex(member.publicKey) },
    type,
    grade: gradeOf(type),
    rule: RULES[type],
    finding: sentence,
  });
}

function differenceOf(content: Content, statement: Statement): string | null {
  const { accused } = content;
  if (content.id !== statement.id) return "id";
  if (content.type !== statement.type) return "type";
  if (content.grade !== statement.grade) return "grade";
  if (content.rule !== statement.rule) return "rule";
  if (content.finding !== statement.finding) return "finding";
  const same =
    accused.nodeId === statement.accused.nodeId &&
    accused.peerId === statement.accused.peerId &&
    accused.publicKey === statement.accused.publicKey;
  return same ? null : "accused";
}
