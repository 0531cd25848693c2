import { addAbortListener } from "node:events";
import type { EvmAddress } from "@quorate/core";
import {
  type AbortOptions,
  ChainError,
  type Clock,
  type Hex,
  type Logger,
  SignerError,
} from "@quorate/core/ports";
import {
  approvalPolicy,
  type Call,
  CallSender,
  GUARDIAN_GAS,
  openKey,
  pausePolicy,
  type Reserve,
} from "@quorate/evm";
import { guardianKeySourceOf, type WatchSettings, weiOfGwei } from "@quorate/platform/settings";
import { guardCalls } from "../../chain/guard/guard-calls.ts";
import { inCoins } from "../../deposits/rules/amount.ts";
import { WATCH_LIMITS } from "../limits.ts";
import type { GuardLook } from "./guard-witness.ts";
import { type ApprovalOutcome, ApprovalSender } from "./sending/approval-sender.ts";
import { type GuardianAccount, guardianAccountOf } from "./sending/guardian-account.ts";
import { priceCall } from "./sending/price-call.ts";

export type { ApprovalOutcome };

export type PauseOutcome =
  | { readonly kind: "paused"; readonly transactionHash: string }
  /**
   * `refused`: the guard rejected the pause, most likely because another guardian paused it first.
   */
  | { readonly kind: "refused" | "failed"; readonly problem: string };

/**
 * The key that may pause the guard. Its methods report an outage in their result instead of
 * throwing.
 */
export interface Guardian {
  readonly address: string;
  /**
   * Sends a pause, and waits a limited time for it to be mined. After `failed`, the next call
   * resumes the same transaction.
   */
  pause(signal: AbortSignal): Promise<PauseOutcome>;
  /**
   * Why the guardian can't sign, pay for or send a pause, or why the check itself failed. Null if
   * no problem was found.
   */
  probe(signal: AbortSignal): Promise<string | null>;
}

/**
 * A guardian that can also approve holds. Approvals never spend the balance reserved for pausing
 * the guard, and never delay a pause.
 */
export interface ApprovingGuardian extends Guardian {
  /**
   * Approves as many of the hashes, from the first, as fit one transaction, and waits a limited
   * time for it to be mined. If a transaction is still pending, the call resumes it instead. Calls
   * must not overlap, but `pause` may be called at any time.
   */
  approve(logHashes: readonly Hex[], signal: AbortSignal): Promise<ApprovalOutcome>;
  /**
   * Why the guardian can't send one approval, or null if it can. For example, the approval would
   * spend the reserve for pausing, gas costs more than the fee cap, or the check itself failed.
   */
  probeApproval(signal: AbortSignal): Promise<string | null>;
  /**
   * The gas that a new storage slot costs above Ethereum's old price. A hold's first approval fills
   * one slot.
   */
  readSlotSurcharge(signal: AbortSignal): Promise<bigint>;
}

interface GuardAddress {
  readonly chainId: number;
  readonly consumer: EvmAddress;
}

interface Dependencies {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Opens the key, and sends no request. @throws KeyError */
export function openGuardian(
  settings: WatchSettings,
  guard: GuardAddress,
  dependencies: Dependencies,
): ApprovingGuardian {
  return new KeyGuardian(settings, guard, dependencies);
}

/**
 * A guardian with separate transaction senders for pauses and approvals, so that a pause never
 * waits for an approval's request or signature.
 */
class KeyGuardian implements ApprovingGuardian {
  readonly address: EvmAddress;
  readonly #guard: EvmAddress;
  readonly #key: ReturnType<typeof openKey>;
  readonly #account: GuardianAccount;
  readonly #pauseCall: Call;
  readonly #pauser: CallSender;
  readonly #approver: CallSender;
  readonly #approvals: ApprovalSender;
  readonly #clock: Clock;
  /** How long to wait for a pause or an approval to be mined, in ms. */
  readonly #waitMs: number;
  #nonceFailingSinceMs: number | null = null;

  constructor(
    settings: WatchSettings,
    { chainId, consumer }: GuardAddress,
    dependencies: Dependencies,
  ) {
    const { clock } = dependencies;
    const { rpcUrls, timeoutMs, leastTipGwei } = settings;
    this.#key = openKey(guardianKeySourceOf(settings), dependencies);
    const { signer } = this.#key;
    this.address = signer.address;
    this.#guard = consumer;
    this.#account = guardianAccountOf(chainId, signer.address, clock);
    this.#clock = clock;
    this.#waitMs = WATCH_LIMITS.pauseWaitMs + 3 * timeoutMs;

    const feeCapWei = weiOfGwei(settings.feeCapGwei);
    const sending = { rpcUrls, chainId, timeoutMs, signer, feeCapWei, leastTipGwei };
    const policy = pausePolicy((nonce) => this.#account.approvalOffer(nonce));
    this.#pauseCall = { to: consumer, data: guardCalls.pause() };
    this.#pauser = new CallSender({ ...sending, policy }, dependencies);

    const readReserve = (options: AbortOptions): Promise<Reserve> => this.#readReserve(options);
    const sender = new CallSender(
      { ...sending, policy: approvalPolicy(readReserve) },
      dependencies,
    );
    this.#approver = sender;
    this.#approvals = new ApprovalSender({
      sender,
      guard: consumer,
      guardian: signer.address,
      readReserve,
      clock,
    });
    this.#account.addGuard(consumer, (nonce) => sender.offerAt(nonce));
  }

