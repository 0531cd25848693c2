import type { MetricsFactory } from "@quorate/core/ports";

/**
 * The gauge behind the alert TokenFileUnusable.
 * @param tokens returns the valid tokens, or the reason why they are unknown
 */
export function tokenMetrics(
  factory: MetricsFactory,
  tokens: () => readonly unknown[] | Error,
): void {
  factory.gauge({
    name: "api_tokens_usable",
    help: "1 while the process can read its token file. At 0 it refuses every token.",
    collect: () => (tokens() instanceof Error ? 0 : 1),
  });
}
