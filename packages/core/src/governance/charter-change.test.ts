import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Charter, peerIdOf, publicKeyOf } from "../charter/charter.ts";
import {
  addTrustee,
  changeRules,
  changeThreshold,
  type CharterChange,
  removeTrustee,
} from "./charter-change.ts";
import { parsePeerId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { unwrap } from "../result.ts";
import { DEFAULT_RULES } from "../charter/rules.ts";
import { charterOf, forAll, trustee } from "../testing/fixtures.ts";

const TERMS = { validUntilSeconds: 1_800_000_000 };
const withThreshold = (threshold: number) => ({ ...TERMS, threshold });
const problemsOf = (change: CharterChange) => (change.ok ? [] : change.error);
const names = (set: Charter): readonly string[] => set.trustees.map((t) => t.nodeId);

const FOUR = charterOf(4, 3);
const { nodeId: SECOND } = trustee(2);

it.each([
  ["one more", addTrustee(charterOf(4, 3, FOUR), trustee(5), TERMS), 3, 3, "12345"],
  ["one more and a threshold", addTrustee(FOUR, trustee(5), withThreshold(4)), 2, 4, "12345"],
  ["one less", removeTrustee(FOUR, SECOND, TERMS), 2, 3, "134"],
  [
    "one less and a threshold",
    removeTrustee(charterOf(5, 5), SECOND, withThreshold(4)),
    2,
    4,
    "1345",
  ],
  ["another threshold", changeThreshold(FOUR, withThreshold(4)), 2, 4, "1234"],
  ["other rules", changeRules(FOUR, { settleMs: 7 }, TERMS), 2, 3, "1234"],
])("the next charter with %s keeps all else", (what, change, epoch, threshold, numbers) => {
  const rules = what === "other rules" ? { ...DEFAULT_RULES, settleMs: 7 } : DEFAULT_RULES;
  expect(unwrap(change)).toMatchObject({ epoch, threshold, rules });
  expect(names(unwrap(change))).toEqual(numbers.split("").map((number) => `t-${number}`));
});

it("a refused change says all problems at once, and what would do", () => {
  expect(problemsOf(addTrustee(FOUR, trustee(2, 3), withThreshold(9)))).toEqual([
    `t-2 is a trustee of epoch 1 already, with another key (${trustee(2).peerId}): replace it, or take another name`,
    `peer id ${trustee(3).peerId} is that of trustee t-3 already`,
    "threshold 9 is more than the 5 trustees, so nothing could ever be decided; a safe threshold for 5 is 4",
  ]);
  expect(problemsOf(addTrustee(FOUR, trustee(2), TERMS))).toEqual([
    "t-2 is a trustee of epoch 1 already, with this key",
  ]);
  const forged = { ...trustee(5), peerId: trustee(6).peerId };
  expect(problemsOf(addTrustee(FOUR, forged, TERMS))).toEqual([
    "trustee t-5: peer id does not belong to its public key",
  ]);
  expect(problemsOf(removeTrustee(charterOf(5, 5), SECOND, TERMS))).toEqual([
    "threshold 5 is more than the 4 trustees, so nothing could ever be decided; a safe threshold for 4 is 3",
  ]);
  expect(problemsOf(removeTrustee(charterOf(2, 2), trustee(9).nodeId, withThreshold(0)))).toEqual([
    "t-9 is not a trustee of epoch 1 (these are: t-1, t-2)",
    expect.stringMatching(/0/),
  ]);
});

it.each([
  [
    "too many",
    addTrustee(charterOf(LIMITS.trusteesMax, 67), trustee(LIMITS.trusteesMax + 1), TERMS),
  ],
  ["no trustee", removeTrustee(charterOf(1, 1), trustee(1).nodeId, TERMS)],
  ["the same threshold", changeThreshold(FOUR, withThreshold(3))],
  ["a threshold out of reach", changeThreshold(FOUR, withThreshold(5))],
  ["the same rules", changeRules(FOUR, { settleMs: DEFAULT_RULES.settleMs }, TERMS)],
  ["impossible rules", changeRules(FOUR, { settleMs: -1 }, TERMS)],
])("a change to %s is refused", (_, change) => expect(change.ok).toBe(false));

describe("any change", () => {
  const sets = fc
    .integer({ min: 1, max: 12 })
    .chain((n) => fc.integer({ min: 1, max: n }).map((t) => charterOf(n, t)));

  it("leaves the set it was made from as it was, and counts the epoch up by one", async () => {
    const [whos, thresholds] = [fc.integer({ min: 1, max: 13 }), fc.integer({ min: -1, max: 15 })];
    await forAll(100, sets, whos, thresholds, (set, who, t) => {
      const before = names(set).join();
      const epochBefore = set.epoch;
      const changes = [
        addTrustee(set, trustee(who), withThreshold(t)),
        removeTrustee(set, trustee(who).nodeId, withThreshold(t)),
        changeThreshold(set, withThreshold(t)),
      ];
      for (const change of changes) {
        if (!change.ok) {
          expect(change.error.length).toBeGreaterThan(0);
          continue;
        }
        const next = change.value;
        expect([next.epoch, next.previous]).toEqual([set.epoch + 1, set.fingerprint]);
        expect(next.validUntilSeconds).toBe(TERMS.validUntilSeconds);
        expect(next.threshold).toBe(t);
        expect(t >= 1 && t <= next.trustees.length).toBe(true);
        expect(next.byNodeId.size).toBe(next.trustees.length);
        expect(next.byPeerId.size).toBe(next.trustees.length);
      }
      expect([set.epoch, names(set).join()]).toEqual([epochBefore, before]);
    });
  });

  it("is undone by its opposite", async () => {
    await forAll(100, sets, (set) => {
      const added = unwrap(addTrustee(set, trustee(99), TERMS));
      const back = unwrap(removeTrustee(added, trustee(99).nodeId, TERMS));
      expect([back.epoch, back.threshold]).toEqual([set.epoch + 2, set.threshold]);
      expect(back.trustees).toEqual(set.trustees);
    });
  });
});

describe("the key inside a peer id", () => {
  it("is the one that the peer id was made of", async () => {
    await forAll(100, fc.uint8Array({ minLength: 32, maxLength: 32 }), (key) => {
      expect(publicKeyOf(peerIdOf(key))).toEqual(key);
    });
  });

  it.each(["z", "1"])("is not read out of a text that only looks like a peer id (%s)", (digit) => {
    // The text's first characters leave room for other lengths than 32 in the bytes behind them.
    expect(publicKeyOf(unwrap(parsePeerId(`12D3KooW${digit.repeat(44)}`)))).toBeNull();
  });
});
