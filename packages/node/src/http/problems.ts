import { setTimeout as sleep } from "node:timers/promises";
import {
  type AlertName,
  type Check,
  NODE_API,
  type NodeStatus,
  type Problem,
  problemOf,
  problemsOfChecks,
  type TrusteeView,
  worstFirst,
} from "@quorate/api";
import {
  diagnosed,
  type RemedyCode,
  THE_SUBMITTER,
  withProblemsHeard,
} from "@quorate/api/internal";
import { problemsOfBridges, problemsOfGuards, problemsOfRoutes } from "@quorate/bridge/reports";
import { isoTime, type TxStatus } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { createOnsets, type OpsServer, serve } from "@quorate/platform/http";
import { isOutlier, problemsOfQuestions } from "./questions/question-problems.ts";
import {
  problemsOfSubmitter,
  type SubmitterLink,
  type SubmitterLinkContext,
  shared,
} from "./submitter-routes.ts";
import { neededOnline } from "./views.ts";

/**
 * The clock offset that is reported as a problem. The Prometheus alert ClockSkew uses the same
 * threshold.
 */
const CLOCK_OFFSET_MS = 2_000;
/**
 * How long a decided result may wait, after the time for dissent, for a submitter to claim it
 * for delivery. The leader does so immediately, and a standby needs about this long to
 * take over.
 */
const UNCLAIMED_MS = 20_000;
/**
 * How long a result that is claimed for delivery may stay unconfirmed. Finality takes 15 minutes on
 * Ethereum, and longer on its rollups.
 */
const UNCONFIRMED_MS = 3_600_000;

/**
 * How long after its start a node takes missing trustees for its own lack of connections, in ms.
 * It needs about 3 s to connect on an idle machine.
 */
const CONNECTING_MS = 15_000;
/** How long a node may catch up before that is critical, in ms. It casts no votes meanwhile. */
const LASTING_LAG_MS = 120_000;

interface Ages {
  /** How long ago the node finished its start. */
  readonly upMs?: number;
  /** How long it has been catching up. */
  readonly lagMs?: number;
}

const BAN_REASONS: ReadonlyMap<string, string> = new Map([
  ["DOUBLE_VOTING", "double voting"],
  ["MINORITY_VOTE", "a minority vote"],
  ["INVALID_SIGNATURE", "an invalid signature"],
]);

interface Words {
  readonly tally: string;
  readonly unclaimed: string;
  /** The remedies that replace the alerts' own, by the problem's key. */
  readonly remedies: Partial<Record<"unclaimed" | "unconfirmed" | "unrecorded", RemedyCode>>;
}

const ETCD_WORDS: Words = {
  tally: "etcd",
  unclaimed: "no submitter is claiming the decided results",
  remedies: {},
};
/**
 * The wording of problems in BFT mode. There, a result is released for delivery only after the
 * reports of enough trustees, so results that are never released indicate a lost quorum.
 */
const LOG_WORDS: Words = {
  tally: "the log",
  unclaimed: "the log does not claim the decided results",
  remedies: {
    unclaimed: "log-unclaimed",
    unconfirmed: "log-unconfirmed",
    unrecorded: "log-unrecorded",
  },
};

/**
 * A request to `/ready` waits `wait` ms for the submitter, and then uses its previous answer.
 * Answers are cached for `fresh` ms, because `/ready` needs no token and each query loads
 * PostgreSQL.
 */
const PROBE_MS = { wait: 200, fresh: 4_000 };

/** Fetches the submitter's problems, and tracks when each began. */
export function hearSubmitter(link: SubmitterLinkContext) {
  const dated = createOnsets();
  let last = { askedMs: Number.NEGATIVE_INFINITY, problems: [] as readonly Problem[] };
  async function ask(to: SubmitterLink): Promise<readonly Problem[]> {
    const askedMs = link.nowMs();
    const told = (await problemsOfSubmitter(to)).map((one) => ({
      ...one,
      subject: THE_SUBMITTER,
    }));
    // Ignore an outdated reply: a request can time out after a later one was answered.
    if (askedMs >= last.askedMs) last = { askedMs, problems: dated(told) };
    return last.problems;
  }
  const probe = shared(link, (to) => Promise.race([ask(to), sleep(PROBE_MS.wait)]), PROBE_MS.fresh);
  return { fresh: shared(link, ask), soon: () => probe().then(() => last.problems) };
}

/** `GET /v1/problems`: the node's own problems, and the submitter's. */
export function addProblemRoute(
  { app, problems }: Pick<OpsServer, "app" | "problems">,
  ofSubmitter: () => Promise<readonly Problem[]>,
): void {
  serve(app, NODE_API.routes.problems, async () => {
    const heard = await ofSubmitter();
    return { problems: withProblemsHeard(problems(), heard) };
  });
}

/**
 * The single summary of a node's health, which `/ready`, the page, `status` and `doctor` show
 * unchanged.
 */
