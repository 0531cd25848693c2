import { assert, LogPace } from "@quorate/core";
import {
  type AbortOptions,
  ChainError,
  type Clock,
  type Hex,
  type Logger,
  type SendOutcome,
} from "@quorate/ports";
import type { Rank } from "../rpc/budget.ts";
import { chainIdOf } from "../rpc/common-reads.ts";
import { gather } from "../rpc/gather.ts";
import type { HttpPost } from "../rpc/http-post.ts";
import {
  createRpcEndpoint,
  type RpcCall,
  type RpcEndpoint,
  RpcFailure,
  withOptions,
} from "../rpc/json-rpc.ts";
import { pairOf } from "../rpc/quorum.ts";
import { parseRpcUrl } from "../rpc/rpc-url.ts";
import { leastTipOf, mergeOutcomes, offeredTip, type Said, sendOnce } from "../rpc/send-raw.ts";
import { checkCaughtUp } from "./sync-status.ts";
import { TipMemory } from "./tip-memory.ts";

/** What is wrong with one endpoint only: the next one may be on the right chain, or keep the state of old blocks. */
const ELSEWHERE_BETTER: readonly ChainError["code"][] = [
  "WRONG_CHAIN",
  "NO_CONTRACT",
  "STATE_PRUNED",
];
/** What makes an endpoint useless, until it says otherwise. */
const USELESS: readonly ChainError["code"][] = ["WRONG_CHAIN", "NO_CONTRACT"];

/** An endpoint may begin to sync anew between two reads, so it is asked again this often, in ms. */
const SYNC_CHECK_MS = 60_000;

/** Which endpoint, for those who judge several answers. */
export type EndpointIndex = number;

/** What one endpoint made of a read. Its label is host and port, and safe to show. */
export type Reply<T> = { readonly from: EndpointIndex; readonly label: string } & (
  | { readonly kind: "answer"; readonly value: T }
  | { readonly kind: "failure"; readonly error: ChainError | RpcFailure }
);

/** What an endpoint is held against, for a person and for a counter. */
export type EndpointTrouble = "failed" | "disagreed";

/** A read against ONE endpoint, whole, so that its answers belong together. `call` has the read's signal. */
export type Work<T> = (call: RpcCall, label: string) => Promise<T>;

export type EndpointPool = ReturnType<typeof createEndpointPool>;

interface Member extends RpcEndpoint {
  /** Its chain id was seen to be right since it last failed. */
  verified: boolean;
  /** When it is asked again whether it is syncing, in monotonic ms. */
  syncCheckDueMs: number;
  /** Tried last until then, in monotonic ms. What disagreed is not cleared by an answer that nobody held against another. */
  aside: Readonly<{ untilMs: number; trouble: EndpointTrouble; text: string }> | null;
  /** Why it is behind the others, for as long as it is. */
  lag: string | null;
  readonly troubles: Record<EndpointTrouble, number>;
}

export interface PoolDependencies {
  /** The way to the endpoints. Default: Node's HTTP client. */
  readonly post?: HttpPost | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called each time an endpoint fails or is outvoted, with its host and port. For a counter. */
  readonly onEndpointTrouble?: ((label: string, trouble: EndpointTrouble) => void) | undefined;
}

