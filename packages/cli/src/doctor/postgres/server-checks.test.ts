import { expect, test } from "vitest";
import { checkPostgresServer } from "./server-checks.ts";

const WELL = { waitingCommits: null, absentReplica: null, locks: null, connectionLimit: null };
const limit = (used: number) => ({ connectionLimit: { subject: "role app", maximum: 5, used } });

test.each([
  ["a healthy server", {}, []],
  ["room under a limit", limit(2), []],
  ["no room under a limit", limit(3), ["warn postgres connections"]],
  ["an absent replica", { absentReplica: "b" }, ["warn postgres commits"]],
  ["a held lock", { locks: "pid 7" }, ["warn postgres locks"]],
  [
    "waiting commits, whose locks must not be ended",
    { waitingCommits: "commits wait", absentReplica: "b", locks: "pid 7" },
    ["fail postgres commits"],
  ],
])("%s", (_what, findings, expected) => {
  const checks = checkPostgresServer({ ...WELL, ...findings }, []);
  expect(checks.map(({ level, name }) => `${level} ${name}`)).toEqual(expected);
});
