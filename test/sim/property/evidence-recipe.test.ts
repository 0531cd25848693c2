import { hash, keccak256, LIMITS } from "@quorate/core";
import { nodeVerify } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { sealedBytes } from "../../kit/envelope.ts";
import * as raw from "../../kit/signed-bytes.ts";
import { INPUTS, set, TYPES, textOf } from "./evidence-cases.ts";

/**
 * The recipe of docs/reference/evidence.md#verify-a-file-without-our-code, carried out with the tests' own readers: of the product
 * only BLAKE3 and Keccak are used. When this fails, either the page or the format has changed.
 */

const keccak = (...parts: readonly Uint8Array[]): Buffer => Buffer.from(keccak256(...parts));
const text = (ascii: string): Buffer => Buffer.from(ascii, "ascii");
const signedBy = (hex: string, message: Uint8Array, signature: Uint8Array): boolean =>
  nodeVerify(Buffer.from(hex, "hex"), message, signature);

interface Named {
  readonly nodeId: string;
  readonly publicKey: string;
}

function readLeaf(leaf: Uint8Array, trustees: readonly Named[]) {
  const said = raw.readVote(leaf) ?? expect.fail("the leaf is no vote");
  const named = trustees.find((t) => t.nodeId === said.nodeId) ?? expect.fail("it is no trustee's");
  return { ...said, key: named.publicKey };
}

function checkVote(vote: unknown, trustees: readonly Named[]) {
  const proof = raw.readProofJson(vote);
  const said = readLeaf(proof.leaf, trustees);
  expect(said.charter).toBe(set.fingerprint);
  const message = raw.messageBy(proof) ?? expect.fail("the path does not fit the place");
  expect(signedBy(said.key, message, proof.signature)).toBe(true);
  return said;
}

describe("the recipe for checking a file without our code", () => {
  it.each(TYPES)("leads through a file of %s", (type) => {
    const bytes = textOf(INPUTS[type]);
    const file = JSON.parse(bytes);
    // 1, and the bound that the page names.
    expect(`${JSON.stringify(file, null, 2)}\n`).toBe(bytes);
    expect(LIMITS.evidenceFileBytesMax).toBe(512 * 1_024);
    // 2
    const trustees: readonly Named[] = file.charters[0].document.trustees;
    const peerOf = ({ publicKey }: Named): string =>
      base58(Buffer.from(`002408011220${publicKey}`, "hex"));
    expect(file.accused.peerId).toBe(peerOf(file.accused));
    // 3
    const exporter = trustees.find((t) => peerOf(t) === file.exportedBy.peerId)?.publicKey ?? "";
    const bare = bytes.replace(/,\n {2}"signature": "[^"]*"\n\}\n$/, "\n}\n");
    const signed = Buffer.concat([raw.field(text("quorate/evidence-file/v1")), hash(text(bare))]);
    expect(signedBy(exporter, signed, raw.fromBase64(file.signature))).toBe(true);
    // 4 to 8
    const { evidence, tally } = file;
    const votes = (list: readonly unknown[]) => list.map((vote) => checkVote(vote, trustees));
    const recorded = tally === null ? [] : votes(tally.votes.map((v: { vote: unknown }) => v.vote));
    if (type === "DOUBLE_VOTING") {
      const [a, b] = votes([evidence.first, evidence.second]);
      expect([a?.key, a?.txId]).toEqual([b?.key, b?.txId]);
      expect(a?.key).toBe(file.accused.publicKey);
      expect(a?.value).not.toBe(b?.value);
    } else if (type === "MINORITY_VOTE") {
      const [dissent] = votes([evidence.vote]);
      const majority = votes(evidence.majority);
      expect(new Set(majority.map((v) => v.nodeId)).size).toBe(evidence.threshold);
      expect(new Set(majority.map((v) => `${v.txId} ${v.epoch} ${v.value}`)).size).toBe(1);
      expect(dissent).toMatchObject({ txId: majority[0]?.txId, key: file.accused.publicKey });
      expect(dissent?.value).not.toBe(majority[0]?.value);
      for (const vote of [...majority, dissent]) expect(recorded).toContainEqual(vote);
    } else if (type === "INVALID_SIGNATURE")
      checkEnvelope(evidence.envelope, file.accused, trustees);
    else {
      expect(recorded.map((v) => v.nodeId)).toEqual(evidence.voted);
      expect(tally.record.absent).toEqual([file.accused.nodeId]);
      expect(evidence.voted).not.toContain(file.accused.nodeId);
    }
  });

  it("makes a charter's fingerprint", () => {
    const file = JSON.parse(textOf(INPUTS.DOUBLE_VOTING));
    const { epoch, previous, threshold, validUntil, document } = file.charters[0];
    const word = (digits: string): Buffer => Buffer.from(digits.padStart(64, "0"), "hex");
    const number = (n: number): Buffer => word(n.toString(16));
    const addresses: readonly string[] = document.trustees.map((t: { evmAddress: string }) =>
      t.evmAddress.slice(2),
    );
    const type =
      "Charter(uint64 epoch,bytes32 previous,uint64 threshold,address[] signers,bytes32 document,uint64 validUntil)";
    const fingerprint = keccak(
      keccak(text(type)),
      number(epoch),
      word(previous.slice(2)),
      number(threshold),
      keccak(...addresses.toSorted().map(word)),
      keccak(text(JSON.stringify(document))),
      number(validUntil),
    );
    expect(`0x${fingerprint.toString("hex")}`).toBe(set.fingerprint);
  });
});

function checkEnvelope(
  envelope: Readonly<Record<string, string>>,
  accused: Named,
  trustees: readonly Named[],
): void {
  const from = raw.fromBase64(envelope["from"]);
  expect(from.toString("hex")).toBe(`002408011220${accused.publicKey}`);
  const [data, seqno] = [raw.fromBase64(envelope["data"]), raw.fromBase64(envelope["seqno"])];
  const outer = sealedBytes({ from, data, seqno, topic: envelope["topic"] ?? "" });
  expect(signedBy(accused.publicKey, outer, raw.fromBase64(envelope["signature"]))).toBe(true);
  const { leaves, signature } = raw.readFrame(data) ?? expect.fail("the data is no frame");
  const { nodeId, key } = readLeaf(leaves[0]!, trustees);
  expect(nodeId).not.toBe(accused.nodeId);
  expect(signedBy(key, raw.messageOf(leaves), signature)).toBe(false);
}

function base58(bytes: Buffer): string {
  const digits = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
  let n = BigInt(`0x${bytes.toString("hex")}`);
  let out = "";
  for (; n > 0n; n /= 58n) out = digits.charAt(Number(n % 58n)) + out;
  return "1".repeat(bytes.findIndex((byte) => byte !== 0)) + out;
}