  async pause(signal: AbortSignal): Promise<PauseOutcome> {
    let isMined = false;
    this.#account.beginPause();
    try {
      const sent = await this.#pauser.sendUntilMined(this.#pauseCall, {
        signal,
        waitMs: this.#waitMs,
      });
      if (sent.kind === "unmined")
        return { kind: "failed", problem: this.#pauser.problem ?? "it is not mined yet" };
      if (sent.kind === "refused") return { kind: "refused", problem: sent.reason };
      isMined = true;
      const { hash, status } = sent.receipt;
      if (status === "success") return { kind: "paused", transactionHash: hash };
      return { kind: "refused", problem: `transaction ${hash} has reverted` };
    } catch (error) {
      signal.throwIfAborted();
      return { kind: "failed", problem: outageOf(error) };
    } finally {
      this.#account.endPause(this.#guard, { isMined });
    }
  }

  async probe(signal: AbortSignal): Promise<string | null> {
    try {
      await this.#key.probe({ signal });
      const { balanceWei, costWei, aboveCap } = await priceCall(this.#pauser, this.#pauseCall, {
        signal,
      });
      if (aboveCap !== null) return aboveCap;
      if (balanceWei < costWei)
        return `${this.address} has ${inCoins(balanceWei)}, and a pause may need ${inCoins(costWei)}. Fund it`;
      return await this.#probeNonce(signal);
    } catch (error) {
      return outageOf(error);
    }
  }

  async approve(logHashes: readonly Hex[], signal: AbortSignal): Promise<ApprovalOutcome> {
    const untilPause = this.#account.approvalSignal();
    if (untilPause === null) return { kind: "pending" };
    // `AbortSignal.any` would pile up listeners on these long-lived signals.
    const stop = new AbortController();
    using listeners = new DisposableStack();
    for (const one of [signal, untilPause])
      listeners.use(addAbortListener(one, () => stop.abort()));
    try {
      return await this.#approvals.send(logHashes, this.#waitMs, { signal: stop.signal });
    } catch (error) {
      signal.throwIfAborted();
      if (untilPause.aborted) return { kind: "pending" };
      return { kind: "failed", problem: outageOf(error) };
    }
  }

  probeApproval(signal: AbortSignal): Promise<string | null> {
    return this.#approvals.probe({ signal }).catch(outageOf);
  }

  readSlotSurcharge(signal: AbortSignal): Promise<bigint> {
    return this.#approver.readSlotSurcharge({ signal });
  }

  /**
   * Checks that the endpoints report a plausible nonce. A pause survives a briefly wrong nonce, so
   * only a persistent failure is reported.
   */
  async #probeNonce(signal: AbortSignal): Promise<string | null> {
    const problem = await this.#pauser.readCount({ signal }).then(() => null, outageOf);
    const nowMs = this.#clock.monotonicMs();
    this.#nonceFailingSinceMs = problem === null ? null : (this.#nonceFailingSinceMs ?? nowMs);
    return nowMs - (this.#nonceFailingSinceMs ?? nowMs) >= WATCH_LIMITS.lapseMs ? problem : null;
  }

  async #readReserve(options: AbortOptions): Promise<Reserve> {
    const { gasLimit, costWei } = await priceCall(this.#pauser, this.#pauseCall, options);
    return { gasLimit, wei: GUARDIAN_GAS.reservedPauses * BigInt(this.#account.guards) * costWei };
  }
}

/** The message of an endpoint's or a signer's failure. Any other error is a bug, and is thrown again. */
function outageOf(error: unknown): string {
  if (error instanceof ChainError || error instanceof SignerError) return error.message;
  throw error;
}

/** Why a pause from this account would fail right now, or null if no obstacle is known. */
export async function obstacleToPause(
  guardian: Guardian,
  { isArmed }: GuardLook,
  signal: AbortSignal,
): Promise<string | null> {
  if (isArmed) return await guardian.probe(signal);
  return `${guardian.address} is not a guardian, or has paused and is not re-armed. Ask the guard's owner`;
}
