import { assert, type EvmAddress, valueBitsOf } from "@quorate/core";
import { SILENT } from "@quorate/core/ports";
import { createEvmChain, openSigner } from "@quorate/evm";
import { weiOfGwei } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { BATCHES_WARN, highestOf, lookAtChain } from "../../doctor/chain-look.ts";
import { isDevelopmentChain } from "../../shell/chains.ts";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterDirectory } from "../create/cluster-directory.ts";
import { outcomesOf, type Step } from "./step.ts";

const { done, skipped, waiting } = outcomesOf("account");

/**
 * Checks the balance of the account that pays for deliveries. In BFT mode a low balance is only a
 * warning, because a trustee may pay from another account, which its card does not name.
 */
export async function checkPayingAccount(cluster: ClusterDirectory, out: Output): Promise<Step> {
  const { chainId } = cluster.settings.chain;
  const { owner, address } = await payerOf(cluster);
  const { balance, balanceWei, batchWei } = await readBalance(cluster, address);
  if (balanceWei === null)
    return waiting(
      `no endpoint reports the balance of ${address}`,
      "Check that the chain's endpoints in chain.rpcUrls answer.",
    );
  const detail = `${owner} pays from ${address}: ${balance.detail}`;
  const amount = batchWei === null ? "gas money" : amountOf(BATCHES_WARN * batchWei);
  const fund = `${amount} to ${address} on chain ${chainId}`;
  const purpose =
    batchWei === null ? "" : ` That pays for ${BATCHES_WARN} full batches of results.`;
  if (balance.level === "ok") return done(detail);
  if ("nodeId" in cluster.settings) {
    out.warn(
      `results reach the chain only if a trustee can pay, and ${owner} has the first turn: send ${fund}, unless it pays with another key.${purpose}`,
    );
    return skipped(detail);
  }
  if (balance.level === "fail") return waiting(detail, `Send ${fund}.${purpose}`);
  out.warn(`the submitter's account may not last long: send ${fund}.${purpose}`);
  return done(detail);
}

async function payerOf({ charter, settings }: ClusterDirectory) {
  if ("nodeId" in settings) {
    const [first] = charter.trustees;
    assert(first !== undefined, "a charter has trustees");
    return { owner: first.nodeId, address: first.evmAddress };
  }
  const { signer } = await openSigner(settings.signer, { clock: systemClock(), logger: SILENT });
  return { owner: "the submitter", address: signer.address };
}

/** Runs `doctor`'s check of the balance, so that both commands agree on what is enough. */
async function readBalance({ charter, settings }: ClusterDirectory, address: EvmAddress) {
  const { rpcUrls, chainId, contractAddress, finality, pollMs, timeoutMs } = settings.chain;
  const clock = systemClock();
  const feePolicy = { minPriorityFeeWei: weiOfGwei(settings.chain.leastTipGwei ?? 0) };
  const place = { chainId, contractAddress, clusterId: settings.clusterId, timeoutMs, feePolicy };
  const open = (urls: readonly string[]) =>
    createEvmChain({ ...place, rpcUrls: urls }, { clock, logger: SILENT });
  const chain = open(rpcUrls);
  const endpoints = rpcUrls.map((url) => open([url]));
  const { batchMax, feeCapGwei } = settings.sender;
  const sender = { batchMax, valueBits: valueBitsOf(charter), feeCapWei: weiOfGwei(feeCapGwei) };
  try {
    const isDevelopment = await isDevelopmentChain(chainId, rpcUrls);
    const { checks, reports, batchWei } = await lookAtChain(
      { ...sender, isDevelopment, finality, pollMs, chain, endpoints, clock },
      { ok: true, value: address },
    );
    const balance = checks.find(({ name }) => name === "balance");
    assert(balance !== undefined, "the checks of a chain include the balance");
    return { balance, batchWei, balanceWei: highestOf(reports.map((one) => one.balanceWei)) };
  } finally {
    await Promise.allSettled([chain, ...endpoints].map((one) => one.stop()));
  }
}

const TWO_DIGITS = new Intl.NumberFormat("en", { maximumSignificantDigits: 2, useGrouping: false });

/** An amount of the chain's coin, to two significant digits. */
export const amountOf = (wei: bigint): string => `${TWO_DIGITS.format(Number(wei) / 1e18)} ETH`;