export function problemsOf(
  status: NodeStatus,
  others: Ages & {
    waitsMs: (state: TxStatus) => number[];
    nowMs: number;
    missing: number;
    events?: readonly Problem[];
  },
): Problem[] {
  const waiting = (state: TxStatus, longerThanMs: number): number[] =>
    others
      .waitsMs(state)
      .filter((ms) => ms > status.rules.settleMs + longerThanMs)
      .map((ms) => Math.round(others.nowMs - ms));
  const words = status.order === "trustees" ? LOG_WORDS : ETCD_WORDS;
  const stuckResults = [
    ...stuck("unclaimed", waiting("THRESHOLD_REACHED", UNCLAIMED_MS), words),
    ...stuck("unconfirmed", waiting("SUBMITTED", UNCONFIRMED_MS), words),
  ];
  const falsely = `${words.tally} lists results as confirmed that the contract lacks: ${others.missing}`;
  const tampered = { ...problemOf("critical", "StoreTampered", falsely), key: "unrecorded" };
  const lag = lagOf(status, others);
  // A node that lags, or is cut off by its own ban, knows nothing about the other trustees or their
  // results, except the bans that it has verified.
  const knowsCluster = lag === null && !isCutOffByBan(status);
  const known = status.trustees.filter(({ banned }) => knowsCluster || banned);
  return worstFirst([
    ...ofOwnBan(status),
    ...(lag === null ? [] : [lag]),
    ...ofChecks(status).filter((one) => lag === null || !isAboutPeers(one)),
    ...(knowsCluster ? stuckResults : []),
    ...(others.missing > 0 ? [diagnosed(tampered, words.remedies.unrecorded)] : []),
    ...(others.events ?? []),
    ...(knowsCluster ? quorum(status) : []),
    ...known.flatMap((trustee) => ofTrustee(trustee, status)),
    ...problemsOfQuestions(status),
    ...problemsOfGuards(status),
    ...problemsOfBridges(status, others.nowMs),
    ...problemsOfRoutes(status),
  ]);
}

const isAboutPeers = ({ alert }: Problem): boolean =>
  alert === "QuorumLost" || alert === "NetworkPartitionSuspected";

const catchingUpIn = ({ checks }: NodeStatus): Check | undefined =>
  checks.find(({ diagnosis }) => diagnosis === "catching-up");

/** Returns a function that says how long the node has been catching up, in ms. Call it regularly. */
export function timeLag(clock: Pick<Clock, "monotonicMs">): (status: NodeStatus) => number {
  let sinceMs: number | null = null;
  return (status) => {
    const nowMs = clock.monotonicMs();
    sinceMs = catchingUpIn(status) === undefined ? null : (sinceMs ?? nowMs);
    return nowMs - (sinceMs ?? nowMs);
  };
}

/** The problem of a node that has yet to catch up, which would otherwise report a lost quorum. */
function lagOf(status: NodeStatus, { upMs = Infinity, lagMs = 0 }: Ages): Problem | null {
  const { nodeId, log } = status;
  const behind = (detail: string, diagnosis: RemedyCode): Problem => {
    const severity = lagMs > LASTING_LAG_MS ? "critical" : "warning";
    const cause = `${nodeId} is behind the others: ${detail}`;
    return diagnosed(problemOf(severity, "NodeBehind", cause), diagnosis);
  };
  const isConnecting = upMs <= CONNECTING_MS;
  const catchingUp = catchingUpIn(status);
  // Even a node that lags knows when too few trustees are there to sign.
  const hasQuorum = !log || log.signing >= log.needed;
  if (catchingUp !== undefined && (hasQuorum || isConnecting))
    return behind(catchingUp.detail, "catching-up");
  if (!isConnecting || log?.hasDiverged || selfIn(status)?.banned) return null;
  const lacksPeers = [...ofChecks(status), ...quorum(status)].some(isAboutPeers);
  if (!lacksPeers) return null;
  return behind("it has just started, and connects to the others", "connecting");
}

/**
 * Converts failing checks to problems. The check `log` also fails on a diverged node, which is
 * reported as LogDiverged because the others may still have a quorum.
 */
function ofChecks(status: NodeStatus): Problem[] {
  const { nodeId, checks, log } = status;
  const unexplained = checks.map((check) => {
    if (isExplained(check.name, status)) return { ...check, ok: true };
    // If `lagOf` does not replace this problem, waiting is not its remedy.
    return check === catchingUpIn(status) ? { ...check, diagnosis: undefined } : check;
  });
  return problemsOfChecks(nodeId, unexplained).map((one) =>
    log?.hasDiverged && one.alert === "QuorumLost"
      ? problemOf("critical", "LogDiverged", one.cause)
      : one,
  );
}

const selfIn = ({ trustees, peerId }: NodeStatus): TrusteeView | undefined =>
  trustees.find((trustee) => trustee.peerId === peerId);

