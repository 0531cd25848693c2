import {
  concatBytes,
  decodeFrame,
  emptySnapshot,
  encodeFrame,
  LIMITS,
  onlySet,
  unwrap,
  type VerifiedVote,
  verifyEvidence,
} from "@quorate/core";
import type { StandaloneViolation } from "@quorate/ports";
import {
  memoryMetrics,
  MemoryNetwork,
  minorityOffence,
  nodeAt,
  nodeEd25519,
  signedFrame,
  SimClock,
  tamper,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import { beforeEach, describe, expect, test } from "vitest";
import { Admission, type AdmissionReason } from "./admission.ts";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { LoneTransactions } from "./lone-transactions.ts";
import type { Refusal } from "../receipts/refusal.ts";
import { TallyView } from "../tally/tally-view.ts";
import { doubleOffence } from "../testing/node-world.ts";

const cluster = testCluster({ trustees: 5, threshold: 4 });
// The last two of it are no trustees of the charter, which has the first five of the same keys.
const wider = { ...testCluster({ trustees: 7, threshold: 5 }), set: cluster.set };

const framesOf = ({ perSecond, burst }: { perSecond: number; burst: number }) => ({
  perSecond: perSecond / LIMITS.frameCostVotesMin,
  burst: burst / LIMITS.frameCostVotesMin,
});

class Door {
  readonly clock = new SimClock();
  readonly view = new TallyView();
  readonly metrics = memoryMetrics();
  readonly offered: VerifiedVote[] = [];
  readonly blamed: StandaloneViolation[] = [];
  verifications = 0;
  full = false;
  readonly receipts: Refusal[] = [];
  readonly held: VerifiedVote[] = [];
  readonly sets = new Map([[cluster.set.epoch, cluster.set]]);
  authors = new Set(cluster.set.byPeerId.keys());
  readonly #network = new MemoryNetwork({ clock: this.clock });
  /** Votes that wait to be recorded, by their ids. */
  readonly pending = new Set<string>();
  readonly #offer = (taken: VerifiedVote): boolean => {
    if (this.full) return false;
    this.offered.push(taken);
    this.pending.add(taken.vote.txId);
    return true;
  };
  readonly #lone = new LoneTransactions({
    sets: () => this.sets,
    view: this.view,
    pipeline: { offer: this.#offer, isPending: (txId) => this.pending.has(txId) },
    verify: cluster.verify,
    clock: this.clock,
  });
  readonly #admission = new Admission({
    lone: this.#lone,
    isAuthor: (peer) => this.authors.has(peer),
    sets: () => this.sets,
    receipts: { refuse: (refusal) => this.receipts.push(refusal) },
    onRefusedVote: (vote) => void this.held.push(vote),
    view: this.view,
    ed25519: {
      verify: (key, message, signature) => {
        this.verifications++;
        return nodeEd25519.verify(key, message, signature);
      },
    },
    clock: this.clock,
    metrics: nodeMetrics(this.metrics),
    offer: this.#offer,
    onBadSignature: (entry) => void this.blamed.push(entry),
  });

  /** Publishes bytes as one node, forwarded by another; each time under a new sequence number. */
  hear(author: number, data: Uint8Array, forwarder = 4): string {
    const node = nodeAt(wider, author);
    const envelope = this.#network.seal(node, data);
    const peers = { author: node.peerId, forwarder: nodeAt(wider, forwarder).peerId };
    return this.#admission.validate({ topic: envelope.topic, data, envelope, ...peers });
  }

  frame(by: number, ids: string | string[], value = 7, from = cluster, offMs = 0): Uint8Array {
    const issuedAtMs = this.clock.nowMs() + offMs;
    const specs = [ids].flat().map((txId) => ({ txId, value, issuedAtMs }));
    return encodeFrame(signedFrame(from, by, specs));
  }

  /** etcd holds these votes on an id now; with none the id has left it. */
  stored(id: string, ...held: readonly VerifiedVote[]): void {
    const votes = new Map(held.map((one) => [one.vote.nodeId, one]));
    const status = held.length === 0 ? null : "COLLECTING";
    const snapshot = { ...emptySnapshot(txIdOf(id)), status, votes } as const;
    this.view.adopt({ snapshot, version: 1n, revision: 1n });
    this.pending.delete(id);
    for (const part of [this.#admission, this.#lone]) part.onView([snapshot.txId]);
  }

  refused(reason: AdmissionReason): number {
    return this.metrics.value("votes_rejected_total", { reason }) ?? 0;
  }

  ban(node: number, grade: "PROOF" | "OPINION" = "PROOF"): void {
    const { ban } = (grade === "PROOF" ? doubleOffence : minorityOffence)(cluster, node);
    this.view.setBan(ban.peerId, ban);
  }
}

let door: Door;
beforeEach(() => {
  door = new Door();
});

describe("what is let in", () => {
  test("a trustee's votes are verified once for the frame, and taken all", () => {
    expect(door.hear(0, door.frame(0, ["a", "b", "c"]))).toBe("ACCEPT");
    expect(door.offered.map((v) => v.vote.txId)).toEqual(["a", "b", "c"]);
    expect(door.verifications).toBe(1);
    expect(door.metrics.value("votes_received_total", { source: "gossip" })).toBe(3);
  });

  test("another's votes, replayed unchanged, count as theirs, and nobody is blamed", () => {
    expect(door.hear(1, door.frame(0, "a"), 2)).toBe("ACCEPT");
    expect(door.offered.map((v) => v.peerId)).toEqual([nodeAt(cluster, 0).peerId]);
    expect(door.blamed).toEqual([]);
  });

  test("a vote that was taken or recorded is a duplicate whenever it was signed, until its id leaves etcd", async () => {
    expect(door.hear(0, door.frame(0, "a"))).toBe("ACCEPT");
    door.stored("b", vote(cluster, 0, "b", 7));
    await door.clock.advance(1);
    for (const id of ["a", "b"]) expect(door.hear(3, door.frame(0, id))).toBe("IGNORE");
    expect([door.refused("duplicate"), door.verifications]).toEqual([2, 1]);
    expect(door.hear(0, door.frame(0, "b", 8))).toBe("ACCEPT");
    door.stored("a");
    expect(door.hear(0, door.frame(0, "a"))).toBe("ACCEPT");
  });

  test("a frame that is new in part is let in", () => {
    door.hear(0, door.frame(0, "a"));
    expect(door.hear(0, door.frame(0, ["a", "b"]))).toBe("ACCEPT");
    expect(door.offered.map((v) => v.vote.txId)).toContain("b");
  });

  test("what a full queue refused may come again", () => {
    const frame = door.frame(0, "a");
    door.full = true;
    expect(door.hear(0, frame)).toBe("IGNORE");
    expect(door.refused("queue_full")).toBe(1);
    door.full = false;
    expect(door.hear(0, frame)).toBe("ACCEPT");
    expect(door.offered).toHaveLength(1);
  });
});

describe("what is refused, and at what cost", () => {
  test("who is no trustee is ignored, even with a trustee's valid vote", () => {
    expect(door.hear(6, door.frame(0, "a"))).toBe("IGNORE");
    expect(door.hear(6, Uint8Array.of(1, 2, 3))).toBe("IGNORE");
    expect(door.refused("author_not_trustee")).toBe(2);
    expect([door.verifications, door.offered.length, door.blamed.length]).toEqual([0, 0, 0]);
  });

  test("a banned author is ignored, whatever it sends", () => {
    door.ban(0);
    expect(door.hear(0, door.frame(0, "a"))).toBe("IGNORE");
    expect(door.hear(0, door.frame(1, "a"))).toBe("IGNORE");
    expect(door.hear(0, Uint8Array.of(9))).toBe("IGNORE");
    expect(door.refused("author_banned")).toBe(3);
    expect([door.verifications, door.offered.length]).toEqual([0, 0]);
  });

  test("a banned trustee's vote is ignored, whoever brings it, and the bringer goes free", () => {
    door.ban(0, "PROOF");
    expect(door.hear(1, door.frame(0, "a"))).toBe("IGNORE");
    expect(door.refused("trustee_banned")).toBe(1);
    expect([door.verifications, door.blamed.length, door.held.length]).toEqual([0, 0, 0]);
  });

  test("the vote of a trustee that is out for an opinion is held against it, for two make a proof", () => {
    door.ban(0, "OPINION");
    expect(door.hear(1, door.frame(0, "a", 7))).toBe("IGNORE");
    expect(door.hear(1, door.frame(0, "a", 8))).toBe("IGNORE");
    expect(door.held.map((v) => v.vote.value)).toEqual([7n, 8n]);
    expect(door.offered).toEqual([]);
    expect(door.refused("trustee_banned")).toBe(2);
  });

  test("each refusal gets a receipt that names reason, author and bytes, and a duplicate gets none", () => {
    const frame = door.frame(0, "a");
    door.hear(0, frame);
    door.hear(0, frame);
    door.hear(6, frame);
    const bad = tamper(door.frame(0, "b"), 5);
    door.hear(2, bad, 3);
    expect(door.receipts.map((r) => [r.reason, r.author, r.forwarder, r.voter, r.txId])).toEqual([
      ["author_not_trustee", nodeAt(wider, 6).peerId, nodeAt(wider, 4).peerId, null, null],
      ["bad_signature", nodeAt(wider, 2).peerId, nodeAt(wider, 3).peerId, "node-001", "b"],
    ]);
    expect(door.receipts.map((r) => r.bytes)).toEqual([frame, bad]);
  });

  test("old messages of an author, replayed by others, do not use up what it may still publish", () => {
    const old = Array.from({ length: 20 }, (_, i) => door.frame(0, `old${i}`));
    for (const frame of old) door.hear(0, frame, 0);
    const rounds = Math.ceil((2 * framesOf(LIMITS.authorVotes).burst) / old.length);
    for (let i = 0; i < rounds; i++) for (const frame of old) door.hear(0, frame, 5);
    for (let i = 0; i < rounds; i++) for (const frame of old) door.hear(0, frame, 6);
    expect(door.hear(0, door.frame(0, "fresh"), 0)).toBe("ACCEPT");
  });

  test("an author beyond its rate is ignored until time has passed, and no other pays for it", async () => {
    const { perSecond, burst } = framesOf(LIMITS.authorVotes);
    const verdicts = Array.from({ length: burst + 5 }, (_, i) =>
      door.hear(0, door.frame(0, `a${i}`)),
    );
    expect(verdicts.filter((v) => v === "ACCEPT")).toHaveLength(burst);
    expect(door.refused("rate_limited")).toBe(5);
    expect(door.hear(1, door.frame(1, "b"))).toBe("ACCEPT");
    await door.clock.advance(1_000 / perSecond);
    expect(door.hear(0, door.frame(0, "c"))).toBe("ACCEPT");
    expect(door.hear(0, door.frame(0, "d"))).toBe("IGNORE");
  });

  /** Opens transactions, as many in a frame as go. @returns how many were let in */
  function openMany(by: number, count: number, prefix: string, of = cluster): number {
    const ids = Array.from({ length: count }, (_, i) => `${prefix}${i}`);
    let accepted = 0;
    for (let at = 0; at < count; at += 200) {
      const some = ids.slice(at, at + 200);
      if (door.hear(by, door.frame(by, some, 7, of)) === "ACCEPT") accepted += some.length;
    }
    return accepted;
  }

  test("an author can open only so many transactions that nobody else votes on, and each other has its own share", () => {
    const max = LIMITS.authorLoneTransactionsMax;
    expect(openMany(0, max + 400, "a")).toBe(max);
    expect(door.refused("quota")).toBe(2);
    expect(openMany(1, 200, "b")).toBe(200);
    // It may still vote on what others opened, in any company.
    expect(door.hear(0, door.frame(0, ["x", "b5"]))).toBe("ACCEPT");
    expect(door.offered.slice(max + 200).map((v) => v.vote.txId)).toEqual(["b5"]);
  });

  test("trustees that are all at their quota still open what enough of them vote on", () => {
    for (const by of [0, 1]) openMany(by, LIMITS.authorLoneTransactionsMax, `a${by}-`);
    expect([0, 1].map((by) => door.hear(by, door.frame(by, "x")))).toEqual(["IGNORE", "ACCEPT"]);
    expect(door.offered.filter((v) => v.vote.txId === "x")).toHaveLength(2);
  });

  test("an id counts for as long as it is lone in etcd, also one that was only found there", async () => {
    const own = vote(cluster, 0, "old", 7);
    const other = vote(cluster, 1, "old", 7);
    const proof = { ...other.proof, signature: own.proof.signature };
    door.stored("old", own, { ...other, proof });
    openMany(0, LIMITS.authorLoneTransactionsMax - 1, "a");
    const isRefused = (txId: string): boolean => door.hear(0, door.frame(0, txId)) === "IGNORE";
    await door.clock.advance(LIMITS.loneTransactionMs);
    expect(isRefused("x1")).toBe(true);
    door.hear(1, door.frame(1, "a7"));
    expect([isRefused("x1"), isRefused("x2")]).toEqual([false, true]);
    door.stored("old");
    expect([isRefused("x2"), isRefused("x3")]).toEqual([false, true]);
    // Refused by the rules: it never came to etcd.
    door.pending.delete("a8");
    await door.clock.advance(1_000);
    expect([isRefused("x3"), isRefused("x4")]).toEqual([false, true]);
  });

  test("liars who vote on each other's transactions free none of them: an honest voter must be among so many", () => {
    const six = testCluster({ trustees: 6, threshold: 4 });
    door.sets.set(six.set.epoch, six.set);
    const max = LIMITS.authorLoneTransactionsMax;
    openMany(0, max, "a", six);
    const vote = (by: number, txId: string): string => door.hear(by, door.frame(by, txId, 7, six));
    vote(1, "a7");
    expect(vote(0, "x1")).toBe("IGNORE");
    vote(2, "a7");
    expect(vote(0, "x1")).toBe("ACCEPT");
  });

  test("bytes that are no frame of one trustee are rejected before any signature is looked at", () => {
    const good = door.frame(0, "a");
    const one = unwrap(decodeFrame(good));
    const two = unwrap(decodeFrame(door.frame(1, "a")));
    const bad = [
      encodeFrame({ ...one, leaves: [...one.leaves, ...two.leaves] }),
      new Uint8Array(0),
      Uint8Array.of(1),
      good.subarray(0, good.length - 1),
      concatBytes(good, Uint8Array.of(0)),
      tamper(good, 0),
      new Uint8Array(LIMITS.voteFrameBytesMax + 1).fill(1),
    ];
    for (const data of bad) expect(door.hear(0, data)).toBe("REJECT");
    expect(door.refused("malformed")).toBe(bad.length);
    expect([door.verifications, door.blamed.length]).toEqual([0, 0]);
  });

  test("a vote is stale more than 30 s from now in either direction, and not before", () => {
    const limit = LIMITS.clockSkewRejectedMs;
    const at = (offMs: number, id: string) => door.hear(0, door.frame(0, id, 7, cluster, offMs));
    expect([at(-limit, "a"), at(limit, "b")]).toEqual(["ACCEPT", "ACCEPT"]);
    expect([at(-limit - 1, "c"), at(limit + 1, "d")]).toEqual(["IGNORE", "IGNORE"]);
    expect(door.refused("stale")).toBe(2);
    // Still its trustee's word: it may be one half of a double vote.
    expect(door.held.map((v) => v.vote.txId)).toEqual(["c", "d"]);
    expect(door.blamed).toEqual([]);
  });

  test("stale votes cost only so many signatures, and then none", () => {
    const { burst } = framesOf(LIMITS.authorSpareVotes);
    const offMs = -LIMITS.clockSkewRejectedMs - 1;
    for (let i = 0; i < burst + 5; i++) door.hear(0, door.frame(0, `s${i}`, 7, cluster, offMs));
    expect([door.verifications, door.held.length]).toEqual([burst, burst]);
    expect(door.refused("stale")).toBe(burst + 5);
  });

  test("a vote of another cluster or epoch is ignored, not punished", () => {
    const elsewhere = testCluster({ trustees: 5, threshold: 4, clusterId: "elsewhere" });
    const later = testCluster({ trustees: 5, threshold: 4, epoch: 2 });
    expect(door.hear(0, door.frame(0, "a", 7, elsewhere))).toBe("IGNORE");
    expect(door.hear(0, door.frame(0, "a", 7, later))).toBe("IGNORE");
    expect([door.refused("wrong_cluster"), door.refused("wrong_epoch")]).toEqual([1, 1]);
    expect(door.blamed).toEqual([]);
  });

  test("a vote is verified with the keys of its own epoch", () => {
    const later = testCluster({ trustees: 5, threshold: 4, epoch: 2, seed: 9 });
    door.sets.set(later.set.epoch, later.set);
    expect(door.hear(0, door.frame(0, "a", 7, later))).toBe("ACCEPT");
    expect(door.offered.map((v) => v.peerId)).toEqual([nodeAt(later, 0).peerId]);
  });

  test("a vote in a stranger's name is ignored", () => {
    expect(door.hear(0, door.frame(6, "a", 7, wider))).toBe("IGNORE");
    expect(door.refused("unknown_trustee")).toBe(1);
  });
});

describe("who is to blame", () => {
  test("a tampered vote is the author's fault alone: not the named trustee's, not the forwarder's", () => {
    const good = door.frame(0, "a");
    // The last byte belongs to the issue time: the frame still decodes.
    const tampered = tamper(good, good.length - 1);
    expect(door.hear(2, tampered, 3)).toBe("REJECT");
    expect(door.refused("bad_signature")).toBe(1);
    expect(door.blamed.map((b) => [b.violation.peerId, b.ban.peerId, b.ban.grade])).toEqual([
      [nodeAt(cluster, 2).peerId, nodeAt(cluster, 2).peerId, "PROOF"],
    ]);
    expect(door.offered).toEqual([]);
    // The evidence convinces somebody who has nothing but the trustee set.
    const evidence = door.blamed[0]?.violation.evidence;
    if (evidence === undefined) throw new Error("somebody is blamed");
    const finding = verifyEvidence(evidence, onlySet(cluster.set), cluster.verify);
    expect(finding.ok && finding.value.nodeId).toBe(nodeAt(cluster, 2).nodeId);
  });

  test("every byte of a frame is covered: flipped anywhere it is never taken", () => {
    const good = door.frame(0, "a");
    for (let at = 0; at < good.length; at++) {
      expect(["REJECT", "IGNORE"]).toContain(door.hear(0, tamper(good, at)));
      expect(door.offered).toEqual([]);
    }
  });

  test("a forged copy that comes first does not keep the real vote out", () => {
    const good = door.frame(0, "a");
    expect(door.hear(2, tamper(good, 5))).toBe("REJECT");
    expect(door.hear(0, good)).toBe("ACCEPT");
  });

  test("a copy with a broken signature of what is known already is a duplicate, and blames nobody", () => {
    const good = door.frame(0, "a");
    door.hear(0, good);
    expect(door.hear(2, tamper(good, 5))).toBe("IGNORE");
    expect(door.blamed).toEqual([]);
  });
});
