import {
  type Batch,
  batchIdOf,
  type Charter,
  charterToJson,
  checkCertificate,
  checkSuccessor,
  LIMITS,
  makeCharter,
  parseBytes32,
  parseCharterFile,
  parseClusterId,
  parseEpoch,
  quorumOf,
  renewCharter,
  signingDigest,
  unwrap,
} from "@quorate/core";
import { dnsLabels, nodeAt, testCluster, txIdOf, valueOf } from "@quorate/testkit";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Scenario } from "./scenario.ts";
import { clusterOf, NODES_MAX, POLICIES } from "./vote-pool.ts";
import { forAll } from "./budget.ts";

const DOMAIN = {
  chainId: 31_337,
  contract: nodeAt(testCluster({ trustees: 1, threshold: 1, seed: 8 }), 0).trustee.evmAddress,
};
const STRANGERS = testCluster({ trustees: 3, threshold: 1, seed: 9 });

/** Who signs, in which order: members by index, strangers from `NODES_MAX` on. */
const signings = fc.integer({ min: 1, max: NODES_MAX }).chain((trustees) =>
  fc.record({
    trustees: fc.constant(trustees),
    threshold: fc.integer({ min: 1, max: trustees }),
    // Not always in disorder: else most would be refused for that alone.
    order: fc.constantFrom("any", "sorted", "sorted, each once"),
    by: fc.array(
      fc.oneof(
        { weight: 9, arbitrary: fc.nat(trustees - 1) },
        { weight: 1, arbitrary: fc.integer({ min: NODES_MAX, max: NODES_MAX + 2 }) },
      ),
      { maxLength: NODES_MAX + 2 },
    ),
  }),
);

describe("signatures of trustees", () => {
  const signed = (
    { trustees, threshold, order, by }: typeof signings extends fc.Arbitrary<infer T> ? T : never,
    digestOf: (charter: Charter) => Uint8Array,
  ) => {
    const cluster = clusterOf(trustees, threshold);
    const signers = (order.endsWith("once") ? [...new Set(by)] : by).map((index) =>
      index < NODES_MAX ? nodeAt(cluster, index) : nodeAt(STRANGERS, index - NODES_MAX),
    );
    if (order !== "any")
      signers.sort((a, b) => (a.trustee.evmAddress < b.trustee.evmAddress ? -1 : 1));
    const digest = digestOf(cluster.set);
    return {
      cluster,
      distinct: new Set(by.filter((index) => index < NODES_MAX)).size,
      signatures: signers.map(({ certifier }) => certifier.sign(digest)),
    };
  };

  it("are a certificate only with t different ones", () => {
    let good = 0;
    forAll(2_000, signings, (signing) => {
      const batchOf = ({ fingerprint }: Charter): Batch => ({
        kind: "results",
        charter: fingerprint,
        items: [{ txId: txIdOf("tx"), value: valueOf(1) }],
      });
      const { cluster, distinct, signatures } = signed(signing, (charter) =>
        signingDigest(batchIdOf(batchOf(charter), charter.clusterId), DOMAIN),
      );
      const { set, recover } = cluster;
      const certificate = { batch: batchOf(set), signatures };
      if (!checkCertificate(certificate, set, DOMAIN, recover).ok) return;
      expect(distinct).toBeGreaterThanOrEqual(signing.threshold);
      good++;
    });
    expect(good).toBeGreaterThan(20);
  });

  it("put a charter in force only with t different ones, and of more than half", () => {
    let good = 0;
    forAll(2_000, signings, (signing) => {
      const nextOf = (charter: Charter): Charter =>
        unwrap(renewCharter(charter, { validUntilSeconds: 7 }));
      const { cluster, distinct, signatures } = signed(signing, (charter) =>
        signingDigest(nextOf(charter).fingerprint, DOMAIN),
      );
      const { set, recover } = cluster;
      const next = { charter: nextOf(set), signatures };
      if (!checkSuccessor(set, next, DOMAIN, recover).ok) return;
      expect(distinct).toBeGreaterThanOrEqual(quorumOf(set));
      expect(2 * distinct).toBeGreaterThan(signing.trustees);
      good++;
    });
    expect(good).toBeGreaterThan(50);
  });
});

