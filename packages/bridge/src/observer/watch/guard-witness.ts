import type { AbortOptions, Hex } from "@quorate/core/ports";
import { type GuardOrigin, GuardReader } from "../../chain/guard/guard-reader.ts";
import type { LogEndpoint } from "../../chain/source/log-endpoint.ts";
import { Doubt } from "../../deposits/errors.ts";
import type { Standing } from "../../deposits/rules/judge.ts";
import type { Claim } from "../../deposits/rules/verdict.ts";
import type { AgreedSource } from "../../deposits/source/agreed-source.ts";

/** The guard's state at the newest block that a quorum of endpoints has. */
export interface GuardLook {
  readonly block: number;
  readonly timeMs: number;
  readonly isPaused: boolean;
  readonly resumedAtMs: number;
  readonly delayMs: number;
  /** Whether this watch's guardian may pause. */
  readonly isArmed: boolean;
}

type Read<T> = (guard: GuardReader, endpoint: LogEndpoint, options: AbortOptions) => Promise<T>;

/**
 * Calls the guard's view functions through a quorum of the destination's endpoints. Events only
 * name the payments and holds to check, and these calls show whether each is still in effect. Each
 * method may reject with Doubt if the read is inconclusive.
 */
export class GuardWitness {
  readonly #destination: AgreedSource;
  readonly #address: string;
  readonly #guardian: string;

  /** @param destination must be configured to treat its newest block as final */
  constructor(destination: AgreedSource, accounts: { guard: string; guardian: string }) {
    this.#destination = destination;
    this.#address = accounts.guard;
    this.#guardian = accounts.guardian;
  }

  /** The guard's deployment parameters, or null if the contract is not a guard. */
  async origin(signal: AbortSignal): Promise<GuardOrigin | null> {
    const block = await this.#destination.finalBlock(signal);
    return await this.readAgreed(block, (guard) => guard.origin(block), signal);
  }

  async look(signal: AbortSignal): Promise<GuardLook> {
    const block = await this.#destination.finalBlock(signal);
    const read: Read<GuardLook> = async (guard, endpoint, options) => {
      const [{ timeMs }, isPaused, resumedAt, delay, isArmed] = await Promise.all([
        endpoint.header(block, { ...options, acceptsPolled: true }),
        guard.isPaused(block),
        guard.resumedAt(block),
        guard.delaySeconds(block),
        guard.isArmed(this.#guardian, block),
      ]);
      return {
        block,
        timeMs,
        isPaused,
        resumedAtMs: 1_000 * resumedAt,
        delayMs: 1_000 * delay,
        isArmed,
      };
    };
    return await this.readAgreed(block, read, signal);
  }

  /**
   * Whether a payment or hold is currently paid, held or undone, according to the guard.
   * @param claim its `block` is the destination block of its newest event
   */
  async standingOf(
    claim: Claim & { readonly block: number },
    { block }: GuardLook,
    signal: AbortSignal,
  ): Promise<Standing> {
    const read: Read<Standing> = async (guard, endpoint, options) => {
      const isPaid = (await guard.paidHashOf(claim.key, block)) === claim.logHash;
      const hold = isPaid ? null : await guard.holdOf(claim.logHash, block);
      if (!isPaid && hold === null) return { kind: "void" };
      // A reorg may have left the chain shorter than the block in which the event was seen.
      const { timeMs: atMs } = await endpoint.header(Math.min(claim.block, block), options);
      if (hold === null) return { kind: "paid", atMs };
      return { kind: "held", atMs, sinceMs: 1_000 * hold.since, untilMs: 1_000 * hold.until };
    };
    const standing = await this.readAgreed(block, read, signal);
    if (standing.kind === "void" && block < claim.block)
      throw new Doubt(
        `the endpoints have only reached block ${block}, but the guard's event was in block ${claim.block}`,
      );
    return standing;
  }

  /**
   * When an announced call becomes executable. Null if it was executed or revoked, or has expired.
   */
  async readyAtMsOf(
    callHash: Hex,
    { block }: GuardLook,
    signal: AbortSignal,
  ): Promise<number | null> {
    const at = await this.readAgreed(block, (guard) => guard.readyAtOf(callHash, block), signal);
    return at === null ? null : 1_000 * at;
  }

  async isApprovalGuard(signal: AbortSignal): Promise<boolean> {
    const block = await this.#destination.finalBlock(signal);
    return (
      (await this.readAgreed(block, (guard) => guard.approvalsRequired(block), signal)) !== null
    );
  }

  /** Whether a hold has fewer approvals than the guard requires. A basic guard requires none. */
  async lacksApprovals(logHash: Hex, { block }: GuardLook, signal: AbortSignal): Promise<boolean> {
    const read: Read<boolean> = async (guard) => {
      const required = await guard.approvalsRequired(block);
      return required !== null && (await guard.approversOf(logHash, block)).length < required;
    };
    return await this.readAgreed(block, read, signal);
  }

  async readAgreed<T>(block: number, read: Read<T>, signal: AbortSignal): Promise<T> {
    const { endpoints, quorum } = this.#destination.panel;
    const reached = this.#destination.endpointsAt(block, "all");
    try {
      return await this.#readFrom(reached, block, read, signal);
    } catch (error) {
      // A block that no quorum has reached may not exist, so lacking it is no endpoint's fault.
      const isAnyBehind = reached.length >= quorum && reached.length < endpoints.length;
      if (!(error instanceof Doubt) || !isAnyBehind) throw error;
    }
    // An endpoint that overstates its head makes the fastest honest one set the block. The quorum
    // then needs one that was behind at the poll, so ask it too, if it has that block by now.
    const readIfReached: Read<T> = async (guard, endpoint, options) => {
      if (!reached.includes(endpoint)) await endpoint.header(block, options);
      return await read(guard, endpoint, options);
    };
    return await this.#readFrom(endpoints, block, readIfReached, signal);
  }

  async #readFrom<T>(
    endpoints: readonly LogEndpoint[],
    block: number,
    read: Read<T>,
    signal: AbortSignal,
  ): Promise<T> {
    const { panel } = this.#destination;
    const answers = await panel.ask<T>(
      endpoints,
      {
        put: (endpoint, options) => {
          const request = (method: string, params: readonly unknown[]): Promise<unknown> =>
            endpoint.request(method, params, options);
          return read(new GuardReader(this.#address, request), endpoint, options);
        },
        isEnough: (sofar) => panel.agreeing(sofar).length > 0,
      },
      signal,
    );
    const [agreed] = panel.agreeing(answers);
    if (agreed === undefined)
      throw new Doubt(`the endpoints disagree on the guard's state at block ${block}`);
    return agreed.value;
  }
}
