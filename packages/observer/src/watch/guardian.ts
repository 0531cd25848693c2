import { openKey } from "@quorate/chain-evm";
import { CallSender, guardCalls } from "@quorate/chain-evm/internal";
import type { EvmAddress } from "@quorate/core";
import {
  type AbortOptions,
  ChainError,
  type Clock,
  type Logger,
  SignerError,
} from "@quorate/ports";
import { weiOfGwei } from "@quorate/settings";
import { guardianKeySourceOf, type WatchSettings } from "@quorate/settings/internal";
import { WATCH_LIMITS } from "../limits.ts";
import type { GuardLook } from "./guard-witness.ts";

export type PauseOutcome =
  | { readonly kind: "paused"; readonly transactionHash: string }
  /** The guard does not take it, most likely because another guardian was quicker. */
  | { readonly kind: "refused" | "failed"; readonly problem: string };

/** The key that may pause the guard. An outage is a result here, and no error. */
export interface Guardian {
  readonly address: string;
  /** Waits a limited time for a block. After `failed`, the next call resumes the same transaction. */
  pause(signal: AbortSignal): Promise<PauseOutcome>;
  /** Why it can't pay for a pause, or can't sign one. Null if it can. */
  probe(signal: AbortSignal): Promise<string | null>;
}

/** Opens the key, and sends no request. @throws KeyError */
export function openGuardian(
  settings: WatchSettings,
  { chainId, consumer }: { readonly chainId: number; readonly consumer: EvmAddress },
  dependencies: { readonly clock: Clock; readonly logger: Logger },
): Guardian {
  const key = openKey(guardianKeySourceOf(settings), dependencies);
  const pauseGas = BigInt(WATCH_LIMITS.pauseGas);
  const sender = new CallSender(
    {
      rpcUrls: settings.rpcUrls,
      chainId,
      timeoutMs: settings.timeoutMs,
      signer: key.signer,
      feeCapWei: weiOfGwei(settings.feeCapGwei),
      leastTipGwei: settings.leastTipGwei,
      bumpAfterMs: WATCH_LIMITS.bumpAfterMs,
      rank: "pause",
      // A quorum has just shown the guard unpaused. A simulation may count a pause that is never mined.
      insistsWithGas: pauseGas,
    },
    dependencies,
  );
  const call = { to: consumer, data: guardCalls.pause() };
  const send = async (options: AbortOptions): Promise<PauseOutcome> => {
    const sent = await sender.sendUntilMined(call, options);
    if (sent.kind === "refused") return { kind: "refused", problem: sent.reason };
    const { hash, status } = sent.receipt;
    if (status === "success") return { kind: "paused", transactionHash: hash };
    return { kind: "refused", problem: `transaction ${hash} has reverted` };
  };
  const lackOfFunds = async (options: AbortOptions): Promise<string | null> => {
    const simulation = await sender.simulate(call, options);
    const gas =
      simulation.kind === "passes" && simulation.gasLimit > pauseGas
        ? simulation.gasLimit
        : pauseGas;
    const { balanceWei, costWei, unaffordableGwei } = await sender.quote(gas, 4, options);
    if (unaffordableGwei !== null)
      return `gas costs ${unaffordableGwei} gwei, which watch.feeCapGwei does not allow. Raise that`;
    if (balanceWei >= costWei) return null;
    return `${key.signer.address} has ${balanceWei} wei, and a pause may need ${costWei}. Fund it`;
  };
  return {
    address: key.signer.address,
    pause: async (signal) => {
      const late = new AbortController();
      // A slow signer or endpoint must get its full time, or the pause would never be sent.
      const waitMs = WATCH_LIMITS.pauseWaitMs + 3 * settings.timeoutMs;
      const cancel = dependencies.clock.schedule(waitMs, () => late.abort());
      try {
        return await send({ signal: AbortSignal.any([signal, late.signal]) });
      } catch (error) {
        signal.throwIfAborted();
        if (late.signal.aborted)
          return { kind: "failed", problem: sender.problem ?? "it is in no block yet" };
        if (isOutage(error)) return { kind: "failed", problem: error.message };
        throw error;
      } finally {
        cancel();
      }
    },
    probe: async (signal) => {
      try {
        await key.probe({ signal });
        return await lackOfFunds({ signal });
      } catch (error) {
        if (isOutage(error)) return error.message;
        throw error;
      }
    },
  };
}

const isOutage = (error: unknown): error is Error =>
  error instanceof ChainError || error instanceof SignerError;

/** Why a pause from this account would fail at present. Null if nothing is known against it. */
export async function obstacleToPause(
  guardian: Guardian,
  { isArmed }: GuardLook,
  signal: AbortSignal,
): Promise<string | null> {
  if (isArmed) return await guardian.probe(signal);
  return `${guardian.address} is no guardian, or has paused and is not re-armed. Ask the guard's owner`;
}
