// Ranks problems by their effect on results. The page bundles this file, so it imports no schema.

import type { AlertName, RemedyCode } from "../remedies.ts";

interface Ranked {
  readonly alert: string;
  readonly severity: "critical" | "warning";
  readonly subject?: string | undefined;
  readonly diagnosis?: string | undefined;
}

/** Alerts that come first among those of their severity. A cause comes before its consequences. */
const FOREMOST: readonly string[] = [
  "PaymentRefuted",
  "UnexplainedRecord",
  "OutcomeForged",
  "QuestionRecordedTwice",
  "FinalityLost",
  "DangerousGuardChange",
  "GuardPaused",
  "EtcdClusterUnhealthy",
  "QuorumLost",
  "StoreTampered",
  "LogDiverged",
  "JournalStale",
  "WatchBlind",
  "TokenFileUnusable",
  "NodeBehind",
  "PostgreSQLDown",
  "ChainEndpointDown",
  "SubmitterLowBalance",
  "DepositsOverdue",
  "DepositsUnpaid",
  "PaymentsReverting",
  "ApprovalsMissing",
  "QuestionDisputed",
  "TrusteeDisagrees",
  "ProcessUnhealthy",
  "TrusteeAbsent",
  "QuestionWaiting",
  "PreVotesFaulty",
  "NodeOverloaded",
  "DepositsUntracked",
  "GuardLowBalance",
] satisfies AlertName[];

/** Alerts about something that is over. They hold up no result. */
const PAST: readonly string[] = [
  "QuestionExpired",
  "QuestionOverruled",
  "TransactionAborted",
  "TransactionTimedOut",
] satisfies AlertName[];

/** A displaced deposit shares the alert DepositsOverdue, but is a sign of theft. */
export const isDisplacement = ({ diagnosis }: Ranked): boolean =>
  diagnosis === ("deposit-displaced" satisfies RemedyCode);

/** Another trustee's ban stays listed until its key is replaced. This node's own has no subject. */
const isPast = ({ alert, subject }: Ranked): boolean =>
  PAST.includes(alert) || (alert === "TrusteeBanned" && subject !== undefined);

function placeOf(problem: Ranked): number {
  if (isDisplacement(problem)) return -1;
  if (FOREMOST.includes(problem.alert)) return FOREMOST.indexOf(problem.alert);
  if (isPast(problem)) return FOREMOST.length + 2;
  // Stuck results are usually the consequence of another problem.
  return FOREMOST.length + Number(problem.alert === "SubmissionsStuck");
}

const isWarning = ({ severity }: Ranked): boolean => severity === "warning";

/** Sorts critical problems before warnings, and those of one severity by their effect. */
export const worstFirst = <Problem extends Ranked>(problems: readonly Problem[]): Problem[] =>
  problems.toSorted(
    (a, b) => Number(isWarning(a)) - Number(isWarning(b)) || placeOf(a) - placeOf(b),
  );

/**
 * The problem that a verdict names. It is the worst one, except that a past event gives way to a
 * warning about something that holds up results now.
 */
export function foremostOf<Problem extends Ranked>(
  problems: readonly Problem[],
): Problem | undefined {
  const sorted = worstFirst(problems);
  const [worst] = sorted;
  if (worst === undefined || !isPast(worst)) return worst;
  return sorted.find(({ alert }) => FOREMOST.includes(alert)) ?? worst;
}
