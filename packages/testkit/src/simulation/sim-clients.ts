import {
  type AuditLog,
  type BlockRef,
  type Chain,
  ChainError,
  type ReadOptions,
  StoreError,
  type SubmissionStore,
} from "@quorate/core/ports";
import { refused } from "../stand-in.ts";
import { MemoryBookmarks } from "../tally/memory-bookmarks.ts";
import type { SharedTally } from "../tally/memory-tally-shared.ts";
import { type TallyClient, tallyStreams } from "../tally/tally-streams.ts";
import { clientOf, type Forward, type SimLink, type SimLinkOptions } from "./sim-link.ts";

// A process's clients of the simulated servers, and what they say of one that they can't reach.

type ErrorOf = SimLinkOptions["errorOf"];
const RETRYABLE = { retryable: true };
const RETRY_MS = 500;
const late = (operation: string): string => `${operation} was not answered in time`;

export const tallyError: ErrorOf = (kind, operation) =>
  kind === "timeout"
    ? new StoreError("TIMEOUT", late(operation), RETRYABLE)
    : new StoreError("UNAVAILABLE", `${operation} did not reach etcd`, RETRYABLE);

/** Whether a commit happened, nobody knows. */
export const databaseError: ErrorOf = (kind, operation) =>
  kind === "timeout"
    ? new StoreError("TIMEOUT", late(operation), RETRYABLE)
    : new StoreError("UNAVAILABLE", `the connection broke during ${operation}`, RETRYABLE);

export const chainError: ErrorOf = (kind, operation) => {
  const message = kind === "timeout" ? late(operation) : `${operation} reached no endpoint`;
  return new ChainError("RPC_UNREACHABLE", message, RETRYABLE);
};

/** Sleeps by the process's clock, or until the signal aborts. */
const pause = ({ process }: SimLink, ms: number, signal: AbortSignal): Promise<void> =>
  process.clock.sleep(ms, { signal }).catch(() => {});

/**
 * A process's client of the simulated etcd: every call goes over a link, watches are
 * streams that lag, leases are kept alive over the link and run out when it is cut.
 * @param server carries the calls out; a client of its own, without faults
 */
export function simTallyClient(
  link: SimLink,
  { shared, server }: { readonly shared: SharedTally; readonly server: TallyClient },
): TallyClient {
  const { clock } = link.process;
  const bookmarks = new MemoryBookmarks(shared);

  /** A lease is lost when the server says so, or when nothing was heard of it for its whole life. */
  async function keepLease(leaseId: number, ttlSeconds: number, signal: AbortSignal) {
    const ttlMs = ttlSeconds * 1_000;
    for (let keptAtMs = clock.monotonicMs(); !signal.aborted;) {
      await pause(link, ttlMs / 3, signal);
      if (signal.aborted) return;
      const askedAtMs = clock.monotonicMs();
      try {
        if (!(await link.call("lease", () => shared.renewLease(leaseId), { signal }))) return;
        keptAtMs = askedAtMs;
      } catch {
        if (clock.monotonicMs() - keptAtMs >= ttlMs) return;
      }
    }
  }

  /** Asked for once; a lease that is not revoked runs out. */
  async function revoke(leaseId: number): Promise<void> {
    await link.call("revoke", () => shared.endLease(leaseId)).catch(() => {});
  }

  const { over, lasting, campaign, stop } = tallyStreams(shared, {
    stand: (effect) => link.call("campaign", effect),
    arrival: (signal) => link.arrival("campaign", { signal }),
    pause: (signal) => pause(link, RETRY_MS, signal),
    keepLease,
    revoke,
  });
  const forward: Forward = (...call) =>
    over.signal.aborted
      ? Promise.reject(refused("the store has been stopped"))
      : link.forward(...call);

  return clientOf(server, forward, {
    campaign,
    stop,
    bookmark: async () => bookmarks.text,
    watch: (after, onChanges, options) =>
      lasting(options, async (signal) => {
        for (let last = after; !signal.aborted;) {
          let set = bookmarks.changesAfter(last);
          await (set ? link.arrival("watch", { signal }) : shared.publications.next(signal));
          // Whatever has come up meanwhile is in the same answer.
          for (; set !== null && !signal.aborted; set = bookmarks.changesAfter(last)) {
            await onChanges(set);
            last = set.revision;
          }
        }
      }),
    announce: (presence, ttlSeconds, options) =>
      lasting(options, async (signal) => {
        while (!signal.aborted) {
          const announce = (): number => shared.announce(presence, ttlSeconds);
          const leaseId = await link.call("announce", announce, { signal }).catch(() => null);
          if (leaseId === null) await pause(link, RETRY_MS, signal);
          else await keepLease(leaseId, ttlSeconds, signal).then(() => revoke(leaseId));
        }
      }),
  });
}

