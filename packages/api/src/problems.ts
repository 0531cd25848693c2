import { z } from "zod";
import { type Check, type Json, text, time } from "./fields.ts";

const problem = z.object({
  alert: text.describe("The alert that follows if it lasts. Its runbook has the same name."),
  severity: z.enum(["critical", "warning"]),
  cause: text.describe("What does not work, and where."),
  remedy: text,
  since: time.nullable().describe("Null where the beginning is not known."),
});
export type Problem = Json<typeof problem>;

export const problemList = z.object({
  problems: z.array(problem).describe("Critical ones first. Empty when all is well."),
});

type Advice = readonly [alert: string, remedy: string];

const ASK_THE_DOCTOR = "On its machine, run: quorate doctor --config FILE";
const STUCK: Advice = ["SubmissionsStuck", ASK_THE_DOCTOR];
const UNHEALTHY: Advice = ["ProcessUnhealthy", ASK_THE_DOCTOR];
export const BANNED: Advice = [
  "TrusteeBanned",
  "Verify the evidence (quorate bans). Then replace the key, remove it, or lift the ban.",
];
export const QUARANTINED: Advice = [
  "SubmissionsQuarantined",
  "See why: quorate submissions list --state QUARANTINED",
];
const ADVICE = new Map<string, Advice>([
  ["etcd", ["EtcdClusterUnhealthy", "Start or reconnect a majority of etcd's members."]],
  ["peers", ["NetworkPartitionSuspected", "Start the other nodes, or open their gossip ports."]],
  ["standing", BANNED],
  ["load", ["NodeOverloaded", "Send fewer votes, or give the nodes more CPU."]],
  ["disk", ["DiskNearlyFull", "Free some space. Never delete a journal."]],
  ["postgres", ["PostgreSQLDown", "Start PostgreSQL. Decided results wait in etcd."]],
  ["chain endpoint", ["ChainEndpointDown", "Decided results wait until an endpoint answers."]],
  ["account", ["SubmitterLowBalance", "Fund the account. Decided results wait."]],
  ["sending", STUCK],
  ["signer", STUCK],
]);

/** The failing checks of `/ready` as problems, in the same words. @param owner the process that has made them */
export function problemsOfChecks(owner: string, checks: readonly Check[]): Problem[] {
  return checks.flatMap(({ name, ok, detail, advisory }) => {
    const [alert, remedy] = ADVICE.get(name) ?? UNHEALTHY;
    const cause = `${owner}, ${name}: ${detail}`;
    return ok ? [] : problemOf(advisory ? "warning" : "critical", [alert, remedy], cause);
  });
}

/** Another process's words, made safe to show among one's own. */
export const oneLine = (words: string): string => words.replace(/[\p{C}\s]+/gu, " ").slice(0, 300);

/** What a submitter has told a node. It may lie, so it gets a few marked lines, and gives no advice. */
export function problemsHeard(told: readonly Problem[]): Problem[] {
  return told.slice(0, 10).map(({ alert, severity, cause, since }) => {
    const known = [UNHEALTHY, QUARANTINED, ...ADVICE.values()].filter((one) => one !== BANNED);
    const advice = known.find(([name]) => name === alert) ?? STUCK;
    const line = oneLine(cause.replace(/^submitter, /, ""));
    const when = /^[\dT:.-]{23}Z$/.exec(since ?? "")?.[0];
    return problemOf(severity, advice, `the submitter says: ${line}`, when);
  });
}

/** @param since in ISO 8601 */
export function problemOf(
  severity: Problem["severity"],
  [alert, remedy]: Advice,
  cause: string,
  since: string | null = null,
): Problem {
  return { alert, severity, cause, remedy, since };
}
