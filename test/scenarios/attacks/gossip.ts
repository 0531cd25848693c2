import { randomBytes } from "node:crypto";
import { verifyEvidence } from "@quorate/core";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { onlySet, tamper } from "@quorate/testkit";
import { authorOf, type WireMessage } from "../../kit/envelope.ts";
import { readFrame, writeFrame } from "../../kit/signed-bytes.ts";
import { attack, insider } from "../lib/attack/attack.ts";
import { spoilSignature } from "../lib/attack/identity.ts";
import { type Joined, type Stage, TARGET } from "../lib/attack/stage.ts";

// A trustee forges, changes or replays messages, to get a vote counted or another trustee blamed.

const VICTIM = "trustee-1";
const FORWARDER = "trustee-4";

export const scenarios = [
  insider({
    name: "frame-forged-author",
    summary: `a trustee publishes spoiled votes in envelopes that name ${VICTIM} as their author: the envelope's signature is not the author's, so they are dropped and nobody is to blame`,
    act: async (stage, evil) => {
      const victim = stage.key(VICTIM);
      const own = stage.envelop(evil.key, spoilSignature(stage.frame(victim, { value: "9" })));
      await stage.strike(evil, [{ ...own, from: authorOf(victim) }]);
      await stage.allJudged(evil);
      await stage.decide();
    },
  }),

  insider({
    name: "frame-junk-vote",
    summary: `a trustee publishes a vote that names ${VICTIM} and bears a signature of its own: whoever published it is banned; whom it names is not`,
    short: true,
    act: async (stage, evil) => {
      await stage.strike(evil, [stage.frame(evil.key, { value: "9", nodeId: VICTIM })]);
      await stage.caught(evil, "INVALID_SIGNATURE");
      // The victim's own vote on that very transaction is as good as any.
      await stage.decide();
    },
  }),

  attack({
    name: "frame-relay",
    summary: `a spoiled vote, signed on its envelope by trustee-5, reaches every node through ${FORWARDER} alone: the author is banned; the forwarder, who can't know, is not`,
    twoFail: true,
    act: async (stage) => {
      await stage.round();
      const author = stage.key("trustee-5");
      await stage.node(FORWARDER).stop();
      const forwarder = await stage.join(FORWARDER);
      const spoiled = spoilSignature(stage.frame(author, { value: "7" }));
      await stage.strike(forwarder, [stage.envelop(author, spoiled)]);
      await stage.caught({ key: author }, "INVALID_SIGNATURE");
      await forwarder.peer.close();
      await stage.node(FORWARDER).start();
      await stage.decide();
    },
  }),

  insider({
    name: "frame-replay",
    summary:
      "a trustee publishes votes of others under envelopes of its own, overheard ones and one that nobody else has seen yet: a vote is its signer's, whoever brings it, recorded once and held against nobody",
    short: true,
    refusedBy: ["duplicate"],
    act: async (stage, evil) => {
      const frames = (await overhear(stage, evil)).map(({ data }) => data);
      await stage.strike(evil, frames.slice(-20));
      // As if the attacker alone had received it: the victim's key is lent for this one vote.
      await stage.strike(evil, [stage.frame(stage.key(VICTIM), { value: "7" })]);
      await stage.recorded(TARGET, VICTIM);
      await stage.decide();
      await stage.allJudged(evil);
    },
  }),

  insider({
    name: "replay-same-cluster",
    summary:
      "a trustee sends overheard messages again, as they were and under new sequence numbers: known by message and by content, counted once, held against nobody",
    act: async (stage, evil) => {
      await stage.cast(evil, "7");
      const overheard = await overhear(stage, evil);
      const own = stage.frame(evil.key, { value: "7" });
      for (let i = 0; i < 5; i++) await stage.strike(evil, [...overheard.slice(-10), own]);
      await stage.turnedAway(1, "duplicate", "gossip duplicate");
      await stage.decide();
      await stage.allJudged(evil);
    },
  }),

  insider({
    name: "replay-other-cluster",
    summary: `a trustee brings votes that it and ${VICTIM} have validly signed in another cluster with the same keys: the cluster is part of what is signed, so they are ignored and held against nobody`,
    refusedBy: ["wrong_cluster_or_epoch", "wrong_cluster"],
    act: async (stage, evil) => {
      const elsewhere = { value: "9", charter: `0x${"ab".repeat(32)}` };
      const frames = [stage.key(VICTIM), evil.key].map((signer) => stage.frame(signer, elsewhere));
      await stage.strike(evil, frames);
      await stage.allJudged(evil);
      await stage.nothingRecorded(TARGET, "a vote of another cluster");
      await stage.decide();
    },
  }),

  insider({
    name: "replay-old-epoch",
    summary: `a trustee keeps votes that it and ${VICTIM} signed, until a new epoch has begun, and publishes them then: they open no transaction, and are held against nobody`,
    refusedBy: ["wrong_cluster_or_epoch", "wrong_epoch", "old_epoch", "WRONG_EPOCH"],
    act: async (stage, evil) => {
      const signers = [stage.key(VICTIM), evil.key];
      const kept = signers.map((signer, i) => stage.frame(signer, { txId: `${TARGET}-${i}` }));
      await stage.beginNextEpoch();
      await stage.strike(evil, kept);
      await stage.allJudged(evil);
      for (const i of kept.keys())
        await stage.nothingRecorded(`${TARGET}-${i}`, "a vote of an earlier epoch");
    },
  }),

  insider({
    name: "reused-seqno",
    summary: `a trustee reuses sequence numbers, its own for two messages and those of ${VICTIM} for copies that overtake the originals: no message shadows another, every honest vote is recorded, nobody is banned`,
    act: async (stage, evil) => {
      const own = [`${TARGET}-a`, `${TARGET}-b`];
      const numbered = (txId: string) =>
        stage.envelop(evil.key, stage.frame(evil.key, { txId, value: "1" }), new Uint8Array(8));
      await stage.strike(evil, own.map(numbered));
      for (const txId of own) await stage.recorded(txId, evil.key.name);
      // The copy under the attacker's name has the original's content and number, and so its message id.
      const original = stage.message(stage.key(VICTIM), "7");
      const junk = stage.envelop(evil.key, new Uint8Array(40), original.seqno);
      const copy = stage.envelop(evil.key, original.data, original.seqno);
      await evil.peer.publish([junk, copy]);
      await evil.peer.publish([original]);
      await stage.recorded(TARGET, VICTIM);
      await stage.decide();
      await stage.allJudged(evil);
    },
  }),

  insider({
    name: "tamper-in-flight",
    summary: `a forwarding trustee changes the value inside a message of ${VICTIM}, and its sequence number, and a bit of it: the author's envelope no longer holds, so it is dropped and neither is banned`,
    short: true,
    act: async (stage, evil) => {
      const victim = stage.key(VICTIM);
      const good = stage.message(victim, "7");
      await stage.strike(evil, [
        { ...good, data: stage.frame(victim, { value: "9" }) },
        { ...good, data: tamper(good.data, 80) },
        { ...good, seqno: Uint8Array.from(good.seqno, (byte) => byte ^ 0xff) },
      ]);
      await stage.allJudged(evil);
      const votes = await stage.under(`votes/${TARGET}/`);
      stage.expect(!votes.has(VICTIM), "a vote that was changed on its way was recorded");
      await stage.decide();
    },
  }),

  insider({
    name: "tampered-batch-path",
    summary: `a trustee takes a batch that ${VICTIM} signed, puts another vote in the place of one, and publishes it: the root no longer fits the signature; the publisher is banned, the signer is not`,
    act: async (stage, evil) => {
      const victim = stage.key(VICTIM);
      const batch = Array.from({ length: 8 }, (_, i) => ({ txId: `${TARGET}-${i}` }));
      const { signature, leaves } = readFrame(stage.frame(victim, ...batch))!;
      const other = readFrame(stage.frame(victim, { ...batch[3], value: "9" }))!;
      await stage.strike(evil, [
        writeFrame({ signature, leaves: leaves.with(3, other.leaves[0]!) }),
      ]);
      await stage.caught(evil, "INVALID_SIGNATURE");
      for (const { txId } of batch) await stage.nothingRecorded(txId, "a vote of a tampered batch");
      // Evidence against the signer, made of the same bytes, must not hold.
      const stored = (await stage.accusationsOf(evil.key.name)).get("INVALID_SIGNATURE");
      if (stored?.evidence.type !== "INVALID_SIGNATURE") throw new Error("no evidence is stored");
      const { evidence } = stored;
      const envelope = { ...evidence.envelope, from: authorOf(victim).toString("base64") };
      const framed = verifyEvidence(
        { ...evidence, envelope },
        onlySet(stage.cluster.set),
        verifyEd25519,
      );
      stage.expect(!framed.ok, `${VICTIM} can be framed with what the attacker signed`);
    },
  }),

  insider({
    name: "malformed-frame",
    summary:
      "a trustee sends frames that are none, cut short, too long, of an unknown version, with broken counts, lengths and ids: each is rejected where it stops making sense; no crash, no ban",
    short: true,
    act: async (stage, evil) => {
      await stage.strike(evil, malformed(stage.frame(evil.key, { value: "7" })));
      await stage.turnedAway(1, "malformed");
      await stage.round();
      stage.expect(stage.honest.length === 4, "a node ended over a malformed frame");
    },
  }),

  attack({
    name: "malformed-rpc",
    summary:
      "a trustee writes bytes on its gossip streams that are no RPC, noise, a length of 2^40, an empty message: its own streams break and nobody else's; no crash, no ban",
    act: async (stage) => {
      await stage.round();
      const junk = [
        Buffer.concat([Uint8Array.of(100), randomBytes(100)]),
        Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x40),
        Uint8Array.of(2, 0x12, 0x00),
        new Uint8Array(1_000).fill(0xff),
      ];
      let evil: Joined | undefined;
      for (const bytes of junk) {
        await evil?.peer.close();
        evil = await stage.join();
        const sent = evil.peer.write(bytes);
        stage.expect(sent === 4, `the junk reached ${sent} nodes only`);
        await stage.round();
      }
      const alive = stage.honest.length;
      stage.expect(alive === 4, `only ${alive} of 4 honest nodes still run`);
    },
  }),
];

/** The cluster's gossip that a peer has heard after a round of honest votes. */
async function overhear(stage: Stage, { peer }: Joined): Promise<readonly WireMessage[]> {
  await stage.round();
  const heard = peer.heard.filter(({ topic }) => topic === stage.topic);
  stage.expect(heard.length > 0, "nothing was overheard, so nothing is replayed");
  return heard;
}

function malformed(good: Uint8Array): readonly Uint8Array[] {
  const changed = (at: number, ...bytes: readonly number[]): Uint8Array => {
    const copy = Uint8Array.from(good);
    copy.set(bytes, at);
    return copy;
  };
  return [
    Uint8Array.of(0),
    good.slice(0, 40),
    good.slice(0, -1),
    Buffer.concat([good, Uint8Array.of(0)]),
    changed(0, 9),
    // How many votes: none, two where there is one, more than a frame may hold.
    changed(65, 0, 0),
    changed(65, 0, 2),
    changed(65, 0xff, 0xff),
    // The first vote's length, and its first field's.
    changed(67, 0xff, 0xff),
    changed(69, 0, 1),
    // The domain's first letter is not text any more.
    changed(71, 0xff),
    randomBytes(good.length),
  ];
}
