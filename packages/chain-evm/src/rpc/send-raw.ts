import { type AbortOptions, type Hex, SEND_OUTCOMES, type SendOutcome } from "@quorate/ports";
import { parseTransaction } from "viem";

import { ascending } from "./figures.ts";
import { keccakOfHex, parseHex } from "./hex.ts";
import { type RpcEndpoint, RpcFailure } from "./json-rpc.ts";
import { classifySendError, leastTipNamed } from "./rpc-errors.ts";

const DETAIL_CHARS_MAX = 300;

/** What one endpoint said to a raw transaction. */
export interface Said extends SendOutcome {
  /** The least tip that its refusal names, in wei per gas. */
  readonly leastTipWei: bigint | null;
}

/** Sends a raw transaction to one endpoint, and makes sense of what it says. Rejects only with the signal's reason and for bugs. */
export async function sendOnce(
  endpoint: RpcEndpoint,
  raw: Hex,
  { signal }: AbortOptions,
): Promise<Said> {
  const told = (kind: SendOutcome["kind"], text: string, words = ""): Said => ({
    kind,
    detail: `${endpoint.label}: ${text}`.slice(0, DETAIL_CHARS_MAX),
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
 * The least tip that refusals name; null when fewer than `needed` name one. Of several the lowest: one endpoint that takes it is
 * enough.
 */
export function leastTipOf(refusals: readonly Said[], needed: number): bigint | null {
  const named = refusals.flatMap(({ leastTipWei }) => leastTipWei ?? []);
  const [least = null] = ascending(named);
  return named.length < needed ? null : least;
}

/** Of several endpoints' outcomes, the one to go by. */
export function mergeOutcomes(outcomes: readonly SendOutcome[]): SendOutcome {
  const [best] = outcomes.toSorted(
    (a, b) => SEND_OUTCOMES.indexOf(a.kind) - SEND_OUTCOMES.indexOf(b.kind),
  );
  return best ?? { kind: "unreachable", detail: "there is no endpoint" };
}
