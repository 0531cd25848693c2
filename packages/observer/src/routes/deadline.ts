import { LogProbe } from "@quorate/chain-evm/internal";
import type { Clock } from "@quorate/ports";
import type { ObserverSettings } from "@quorate/settings";
import { formatDuration } from "@quorate/settings/duration";

/** Each node of the OP Stack asks for Ethereum's finality on a timer of its own, once an epoch. */
const OP_STACK_SPREAD_MS = 384_000;

/** The spread that the source's kind of chain is known to have, or 0. It never rejects. */
export async function knownSpreadMs(
  { rpcUrls, timeoutMs, finality }: ObserverSettings["source"],
  clock: Clock,
  signal: AbortSignal,
): Promise<number> {
  if (finality.kind !== "finalized") return 0;
  const answers = rpcUrls.map((url) =>
    new LogProbe({ url, timeoutMs }, { clock }, { signal }).isOpStack(),
  );
  return (await Promise.any(answers).catch(() => false)) ? OP_STACK_SPREAD_MS : 0;
}

/** Null if the deadline covers the spread. */
export function deadlineProblem(deadlineMs: number, spreadMs: number): string | null {
  if (deadlineMs >= spreadMs) return null;
  // Twice the spread, rounded up to five minutes.
  const minutes = 5 * Math.ceil((2 * spreadMs) / 300_000);
  return (
    `the source's endpoints call a block final up to ${Math.round(spreadMs / 1_000)} s apart, and the cluster's deadline is ${formatDuration(deadlineMs)}. ` +
    `First attempts will abort. Propose a longer one: quorate trustee rules --deadline-ms ${minutes}m`
  );
}
