import { lookAtChain } from "@quorate/chain-evm";
import { toolDependencies } from "@quorate/provision";
import { CliError, messageOf } from "./failure.ts";

const TIMEOUT_MS = 10_000;

/**
 * The chain id from the first endpoint that answers. The chain client later refuses any endpoint of
 * another chain.
 */
export async function chainIdAt(urls: readonly string[]): Promise<number> {
  const found = new AbortController();
  const looks = urls.map((url) =>
    lookAtChain({ url, timeoutMs: TIMEOUT_MS }, toolDependencies(), { signal: found.signal }),
  );
  const { chainId } = await Promise.any(looks).catch(({ errors }: AggregateError) => {
    throw new CliError(`no endpoint of --rpc answers: ${errors.map(messageOf).join("; ")}`);
  });
  // Abort the other requests. One that is waiting out a rate limit would keep the process alive.
  found.abort();
  return chainId;
}