/**
 * A process's connection to the submissions' tables. `assign` signs in the client's memory in the middle of the transaction:
 * while the client stands still, so does the transaction, and an abort there undoes it.
 * @param tables carries the calls out
 */
export function simSubmissionStore(link: SimLink, tables: SubmissionStore): SubmissionStore {
  const inProcess = <T>(work: () => Promise<T>): Promise<T> =>
    new Promise((resolve, reject) => link.process.enter(() => void work().then(resolve, reject)));
  return clientOf(tables, link.forward, {
    assign: (lease, request, options) =>
      link.call("assign", () => inProcess(() => tables.assign(lease, request, options)), options),
  });
}

/** A process's connection to the history. */
export function simAuditLog(link: SimLink, tables: AuditLog): AuditLog {
  return clientOf(tables, link.forward);
}

/** What a lying endpoint makes of one answer; the answer itself when it tells the truth. */
export type Lie = (operation: string, answer: unknown, args: readonly unknown[]) => unknown;

interface SimChainClientOptions {
  readonly pollMs: number;
  /**
   * One of the endpoints lies. A read that asks for agreement never takes its word: it gets the truth of
   * the others, or no answer. Null while all are honest.
   */
  readonly lie: () => Lie | null;
  /** Whether, while one lies, two others are left to agree. Asked once for each read that needs agreement. */
  readonly othersAgree: () => boolean;
  /** Whether a transaction that is sent is accepted and forgotten. */
  readonly forgets: () => boolean;
}

/**
 * A process's client of the simulated chain, with endpoints that are slow, away, behind, or lying.
 * Stands for the whole EVM adapter: what it guarantees about agreement is taken from its port, not tested here.
 */
export function simChainClient(link: SimLink, chain: Chain, options: SimChainClientOptions): Chain {
  const over = new AbortController();

  const read: Forward = async (operation, args, method) => {
    const last = args.at(-1);
    const { agreed, checksChainId, signal }: ReadOptions = isOptions(last) ? last : {};
    const sent = isOptions(last) ? args.slice(0, -1) : args;
    if (over.signal.aborted) throw chainError("unreachable", operation);
    const answer = async (): Promise<unknown> => {
      const lie = options.lie();
      const asked = checksChainId === true ? [...sent, { checksChainId }] : sent;
      if (lie !== null && agreed !== true) return lie(operation, await method(asked), sent);
      if (lie === null || options.othersAgree()) return await method(asked);
      throw new ChainError(
        "RPC_DISAGREE",
        `${operation}: no two endpoints say the same`,
        RETRYABLE,
      );
    };
    return await link.call(operation, answer, { signal });
  };
  const headBy = (operation: string, signal?: AbortSignal) =>
    read(operation, [{ signal }], () => chain.head()) as Promise<BlockRef>;

  return clientOf(chain, read, {
    encodeDelivery: (delivery) => chain.encodeDelivery(delivery),
    encodeAdvance: (current, next) => chain.encodeAdvance(current, next),
    // The chain goes on without its clients.
    start: async ({ signal } = {}) => void (await headBy("start", signal)),
    stop: async () => over.abort(new Error("the chain client was stopped")),
    send: async (raw, { signal } = {}) => {
      signal?.throwIfAborted();
      if (over.signal.aborted) return { kind: "unreachable", detail: "the client was stopped" };
      const accepted = { kind: "accepted", detail: "" } as const;
      const effect = () => (options.forgets() ? accepted : chain.send(raw));
      try {
        return await link.call("send", effect, { signal });
      } catch (error) {
        // A send never rejects for what an endpoint does.
        if (error instanceof ChainError) return { kind: "unreachable", detail: error.message };
        throw error;
      }
    },
    // By polling, as the real client does it.
    watchHeads: async (onHead, { signal: caller }) => {
      const signal = caller === undefined ? over.signal : AbortSignal.any([caller, over.signal]);
      for (let last: string | null = null; !signal.aborted;) {
        const head = await headBy("head", signal).catch(() => null);
        if (signal.aborted) return;
        if (head !== null && head.hash !== last) {
          last = head.hash;
          await onHead(head);
        }
        await pause(link, options.pollMs, signal);
      }
    },
  });
}

/** The last argument, when it is a call's options. */
function isOptions(arg: unknown): arg is ReadOptions {
  return typeof arg === "object" && arg !== null && ("signal" in arg || "agreed" in arg);
}
