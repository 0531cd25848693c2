import type { Clock, Hex, Logger } from "@quorate/core/ports";
import { FIRST_ATTEMPT, type Route } from "../../chain/consumer/ids.ts";
import { isKept } from "../../chain/source/argument-filter.ts";
import { withIds } from "../../deposits/rules/route.ts";
import type { AgreedSource } from "../../deposits/source/agreed-source.ts";
import type { TransactionSink, VerifiedTransaction } from "../../deposits/source/scanner.ts";
import type { FinalLog } from "../../deposits/standing/read-deposits.ts";
import type { ObserverCounters } from "../metrics.ts";
import { NO_ATTEMPT, type ObserverState } from "../state.ts";
import type { Agenda } from "./agenda.ts";

export interface IntakeDependencies {
  readonly route: Route;
  readonly source: AgreedSource;
  readonly state: ObserverState;
  readonly agenda: Agenda;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly counters: ObserverCounters;
  /** Called with the event logs that are about to get votes. It must not block. */
  readonly onLogs?: ((logs: readonly FinalLog[]) => void) | undefined;
}

/**
 * Stores each verified transaction's events, and schedules them for voting. They replace any events
 * that release 0.2.0 stored for that transaction.
 */
export class Intake implements TransactionSink {
  readonly #deps: IntakeDependencies;

  constructor(dependencies: IntakeDependencies) {
    this.#deps = dependencies;
  }

  has(transactionHash: Hex): boolean {
    const { state } = this.#deps;
    return state.isVerified(transactionHash) || state.isWithheld(transactionHash);
  }

  accept({ block, transactionHash, logs, isRecovered }: VerifiedTransaction): void {
    const { route, source, state, agenda, clock, logger, counters } = this.#deps;
    if (this.has(transactionHash)) return;
    const stored = state.eventsOf(transactionHash);
    // Skip a transaction without a relevant event log. An endpoint may have listed it in the wrong
    // block, which must not erase the events stored for its real block.
    if (
      !logs.some((log) => isKept(log, source.filter)) &&
      !stored.some((event) => event.block === block)
    )
      return;
    const found = withIds(route, logs);
    const hashes = new Set(found.map(({ hash }) => hash));
    const superseded = stored.filter(({ hash }) => !hashes.has(hash));
    const kept = found.filter((log) => isKept(log, source.filter));
    const storedHashes = new Set(stored.map(({ hash }) => hash));
    const fresh = kept.filter(({ hash }) => !storedHashes.has(hash)).length;
    // If any event of the transaction still needs votes, reopen its finished events too, so that
    // the voter checks the status of all its logs.
    const isOpen = fresh > 0 || stored.some((event) => event.isOpen);
    const before = new Map(stored.map((event) => [event.key, event]));
    const events = found.map(({ key, hash, topics }) => {
      const seenMs = before.get(key)?.seenMs ?? Math.floor(clock.nowMs());
      const event = { key, hash, block, transactionHash, seenMs };
      if (!isKept({ topics }, source.filter))
        return { ...event, isOpen: false, attempt: NO_ATTEMPT };
      return { ...event, isOpen, attempt: Math.max(before.get(key)?.attempt ?? 0, FIRST_ATTEMPT) };
    });
    state.storeVerified(transactionHash, events, superseded);
    this.#deps.onLogs?.(kept);
    agenda.add(events.filter((event) => event.isOpen));
    counters.events.inc({ step: isRecovered ? "recovered" : "seen" }, fresh);
    if (isRecovered && fresh > 0)
      logger.warn("found events that the source's endpoints had omitted earlier", {
        events: fresh,
        block,
        transactionHash,
      });
    for (const { key, hash } of superseded) {
      counters.conflicts.inc({});
      logger.error(
        "an older release has stored an event that is not in its transaction's receipt: check whether it was paid",
        {
          block,
          transactionHash,
          key,
          stored: hash,
        },
      );
    }
  }
}
