import { expect, it } from "vitest";
import {
  balanceInWords,
  checkInWords,
  leadingValueOf,
  outcomeOf,
  splitAtValues,
  violationsOf,
  votesInWords,
} from "./meaning.ts";

it("tells a late vote from a missing one", () => {
  const violations = ["a", "b", "c"].map(
    (nodeId) => ({ nodeId, type: "SILENT_FAILURE", grade: "OPINION" }) as const,
  );
  const phrases = violationsOf({
    txId: "t",
    status: "CONFIRMED",
    violations,
    votes: [{ nodeId: "b", value: "1", issuedAt: "" }],
  });
  expect(phrases.map(({ text }) => text)).toEqual(["no vote from a, c", "late vote from b"]);
});

it("keeps the cause of a degraded ledger", () => {
  expect(checkInWords({ name: "ledger", ok: false, detail: "DEGRADED: disk full" })).toMatch(
    /^voting continues.*: disk full$/,
  );
});

it("calls a deposit's record neither confirmed nor good, and says who refutes it", () => {
  const key = `0x${"5e".repeat(32)}`;
  const logHash = `0x00${"ab".repeat(31)}`;
  const record = { txId: `${key}:1`, status: "CONFIRMED", value: `${BigInt(logHash)}` } as const;
  const watches = [
    { nodeId: "b", report: { refuted: { first: [{ logHash }] } } },
    { report: null },
  ];
  expect(outcomeOf({ ...record, txId: "tx-1" }, [])).toMatchObject({ label: "confirmed" });
  expect(outcomeOf(record, null), "without a bridge").toMatchObject({ label: "confirmed" });
  expect(outcomeOf(record, [])).toMatchObject({ label: "recorded", tone: "busy" });
  const displaced = outcomeOf({ ...record, value: `${2n ** 200n}` }, [{ watches }] as never);
  expect(displaced.label).toBe("recorded");
  expect(outcomeOf(record, [{ watches }] as never)).toEqual({
    label: "refuted",
    tone: "bad",
    reason: "according to b",
  });
});

it("shows a split vote as split", () => {
  const shown = ["777", "87787", "1234"].map((values) => {
    const votes = values.split("").map((value) => ({ nodeId: "", value, issuedAt: "" }));
    return votesInWords({ txId: "t", status: "COLLECTING", votes }, 5);
  });
  expect(shown).toEqual(["3/5", "split 3:2", "split 4 ways"]);
});

it("knows the leading value of an id without a result", () => {
  const leading = ["8777", "7788", ""].map((values) => {
    const votes = values.split("").map((value) => ({ nodeId: "", value, issuedAt: "" }));
    return leadingValueOf({ txId: "t", status: "COLLECTING", votes });
  });
  expect(leading).toEqual(["7", null, null]);
});

it("finds the values in a finding, and no other number", () => {
  const parts = ["a signed two votes for 17 in epoch 1: ", "5", " and ", "2", "."];
  expect(splitAtValues(parts.join(""))).toEqual(parts);
});

it("does not round a small balance to zero", () => {
  const shown = ["0", "12346000000000", "10000499000000000000000", null].map(balanceInWords);
  expect(shown).toEqual(["0 ether", "0.00001235 ether", "10,000 ether", "unknown"]);
});

it("does not show a lost result as an ordinary pending one", () => {
  const tx = { txId: "tx-1", status: "SUBMITTED", lost: "missing" } as const;
  expect(outcomeOf(tx)).toMatchObject({ label: "lost", tone: "bad" });
  expect(outcomeOf({ ...tx, lost: "checking" }).label).toBe("may be lost");
  // An update that is merged into an older state does not remove the field.
  expect(outcomeOf({ ...tx, status: "CONFIRMED" }).label).toBe("confirmed");
});
