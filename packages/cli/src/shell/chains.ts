import { DevNode, lookAtChain } from "@quorate/evm";
import { type ClusterRequest, toolDependencies } from "@quorate/founding";
import { InvalidArgumentError } from "commander";
import { CliError, messageOf } from "./failure.ts";

const TIMEOUT_MS = 10_000;

/** The chain ids of Anvil and Hardhat, and of older development tools. */
export const DEVELOPMENT_CHAINS: readonly number[] = [31_337, 1_337];

/**
 * Whether a chain is disposable, so that shallow finality and frequent polling do no harm. The id
 * alone does not show that, because many private networks keep 1337. Nor do the endpoints' methods
 * alone, because a provider of a public chain could answer them falsely.
 */
export async function isDevelopmentChain(
  chainId: number,
  rpcUrls: readonly string[],
): Promise<boolean> {
  if (!DEVELOPMENT_CHAINS.includes(chainId) || rpcUrls.length === 0) return false;
  const nodes = rpcUrls.map((url) => new DevNode(url, toolDependencies()));
  const answers = await Promise.all(nodes.map((node) => node.isDevelopmentNode()));
  return answers.every(Boolean);
}

export type Finality = ClusterRequest["chain"]["finality"];

/** A flag parser for `--finality`. */
export function finalityFrom(text: string): Finality {
  if (text === "finalized" || text === "safe") return text;
  if (/^[0-9]{1,4}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("It must be finalized, safe or a number of confirmations.");
}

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
