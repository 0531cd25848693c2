import { ApiError, type NodeClient, type NodeStatus } from "@quorate/api";
import { castBatch } from "@quorate/api/internal";
import { backoffMs, formatValueHex } from "@quorate/core";
import type { Clock, Hex, Logger } from "@quorate/core/ports";
import type { Problems } from "@quorate/core/runtime";
import { FIRST_ATTEMPT, type Route } from "../../chain/consumer/ids.ts";
import { OBSERVER_LIMITS } from "../limits.ts";
import type { ObserverCounters } from "../metrics.ts";
import { NO_ATTEMPT, type ObserverState } from "../state.ts";
import { type Agenda, type Entry, idOf } from "./agenda.ts";
import { type IdStanding, readStanding, readStatus } from "./standing.ts";
import { holdBySupersededVotes } from "./superseded-votes.ts";
import { findMisplaced, findSurplus } from "./surplus-ordinals.ts";

export interface VoterDependencies {
  readonly route: Route;
  readonly topic: Hex;
  readonly node: NodeClient;
  readonly agenda: Agenda;
  readonly state: ObserverState;
  readonly problems: Problems;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly counters: ObserverCounters;
}

/**
 * Votes on each source event until the contract holds its hash. It reads an attempt's status before
 * it acts, so a restart or a lost state file needs no special handling.
 *
 *     unopened ─ vote ─► collecting ─► decided ─► confirmed: the event is closed
 *        ▲                   └────────────┴─► aborted
 *        └─── the next attempt, once the abort is final ┘
 *
 * Release 0.2.0 may have recorded a log under the position of another log in its transaction, and a
 * vote under the correct position would pay it twice. So a log gets a vote only while `isClear`
 * holds for every log of its transaction. That suffices because any two sets of t trustees share a
 * trustee, which has either seen the wrong record or still has a vote on it.
 */
export class Voter {
  readonly #deps: VoterDependencies;
  /**
   * Transactions on which this process has stopped voting, because the contract has a different
   * hash for one of their logs.
   */
  readonly #givenUp = new Set<string>();
  #status: { readonly value: NodeStatus; readonly atMs: number } | null = null;

  constructor(dependencies: VoterDependencies) {
    this.#deps = dependencies;
  }

  /** The cluster's vote deadline, in ms. Null until the node has answered. */
  get deadlineMs(): number | null {
    return this.#status?.value.rules.deadlineMs ?? null;
  }

  /** Looks up the events that are due, and casts their votes. @throws ApiError, ObserverError */
  async round(signal: AbortSignal): Promise<void> {
    const { agenda, state, clock } = this.#deps;
    const nowMs = Math.floor(clock.nowMs());
    if (agenda.clampTimes(nowMs)) state.clampEventTimes(nowMs);
    const status = await this.#refreshStatus(signal);
    if (state.cursor().isReorged) return;
    const room = agenda.room(status.rules.deadlineMs);
    const due = agenda.takeDue(room);
    try {
      const joining: Entry[] = [];
      const opening: Entry[] = [];
      for (const [entry, standing] of await this.#lookUp(due, status.nodeId, signal)) {
        if (this.#apply(entry, standing, status.rules.deadlineMs)) joining.push(entry);
        else if (agenda.mayOpen(entry)) opening.push(entry);
      }
      const free = await this.#withoutHeld([...joining, ...opening], status, signal);
      const isFree = (entry: Entry): boolean => free.has(entry);
      const chosen = [...joining.filter(isFree), ...opening.filter(isFree).slice(0, room)];
      await this.#cast(await this.#withoutSurplus(chosen, status.nodeId, signal), signal);
      for (const entry of due) agenda.lookUpLater(entry);
    } catch (error) {
      this.#status = null;
      for (const entry of due) agenda.lookUpNow(entry);
      throw error;
    }
    this.#reportWaits();
  }

  /**
   * Listens to the node's event feed, so that an id is looked up as soon as its status changes.
   * @throws ApiError if the feed can't be opened
   */
  async listen(signal: AbortSignal): Promise<void> {
    const { node, agenda, problems } = this.#deps;
    for await (const message of node.events({ signal, retryMs: 0 })) {
      if (message.type === "hello") {
        problems.set("feed", null);
        for (const entry of agenda.entries()) agenda.lookUpNow(entry);
        continue;
      }
      for (const event of message.events)
        if (event.type === "transaction")
          agenda.hear(event.transaction.txId, event.transaction.status);
    }
  }

  async #refreshStatus(signal: AbortSignal): Promise<NodeStatus> {
    const { node, clock, state } = this.#deps;
    const atMs = clock.monotonicMs();
    if (this.#status === null || atMs - this.#status.atMs >= OBSERVER_LIMITS.statusMs) {
      const value = await readStatus(node, signal);
      state.bind({ cluster: value.clusterId });
      this.#status = { value, atMs };
    }
    return this.#status.value;
  }