/** The endpoints of one chain: reads go to the first healthy one, raw transactions to all. */
export function createEndpointPool(
  options: {
    readonly rpcUrls: readonly string[];
    readonly chainId: number;
    readonly timeoutMs: number;
    readonly unhealthyMs: number;
    readonly stopSignal?: AbortSignal;
    readonly rank?: Rank | undefined;
    /** How many endpoints its user needs at least. Default: a pair. */
    readonly needed?: number | undefined;
  },
  dependencies: PoolDependencies,
) {
  const { clock, logger } = dependencies;
  const tips = new TipMemory({ clock });
  // The same URL twice is one endpoint: it must not agree with itself.
  const urls = new Map(options.rpcUrls.map((url) => [parseRpcUrl(url).url, url]));
  const hosts = new Map<string, number>();
  const { needed = pairOf(urls.size) } = options;
  const members = [...urls.values()].map((url, place): Member => {
    const isNeeded = (): boolean =>
      members.filter((other, at) => at !== place && !other.isLimited() && !isAside(other)).length <
      needed;
    const endpoint = createRpcEndpoint({ ...options, url, isNeeded }, dependencies);
    // Two with one host differ in a part that can't be shown.
    const nth = (hosts.get(endpoint.label) ?? 0) + 1;
    hosts.set(endpoint.label, nth);
    const label = nth === 1 ? endpoint.label : `${endpoint.label} (${nth})`;
    const troubles = { failed: 0, disagreed: 0 };
    return {
      ...endpoint,
      label,
      verified: false,
      syncCheckDueMs: 0,
      aside: null,
      lag: null,
      troubles,
    };
  });
  const pace = new LogPace();
  const underWay = new Set<Promise<unknown>>();
  const track = <T>(work: Promise<T>): Promise<T> => {
    const tracked = work.catch(() => null).finally(() => underWay.delete(tracked));
    underWay.add(tracked);
    return work;
  };
  const isAside = (member: Member): boolean =>
    member.aside !== null && member.aside.untilMs > clock.monotonicMs();

  const setAside = (member: Member, text: string, trouble: EndpointTrouble = "failed"): void => {
    if (trouble === "failed") member.verified = false;
    member.troubles[trouble]++;
    member.aside = { untilMs: clock.monotonicMs() + options.unhealthyMs, trouble, text };
    dependencies.onEndpointTrouble?.(member.label, trouble);
    if (pace.isDue(`${member.label} ${trouble}: ${text}`, clock.monotonicMs()))
      logger.warn(`chain endpoint ${trouble}`, {
        endpoint: member.label,
        reason: text,
        times: member.troubles[trouble],
      });
  };

  // The others still get their turn: a wrong guess about health must not stop a read.
  const inOrder = (): readonly EndpointIndex[] => {
    const all = [...members.keys()];
    const aside = (index: EndpointIndex): boolean =>
      isAside(memberAt(index)) || memberAt(index).lag !== null || memberAt(index).isLimited();
    return [...all.filter((index) => !aside(index)), ...all.filter(aside)];
  };

  const memberAt = (index: EndpointIndex): Member => {
    const member = members[index];
    assert(member !== undefined, "an endpoint's index comes from this pool");
    return member;
  };

  const verify = async (member: Member, { signal }: AbortOptions): Promise<void> => {
    if (member.verified && clock.monotonicMs() < member.syncCheckDueMs) return;
    member.syncCheckDueMs = clock.monotonicMs() + SYNC_CHECK_MS;
    const call = withOptions(member.call, { signal });
    const actual = member.verified ? options.chainId : await chainIdOf(call);
    if (actual !== options.chainId)
      throw lasting(
        "WRONG_CHAIN",
        `endpoint ${member.label} is on chain ${actual}, but chain ${options.chainId} was expected`,
      );
    await checkCaughtUp(call, clock);
    member.verified = true;
  };

  /** @param clears whether an answer ends the time aside of an endpoint that failed */
  const ask = async <T>(
    from: EndpointIndex,
    work: Work<T>,
    { signal, clears = true }: AbortOptions & { readonly clears?: boolean } = {},
  ): Promise<Reply<T>> => {
    signal?.throwIfAborted();
    const member = memberAt(from);
    const { label } = member;
    try {
      await verify(member, { signal });
      const value = await work(withOptions(member.call, { signal }), label);
      if (clears && member.aside?.trouble === "failed") member.aside = null;
      return { from, label, kind: "answer", value };
    } catch (error) {
      if (signal?.aborted === true) throw signal.reason;
      if (error instanceof ChainError) {
        if (USELESS.includes(error.code)) setAside(member, error.message);
      } else if (error instanceof RpcFailure) {
        // An error answer says nothing about the endpoint's health; silence and nonsense do.
        // Nor does what our own stop broke off.
        if (error.kind !== "error" && options.stopSignal?.aborted !== true)
          setAside(member, error.message);
      } else {
        throw error;
      }
      return { from, label, kind: "failure", error };
    }
  };

  /**
   * Runs a read against one endpoint, and against the next one when that fails.
   * @throws ChainError when every endpoint failed; a ChainError of `work` at once, unless another endpoint may do better.
   */
  const read = async <T>(work: Work<T>, { signal }: AbortOptions = {}): Promise<T> => {
    signal?.throwIfAborted();
    const failures: Failure[] = [];
    for (const index of inOrder()) {
      const reply = await ask(index, work, { signal });
      if (reply.kind === "answer") return reply.value;
      if (reply.error instanceof ChainError && !ELSEWHERE_BETTER.includes(reply.error.code))
        throw reply.error;
      failures.push(reply);
    }
    throw summarize(failures);
  };

  const sendTo = async (member: Member, raw: Hex, { signal }: AbortOptions): Promise<Said> => {
    const said = await sendOnce(member, raw, { signal });
    if (said.kind === "unreachable") setAside(member, said.detail);
    return said;
  };

  /** Sends to all. Resolves at the first good outcome, or with the most telling of all bad ones. */
  const sendRaw = async (raw: Hex, { signal }: AbortOptions = {}): Promise<SendOutcome> => {
    signal?.throwIfAborted();
    const sends = members.map((member) => sendTo(member, raw, { signal }));
    for (const send of sends) void track(send).catch(() => null);
    // One endpoint that holds the bytes is enough: a dead one must not cost every send its timeout.
    const enough = (there: readonly Said[]): boolean =>
      there.some(({ kind }) => kind === "accepted" || kind === "already-known");
    const said = await gather(sends, { enough, graceMs: 0 }, clock);
    learnTip(raw, said);
    // What the slow ones say comes too late for this outcome, but not for the next offer.
    if (said.length < sends.length)
      void track(Promise.all(sends).then((all) => learnTip(raw, all))).catch(() => null);
    const { kind, detail } = mergeOutcomes(said);
    return { kind, detail };
  };

  /** A least tip is learnt from two endpoints that ask for one, where two are configured: one alone must not set the price. */
  const learnTip = (raw: Hex, said: readonly Said[]): void => {
    const pair = pairOf(members.length);
    const refusals = said.filter(({ kind }) => kind === "tip-too-low");
    const takers = said.filter(({ kind }) => kind === "accepted");
    if (refusals.length >= pair) tips.refused(offeredTip(raw), leastTipOf(refusals, pair));
    else if (takers.length >= pair && tips.leastWei > 0n) tips.accepted(offeredTip(raw));
  };

  /** Sets aside the endpoints on another chain. @throws ChainError WRONG_CHAIN when all are; RPC_UNREACHABLE when none is left. */
  const verifyAll = async ({ signal }: AbortOptions = {}): Promise<void> => {
    const outcomes = await Promise.allSettled(members.map((member) => verify(member, { signal })));
    signal?.throwIfAborted();
    const failures = outcomes.flatMap((outcome, index): Failure[] => {
      if (outcome.status === "fulfilled") return [];
      const error: unknown = outcome.reason;
      if (!(error instanceof RpcFailure) && !(error instanceof ChainError)) throw error;
      setAside(memberAt(index), error.message);
      return [{ from: index, label: memberAt(index).label, error }];
    });
    if (failures.length === members.length) throw summarize(failures);
  };

  return {
    clock,
    /** Which tips the endpoints refuse. */
    tips,
    /** Host and port of each endpoint; safe to log. */
    labels: members.map((member) => member.label),
    read,
    /** Runs a read against one endpoint. Rejects only with the signal's reason and for bugs. */
    ask: <T>(...asked: Parameters<typeof ask<T>>) => track(ask(...asked)),
    /** The same against every endpoint at once, in the order of `labels`. */
    askAll: <T>(work: Work<T>, how?: AbortOptions) =>
      members.map((_, i) => track(ask(i, work, how))),
    /** Sets an endpoint aside that said something else than two others. */
    outvoted: (from: EndpointIndex, what: string) => setAside(memberAt(from), what, "disagreed"),
    /** Notes why an endpoint is behind: it is read from last until null is noted. Raw transactions still go to it. */
    lagging: (from: EndpointIndex, why: string | null): void => {
      const member = memberAt(from);
      if (why !== null && member.lag === null)
        logger.warn("chain endpoint lags", { endpoint: member.label, reason: why });
      member.lag = why;
    },
    /** Why an endpoint is tried last for now; null when it is not. */
    whyAside: (from: EndpointIndex) => {
      const member = memberAt(from);
      // One that is of no use stays named until it has answered again.
      return member.aside !== null && (isAside(member) || !member.verified)
        ? `${member.aside.trouble} (${member.troubles[member.aside.trouble]} times): ${member.aside.text}`
        : member.lag;
    },
    sendRaw,
    verifyAll,
    /** Waits for sends and reads that are still on their way. */
    drain: () => Promise.all(underWay),
  };
}

