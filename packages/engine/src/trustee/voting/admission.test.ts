import {
  concatBytes,
  decodeFrame,
  emptySnapshot,
  encodeFrame,
  LIMITS,
  unwrap,
  type VerifiedVote,
  verifyEvidence,
} from "@quorate/core";
import type { StandaloneViolation } from "@quorate/core/ports";
import {
  MemoryNetwork,
  memoryMetrics,
  minorityOffence,
  nodeAt,
  SimClock,
  signedFrame,
  tamper,
  testCluster,
  vote,
} from "@quorate/testkit";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { nodeMetrics } from "../../shared/monitoring/metrics.ts";
import { TallyView } from "../../shared/tally/tally-view.ts";
import { CLUSTER, doubleOffence, misSigned, names, nextOf, tx } from "../../testing/fixtures.ts";
import type { Refusal } from "../receipts/refusal.ts";
import { Admission } from "./admission.ts";
import { LoneTransactions } from "./lone-transactions.ts";

// The last two of it are no trustees of the charter, which has the first five of the same keys.
const wider = { ...testCluster({ trustees: 7, threshold: 5 }), set: CLUSTER.set };
const peerAt = (index: number) => nodeAt(wider, index).peerId;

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
  readonly verify = vi.fn(CLUSTER.verify);
  full = false;
  readonly receipts: Refusal[] = [];
  readonly held: VerifiedVote[] = [];
  readonly sets = new Map([[CLUSTER.set.epoch, CLUSTER.set]]);
  readonly #network = new MemoryNetwork({ clock: this.clock });
  /** Votes that wait to be recorded, by their ids. */
  readonly pending = new Set<string>();
  readonly #offer = (taken: VerifiedVote): boolean => {
    if (this.full) return false;
    this.offered.push(taken);
    this.pending.add(taken.vote.txId);
    return true;
  };
  readonly #parts = { sets: () => this.sets, view: this.view, clock: this.clock };
  readonly #lone = new LoneTransactions({
    ...this.#parts,
    pipeline: { offer: this.#offer, isPending: (txId) => this.pending.has(txId) },
    verify: CLUSTER.verify,
  });
  readonly #admission = new Admission({
    ...this.#parts,
    lone: this.#lone,
    isOld: (txId) => txId === "migrated",
    isAuthor: (peer) => CLUSTER.set.byPeerId.has(peer),
    receipts: { refuse: (refusal) => this.receipts.push(refusal) },
    onRefusedVote: (vote) => void this.held.push(vote),
    verify: this.verify,
    metrics: nodeMetrics(this.metrics),
    offer: this.#offer,
    onBadSignature: (entry) => void this.blamed.push(entry),
  });

  /** Publishes bytes as one node, forwarded by another; each time under a new sequence number. */
  hear(author: number, data: Uint8Array, forwarder = 4): string {
    const envelope = this.#network.seal(nodeAt(wider, author), data);
    const peers = { author: peerAt(author), forwarder: peerAt(forwarder) };
    return this.#admission.validate({ topic: envelope.topic, data, envelope, ...peers });
  }

  frame(by: number, ids: string | string[], value = 7, from = CLUSTER, offMs = 0): Uint8Array {
    const issuedAtMs = this.clock.nowMs() + offMs;
    const specs = [ids].flat().map((txId) => ({ txId, value, issuedAtMs }));
    return encodeFrame(signedFrame(from, by, specs));
  }

  /** A trustee publishes its own votes. */
  cast(...[by, ...rest]: Parameters<Door["frame"]>): string {
    return this.hear(by, this.frame(by, ...rest));
  }

  /** etcd holds these votes on an id now; with none the id has left it. */
  stored(id: string, ...held: readonly VerifiedVote[]): void {
    const votes = new Map(held.map((one) => [one.vote.nodeId, one]));
    const status = held.length === 0 ? null : "COLLECTING";
    const snapshot = { ...emptySnapshot(tx(id)), status, votes } as const;
    this.view.adopt({ snapshot, version: 1n, revision: 1n });
    this.pending.delete(id);
    for (const part of [this.#admission, this.#lone]) part.onView([snapshot.txId]);
  }

  refused(reason: string): number {
    return this.metrics.value("votes_rejected_total", { reason }) ?? 0;
  }

  ban(node: number, grade: "PROOF" | "OPINION" = "PROOF"): void {
    const { ban } = (grade === "PROOF" ? doubleOffence : minorityOffence)(CLUSTER, node);
    this.view.setBan(ban.peerId, ban);
  }
}

let door: Door;
beforeEach(() => {
  door = new Door();
});

const verifications = () => door.verify.mock.calls.length;
const offered = () => door.offered.map((v) => v.vote.txId);

test("a vote on an id from before a migration is refused with a receipt", () => {
  const own = new Door();
  expect(own.hear(1, own.frame(1, "migrated"))).toBe("IGNORE");
  expect(own.offered).toEqual([]);
  expect(own.receipts).toMatchObject([{ reason: "archived", txId: "migrated" }]);
});

describe("what is let in", () => {
  test("a trustee's votes are verified once for the frame, and count as its own whoever publishes them", () => {
    expect(door.hear(1, door.frame(0, ["a", "b", "c"]), 2)).toBe("ACCEPT");
    expect([offered(), verifications(), door.blamed]).toEqual([["a", "b", "c"], 1, []]);
    expect(door.offered[0]?.peerId).toBe(peerAt(0));
    expect(door.metrics.value("votes_received_total", { source: "gossip" })).toBe(3);
  });

  test("a vote that was taken or recorded is a duplicate whenever it was signed, until its id leaves etcd", async () => {
    expect(door.cast(0, "a")).toBe("ACCEPT");
    door.stored("b", vote(CLUSTER, 0, "b", 7));
    await door.clock.advance(1);
    for (const id of ["a", "b"]) expect(door.hear(3, door.frame(0, id))).toBe("DUPLICATE");
    expect([door.refused("duplicate"), verifications()]).toEqual([2, 1]);
    expect(door.cast(0, "b", 8)).toBe("ACCEPT");
    // A frame that is new in part is let in.
    expect([door.cast(0, ["a", "c"]), offered().at(-1)]).toEqual(["ACCEPT", "c"]);
    door.stored("a");
    expect(door.cast(0, "a")).toBe("ACCEPT");
  });

  test("what a full queue refused may come again", () => {
    door.full = true;
    expect([door.cast(0, "a"), door.refused("queue_full")]).toEqual(["IGNORE", 1]);
    door.full = false;
    expect([door.cast(0, "a"), offered()]).toEqual(["ACCEPT", ["a"]]);
  });
});

describe("what is refused, and at what cost", () => {
  const junk = Uint8Array.of(1, 2, 3);
  const elsewhere = testCluster({ trustees: 5, threshold: 4, clusterId: "elsewhere" });

  // The fourth trustee is banned.
  test.for([
    ["author_not_trustee", () => door.hear(6, door.frame(0, "a"))],
    ["author_not_trustee", () => door.hear(6, junk)],
    ["author_banned", () => door.cast(3, "a")],
    ["author_banned", () => door.hear(3, door.frame(1, "a"))],
    ["author_banned", () => door.hear(3, junk)],
    ["trustee_banned", () => door.hear(1, door.frame(3, "a"))],
    ["wrong_cluster", () => door.cast(0, "a", 7, elsewhere)],
    ["wrong_epoch", () => door.cast(0, "a", 7, nextOf(CLUSTER))],
    ["unknown_trustee", () => door.hear(0, door.frame(6, "a", 7, wider))],
  ] as const)("%s is ignored, costs no signature, and blames nobody (%#)", ([reason, hear]) => {
    door.ban(3);
    expect([hear(), door.refused(reason), verifications()]).toEqual(["IGNORE", 1, 0]);
    expect([...door.offered, ...door.blamed, ...door.held]).toEqual([]);
  });

  test("the vote of a trustee that is out for an opinion is held against it, for two make a proof", () => {
    door.ban(0, "OPINION");
    for (const value of [7, 8]) expect(door.hear(1, door.frame(0, "a", value))).toBe("IGNORE");
    expect(door.held.map((v) => v.vote.value)).toEqual([7n, 8n]);
    expect([door.offered, door.refused("trustee_banned")]).toEqual([[], 2]);
  });

  test("each refusal gets a receipt that names reason, author and bytes, and a duplicate gets none", () => {
    const [frame, bad] = [door.frame(0, "a"), tamper(door.frame(0, "b"), 5)];
    for (const author of [0, 0, 6]) door.hear(author, frame);
    door.hear(2, bad, 3);
    expect(door.receipts.map((r) => [r.reason, r.author, r.forwarder, r.voter, r.txId])).toEqual([
      ["author_not_trustee", peerAt(6), peerAt(4), null, null],
      ["bad_signature", peerAt(2), peerAt(3), "node-001", "b"],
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
    const verdicts = names(burst + 5).map((id) => door.cast(0, id));
    expect(verdicts.filter((v) => v === "ACCEPT")).toHaveLength(burst);
    expect(door.refused("rate_limited")).toBe(5);
    expect(door.cast(1, "b")).toBe("ACCEPT");
    await door.clock.advance(1_000 / perSecond);
    expect(door.cast(0, "c")).toBe("ACCEPT");
    expect(door.cast(0, "d")).toBe("IGNORE");
  });

  /** Opens transactions, as many in a frame as go. @returns how many were let in */
  function openMany(by: number, count: number, prefix: string, of = CLUSTER): number {
    const ids = names(count, prefix);
    let accepted = 0;
    for (let at = 0; at < count; at += 200) {
      const some = ids.slice(at, at + 200);
      if (door.cast(by, some, 7, of) === "ACCEPT") accepted += some.length;
    }
    return accepted;
  }

  test("an author can open only so many transactions that nobody else votes on, and each other has its own share", () => {
    const max = LIMITS.authorLoneTransactionsMax;
    expect(openMany(0, max + 400, "a")).toBe(max);
    expect(door.refused("quota")).toBe(2);
    expect(openMany(1, 200, "b")).toBe(200);
    // It may still vote on what others opened, in any company.
    expect(door.cast(0, ["x", "b-5"])).toBe("ACCEPT");
    expect(door.offered.slice(max + 200).map((v) => v.vote.txId)).toEqual(["b-5"]);
  });

  test("trustees that are all at their quota still open what enough of them vote on", () => {
    for (const by of [0, 1]) openMany(by, LIMITS.authorLoneTransactionsMax, `a${by}-`);
    expect([0, 1].map((by) => door.cast(by, "x"))).toEqual(["IGNORE", "ACCEPT"]);
    expect(door.offered.filter((v) => v.vote.txId === "x")).toHaveLength(2);
  });

  test("an id counts for as long as it is lone in etcd, also one that was only found there", async () => {
    const own = vote(CLUSTER, 0, "old", 7);
    const other = vote(CLUSTER, 1, "old", 7);
    door.stored("old", own, misSigned(other, own.proof.signature));
    openMany(0, LIMITS.authorLoneTransactionsMax - 1, "a");
    const isRefused = (txId: string): boolean => door.cast(0, txId) === "IGNORE";
    await door.clock.advance(LIMITS.loneTransactionMs);
    expect(isRefused("x1")).toBe(true);
    door.cast(1, "a-7");
    expect([isRefused("x1"), isRefused("x2")]).toEqual([false, true]);
    door.stored("old");
    expect([isRefused("x2"), isRefused("x3")]).toEqual([false, true]);
    // Refused by the rules: it never came to etcd.
    door.pending.delete("a-8");
    await door.clock.advance(1_000);
    expect([isRefused("x3"), isRefused("x4")]).toEqual([false, true]);
  });

  test("liars who vote on each other's transactions free none of them: an honest voter must be among so many", () => {
    const six = testCluster({ trustees: 6, threshold: 4 });
    door.sets.set(six.set.epoch, six.set);
    openMany(0, LIMITS.authorLoneTransactionsMax, "a", six);
    for (const by of [1, 2]) {
      door.cast(by, "a-7", 7, six);
      expect(door.cast(0, "x1", 7, six)).toBe(by === 1 ? "IGNORE" : "ACCEPT");
    }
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
    expect([verifications(), door.blamed.length]).toEqual([0, 0]);
  });

  test("a vote is stale more than 30 s from now in either direction, and not before", () => {
    const limit = LIMITS.clockSkewRejectedMs;
    const at = (offMs: number, id: string) => door.cast(0, id, 7, CLUSTER, offMs);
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
    for (let i = 0; i < burst + 5; i++) door.cast(0, `s${i}`, 7, CLUSTER, offMs);
    expect([verifications(), door.held.length]).toEqual([burst, burst]);
    expect(door.refused("stale")).toBe(burst + 5);
  });

  test("a vote is verified with the keys of its own epoch", () => {
    const later = testCluster({ trustees: 5, threshold: 4, epoch: 2, seed: 9 });
    door.sets.set(later.set.epoch, later.set);
    expect(door.cast(0, "a", 7, later)).toBe("ACCEPT");
    expect(door.offered.map((v) => v.peerId)).toEqual([nodeAt(later, 0).peerId]);
  });
});

describe("who is to blame", () => {
  test("a tampered vote is the author's fault alone: not the named trustee's, not the forwarder's", () => {
    const good = door.frame(0, "a");
    // The last byte belongs to the issue time: the frame still decodes.
    expect(door.hear(2, tamper(good, good.length - 1), 3)).toBe("REJECT");
    expect([door.refused("bad_signature"), door.offered]).toEqual([1, []]);
    const guilty = { peerId: peerAt(2), grade: "PROOF" };
    expect(door.blamed).toMatchObject([{ violation: guilty, ban: guilty }]);
    // The evidence convinces somebody who has nothing but the trustee set.
    const finding = verifyEvidence(door.blamed[0]!.violation.evidence, door.sets, CLUSTER.verify);
    expect(unwrap(finding).nodeId).toBe("node-003");
  });

  test("every byte of a frame is covered: flipped anywhere it is never taken", () => {
    const good = door.frame(0, "a");
    for (let at = 0; at < good.length; at++) {
      expect(["REJECT", "IGNORE"]).toContain(door.hear(0, tamper(good, at)));
      expect(door.offered).toEqual([]);
    }
  });

  test("a forged copy does not keep the real vote out, and after that is a duplicate that blames nobody", () => {
    const good = door.frame(0, "a");
    const forged = tamper(good, 5);
    const verdicts = [door.hear(2, forged), door.hear(0, good), door.hear(2, forged)];
    expect([verdicts, door.blamed.length]).toEqual([["REJECT", "ACCEPT", "DUPLICATE"], 1]);
  });
});

test("a 64-bit cluster rejects a wide value as malformed, and blames no trustee for it", () => {
  const frame = door.frame(0, "wide", 2n ** 64n);
  expect([door.hear(0, frame), door.hear(0, tamper(frame, 1))]).toEqual(["REJECT", "REJECT"]);
  expect([door.refused("malformed"), verifications(), door.blamed]).toEqual([2, 0, []]);
});