  /**
   * Reads each entry's status from the node. An id that the node refuses to report is skipped, so
   * that it does not delay the others.
   */
  async #lookUp(
    entries: readonly Entry[],
    nodeId: string,
    signal: AbortSignal,
  ): Promise<readonly [Entry, IdStanding][]> {
    const lookUpOne = async (entry: Entry): Promise<[Entry, IdStanding][]> => {
      try {
        const standing = await readStanding(this.#deps.node, nodeId, idOf(entry), signal);
        entry.problem = null;
        return [[entry, standing]];
      } catch (error) {
        if (!(error instanceof ApiError) || error.code === "UNREACHABLE") throw error;
        entry.problem = error.message;
        return [];
      }
    };
    const found: [Entry, IdStanding][] = [];
    for (let at = 0; at < entries.length; at += OBSERVER_LIMITS.lookupsMax) {
      const some = entries.slice(at, at + OBSERVER_LIMITS.lookupsMax);
      found.push(...(await Promise.all(some.map(lookUpOne))).flat());
    }
    return found;
  }

  /**
   * Updates an entry from its attempt's status.
   * @returns whether the attempt has begun and awaits this trustee's vote
   */
  #apply(entry: Entry, standing: IdStanding, deadlineMs: number): boolean {
    // Count a vote that the overloaded node had queued. The node casts it as soon as voting on its
    // id begins.
    if (entry.isParked && standing.kind !== "unopened" && !awaitsOwnVote(standing))
      this.#deps.counters.events.inc({ step: "voted" });
    this.#deps.agenda.setPhase(entry, standing.kind);
    entry.isClear = isClearBy(standing, entry);
    entry.hold = null;
    if (standing.kind === "unopened") return false;
    if (standing.kind === "collecting") return !standing.hasOwnVote;
    if (standing.kind === "aborted") {
      // Back off only if this trustee voted on the aborted attempt. Otherwise the other trustees
      // may be waiting for its vote.
      const pauseMs = backoffMs(
        entry.attempt - FIRST_ATTEMPT,
        deadlineMs,
        OBSERVER_LIMITS.attemptPauseMsMax,
      );
      if (standing.isFinal) this.#beginNextAttempt(entry, standing.hasOwnVote ? pauseMs : 0);
      return false;
    }
    const agrees = standing.value === BigInt(entry.hash);
    if (!agrees && standing.value !== null)
      this.#reportConflict(entry, `the cluster has decided ${formatValueHex(standing.value)}`);
    if (standing.kind === "confirmed") {
      if (agrees) this.#close(entry);
      else this.#giveUp(entry);
    }
    return agrees && standing.awaitsOwnVote;
  }

  /**
   * Returns the events whose source transaction may get votes. On the others, it sets `hold` to the
   * reason, if one is known.
   */
  async #withoutHeld(
    candidates: readonly Entry[],
    status: NodeStatus,
    signal: AbortSignal,
  ): Promise<ReadonlySet<Entry>> {
    const free = new Set<Entry>();
    if (candidates.length === 0) return free;
    const open = this.#deps.agenda.byTransaction();
    for (const [transactionHash, own] of Map.groupBy(candidates, (one) => one.transactionHash)) {
      if (this.#givenUp.has(transactionHash)) continue;
      const unclear = (open.get(transactionHash) ?? []).filter(({ isClear }) => !isClear);
      const blocking = unclear.find(({ phase, problem }) => phase !== "unread" || problem !== null);
      let hold = blocking ? `${idOf(blocking)} may be recorded with another hash` : null;
      if (unclear.length === 0)
        hold = await holdBySupersededVotes(this.#deps, status.nodeId, transactionHash, signal);
      for (const entry of own) {
        entry.hold = hold;
        if (hold === null && unclear.length === 0) free.add(entry);
      }
    }
    return free;
  }

  /**
   * Drops the events whose source transaction may already have an event log recorded at the wrong
   * position. This check runs last, because it costs extra lookups.
   */
  async #withoutSurplus(
    entries: readonly Entry[],
    nodeId: string,
    signal: AbortSignal,
  ): Promise<readonly Entry[]> {
    const lookUpOne = async ([transactionHash, own]: [Hex, Entry[]]): Promise<void> => {
      const events = this.#deps.state.eventsOf(transactionHash);
      const receipt = { transactionHash, logCount: events.length };
      const leftOut = events.filter(({ attempt }) => attempt === NO_ATTEMPT);
      try {
        const misplaced = await findMisplaced(this.#deps, nodeId, receipt, leftOut, signal);
        const surplus = misplaced ?? (await findSurplus(this.#deps, nodeId, receipt, signal));
        if (surplus === null) return;
        const { txId, isDecided } = surplus;
        const how = misplaced === null ? "under an ordinal" : "with a hash";
        const hold = `${txId} ${isDecided ? "is" : "may be"} decided ${how} that the receipt lacks`;
        for (const entry of own) {
          entry.hold = hold;
          if (isDecided) this.#reportConflict(entry, hold);
        }
      } catch (error) {
        if (!(error instanceof ApiError) || error.code === "UNREACHABLE") throw error;
        for (const entry of own) entry.problem = error.message;
      }
    };
    const transactions = [...Map.groupBy(entries, (one) => one.transactionHash)];
    for (let at = 0; at < transactions.length; at += OBSERVER_LIMITS.lookupsMax)
      await Promise.all(transactions.slice(at, at + OBSERVER_LIMITS.lookupsMax).map(lookUpOne));
    return entries.filter(({ hold, problem }) => hold === null && problem === null);
  }

  /**
   * Stops voting on all events of a source transaction. Called when the contract holds a different
   * hash for one of them than this observer computed.
   */
  #giveUp({ transactionHash }: Entry): void {
    const { agenda, state } = this.#deps;
    state.closeTransaction(transactionHash);
    for (const entry of agenda.byTransaction().get(transactionHash) ?? []) agenda.remove(entry);
    this.#givenUp.add(transactionHash);
  }

  #beginNextAttempt(entry: Entry, pauseMs: number): void {
    const { agenda, state, clock, counters, logger } = this.#deps;
    state.setAttempt(entry.key, entry.attempt + 1);
    counters.events.inc({ step: "aborted" });
    logger.info("a vote on an event was aborted, so the next attempt follows", {
      ...fieldsOf(entry),
      pauseMs,
    });
    entry.attempt += 1;
    entry.opensAtMs = clock.monotonicMs() + pauseMs;
    agenda.setPhase(entry, "unread");
    agenda.lookUpNow(entry);
  }

  #close(entry: Entry): void {
    const { agenda, state, counters, logger } = this.#deps;
    state.closeEvent(entry.key);
    agenda.remove(entry);
    counters.events.inc({ step: "confirmed" });
    logger.info("an event is confirmed", fieldsOf(entry));
  }

  async #cast(entries: readonly Entry[], signal: AbortSignal): Promise<void> {
    const { node, agenda, state, counters } = this.#deps;
    if (entries.length === 0 || state.cursor().isReorged) return;
    const results = await castBatch(
      entries,
      (entry) => ({ txId: idOf(entry), value: BigInt(entry.hash).toString() }),
      (votes) => node.voteBatch(votes, { signal, park: true }),
    );
    for (const [entry, result] of results) {
      if (result.kind === "recorded") counters.events.inc({ step: "voted" });
      if (result.kind === "parked") agenda.notePark(entry, result.retryAfterMs);
      else if (result.kind === "refused") this.#onRefused(entry, result.error);
      else if (entry.phase === "unopened") agenda.setPhase(entry, "collecting");
    }
  }

  #onRefused(entry: Entry, { code, message }: ApiError): void {
    if (code !== "TX_ABORTED") entry.problem = message;
    if (code === "ALREADY_VOTED") this.#reportConflict(entry, message);
  }

  #reportConflict(entry: Entry, other: string): void {
    if (entry.hasConflict) return;
    entry.hasConflict = true;
    this.#deps.counters.conflicts.inc({});
    const fields = { ...fieldsOf(entry), hash: entry.hash, other };
    this.#deps.logger.error(
      "two different hashes were computed for one event: compare its log at other endpoints",
      fields,
    );
  }

  #reportWaits(): void {
    const { agenda, problems, clock } = this.#deps;
    const entries = agenda.entries();
    const refused = entries.filter(({ problem }) => problem !== null);
    problems.set(
      "votes",
      refused[0] ? `the node refuses ${refused.length} ids: ${refused[0].problem}` : null,
    );
    const held = entries.find(({ hold }) => hold !== null);
    const [givenUp] = this.#givenUp;
    let conflict = held
      ? `transaction ${held.transactionHash} gets no votes for now: ${held.hold}`
      : null;
    if (givenUp !== undefined)
      conflict = `${this.#givenUp.size} transactions get no votes, because the contract holds another hash for one of their logs, first ${givenUp}`;
    problems.set("conflicts", conflict);
    const beforeMs = clock.monotonicMs() - OBSERVER_LIMITS.abortPatienceMs;
    const waiting = entries.filter(
      (entry) => entry.phase === "aborted" && entry.phaseSinceMs < beforeMs,
    );
    problems.set(
      "aborts",
      waiting[0]
        ? `${waiting.length} events wait for their abort to become final, first ${idOf(waiting[0])}. \`quorate tx\` says when. After a change of keys or threshold that takes a day`
        : null,
    );
  }
}

const awaitsOwnVote = (standing: Exclude<IdStanding, { kind: "unopened" }>): boolean =>
  "hasOwnVote" in standing ? !standing.hasOwnVote : standing.awaitsOwnVote;

/**
 * Whether an event is free of conflicts: the cluster has not decided another hash for it, and this
 * trustee has not voted for one. For an aborted attempt the previous answer is kept, because a
 * later attempt may already be decided.
 */
function isClearBy(standing: IdStanding, { hash, isClear }: Entry): boolean {
  if (standing.kind === "unopened") return true;
  if (standing.kind === "aborted") return isClear;
  if (standing.kind !== "collecting") return standing.value === BigInt(hash);
  return standing.ownValue === null || standing.ownValue === BigInt(hash);
}

const fieldsOf = (entry: Entry): Readonly<Record<string, unknown>> => ({
  txId: idOf(entry),
  block: entry.block,
  transactionHash: entry.transactionHash,
});