type Failure = Pick<
  Extract<Reply<never>, { readonly kind: "failure" }>,
  "from" | "label" | "error"
>;

/** An endpoint's name in errors: its number among the configured URLs, then host and port. */
export const nameOf = ({ from, label }: Pick<Failure, "from" | "label">): string =>
  `endpoint ${from + 1} at ${label}`;

/** An error that no retry ends. */
export const lasting = (code: ChainError["code"], message: string, cause?: unknown): ChainError =>
  new ChainError(code, message, { retryable: false, cause });

/** An error that a retry may end. */
export const passing = (code: ChainError["code"], message: string, cause?: unknown): ChainError =>
  new ChainError(code, message, { retryable: true, cause });

/** One error for the failures of all endpoints. */
export function summarize(failures: readonly Failure[]): ChainError {
  const first = failures[0]?.error;
  if (failures.length === 1 && first instanceof ChainError) return first;
  const words = failures.map((one) => `${nameOf(one)}: ${one.error.message}`).join("; ");
  // A wrong chain or contract is a fault of the configuration, unless another endpoint may come back.
  const useless = failures.flatMap(({ error }) =>
    error instanceof ChainError && USELESS.includes(error.code) ? [error] : [],
  );
  const hopeful = useless.find((error) => error.retryable) ?? useless[0];
  if (hopeful !== undefined && useless.length === failures.length)
    return new ChainError(hopeful.code, words, { retryable: hopeful.retryable, cause: hopeful });
  if (failures.some(({ error }) => error instanceof ChainError && error.code === "STATE_PRUNED"))
    return lasting("STATE_PRUNED", words, first);
  const answered = failures.some(
    ({ error }) => error instanceof RpcFailure && error.kind !== "unreachable",
  );
  const code = answered ? "RPC_ERROR" : "RPC_UNREACHABLE";
  return passing(code, `no chain endpoint can be used: ${words}`, first);
}

export const answersOf = <T>(replies: readonly Reply<T>[]) =>
  replies.filter((reply) => reply.kind === "answer");

export const failuresOf = <T>(replies: readonly Reply<T>[]) =>
  replies.filter((reply) => reply.kind === "failure");
