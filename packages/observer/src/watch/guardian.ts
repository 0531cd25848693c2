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
import type { Funds, GuardLook } from "./guard-witness.ts";

export type PauseOutcome =
  | { readonly kind: "paused"; readonly transactionHash: string }
  /** The guard does not take it, most likely because another guardian was quicker. */
  | { readonly kind: "refused" | "failed"; readonly problem: string };

/** The key that may pause the guard. An outage is a result here, and no error. */
export interface Guardian {
  readonly address: string;
  /** Waits a limited time for a block. After `failed`, the next call resumes the same transaction. */
  pause(signal: AbortSignal): Promise<PauseOutcome>;
  /** Why its signer can't sign. Null if it can. */
  probe(signal: AbortSignal): Promise<string | null>;
}

/** Opens the key, and sends no request. @throws KeyError */
export function openGuardian(
  settings: WatchSettings,
  { chainId, consumer }: { readonly chainId: number; readonly consumer: EvmAddress },
  dependencies: { readonly clock: Clock; readonly logger: Logger },
): Guardian {
  const key = openKey(guardianKeySourceOf(settings), dependencies);
  const sender = new CallSender(
    {
      rpcUrls: settings.rpcUrls,
      chainId,
      timeoutMs: settings.timeoutMs,
      signer: key.signer,
      feeCapWei: weiOfGwei(settings.feeCapGwei),
      bumpAfterMs: WATCH_LIMITS.bumpAfterMs,
    },
    dependencies,
  );
  const send = async (options: AbortOptions): Promise<PauseOutcome> => {
    const sent = await sender.sendUntilMined({ to: consumer, data: guardCalls.pause() }, options);
    if (sent.kind === "refused") return { kind: "refused", problem: sent.reason };
    const { hash, status } = sent.receipt;
    if (status === "success") return { kind: "paused", transactionHash: hash };
    return { kind: "refused", problem: `transaction ${hash} has reverted` };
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
        return null;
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
export function obstacleToPause(
  address: string,
  { isArmed }: GuardLook,
  { balanceGwei, baseFeeGwei }: Funds,
  feeCapGwei: number,
): string | null {
  if (!isArmed)
    return `${address} is no guardian, or has paused and is not re-armed. Ask the guard's owner`;
  if (baseFeeGwei > feeCapGwei)
    return `gas costs ${baseFeeGwei} gwei, which is above watch.feeCapGwei. Raise that`;
  const neededGwei = WATCH_LIMITS.pauseGas * 2 * baseFeeGwei;
  if (balanceGwei < neededGwei)
    return `${address} has ${balanceGwei} gwei, and a pause may need ${Math.ceil(neededGwei)}. Fund it`;
  return null;
}
