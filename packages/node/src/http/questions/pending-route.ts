import { NODE_API, type PendingEntry, refuse } from "@quorate/api";
import {
  attemptId,
  attemptOf,
  isArchived,
  isoTime,
  LIMITS,
  type NodeId,
  parseQuestionName,
  type QuestionName,
  type TxId,
  type TxStatus,
} from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { Questions, TallyView, TrusteeNode } from "@quorate/engine";
import { type OpsServer, serve } from "@quorate/platform/http";
import { knownIn } from "../views.ts";
import { unavailable } from "./question-refusals.ts";

export interface PendingContext {
  readonly node: Pick<TrusteeNode, "view" | "checks" | "results" | "aborts" | "questions">;
  readonly nodeId: NodeId;
  readonly clock: Clock;
}

type PendingName = ReturnType<Questions["pending"]>["questions"][number];

interface Awaiting {
  readonly txId: TxId;
  readonly status: TxStatus;
}

/** Sorts an id without a running deadline after all that have one. It has 16 digits. */
const NO_DEADLINE_MS = 8_000_000_000_000_000;
/** Begins the cursor of a question without an open id, and sorts after every id's. */
const BY_NAME = "9000000000000000:";

/**
 * Adds `GET /v1/pending`. It lists the ids that have votes, and then the questions that have only
 * pre-votes or that a dispute stops. Both are in the node's memory, and their number does not grow with the cluster's age.
 */
export function addPendingRoute(app: OpsServer["app"], context: PendingContext): void {
  const list = (after: string, limit: number) => {
    const { node, nodeId } = context;
    // A stale list would look like an empty one.
    const isStale = node.checks().some(({ name, ok }) => !ok && ["etcd", "log"].includes(name));
    if (isStale) return refuse("STORE_UNAVAILABLE");
    const { questions, view } = node;
    const { aborts, isFull } = node.aborts.list();
    const ids = [...openIds(context), ...missedAttempts(aborts, context)];
    const withId = new Set(ids.flatMap(({ txId }) => pendingNameOf(txId, context) ?? []));
    const laterIds = ids
      .map((one) => ({ one, cursor: cursorOf(one, view) }))
      .filter(({ cursor }) => cursor > after)
      .sort((a, b) => (a.cursor < b.cursor ? -1 : 1))
      .slice(0, limit + 1)
      .map(({ one, cursor }) => ({ cursor, entry: idJson(one, context) }));
    const names = questions.pending(nameInCursor(after), limit + 1 + withId.size);
    const laterNames = names.questions
      .filter(({ name }) => !withId.has(name))
      .map((one) => ({ cursor: BY_NAME + one.name, entry: nameJson(one) }));
    const later = [...laterIds, ...laterNames];
    const page = later.slice(0, limit);
    return {
      nodeId,
      total: ids.length + names.total - withId.size,
      complete: names.isComplete && !isFull,
      pending: page.map(({ entry }) => entry),
      next: later.length > limit ? (page.at(-1)?.cursor ?? null) : null,
    };
  };
  const route = NODE_API.routes.pending;
  serve(app, route, ({ query }) => list(query.after ?? "", query.limit), unavailable);
}

/** The ids that lack this trustee's vote, and on which it would still come in time. */
function openIds({ node, nodeId, clock }: PendingContext): Awaiting[] {
  return node.view.recent().flatMap((txId) => {
    const snapshot = node.view.votes(txId).has(nodeId) ? null : knownIn(node.view, txId);
    if (snapshot === null || isArchived(snapshot)) return [];
    const { status } = node.results.standingOf(snapshot);
    if (status === null || status === "ABORTED_BYZANTINE") return [];
    const isBeforeDeadline = (snapshot.record?.deadlineAtMs ?? 0) > clock.nowMs();
    if (status !== "COLLECTING" && !isBeforeDeadline) return [];
    // Once the backend has given its value, the node decides whether and when it votes.
    return node.questions.nameOf(txId) === null ? { txId, status } : [];
  });
}

/**
 * The last attempts that timed out without this trustee, of questions that have no pre-vote. Their
 * voters run release 0.7.0 or cast plain votes, so nothing else tells a late backend of them.
 */
function missedAttempts(
  aborts: readonly { readonly txId: TxId; readonly reason: string | null }[],
  { node: { view, questions }, nodeId }: PendingContext,
): Awaiting[] {
  const aborted = new Set(aborts.map(({ txId }) => txId));
  return aborts.flatMap(({ txId, reason }) => {
    const form = reason === "SILENT_FAILURE" ? attemptOf(txId) : null;
    if (form === null || form.attempt === LIMITS.questionAttemptsMax) return [];
    const next = attemptId(form.name, form.attempt + 1);
    if (aborted.has(next) || view.status(next) !== null || view.votes(txId).has(nodeId)) return [];
    const isNews = questions.nameOf(txId) === null && !questions.hasRecord(form.name);
    return isNews && !questions.isPending(form.name) ? { txId, status: "ABORTED_BYZANTINE" } : [];
  });
}

/** Text that sorts by deadline. Ids without a running one follow, the oldest first. */
function cursorOf({ txId, status }: Awaiting, view: TallyView): string {
  const record = view.record(txId);
  const deadlineAtMs = status === "ABORTED_BYZANTINE" ? null : record?.deadlineAtMs;
  const rank = deadlineAtMs ?? NO_DEADLINE_MS + (record?.openedAtMs ?? 0);
  return `${String(rank).padStart(16, "0")}:${txId}`;
}

function nameInCursor(cursor: string): QuestionName | null {
  const name = parseQuestionName(cursor.startsWith(BY_NAME) ? cursor.slice(BY_NAME.length) : null);
  return name.ok ? name.value : null;
}

/** The question of which the id is an attempt, if other trustees' pre-votes name it. */
function pendingNameOf(txId: TxId, { node }: PendingContext): QuestionName | null {
  const name = attemptOf(txId)?.name;
  return name !== undefined && node.questions.isPending(name) ? name : null;
}

function nameJson({ name, trustees, dissenters }: PendingName): PendingEntry {
  return {
    txId: attemptId(name, 1),
    isQuestion: true,
    question: name,
    attempt: 1,
    status: "COLLECTING",
    openedAt: null,
    deadlineAt: null,
    voters: trustees.toSorted(),
    ...(dissenters && { dissenters: dissenters.toSorted() }),
  };
}

function idJson({ txId, status }: Awaiting, context: PendingContext): PendingEntry {
  const { view } = context.node;
  const record = view.record(txId);
  const form = attemptOf(txId);
  const deadlineAtMs = record?.deadlineAtMs ?? null;
  return {
    txId,
    ...(pendingNameOf(txId, context) !== null && { isQuestion: true }),
    question: form?.name ?? null,
    attempt: form?.attempt ?? null,
    status,
    openedAt: record === null ? null : isoTime(record.openedAtMs),
    deadlineAt: deadlineAtMs === null ? null : isoTime(deadlineAtMs),
    voters: [...view.votes(txId).keys()].sort(),
  };
}