/** In BFT mode, a trustee that is banned with proof also loses its place in consensus. */
function isCutOffByBan(status: NodeStatus): boolean {
  const { log } = status;
  const self = selfIn(status);
  if (!log || !self?.banned) return false;
  return self.banReason !== "MINORITY_VOTE" && log.connected < log.needed;
}

/** Whether another problem names the cause, if this check fails. */
function isExplained(check: string, status: NodeStatus): boolean {
  const self = selfIn(status);
  if (check === "standing") return self?.banned === true;
  if (check === "log") return isCutOffByBan(status);
  if (check !== "peers") return false;
  // Only unbanned trustees connect to each other. If that leaves too few, the network is not at fault.
  const unbanned = status.trustees.filter(({ banned }) => !banned);
  return self === undefined || self.banned || unbanned.length < status.threshold;
}

const describeBan = ({ banReason }: TrusteeView): string =>
  banReason === null ? "banned" : `banned for ${BAN_REASONS.get(banReason) ?? banReason}`;

function ofOwnBan(status: NodeStatus): Problem[] {
  const self = selfIn(status);
  if (!self?.banned) return [];
  const cause = `${self.nodeId} is ${describeBan(self)}: the other trustees refuse this node's votes`;
  return [problemOf("critical", "TrusteeBanned", cause)];
}

/**
 * Reports results that have waited too long. A node can detect this without a link to the
 * submitter.
 */
function stuck(
  key: "unclaimed" | "unconfirmed",
  sinceMs: readonly number[],
  words: Words,
): Problem[] {
  if (sinceMs.length === 0) return [];
  const what = key === "unclaimed" ? words.unclaimed : "claimed results do not become final";
  const cause = `${what}: ${sinceMs.length} wait`;
  const since = isoTime(sinceMs.reduce((a, b) => Math.min(a, b)));
  const problem = { ...problemOf("critical", "SubmissionsStuck", cause, since), key };
  return [diagnosed(problem, words.remedies[key])];
}

function quorum({ trustees, threshold, checks, log }: NodeStatus): Problem[] {
  const able = trustees.filter((t) => t.online && !t.banned);
  if (able.length < threshold) {
    const tooFew = `${able.length} trustees can vote, and ${threshold} are needed`;
    return [problemOf("critical", "QuorumLost", `nothing is decided: ${tooFew}`)];
  }
  const atRisk = (key: string, cause: string): Problem[] => [
    { ...problemOf("warning", "QuorumAtRisk", cause), key },
  ];
  // A trustee that has missed a vote stays marked as absent until it votes again, which in a quiet
  // cluster may take hours.
  const voting = able.filter((t) => !t.absence).length;
  const cause = `${voting} trustees vote, and ${threshold} are needed`;
  if (voting < threshold) return atRisk("absent", `the next id may time out: ${cause}`);
  if (log && log.signing < log.connected && log.signing === log.needed) {
    const why = `${log.connected - log.signing} are halted or rejoining: see quorate log status`;
    return atRisk("signing", `no node may fail, because ${why}`);
  }
  const online = trustees.filter((t) => t.online).length;
  if (online === neededOnline(trustees, checks) && online < trustees.length)
    return atRisk("online", `no node may fail: the log needs all ${online}`);
  if (voting > threshold || voting === trustees.length) return [];
  return atRisk("voting", `no trustee may fail: ${cause}`);
}

function ofTrustee(trustee: NodeStatus["trustees"][number], own: NodeStatus): Problem[] {
  const { nodeId, absence, clockOffsetMs } = trustee;
  const warn = (alert: AlertName, what: string, since?: string): Problem[] => [
    { ...problemOf("warning", alert, `${nodeId} ${what}`, since), subject: nodeId },
  ];
  if (trustee.banned && trustee === selfIn(own)) return [];
  if (trustee.banned) {
    const ban = problemOf("critical", "TrusteeBanned", `${nodeId} is ${describeBan(trustee)}`);
    return [{ ...ban, subject: nodeId }];
  }
  const missed = absence?.missed === undefined ? "" : `, and it has missed ${absence.missed}`;
  const node = `its node is ${trustee.online ? `online${missed}` : "offline"}`;
  // An outlier casts no vote against the others, and TrusteeDisagrees reports it.
  if (absence && !isOutlier(nodeId, own))
    return warn("TrusteeAbsent", `is absent: ${node}`, absence.since);
  if (!trustee.online) return warn("ProcessUnhealthy", "is offline");
  const offMs = nodeId === own.nodeId ? 0 : Math.abs(clockOffsetMs ?? 0);
  if (offMs <= CLOCK_OFFSET_MS) return [];
  const what = `and ${own.nodeId} have different clocks: ${Math.round(offMs / 1_000)} s apart`;
  return warn("ClockSkew", what);
}
