import type {
  BanView,
  CommittedEvent,
  NodeStatus,
  Problem,
  SubmitterOverview,
  SubmitterStatusView,
  TransactionUpdate,
} from "@quorate/api";
import { useEffect, useState } from "preact/hooks";
import { ApiError, type FeedState, follow, read } from "./api.ts";

/** A ban as the page stores it. `evidenceId` is optional, because ban events do not include it. */
export type Ban = Omit<BanView, "evidenceId"> & Partial<BanView>;

/** The submitter's state, fetched either through the node or from the submitter directly. */
export type SubmitterView = Omit<SubmitterOverview, "configured">;

/** Maximum number of transactions kept in the feed, which fills a few screens. */
const FEED_MAX = 200;
const STATUS_INTERVAL_MS = 2_000;
const SUBMITTER_INTERVAL_MS = 3_000;
const BANS_INTERVAL_MS = 10_000;
/**
 * The interval, in ms, at which received events are rendered as one batch, however many there are.
 */
const DRAW_INTERVAL_MS = 150;

export interface State {
  readonly kind: "unknown" | "node" | "submitter";
  readonly status: NodeStatus | null;
  /** The error of the last status request, or null if it succeeded. */
  readonly problem: ApiError | null;
  /** The problems that the node or submitter reports. Null until they are first fetched. */
  readonly problems: readonly Problem[] | null;
  readonly feed: FeedState;
  readonly transactions: readonly TransactionUpdate[];
  /** False until the list of transactions has been fetched. */
  readonly hasTransactions: boolean;
  readonly bans: readonly Ban[];
  readonly submitter: SubmitterView | null;
  readonly explorerUrl: string | null;
  readonly nowMs: number;
}

const EMPTY: State = {
  kind: "unknown",
  status: null,
  problem: null,
  problems: null,
  feed: "connecting",
  transactions: [],
  hasTransactions: false,
  bans: [],
  submitter: null,
  explorerUrl: null,
  nowMs: Date.now(),
};

const unknown = ({ message }: ApiError): Problem => ({
  alert: "ProcessUnhealthy",
  severity: "critical",
  cause: `health is unknown: ${message}`,
  remedy: "Ask another node.",
  since: null,
});

type Change = (update: (before: State) => Partial<State>) => void;

/**
 * Keeps all of the page's data up to date. `again` reloads everything, for example after the token
 * has changed.
 */
export function useCluster(): { readonly state: State; readonly again: () => void } {
  const [state, setState] = useState<State>(EMPTY);
  const [round, setRound] = useState(0);
  useEffect(() => {
    const over = new AbortController();
    const change: Change = (update) => {
      if (!over.signal.aborted)
        setState((before) => ({ ...before, ...update(before), nowMs: Date.now() }));
    };
    void begin(change, over.signal);
    return () => over.abort();
  }, [round]);
  return { state, again: () => setRound(round + 1) };
}

/** Detects whether a node or a submitter serves this page, and starts polling it. */
async function begin(change: Change, signal: AbortSignal): Promise<void> {
  const first = await read<NodeStatus | SubmitterStatusView>("/v1/status");
  if (signal.aborted) return;
  if (first instanceof ApiError) {
    change(() => ({ problem: first }));
    if (first.retryable) setTimeout(() => void begin(change, signal), STATUS_INTERVAL_MS);
    return;
  }
  every(SUBMITTER_INTERVAL_MS, signal, async () => {
    const answer = await read<Pick<State, "problems">>("/v1/problems");
    change(() => (answer instanceof ApiError ? { problems: [unknown(answer)] } : answer));
  });
  if ("trustees" in first) {
    change(() => ({ kind: "node", status: first, problem: null }));
    watchNode(change, signal);
  } else {
    change(() => ({ kind: "submitter", problem: null }));
    every(SUBMITTER_INTERVAL_MS, signal, () => readSubmitter(change));
  }
}

/** Runs `work` now, and then every `ms` until the signal aborts. */
function every(ms: number, signal: AbortSignal, work: () => unknown): void {
  const timer = setInterval(work, ms);
  signal.addEventListener("abort", () => clearInterval(timer));
  work();
}

