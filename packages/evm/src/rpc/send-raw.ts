import { clipText } from "@quorate/core";
import { type AbortOptions, type Hex, SEND_OUTCOMES, type SendOutcome } from "@quorate/core/ports";
import { parseTransaction } from "viem";

import { ascending } from "./figures.ts";
import { keccakOfHex, parseHex } from "./hex.ts";
import { type RpcEndpoint, RpcFailure } from "./json-rpc.ts";
import { classifySendError, leastTipNamed } from "./rpc-errors.ts";

const DETAIL_CHARS_MAX = 300;

/** One endpoint's response to a raw transaction. */
export interface Said extends SendOutcome {
  /** The minimum tip stated in the endpoint's refusal, in wei per gas. */
  readonly leastTipWei: bigint | null;
}

/**
 * Sends a raw transaction to one endpoint, and classifies the response. Rejects only with the
 * signal's reason, or on a bug.
 */
export async function sendOnce(
  endpoint: RpcEndpoint,
  raw: Hex,
  { signal }: AbortOptions,
): Promise<Said> {
  const told = (kind: SendOutcome["kind"], text: string, words = ""): Said => ({
    kind,
    detail: clipText(`${endpoint.label}: ${text}`, DETAIL_CHARS_MAX),
    leastTipWei: kind === "tip-too-low" ? leastTipNamed(words) : null,
  });
  try {
    const answer = await endpoint.call("eth_sendRawTransaction", [raw], { signal });
    return parseHex(answer) === keccakOfHex(raw)
      ? told("accepted", "accepted")
      : told("unknown", "answered without the transaction's hash");
  } catch (error) {
    if (!(error instanceof RpcFailure)) throw error;
    if (error.kind === "error")
      return told(classifySendError(error.words), error.message, error.words);
    return told(error.kind === "malformed" ? "unknown" : "unreachable", error.message);
  }
}

/** The tip that a raw transaction offers, in wei per gas. */
export function offeredTip(raw: Hex): bigint {
  return parseTransaction(raw).maxPriorityFeePerGas ?? 0n;
}

/**
 * The lowest minimum tip that the refusals state, because one endpoint accepting the transaction is
 * enough. Null if fewer than `needed` refusals state a minimum.
 */
export function leastTipOf(refusals: readonly Said[], needed: number): bigint | null {
  const named = refusals.flatMap(({ leastTipWei }) => leastTipWei ?? []);
  const [least = null] = ascending(named);
  return named.length < needed ? null : least;
}

/** Picks the most significant of several endpoints' outcomes, by the order of `SEND_OUTCOMES`. */
export function mergeOutcomes(outcomes: readonly SendOutcome[]): SendOutcome {
  const [best] = outcomes.toSorted(
    (a, b) => SEND_OUTCOMES.indexOf(a.kind) - SEND_OUTCOMES.indexOf(b.kind),
  );
  return best ?? { kind: "unreachable", detail: "there is no endpoint to send the transaction to" };
}
