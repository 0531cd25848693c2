import type { AbortOptions, EndpointReport, FinalityMode } from "@quorate/core/ports";

import * as reads from "./chain-reads.ts";
import type { EndpointPool, Work } from "./endpoint-pool.ts";

/**
 * Reports each endpoint's health and its view of an account, in configuration order. Rejects only
 * with the signal's reason.
 */
export function reportEndpoints(
  pool: EndpointPool,
  about: { readonly address: string; readonly contract: string; readonly mode: FinalityMode },
  options?: AbortOptions,
): Promise<readonly EndpointReport[]> {
  const { address, contract, mode } = about;
  const report = async (endpoint: string, from: number): Promise<EndpointReport> => {
    let problem: string | null = null;
    const said = async <T>(work: Work<T>): Promise<T | null> => {
      const reply = await pool.askAt(from, work, options);
      if (reply.kind === "answer") return reply.value;
      problem ??= reply.error.message;
      return null;
    };
    const startedMs = pool.clock.monotonicMs();
    const head = await said(reads.newestBlock);
    const latencyMs = head === null ? null : Math.max(0, pool.clock.monotonicMs() - startedMs);
    // Skip the other reads if the first failed, so that an offline endpoint costs only one timeout.
    const more = async <T>(work: Work<T>) => (head === null ? null : await said(work));
    const [finalized, countLatest, countPending, balanceWei] = await Promise.all([
      more((call) => reads.finalBlock(call, mode)),
      more((call) => reads.transactionCountAt(call, address, "latest")),
      more((call) => reads.transactionCountAt(call, address, "pending")),
      more((call) => reads.balanceOf(call, address)),
      more((call, label) => reads.checkContract(call, label, contract)),
    ]);
    // An endpoint that was recently outvoted is still reported, although it answers now.
    problem ??= pool.whyAside(from);
    return { endpoint, problem, latencyMs, head, finalized, countLatest, countPending, balanceWei };
  };
  return Promise.all(pool.labels.map(report));
}
