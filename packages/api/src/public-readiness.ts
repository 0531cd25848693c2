import type { Check } from "./fields.ts";
import type { Problem } from "./problems.ts";

/**
 * The checks that describe only servers, trustees and this machine. Any other check may name an id
 * or a value when it fails, as PostgreSQL's refusals do, or repeat an operator's note.
 */
const PUBLIC_CHECKS: ReadonlySet<string> = new Set([
  "account",
  "chain endpoint",
  "charter",
  "disk",
  "etcd",
  "etcd members",
  "etcd quota",
  "EVM signer",
  "load",
  "log",
  "membership",
  "peers",
  "signer",
  "standing",
  "started",
  "tokens",
]);

/** The alerts that describe only servers and trustees, for problems that come from no check. */
const PUBLIC_ALERTS: ReadonlySet<Problem["alert"]> = new Set([
  "ClockSkew",
  "ProcessUnhealthy",
  "QuorumAtRisk",
  "QuorumLost",
  "TrusteeAbsent",
  "TrusteeBanned",
]);

const HIDDEN = "the details need a token (quorate status shows them)";

/** A check as `/ready` shows it to a caller without a token. */
export function publicCheck(check: Check): Check {
  return check.ok || PUBLIC_CHECKS.has(check.name) ? check : { ...check, detail: HIDDEN };
}

/** A problem as `/ready` shows it to a caller without a token. Its details follow a colon. */
export function publicProblem(problem: Problem): Problem {
  const [, heard = "", subject] = /^(the submitter says: )?(.*?): /.exec(problem.cause) ?? [];
  if (subject === undefined) return problem;
  // A failing check's problem begins with "OWNER, CHECK", or with "CHECK" if a submitter told it.
  const check = heard === "" ? /^(?:this process|\S+), (.+)$/.exec(subject)?.[1] : subject;
  const isPublic =
    check === undefined ? PUBLIC_ALERTS.has(problem.alert) : PUBLIC_CHECKS.has(check);
  return isPublic ? problem : { ...problem, cause: `${heard}${subject}: ${HIDDEN}` };
}
