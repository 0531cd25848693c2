import { describe, expect, it } from "vitest";
import { hasIdentity, identityOf } from "./unused-marker.ts";

const CREATED_NS = 1_800_000_000_000_000_000n;
const WRITTEN_NS = CREATED_NS + 4_000_000n;
const NEXT_DAY_NS = CREATED_NS + 86_400_000_000_000n;

describe.each<[string, (bornNs: bigint, changedNs: bigint) => bigint, boolean]>([
  ["its birth time", (bornNs) => bornNs, true],
  ["no birth time", () => 0n, false],
  ["its last change as its birth time", (_, changedNs) => changedNs, false],
])("where a file has %s", (_, birthtimeOf, hasBirth) => {
  const statusOf = (bornNs: bigint, ctimeNs: bigint, ino = 7n) => ({
    ino,
    birthtimeNs: birthtimeOf(bornNs, ctimeNs),
    ctimeNs,
  });
  const identity = identityOf(statusOf(CREATED_NS, CREATED_NS));

  it(`a written marker ${hasBirth ? "is the original" : "counts as a copy"}`, () => {
    expect(hasIdentity(statusOf(CREATED_NS, WRITTEN_NS), identity)).toBe(hasBirth);
  });

  it("a copy is not the original, even if it was made at once", () => {
    expect(hasIdentity(statusOf(CREATED_NS, WRITTEN_NS, 8n), identity)).toBe(false);
  });

  it("a restored marker that gets the deleted one's inode is not the original", () => {
    expect(hasIdentity(statusOf(NEXT_DAY_NS, NEXT_DAY_NS), identity)).toBe(false);
  });

  it(`a later chown ${hasBirth ? "keeps the original" : "looks like a restore"}`, () => {
    expect(hasIdentity(statusOf(CREATED_NS, NEXT_DAY_NS), identity)).toBe(hasBirth);
  });

  it("a marker that is restored within seconds is not the original", () => {
    const restoredNs = CREATED_NS + 2_000_000_000n;
    expect(hasIdentity(statusOf(restoredNs, restoredNs), identity)).toBe(false);
  });

  it(`a marker of release 0.6.0 ${hasBirth ? "is the original" : "counts as a copy"}`, () => {
    expect(hasIdentity(statusOf(CREATED_NS, WRITTEN_NS), `7:${CREATED_NS}`)).toBe(hasBirth);
  });
});
