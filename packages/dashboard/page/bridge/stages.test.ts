import { expect, it } from "vitest";
import { describeSearch, stageOf, standingOf } from "./stages.ts";

const tracked = { isLate: false, silentSince: null, failingSince: null };

it("calls a bridge working only while its figures are current and votes are decided", () => {
  const labelOf = (more: object, problems: object[] = []) =>
    standingOf({ isPaused: false, tracked: { ...tracked, ...more } } as never, problems as never)
      .label;
  expect(labelOf({})).toBe("Working");
  expect(labelOf({ failingSince: "then" })).toBe("Unknown");
  expect(labelOf({ silentSince: "then" })).toBe("Unknown");
  expect(labelOf({}, [{ alert: "QuorumLost", severity: "critical" }])).toBe("No quorum");
});

it("names missing guardians only while a hold lacks approvals", () => {
  const row = { guard: { watches: [{ nodeId: "ben", report: { guardian: "0xb" } }] } };
  const noteOf = (given: number) => {
    const approvals = { given, required: 2, missing: ["0xb"] };
    return stageOf({ stage: "held", heldUntil: null, approvals } as never, row as never).note;
  };
  expect(noteOf(1)).toBe("needs approval from ben");
  expect(noteOf(2)).toMatch(/^until/);
});

it("puts only a hash into the command that it suggests", () => {
  const hash = "ab".repeat(32);
  expect(describeSearch(`${hash}:2`, ["euros"])).toMatch(RegExp(`of euros.* deposit 0x${hash}$`));
  expect(describeSearch(`${hash}; rm x`, ["euros"])).not.toContain("quorate");
});
