import {
  type AlertName,
  type NodeStatus,
  type Problem,
  problemOf,
  type QuestionSummary,
} from "@quorate/api";
import { diagnosed, type RemedyCode } from "@quorate/api/internal";

type Some = QuestionSummary["overdue"];
type Dissenter = NonNullable<QuestionSummary["dissenters"]>[number];

type Kind = readonly [
  key: Exclude<keyof QuestionSummary, "waiting" | "oldestWaitingMs" | "dissenters">,
  severity: Problem["severity"],
  alert: AlertName,
  what: string,
  diagnosis?: RemedyCode,
];

/** The Prometheus rules have the same severities. */
const KINDS: readonly Kind[] = [
  ["recordedTwice", "critical", "QuestionRecordedTwice", "questions have two records"],
  ["overruled", "critical", "QuestionOverruled", "results differ from this trustee's values"],
  ["held", "warning", "QuestionDisputed", "questions are held, because the values differ"],
  [
    "split",
    "warning",
    "QuestionDisputed",
    "questions have differing values, which hold nothing at this node",
    "question-split",
  ],
  [
    "exhausted",
    "warning",
    "QuestionDisputed",
    "questions have used up their attempts",
    "question-exhausted",
  ],
  ["overdue", "warning", "QuestionWaiting", "questions have waited long for their results"],
  ["expired", "warning", "QuestionExpired", "questions have expired without a result"],
];

/** The problems of this trustee's questions. They name questions and trustees, and no value. */
export function problemsOfQuestions({
  nodeId,
  questions,
}: Pick<NodeStatus, "nodeId" | "questions">): Problem[] {
  if (!questions) return [];
  const ofKinds = KINDS.flatMap(([key, severity, alert, what, diagnosis]) => {
    const some = questions[key];
    if (some === undefined || some.count === 0) return [];
    return diagnosed({ ...problemOf(severity, alert, `${what}: ${listOf(some)}`), key }, diagnosis);
  });
  return [...ofKinds, ...(questions.dissenters ?? []).map((one) => ofDissenter(one, nodeId))];
}

export function isOutlier(nodeId: string, { questions }: Pick<NodeStatus, "questions">): boolean {
  return questions?.dissenters?.some((one) => one.nodeId === nodeId && one.outlier) ?? false;
}

/** A trustee has one problem, on however many questions it differs. */
function ofDissenter({ nodeId, outlier, results }: Dissenter, self: string): Problem {
  const findings = [
    outlier &&
      `differed from the majority on ${outlier.name}, so its dissent holds no new question`,
    results.count > 0 && `has values that differ from the results of ${listOf(results)}`,
  ];
  const cause = `${nodeId} ${findings.filter(Boolean).join(". It ")}`;
  const problem = problemOf("warning", "TrusteeDisagrees", cause, outlier?.since);
  return nodeId === self ? problem : { ...problem, subject: nodeId };
}

function listOf({ count, names }: Some): string {
  const more = count > names.length ? ` and ${count - names.length} more` : "";
  return `${names.join(", ")}${more}`;
}