function watchNode(change: Change, signal: AbortSignal): void {
  const take = async <T>(path: string, update: (answer: T) => Partial<State>): Promise<void> => {
    const answer = await read<T>(path);
    if (!(answer instanceof ApiError)) change(() => update(answer));
    else if (path === "/v1/status") change(() => ({ problem: answer }));
  };
  const readStatus = () =>
    void take<NodeStatus>("/v1/status", (status) => ({ status, problem: null }));
  const readBans = () =>
    void take<{ bans: Ban[] }>("/v1/bans", ({ bans }) => ({
      bans: bans.toSorted((a, b) => (a.bannedAt < b.bannedAt ? 1 : -1)),
    }));
  let listsPending = 0;
  const readTransactions = (): void => {
    listsPending++;
    void take<Pick<State, "transactions">>("/v1/transactions?limit=100", ({ transactions }) => ({
      transactions,
      hasTransactions: true,
    })).finally(() => listsPending--);
  };
  let waiting: CommittedEvent[] = [];
  const end = follow({
    onState: (feed) => change(() => ({ feed })),
    onHello: () => {
      waiting = [];
      readStatus();
      readBans();
      readTransactions();
    },
    onEvents: (events) => {
      waiting.push(...events);
      // Events pile up while the browser suspends the tab, so drop the oldest, which would no
      // longer be shown anyway.
      if (waiting.length > 10 * FEED_MAX) waiting.splice(0, 5 * FEED_MAX);
    },
  });
  signal.addEventListener("abort", end);
  // Do not wait for the event stream, because a proxy may block WebSockets.
  readTransactions();
  every(STATUS_INTERVAL_MS, signal, readStatus);
  every(BANS_INTERVAL_MS, signal, readBans);
  every(SUBMITTER_INTERVAL_MS, signal, () =>
    take<SubmitterOverview>("/v1/submitter", (view) => ({
      submitter: view.configured ? view : null,
      explorerUrl: view.explorerUrl,
    })),
  );
  every(DRAW_INTERVAL_MS, signal, () => {
    // A list that is on its way may be older than these events, and would overwrite them.
    if (listsPending > 0) return;
    const events = waiting.splice(0);
    if (events.length === 0) return;
    if (events.some((e) => e.type === "ban" || e.type === "unban")) readBans();
    if (events.some((e) => e.type !== "transaction" && e.type !== "violation")) readStatus();
    change((before) => ({
      transactions: merged(before.transactions, events),
      bans: events.reduce(withBan, before.bans),
    }));
  });
}

/**
 * Applies events to the transaction list. The list is sorted newest first, and an updated
 * transaction moves to the top.
 */
export function merged(
  before: State["transactions"],
  events: readonly CommittedEvent[],
): State["transactions"] {
  const byId = new Map(before.toReversed().map((tx) => [tx.txId, tx]));
  for (const event of events) {
    if (event.type !== "transaction") continue;
    const { transaction: tx } = event;
    const known = byId.get(tx.txId);
    byId.delete(tx.txId);
    if (tx.status !== null) byId.set(tx.txId, { ...known, ...tx });
  }
  return [...byId.values()].slice(-FEED_MAX).reverse();
}

function withBan(bans: readonly Ban[], event: CommittedEvent): readonly Ban[] {
  if (event.type !== "ban" && event.type !== "unban") return bans;
  const others = bans.filter(({ peerId }) => peerId !== event.peerId);
  return event.type === "ban" ? [event, ...others] : others;
}

const ON_THE_WAY = ["QUEUED", "CERTIFIED", "ASSIGNED", "INCLUDED"] as const;

/**
 * The number of results that are decided but not yet final on the chain. Null if the submitter's
 * counts are unavailable.
 */
export function onTheWay(counts: SubmitterStatusView["counts"]): number | null {
  return counts === null ? null : ON_THE_WAY.reduce((n, state) => n + counts[state], 0);
}

async function readSubmitter(change: Change): Promise<void> {
  const part = async <T>(path: string): Promise<T | null> => {
    const answer = await read<T>(path);
    return answer instanceof ApiError ? null : answer;
  };
  const [answer, sender, scores, page] = await Promise.all([
    read<SubmitterView["status"]>("/v1/status"),
    part<SubmitterView["sender"]>("/v1/sender"),
    part<Pick<SubmitterView, "reputations">>("/v1/reputations"),
    part<Pick<SubmitterView, "submissions">>("/v1/submissions?limit=50&order=newest"),
  ]);
  const failure = answer instanceof ApiError ? answer : null;
  const status = answer instanceof ApiError ? null : answer;
  const problem = failure && `the submitter's status is unavailable: ${failure.message}`;
  const lists = { reputations: scores?.reputations ?? [], submissions: page?.submissions ?? [] };
  change(() => ({
    submitter: { problem, explorerUrl: null, status, sender, ...lists },
    problem: failure,
    feed: problem === null ? "live" : "lost",
  }));
}
