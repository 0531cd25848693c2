// Connects the `bridge` commands to the source and destination chains.

import {
  type Allowance,
  type AssetUnit,
  type ContractAt,
  readAssetUnit,
} from "@quorate/bridge/chain";
import { parseAmount } from "@quorate/bridge/deposits";
import { hostOf } from "@quorate/core";
import { ChainError } from "@quorate/core/ports";
import { AgreedChain, newestBlockNumber, outlastingLag } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { BridgeProblem } from "@quorate/platform/settings";
import { required, type ValuesOf } from "../../shell/command.ts";
import { httpUrls } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { type BridgeFile, refusal } from "../bridge-file.ts";

export const ENDPOINTS = {
  sourceRpc: required(
    "--source-rpc <urls>",
    "your endpoints of the source chain, separated by commas",
    httpUrls,
  ),
  rpc: required(
    "--rpc <urls>",
    "your endpoints of the cluster's chain, separated by commas",
    httpUrls,
  ),
};

export interface BridgeChains {
  readonly source: AgreedChain;
  readonly destination: AgreedChain;
  /** The destination's settings, in the form that a transaction sender needs. */
  readonly sending: {
    readonly rpcUrls: readonly string[];
    readonly chainId: number;
    readonly leastTipGwei: number | undefined;
  };
  /** A contract on the destination, at its newest block. */
  readonly at: (address: string) => ContractAt;
}

/**
 * An allowance (a guard's rate limit for one asset) from the bridge file, with its key in that file
 * and the asset's unit.
 */
export type PlannedAllowance = Allowance & { readonly key: string; readonly unit: AssetUnit };

const TIMEOUT_MS = 10_000;
/** The maximum capacity of a guard's rate limit, which the contract stores as a uint128. */
const CAPACITY_MAX = 2n ** 128n - 1n;

const chainAt = (rpcUrls: readonly string[], chainId: number): AgreedChain =>
  new AgreedChain(
    { rpcUrls, chainId, timeoutMs: TIMEOUT_MS },
    outlastingLag(toolDependencies()),
    "pair",
  );

/**
 * Opens both chains, and tests every endpoint, because each may be written into a configuration.
 * @throws CliError if an endpoint serves another chain
 */
export async function openChains(
  file: BridgeFile,
  { sourceRpc, rpc }: ValuesOf<typeof ENDPOINTS>,
  out: Output,
): Promise<BridgeChains> {
  const { bridge } = file;
  const problems: BridgeProblem[] = [];
  const ask = async (side: "source" | "destination", url: string): Promise<void> => {
    try {
      await newestBlockNumber(chainAt([url], bridge[side].chainId));
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      if (error.code !== "WRONG_CHAIN") return out.warn(`${hostOf(url)} fails: ${error.message}`);
      const flag = side === "source" ? "--source-rpc" : "--rpc";
      problems.push({
        path: `${side}.chainId`,
        message: `does not match ${flag}: ${error.message}`,
      });
    }
  };
  await Promise.all([
    ...sourceRpc.map((url) => ask("source", url)),
    ...rpc.map((url) => ask("destination", url)),
  ]);
  if (problems.length > 0) throw refusal(file, problems);
  const { chainId, leastTipGwei } = bridge.destination;
  const destination = chainAt(rpc, chainId);
  return {
    source: chainAt(sourceRpc, bridge.source.chainId),
    destination,
    sending: { rpcUrls: rpc, chainId, leastTipGwei },
    at: (address) => ({ read: destination.contractReader({}), address, block: "latest" }),
  };
}

/**
 * Converts the file's allowances to the smallest unit, using each token's decimals.
 * @throws CliError
 */
export async function allowancesOf(
  file: BridgeFile,
  { at }: BridgeChains,
): Promise<readonly PlannedAllowance[]> {
  const planned: PlannedAllowance[] = [];
  const problems: BridgeProblem[] = [];
  for (const [index, { asset, capacity, refill }] of (
    file.bridge.guard?.allowances ?? []
  ).entries()) {
    const key = `guard.allowances.${index}`;
    const unit = await readAssetUnit(at(asset));
    const amount = parseAmount(capacity, unit);
    if (amount.ok && amount.value <= CAPACITY_MAX)
      planned.push({
        key,
        unit,
        asset: `0x${asset.slice(2)}`,
        capacity: amount.value,
        refillSeconds: refill,
      });
    else
      problems.push({
        path: `${key}.capacity`,
        message: amount.ok ? "exceeds 128 bits" : amount.error,
      });
  }
  if (problems.length > 0) throw refusal(file, problems);
  return planned;
}
