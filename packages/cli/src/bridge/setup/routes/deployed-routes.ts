// Finds overlaps and gaps between a consumer and others: those in other bridge files, and those
// that the same key deployed earlier.

import { globSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import {
  addressOfCreation,
  ConsumerError,
  type Creation,
  hasCode,
  readConsumerFacts,
} from "@quorate/bridge/chain";
import {
  type Coverage,
  coverageOf,
  describeOverlap,
  undeclaredOverlaps,
} from "@quorate/bridge/deposits";
import type { EvmAddress } from "@quorate/core";
import { check, type DoctorCheck } from "../../../doctor/check.ts";
import { CliError } from "../../../shell/failure.ts";
import { type BridgeFile, readBridgeFile } from "../../bridge-file.ts";
import type { BridgeAccess } from "../compare.ts";
import { NONCES_SEARCHED } from "../send-creation.ts";

interface Neighbour extends Coverage {
  /** The path of the neighbour's bridge file. */
  readonly path: string;
}

interface Comparison {
  readonly checks: readonly DoctorCheck[];
  /** Warnings of blocks between this route and its neighbours that no consumer pays. */
  readonly gaps: readonly DoctorCheck[];
  /**
   * The consumers that are known not to conflict: they share no log with this one, or the overlap
   * is declared in `source.sharedWith`.
   */
  readonly cleared: readonly string[];
}

/**
 * Compares a consumer's route with those in the predecessor's file, and in the bridge files of the
 * same directory.
 * @param consumer the planned or deployed address, in lower case
 */
export async function compareWithDeployed(
  { file, chains }: BridgeAccess,
  consumer: string,
  given: { readonly succeeds?: string | undefined; readonly isAnother?: boolean | undefined },
): Promise<Comparison> {
  const own = coverageIn(file, consumer);
  const isRefused = file.bridge.guard !== undefined && given.isAnother !== true;
  const isPlanned = !(await hasCode(chains.destination, consumer));
  const advice =
    isRefused && isPlanned
      ? ". For a successor, use --succeeds with the old file. --another deploys anyway, but declares nothing to the observers"
      : "";
  const checks: DoctorCheck[] = [];
  const cleared = [...own.sharedWith];
  const inAllBlocks = { ...own, startBlock: 0, endBlock: Infinity };
  const series: Neighbour[] = [];
  for (const neighbour of neighboursOf(file, given.succeeds)) {
    const { deployment, destination } = neighbour.bridge;
    if (deployment === undefined) continue;
    const other = coverageIn(neighbour, deployment.address);
    const isSameChain = destination.chainId === own.destinationChainId;
    const isOfSeries = isSameChain && undeclaredOverlaps(inAllBlocks, [other]).length > 0;
    if (isOfSeries && (await hasCode(chains.destination, deployment.address)))
      series.push({ ...other, path: neighbour.path });
    if (undeclaredOverlaps(own, [other]).length === 0) {
      if (isSameChain && other.source === own.source) cleared.push(other.consumer);
    } else if (!isSameChain || (await hasCode(chains.destination, deployment.address))) {
      const detail = describeOverlap(own, other, `in ${neighbour.path}`) + advice;
      checks.push(check("source.startBlock", isRefused ? "fail" : "warn", detail));
    }
  }
  return { checks, gaps: [...gapsAround(own, series)], cleared };
}

/**
 * Warns of source blocks just before or after this route's range whose deposits no route pays.
 * @param series the other routes that pay the same kind of log on the same chain
 */
function* gapsAround(own: Coverage, series: readonly Neighbour[]): Iterable<DoctorCheck> {
  const unpaid = (end: number, start: number): string =>
    `so deposits in blocks ${end + 1} to ${start - 1} would never be paid`;
  const advice = "unless another consumer pays them, deploy the successor with --succeeds";
  const [before] = series
    .filter(({ startBlock }) => startBlock < own.startBlock)
    .toSorted((a, b) => b.endBlock - a.endBlock);
  if (before !== undefined && before.endBlock + 1 < own.startBlock) {
    const detail = `is ${own.startBlock}, but ${before.path} ends at block ${before.endBlock}, ${unpaid(before.endBlock, own.startBlock)}`;
    yield check("source.startBlock", "warn", detail, advice);
  }
  const [after] = series
    .filter(({ endBlock }) => endBlock > own.endBlock)
    .toSorted((a, b) => a.startBlock - b.startBlock);
  if (after !== undefined && own.endBlock + 1 < after.startBlock) {
    const detail = `is ${own.endBlock}, but ${after.path} starts at block ${after.startBlock}, ${unpaid(own.endBlock, after.startBlock)}`;
    yield check("source.endBlock", "warn", detail, advice);
  }
}

/** The consumers of the same source and event among the payer's recent deployments, newest first. */
export async function findEarlierConsumers(
  { file, chains }: BridgeAccess,
  { payer, nonce }: Creation,
  cleared: readonly string[],
): Promise<readonly EvmAddress[]> {
  const { source, destination } = file.bridge;
  const isForRoute = async (consumer: EvmAddress): Promise<boolean> => {
    if (!(await hasCode(chains.destination, consumer))) return false;
    const route = {
      sourceChainId: source.chainId,
      source: source.address,
      destinationChainId: destination.chainId,
      consumer,
    };
    return await readConsumerFacts(chains.at(consumer).read, route, file.topic, "latest").then(
      () => true,
      (error: unknown) => (error instanceof ConsumerError ? false : Promise.reject(error)),
    );
  };
  const found: EvmAddress[] = [];
  for (let earlier = nonce - 1; earlier >= Math.max(0, nonce - NONCES_SEARCHED); earlier--) {
    const address = addressOfCreation({ payer, nonce: earlier });
    if (!cleared.includes(address) && (await isForRoute(address))) found.push(address);
  }
  return found;
}

export const coverageIn = ({ bridge }: BridgeFile, consumer: string): Coverage =>
  coverageOf({ ...bridge, destination: { ...bridge.destination, consumer } });

function neighboursOf(file: BridgeFile, succeeds: string | undefined): readonly BridgeFile[] {
  const cwd = dirname(file.path);
  const neighbours = globSync("*.json", { cwd })
    .map((name) => join(cwd, name))
    .filter((path) => resolve(path) !== resolve(file.path))
    .flatMap((path) => readIfBridgeFile(path) ?? []);
  if (succeeds === undefined) return neighbours;
  // The predecessor is the consumer that this one replaces. Ignore other copies of its bridge file,
  // because an outdated copy may lack its end block.
  const old = readBridgeFile(succeeds);
  const address = old.bridge.deployment?.address;
  return [old, ...neighbours.filter(({ bridge }) => bridge.deployment?.address !== address)];
}

function readIfBridgeFile(path: string): BridgeFile | null {
  try {
    return readBridgeFile(path);
  } catch (error) {
    if (error instanceof CliError) return null;
    throw error;
  }
}
