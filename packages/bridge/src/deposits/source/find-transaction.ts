import type { Hex } from "@quorate/core/ports";
import { numberLogs, type ObservedLog } from "../../chain/consumer/ids.ts";
import { Doubt } from "../errors.ts";
import { type AgreedSource, describeDoubt } from "./agreed-source.ts";

export type FoundTransaction =
  /** No endpoint has the transaction's receipt: it is pending, pruned, or on another chain. */
  | { readonly kind: "unknown" }
  | {
      readonly kind: "not final";
      readonly block: number;
      readonly final: number;
      /** Reported by a single endpoint, so these logs may be displayed but never acted on. */
      readonly logs: readonly ObservedLog[];
    }
  /**
   * `logs` are the transaction's logs of the event, according to the receipts of a quorum. There
   * may be none.
   */
  | { readonly kind: "final"; readonly block: number; readonly logs: readonly ObservedLog[] };

/** Looks a transaction up by its hash alone. @param transactionHash in lower case @throws Doubt */
export async function findTransaction(
  source: AgreedSource,
  transactionHash: Hex,
  signal: AbortSignal,
): Promise<FoundTransaction> {
  const final = await source.finalBlock(signal);
  const answers = await source.panel.ask(
    source.panel.endpoints,
    {
      put: (endpoint, options) => endpoint.receipt(transactionHash, options),
      isEnough: (sofar) =>
        sofar.filter(({ value }) => value !== null).length >= source.panel.quorum,
    },
    signal,
  );
  // A single endpoint's receipt is not trusted. It only tells which block to verify with a quorum.
  const blocks = [...new Set(answers.flatMap(({ value }) => value?.block ?? []))];
  const leads = blocks
    .filter((block) => block <= final)
    .map((block) => ({ block, transactionHash, listings: {} }));
  const rulings = (await source.verify(leads, "all", signal)).filter(
    ({ lead }) => lead.transactionHash === transactionHash,
  );
  for (const { lead, verdict } of rulings)
    if (verdict.kind === "included")
      return { kind: "final", block: lead.block, logs: numberLogs(verdict.logs) };
  const early = answers.find(({ value }) => value !== null && value.block > final)?.value;
  if (early) return { kind: "not final", block: early.block, final, logs: numberLogs(early.logs) };
  for (const { lead, verdict } of rulings)
    if (verdict.kind === "doubt") throw new Doubt(describeDoubt(lead, verdict.problem));
  return { kind: "unknown" };
}
