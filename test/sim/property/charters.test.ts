import {
  batchIdOf,
  type Bytes32,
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
  renewCharter,
  type Signature,
  signingDigest,
  unwrap,
} from "@quorate/core";
import {
  dnsLabels,
  nodeAt,
  type TestCluster,
  testCluster,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { clusterOf, NODES_MAX, POLICIES } from "./scenario.ts";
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

/** What is signed under a charter, and whether the product then takes the signatures. */
type Deed = (of: TestCluster) => [digest: Bytes32, takes: (all: readonly Signature[]) => boolean];

const certifying: Deed = ({ set, recover }) => {
  const items = [{ txId: txIdOf("tx"), value: valueOf(1) }];
  const batch = { kind: "results", charter: set.fingerprint, items } as const;
  const id = batchIdOf(batch, set.clusterId);
  return [id, (signatures) => checkCertificate({ batch, signatures }, set, DOMAIN, recover).ok];
};

const renewing: Deed = ({ set, recover }) => {
  const charter = unwrap(renewCharter(set, { validUntilSeconds: 7 }));
  const id = charter.fingerprint;
  return [id, (signatures) => checkSuccessor(set, { charter, signatures }, DOMAIN, recover).ok];
};

it.each([
  ["are a certificate only with t different ones", certifying, false],
  ["put a charter in force only with t different ones, and of more than half", renewing, true],
])("signatures of trustees %s", async (_, deed, needsMajority) => {
  let good = 0;
  await forAll(2_000, signings, ({ order, by, ...terms }) => {
    const cluster = clusterOf(terms);
    const signers = (order.endsWith("once") ? [...new Set(by)] : by).map((index) =>
      index < NODES_MAX ? nodeAt(cluster, index) : nodeAt(STRANGERS, index - NODES_MAX),
    );
    if (order !== "any")
      signers.sort((a, b) => (a.trustee.evmAddress < b.trustee.evmAddress ? -1 : 1));
    const [id, takes] = deed(cluster);
    if (!takes(signers.map(({ certifier }) => certifier.sign(signingDigest(id, DOMAIN))))) return;
    const distinct = new Set(by.filter((index) => index < NODES_MAX)).size;
    expect(distinct).toBeGreaterThanOrEqual(terms.threshold);
    if (needsMajority) expect(2 * distinct).toBeGreaterThan(terms.trustees);
    good++;
  });
  expect(good).toBeGreaterThan(needsMajority ? 50 : 20);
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
    const { set } = clusterOf({ trustees, threshold });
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

  it("reads back to the same charter", async () => {
    await forAll(100, charters, (charter) => {
      expect(unwrap(parseCharterFile(textOf(charter), "it")).charter).toEqual(charter);
    });
  });

  it("is another charter's, or none, with any byte changed", async () => {
    let others = 0;
    await forAll(
      5_000,
      charters,
      fc.nat(),
      fc.integer({ min: 32, max: 126 }),
      (charter, at, byte) => {
        const text = textOf(charter);
        const place = at % text.length;
        const changed = `${text.slice(0, place)}${String.fromCharCode(byte)}${text.slice(place + 1)}`;
        const read = parseCharterFile(changed, "it");
        if (changed === text || !read.ok) return;
        expect(read.value.charter.fingerprint, changed).not.toBe(charter.fingerprint);
        others++;
      },
    );
    expect(others).toBeGreaterThan(50);
  });
});
