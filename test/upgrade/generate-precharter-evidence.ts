import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { Command } from "commander";
import { runCommandLine, say } from "../kit/command-line.ts";
import { PRECHARTER_EVIDENCE_FILE } from "./lib/fixtures.ts";
import { buildPrecharter, type Release } from "./lib/releases.ts";

/** Each place in parsed JSON that holds a text, a number, a flag or null. */
function* leavesOf(holder): Iterable<{ holder: object; key: string }> {
  for (const [key, value] of Object.entries(holder))
    if (typeof value === "object" && value !== null) yield* leavesOf(value);
    else yield { holder, key };
}

/** A near value of the same type, so that it passes the check of the file's shape where it can. */
function changed(value: unknown): unknown {
  if (typeof value === "number") return value + 1;
  if (typeof value !== "string") return !value;
  const at = value.length > 30 ? value.length >> 1 : value.length - 1;
  return `${value.slice(0, at)}${value[at] === "1" ? "2" : "1"}${value.slice(at + 1)}`;
}

/** A genuine file of each violation, and files in which the exporter changed one field and signed again. */
async function evidenceOf(old: Release) {
  const core = await old.load("core/src/index.ts");
  const { INPUTS, cluster, textOf, judge, lying } = await old.load(
    "../test/property/evidence-cases.ts",
  );
  const judged = (text: string) => ({ text, verdict: judge(text) });
  const genuine = Object.values(INPUTS).map((input) => judged(textOf(input)));
  const altered = [];
  for (const { text } of genuine) {
    const file = JSON.parse(text);
    for (const { holder, key } of leavesOf(file)) {
      const original = holder[key];
      holder[key] = changed(original);
      altered.push(judged(lying(text, () => file)));
      holder[key] = original;
    }
  }

  // The accused's own signature covers a frame, so these are published anew.
  const forgery = textOf(INPUTS.INVALID_SIGNATURE);
  const { evidence, accused } = JSON.parse(forgery);
  const signerOf = (name: string) => cluster.nodes.find(({ nodeId }) => nodeId === name).signer;
  const frame = core.decodeFrame(core.fromBase64(evidence.envelope.data)).value;
  const vote = core.decodeVote(frame.leaves[0]).value;
  const frames = [
    { ...frame, extension: Uint8Array.of(1, 2, 3) },
    core.signFrame([vote, vote, vote], (bytes) => signerOf(vote.nodeId).sign(bytes)),
    { ...frame, leaves: [...frame.leaves, core.encodeVote({ ...vote, nodeId: accused.nodeId })] },
  ].map(core.encodeFrame);
  for (const data of [...frames, frames[0].subarray(0, -1)]) {
    const { from, seqno, topic } = evidence.envelope;
    const message = {
      from: core.fromBase64(from),
      data,
      sequenceNumber: core.fromBase64(seqno),
      topic,
    };
    const signature = signerOf(accused.nodeId).sign(core.envelopeSigningBytes(message));
    const envelope = {
      ...evidence.envelope,
      data: core.toBase64(data),
      signature: core.toBase64(signature),
    };
    altered.push(
      judged(lying(forgery, (file) => ({ ...file, evidence: { ...evidence, envelope } }))),
    );
  }
  return { genuine, altered };
}

const program = new Command("generate-precharter-evidence")
  .description("Builds the pre-charter release, and records its verdicts on evidence.")
  .action(async () => {
    const old = await buildPrecharter(say);
    writeFileSync(PRECHARTER_EVIDENCE_FILE, gzipSync(JSON.stringify(await evidenceOf(old))));
  });

await runCommandLine(program);
