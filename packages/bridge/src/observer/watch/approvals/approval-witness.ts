import { type FinalityMode, type Hex, SILENT } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { Doubt } from "../../../deposits/errors.ts";
import type { AgreedSource } from "../../../deposits/source/agreed-source.ts";
import { composeSource } from "../../../deposits/source/compose-source.ts";
import type { WatchConnections, WatchedSettings } from "../compose-watch.ts";
import { GuardWitness } from "../guard-witness.ts";
import type { Closure, OpenStanding } from "./hold-book.ts";
import { APPROVAL_LIMITS } from "./limits.ts";

/** Who can approve the holds of an approval guard, and how many approvals a hold needs. */
export interface ApprovalRule {
  readonly required: number;
  readonly guardians: readonly Hex[];
}

export interface DatedBlock extends Closure {
  readonly timeMs: number;
}

/**
 * Reads approvals from the guard's chain, using the watch's quorum. Its clients have the lowest
 * priority under a rate limit, so they never delay a pause. Each method may reject with Doubt if
 * the read is inconclusive.
 */
export class ApprovalWitness {
  readonly #newest: AgreedSource;
  readonly #finalized: AgreedSource;
  readonly #guard: GuardWitness;

  constructor({ source, destination, watch }: WatchedSettings, connections: WatchConnections) {
    const { chainId, consumer } = destination;
    const chain = { ...source, ...watch, quorum: watch.quorum, chainId, address: consumer };
    // Discard these clients' health reports: the watch's other clients report faulty endpoints, and
    // a chain without `finalized` is not a fault.
    const problems = new Problems({ clock: connections.clock, logger: SILENT });
    const counters = { endpointFaults: { inc: (): void => {} } };
    const open = (finality: FinalityMode): AgreedSource =>
      composeSource({ ...chain, finality }, { ...connections, problems, counters }).source;
    this.#newest = open({ kind: "confirmations", blocks: 0 });
    this.#finalized = open({ kind: "finalized" });
    const accounts = { guard: consumer, guardian: connections.guardian.address };
    this.#guard = new GuardWitness(this.#newest, accounts);
  }

  async head(signal: AbortSignal): Promise<DatedBlock> {
    return await this.blockAt(await this.headNumber(signal), signal);
  }

  headNumber(signal: AbortSignal): Promise<number> {
    return this.#newest.finalBlock(signal);
  }

  /** Null if no quorum names a finalized block. */
  async finalizedBlock(signal: AbortSignal): Promise<number | null> {
    try {
      return await this.#finalized.finalBlock(signal);
    } catch (error) {
      if (error instanceof Doubt) return null;
      throw error;
    }
  }

  blockAt(block: number, signal: AbortSignal): Promise<DatedBlock> {
    return this.#guard.readAgreed<DatedBlock>(
      block,
      async (_guard, endpoint, options) => {
        const { hash, timeMs } = await endpoint.header(block, options);
        return { block, hash, timeMs };
      },
      signal,
    );
  }

  /**
   * The guard's guardians, and how many approvals a hold needs. Null for a guard that requires no
   * approvals.
   */
  rule(block: number, signal: AbortSignal): Promise<ApprovalRule | null> {
    return this.#guard.readAgreed<ApprovalRule | null>(
      block,
      async (guard) => {
        const required = await guard.approvalsRequired(block);
        if (required === null) return null;
        return { required, guardians: await guard.guardianAddresses(block) };
      },
      signal,
    );
  }

  /**
   * The state of the hold on a deposit, including its approvals. Null if the guard is not holding
   * that deposit.
   */
  standingOf(logHash: Hex, block: number, signal: AbortSignal): Promise<OpenStanding | null> {
    return this.#guard.readAgreed<OpenStanding | null>(
      block,
      async (guard) => {
        const hold = await guard.holdOf(logHash, block);
        if (hold === null) return null;
        const delayMs = 1_000 * (hold.until - hold.since);
        const lateAtMs = 1_000 * hold.since + Math.min(APPROVAL_LIMITS.lateMs, delayMs / 2);
        return { approvers: await guard.approversOf(logHash, block), lateAtMs };
      },
      signal,
    );
  }
}
