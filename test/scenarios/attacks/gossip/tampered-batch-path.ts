import {
  decodeFrame,
  encodeFrame,
  encodeVote,
  onlySet,
  peerIdBytesOf,
  verifyEvidence,
} from "@quorate/core";
import { createEd25519 } from "@quorate/crypto-sodium";
import { attack } from "../../lib/attack/attack.ts";
import { voteOf } from "../../lib/attack/identity.ts";

const VICTIM = "trustee-1";
const BATCH = 8;

export const scenario = attack({
  name: "tampered-batch-path",
  summary: `a trustee takes a batch that ${VICTIM} signed, puts another vote in the place of one, and publishes it: the root no longer fits the signature; the publisher is banned, the signer is not`,
  act: async (stage) => {
    const { target, cluster, epoch } = stage;
    await stage.round();
    const evil = await stage.join();
    const victim = await stage.key(VICTIM);
    const batch = Array.from({ length: BATCH }, (_, i) => ({ txId: `${target}-${i}`, value: "7" }));
    const frame = decodeFrame(stage.frame(victim, ...batch));
    if (!frame.ok) throw new Error(frame.error.message);
    const charter = cluster.set.fingerprint;
    const forged = voteOf({ txId: `${target}-3`, value: "9", nodeId: VICTIM, charter, epoch });
    const leaves = frame.value.leaves.with(3, encodeVote(forged));
    const data = encodeFrame({ ...frame.value, leaves });
    await stage.strike(evil, [stage.envelop(evil.key, data)]);
    await stage.caught(evil, "INVALID_SIGNATURE");
    for (const { txId } of batch) await stage.nothingRecorded(txId, "a vote of a tampered batch");
    // Evidence against the signer, made of the same bytes, must not hold.
    const stored = (await stage.accusationsOf(evil.key.name)).get("INVALID_SIGNATURE");
    if (stored?.evidence.type !== "INVALID_SIGNATURE") throw new Error("no evidence is stored");
    const { evidence } = stored;
    const from = Buffer.from(peerIdBytesOf(victim.publicKey)).toString("base64");
    const ed25519 = createEd25519();
    const framed = verifyEvidence(
      { ...evidence, envelope: { ...evidence.envelope, from } },
      onlySet(cluster.set),
      (publicKey, message, signature) => ed25519.verify(publicKey, message, signature),
    );
    stage.expect(!framed.ok, `${VICTIM} can be framed with what the attacker signed`);
    await stage.round();
  },
});
