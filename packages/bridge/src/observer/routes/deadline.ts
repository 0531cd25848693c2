import type { Clock } from "@quorate/core/ports";
import { LogProbe } from "@quorate/evm";
import type { ObserverSettings } from "@quorate/platform/settings";
import { formatDuration } from "@quorate/platform/settings/duration";

/**
 * How far apart OP Stack nodes may see a block become final. Each polls Ethereum's finality on its
 * own timer, once per epoch.
 */
const OP_STACK_SPREAD_MS = 384_000;

/**
 * How much later one endpoint may see a block become final than another, in ms, for known kinds of
 * source chain. Zero for other chains. It never rejects.
 */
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

/**
 * A warning if endpoints may differ by more than the vote deadline in when they see a block become
 * final, or else null.
 */
export function deadlineProblem(deadlineMs: number, spreadMs: number): string | null {
  if (deadlineMs >= spreadMs) return null;
  // Twice the spread, rounded up to five minutes.
  const minutes = 5 * Math.ceil((2 * spreadMs) / 300_000);
  return (
    `the source's endpoints report a block as final up to ${Math.round(spreadMs / 1_000)} s apart, and the cluster's deadline is ${formatDuration(deadlineMs)}. ` +
    `First attempts will abort. Propose a longer one: quorate trustee rules --deadline-ms ${minutes}m`
  );
}
