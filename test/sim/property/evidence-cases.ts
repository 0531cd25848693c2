import {
  type Charter,
  type EvidenceFile,
  type EvidenceFileInput,
  emptySnapshot,
  encodeFrame,
  hash,
  makeCharter,
  makeEvidenceFile,
  parseEpoch,
  signFrame,
  type TxSnapshot,
  toBase64,
  unwrap,
  utf8,
  type VerifiedVote,
  type Violation,
  verifyEvidenceFile,
} from "@quorate/core";
import {
  onlySet,
  nodeAt,
  signedEnvelope,
  TallyFold,
  testCluster,
  txIdOf,
  unsignedVote,
  votes,
} from "@quorate/testkit";
import { expect } from "vitest";

export const cluster = testCluster({ trustees: 4, threshold: 3 });
export const { set, verify } = cluster;
export const EXPORTER = 2;
const NOW_MS = 1_700_000_100_000;

export const atEpoch = (of: Charter, number: number): Charter =>
  unwrap(makeCharter({ ...of, epoch: unwrap(parseEpoch(number)) }));

/** What `decide` makes of votes that come in this order, and of the deadline afterwards. */
export function judged(
  arriving: readonly VerifiedVote[],
  { deadline = false, of = cluster, txId = "tx" } = {},
): { readonly snapshot: TxSnapshot; readonly violations: readonly Violation[] } {
  const fold = new TallyFold(of.set);
  for (const one of arriving) fold.commit(txIdOf(txId), { votes: [one], nowMs: NOW_MS });
  if (deadline) fold.commit(txIdOf(txId), { nowMs: NOW_MS, deadlinePassed: true });
  return { snapshot: fold.snapshot(txIdOf(txId)), violations: fold.violations };
}

/** A vote out of a batch of three, so that its proof has a path. */
export const batched = (node: number, value: number, of = cluster, txId = "tx"): VerifiedVote =>
  votes(of, node, [
    { txId: "other-1", value: 0 },
    { txId, value },
    { txId: "other-2", value: 0 },
  ])[1]!;

export function inputOf(
  violation: EvidenceFileInput["violation"],
  snapshot: TxSnapshot = emptySnapshot(txIdOf("tx")),
): EvidenceFileInput {
  return {
    violation,
    clusterId: set.clusterId,
    sets: onlySet(set),
    tally: { snapshot, revision: 4_711n },
    exporter: nodeAt(cluster, EXPORTER).peerId,
    exportedAtMs: NOW_MS + 60_000,
  };
}

export const sign = (message: Uint8Array): Uint8Array =>
  nodeAt(cluster, EXPORTER).signer.sign(message);

export function only(violations: readonly Violation[], type: Violation["type"]): Violation {
  const found = violations.filter((v) => v.type === type);
  expect(found).toHaveLength(1);
  return found[0]!;
}

const doubleVote = judged([batched(3, 1), batched(0, 1), batched(3, 2)]);
const minority = judged([batched(3, 2), ...[0, 1, 2].map((node) => batched(node, 1))]);
export const silent = judged(
  [0, 1, 2].map((node) => batched(node, 1)),
  { deadline: true },
);
/** Node 4 publishes a vote in node 2's name that node 4 signed itself. */
export const forgedFrame = encodeFrame(
  signFrame([unsignedVote(cluster, 1, { txId: "tx", value: 9 })], (message) =>
    nodeAt(cluster, 3).signer.sign(message),
  ),
);
const forged: EvidenceFileInput["violation"] = {
  txId: txIdOf("tx"),
  peerId: nodeAt(cluster, 3).peerId,
  type: "INVALID_SIGNATURE",
  detectedAtMs: NOW_MS,
  evidence: { type: "INVALID_SIGNATURE", envelope: signedEnvelope(cluster, 3, forgedFrame) },
};

export const INPUTS: Readonly<Record<Violation["type"], EvidenceFileInput>> = {
  DOUBLE_VOTING: inputOf(only(doubleVote.violations, "DOUBLE_VOTING"), doubleVote.snapshot),
  MINORITY_VOTE: inputOf(only(minority.violations, "MINORITY_VOTE"), minority.snapshot),
  INVALID_SIGNATURE: inputOf(forged),
  SILENT_FAILURE: inputOf(only(silent.violations, "SILENT_FAILURE"), silent.snapshot),
};
export const TYPES = Object.keys(INPUTS) as readonly Violation["type"][];

export const textOf = (input: EvidenceFileInput): string =>
  unwrap(makeEvidenceFile(input, sign, verify));
export const judge = (text: string) => verifyEvidenceFile(utf8(text), verify);
export function refused(text: string): string {
  const result = judge(text);
  expect(result.ok, text).toBe(false);
  return result.ok ? "" : result.error;
}

/** A file that says something else, and is signed for it by a node that lies. */
export function lying(text: string, change: (file: EvidenceFile) => object): string {
  const { signature: _, ...content } = change(JSON.parse(text)) as EvidenceFile;
  const bare = `${JSON.stringify(content, null, 2)}\n`;
  const domain = utf8("quorate/evidence-file/v1");
  const message = Uint8Array.from([0, domain.length, ...domain, ...hash(utf8(bare))]);
  return `${JSON.stringify({ ...content, signature: toBase64(sign(message)) }, null, 2)}\n`;
}

/** Every place in a JSON value that holds another. */
export function placesIn(node: unknown): { holder: Record<string, unknown>; key: string }[] {
  if (typeof node !== "object" || node === null) return [];
  const holder = node as Record<string, unknown>;
  return Object.keys(holder).flatMap((key) => [{ holder, key }, ...placesIn(holder[key])]);
}
