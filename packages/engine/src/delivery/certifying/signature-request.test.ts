import { expect, test } from "vitest";
import { SignatureRequest, TIMEOUT_MS } from "./signature-request.ts";

const requestWith = (attendance) =>
  new SignatureRequest("0x", {}, null, { state: "waiting", attendance, nowMs: 0 });

test("trustees that have caught up get one more timeout before their silence is a refusal", () => {
  const request = requestWith("quorum");
  const causes = [true, false, false].map((isLagging) => request.noteOverdue(isLagging));
  expect(causes).toEqual(["lag", "lag", "refusal"]);
});

test("too few trustees never refuse, and get extra time once when they return", () => {
  const request = requestWith("too few");
  expect([request.noteOverdue(false), request.state]).toEqual(["offline", "late"]);
  request.noteAttendance("quorum", 0);
  const { dueMs } = request;
  expect(dueMs).toBeGreaterThan(TIMEOUT_MS);
  request.noteAttendance("quorum", 1_000);
  expect(request.dueMs).toBe(dueMs);
});
