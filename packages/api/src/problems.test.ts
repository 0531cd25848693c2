import { expect, test } from "vitest";
import { DIAGNOSED_REMEDIES } from "./diagnoses.ts";
import {
  oneLine,
  problemOf,
  problemsHeard,
  problemsOfChecks,
  REMEDIES,
  withProblemsHeard,
} from "./problems.ts";

const failing = (name, diagnosis?) =>
  problemsOfChecks("submitter", [{ name, ok: false, detail: "it fails", diagnosis }]);

test("the diagnosis selects the remedy, and the check the alert", () => {
  expect(failing("postgres", "postgres-read-only")).toMatchObject([
    { alert: "PostgreSQLDown", remedy: DIAGNOSED_REMEDIES["postgres-read-only"] },
  ]);
  expect(failing("sending", "postgres-sequences")).toMatchObject([
    { alert: "SubmissionsStuck", remedy: expect.stringContaining("raise-sequences.sql") },
  ]);
  expect(failing("postgres", "postgres-down")[0].remedy).toBe(REMEDIES.PostgreSQLDown);
});

test.each(["sending", "signer", "jobs", "started", "charter"])(
  "a process that reports its check %s is not told to start",
  (name) => expect(failing(name)[0].remedy).not.toMatch(/^Start/),
);

test("a node shows its own text for the submitter's diagnosis", () => {
  const [told] = failing("postgres", "postgres-login");
  expect(problemsHeard([{ ...told, remedy: "rm -r /" }])).toMatchObject([
    { diagnosis: "postgres-login", remedy: DIAGNOSED_REMEDIES["postgres-login"] },
  ]);
});

test.each([undefined, "of-a-later-release", "constructor"])(
  "the diagnosis %s leaves the alert's remedy",
  (diagnosis) => {
    const [told] = failing("postgres");
    expect(problemsHeard([{ ...told, diagnosis }])).toEqual([
      problemOf("critical", "PostgreSQLDown", "the submitter says: postgres: it fails"),
    ]);
  },
);

test("waiting results point to the submitter's own problem, unless it does not answer", () => {
  const waiting = problemOf("critical", "SubmissionsStuck", "no submitter takes the results");
  const heard = problemsHeard(failing("postgres", "postgres-read-only"));
  expect(withProblemsHeard([waiting], heard).map(({ diagnosis }) => diagnosis)).toEqual([
    "postgres-read-only",
    "submitter-blocked",
  ]);
  const silent = problemOf("critical", "ProcessUnhealthy", "the submitter does not answer");
  expect(withProblemsHeard([waiting], [silent])).toEqual([silent, waiting]);
});

test("a long line ends in an ellipsis, and never in part of an address", () => {
  const address = `0x${"7f".repeat(20)}`;
  for (let before = 540; before < 610; before++) {
    const line = oneLine(`${"-".repeat(before)}${address} needs funds, ${"and more ".repeat(9)}`);
    expect(line.length).toBeLessThanOrEqual(600);
    expect(line).toMatch(/…$/);
    expect(line.match(/0\w*/)?.[0] ?? address).toBe(address);
  }
});
