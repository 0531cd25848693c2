import { charterToJson, makeCharter, toBase64, unwrap } from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { alone } from "../../lib/attack/alone.ts";
import { beginNextEpoch } from "../../lib/attack/next-epoch.ts";

export const scenario = alone({
  name: "alone-rewritten-charter",
  summary:
    "a trustee rewrites an old charter in etcd, so that an honest trustee's name had another key, and bans it with a genuine message as the proof of a forged signature: no node goes by that ban",
  without: [
    {
      rule: "evidence is held against the charters that a node has verified",
      module: "engine/src/contract/trusted-charters.ts",
      text: "signed: this.#known,",
      instead: "signed: arguments[0].signed,",
    },
    {
      rule: "a vote names its charter by the fingerprint",
      module: "core/src/vote/vote.ts",
      text: "if (vote.charter !== set.fingerprint)",
      instead: "if (false)",
    },
  ],
  act: async (stage, intruder) => {
    const { set } = stage.cluster;
    const { nodeId, peerId } = stage.node("trustee-1");
    // What the victim's node publishes when it votes.
    const { topic, from, data, seqno, signature } = stage.message(await stage.key(nodeId), "7");
    await beginNextEpoch(stage);
    const other = intruder.own.nodeId;
    const swapped = new Map([
      [nodeId, other],
      [other, nodeId],
    ]);
    const trustees = set.trustees.map((t) => ({ ...t, nodeId: swapped.get(t.nodeId) ?? t.nodeId }));
    const rewritten = charterToJson({
      charter: unwrap(makeCharter({ ...set, trustees })),
      signatures: [],
    });
    await intruder.keys.put("config/epochs/1").value(JSON.stringify(rewritten));
    const type = "INVALID_SIGNATURE";
    const envelope = {
      from: toBase64(from),
      data: toBase64(data),
      seqno: toBase64(seqno),
      topic,
      signature: toBase64(signature),
    };
    const who = { peerId, nodeId, grade: "PROOF", evidence: { type, envelope } } as const;
    await intruder.store.recordViolation({
      violation: { ...who, txId: txIdOf(stage.target), type, detectedAtMs: Date.now() },
      ban: { ...who, reason: type, bannedAtMs: Date.now() },
    });
  },
});