const charters: fc.Arbitrary<Charter> = fc
  .integer({ min: 1, max: 7 })
  .chain((trustees) =>
    fc.record({
      trustees: fc.constant(trustees),
      threshold: fc.integer({ min: 1, max: trustees }),
      clusterId: dnsLabels.map((label) => unwrap(parseClusterId(label))),
      chainId: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
      epoch: fc.integer({ min: 1, max: LIMITS.chartersMax }),
      previous: fc.uint8Array({ minLength: 32, maxLength: 32 }),
      validUntilSeconds: fc.nat(),
      settleMs: fc.nat(600_000),
      policy: fc.constantFrom(...POLICIES),
    }),
  )
  .map(({ trustees, threshold, epoch, previous, settleMs, policy, ...terms }) => {
    const { set } = clusterOf(trustees, threshold);
    return unwrap(
      makeCharter({
        ...set,
        ...terms,
        epoch: unwrap(parseEpoch(epoch)),
        previous: unwrap(parseBytes32(`0x${Buffer.from(previous).toString("hex")}`)),
        rules: { ...set.rules, settleMs, policy },
      }),
    );
  });

describe("a charter's JSON", () => {
  const textOf = (charter: Charter): string =>
    JSON.stringify(charterToJson({ charter, signatures: [] }));

  it("reads back to the same charter", () => {
    forAll(100, charters, (charter) => {
      expect(unwrap(parseCharterFile(textOf(charter), "it")).charter).toEqual(charter);
    });
  });

  it("is another charter's, or none, with any byte changed", () => {
    let others = 0;
    forAll(5_000, charters, fc.nat(), fc.integer({ min: 32, max: 126 }), (charter, at, byte) => {
      const text = textOf(charter);
      const place = at % text.length;
      const changed = `${text.slice(0, place)}${String.fromCharCode(byte)}${text.slice(place + 1)}`;
      const read = parseCharterFile(changed, "it");
      if (changed === text || !read.ok) return;
      expect(read.value.charter.fingerprint, changed).not.toBe(charter.fingerprint);
      others++;
    });
    expect(others).toBeGreaterThan(50);
  });
});

it("what a stored record says of rules and times changes no decision", () => {
  const worlds = fc.record({
    policy: fc.constantFrom(...POLICIES),
    before: fc.array(fc.tuple(fc.nat(4), fc.constantFrom(1, 1, 2)), { minLength: 1, maxLength: 5 }),
    late: fc.array(fc.tuple(fc.nat(4), fc.constantFrom(1, 1, 2)), { maxLength: 5 }),
    forged: fc.record({
      policy: fc.constantFrom(...POLICIES),
      settleMs: fc.nat(),
      deadlineMs: fc.nat(),
      openedAtMs: fc.nat(),
      deadlineAtMs: fc.nat(),
    }),
    deadlinePassed: fc.boolean(),
  });
  forAll(300, worlds, ({ policy, before, late, forged, deadlinePassed }) => {
    const s = new Scenario({ trustees: 5, threshold: 3, policy });
    s.cast(...before);
    const { record } = s.snapshot();
    if (record === null) return;
    const decided = (stored: typeof record) => {
      const input = { votes: late.map((cast) => s.vote(cast)), nowMs: 1, deadlinePassed };
      const { writes, outcomes } = s.decide(input, { ...s.snapshot(), record: stored });
      return {
        outcomes,
        status: writes?.status,
        decision: writes?.decision,
        value: (writes?.record ?? stored).value,
        convicted: writes?.violations.map(({ nodeId, type }) => [nodeId, type]),
        banned: writes?.bans.map(({ nodeId, reason }) => [nodeId, reason]),
      };
    };
    expect(decided({ ...record, ...forged })).toEqual(decided(record));
  });
});
