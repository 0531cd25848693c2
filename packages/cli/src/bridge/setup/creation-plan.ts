// Builds the consumer's deployment transaction from a bridge file and a compiled artifact.

import {
  type Artifact,
  type ContractCreator,
  creationDataOf,
  hasConstant,
} from "@quorate/bridge/chain";
import { formatAmount } from "@quorate/bridge/deposits";
import { err, type Result } from "@quorate/core";
import { ChainError, type Hex } from "@quorate/core/ports";
import { withChecksum } from "@quorate/evm";
import type { Bridge, BridgeProblem } from "@quorate/platform/settings";
import { CliError } from "../../shell/failure.ts";
import { fields } from "../../shell/table.ts";
import { type BridgeFile, refusal } from "../bridge-file.ts";
import { assetOf, durationOf } from "../payments/words.ts";
import type { BridgeAccess } from "./compare.ts";

/** The maximum size of a contract's code on most chains (EIP-170). */
const CODE_BYTES_MAX = 24_576;

/** The data of the deployment's transaction, or why the file does not fit the artifact. */
export function encodeCreation(
  access: BridgeAccess,
  artifact: Artifact,
): Result<Hex, readonly BridgeProblem[]> {
  const { bridge } = access.file;
  const misfit = misfitOf(bridge, artifact);
  if (misfit !== null) return err([misfit]);
  const data = creationDataOf(artifact, { known: knownArguments(access), given: bridge.arguments });
  if (data.ok) return data;
  return err(data.error.map(({ name, message }) => ({ path: `arguments.${name}`, message })));
}

/**
 * Encodes the constructor's arguments, and simulates the deployment at the endpoints.
 * @throws CliError
 */
export async function prepareCreation(
  access: BridgeAccess,
  artifact: Artifact,
  creator: ContractCreator,
): Promise<{ readonly data: Hex; readonly costWei: bigint }> {
  const { file } = access;
  const data = encodeCreation(access, artifact);
  if (!data.ok) throw refusal(file, data.error);
  const { costWei, runtimeCode } = await creator.rehearse(data.value).catch((cause: unknown) => {
    // An endpoint's rejection of oversized code can look like a transient failure, so check the
    // size too.
    const sizeAdvice = sizeAdviceOn(data.value);
    if (!(cause instanceof ChainError) || (cause.retryable && sizeAdvice === "")) throw cause;
    throw new CliError(
      `${artifact.name} can't be deployed, and nothing was sent: ${cause.message}${sizeAdvice}`,
      { cause },
    );
  });
  const problems =
    runtimeCode === "0x" ? [] : [...unusedValues(file, artifact, data.value, runtimeCode)];
  if (problems.length > 0) throw refusal(file, problems);
  return { data: data.value, costWei };
}

/**
 * Finds values of the file that the contract can't be using, because they appear neither in its
 * code nor in its constructor arguments.
 */
function* unusedValues(
  { bridge: { source, cluster }, topic }: BridgeFile,
  { name, abi }: Artifact,
  creationData: Hex,
  runtimeCode: Hex,
): Iterable<BridgeProblem> {
  const lacks = (value: string): boolean =>
    !hasConstant(runtimeCode, value) && !hasConstant(creationData, value);
  const showsEvent = abi.some((item) => item.type === "function" && item.name === "sourceEvent");
  if (showsEvent && lacks(topic))
    yield {
      path: "source.event",
      message: `is ${source.event}, which is not the event that ${name} accepts, so it would refuse every log. Copy the event's declaration from the source contract`,
    };
  const addresses = { "source.address": source.address, "cluster.recorder": cluster?.recorder };
  for (const [path, address] of Object.entries(addresses))
    if (address !== undefined && lacks(address))
      yield {
        path,
        message: `is ${address}, but ${name} would be deployed with another address, and would pay no deposit. Its constructor takes that address under another name: write the same address in "arguments"`,
      };
}

/**
 * Advice for oversized creation code, or else empty. It goes by the size, because each chain client
 * words this error differently.
 */
function sizeAdviceOn(creationData: Hex): string {
  const sizeBytes = (creationData.length - "0x".length) / 2;
  if (sizeBytes <= CODE_BYTES_MAX) return "";
  return `. Its creation code has ${sizeBytes} bytes, and most chains limit a contract to ${CODE_BYTES_MAX}. If that is the cause, compile it with the optimizer`;
}

function misfitOf(
  { cluster, guard, destination }: Bridge,
  { name, isGuard, presenters }: Artifact,
): BridgeProblem | null {
  if (cluster === undefined)
    return { path: "cluster", message: "is missing: give --cluster with the cluster's directory" };
  if (isGuard !== (guard !== undefined))
    return {
      path: "guard",
      message: isGuard ? `is missing, but ${name} is a guard` : `${name} is not a guard`,
    };
  if (isGuard || presenters.includes(destination.function ?? "")) return null;
  const message = `must name a function of ${name} that takes a log and an attempt: ${presenters.join(", ") || "it has none"}`;
  return { path: "destination.function", message };
}

/**
 * The constructor arguments that the bridge file determines. They are named as in
 * `QuorateGuard.Settings`, and in the constructor of `QuorateLogConsumer`.
 */
function knownArguments({ file, allowances }: BridgeAccess): Readonly<Record<string, unknown>> {
  const { source, cluster, guard } = file.bridge;
  return {
    recorder: cluster?.recorder,
    clusterId: cluster?.id,
    sourceChainId: source.chainId,
    source: source.address,
    firstSourceBlock: source.startBlock,
    ...(guard && {
      owner: guard.owner,
      guardians: Object.values(guard.guardians),
      delaySeconds: guard.delay,
      allowances,
    }),
  };
}

/** The summary of a deployment that the user is asked to confirm. */
export function describePlan(
  { file, allowances }: BridgeAccess,
  name: string,
  address: string,
): string {
  const { source, destination, cluster, guard } = file.bridge;
  return fields([
    ["contract", `${name} at ${address} on chain ${destination.chainId}`],
    [
      "source",
      `${withChecksum(source.address)} on chain ${source.chainId}, from block ${source.startBlock}`,
    ],
    [
      "cluster",
      cluster ? `${cluster.id}, with the recorder ${withChecksum(cluster.recorder)}` : null,
    ],
    ["owner", guard ? withChecksum(guard.owner) : null],
    ["guardians", guard ? Object.keys(guard.guardians).join(", ") : null],
    ["delay", guard ? durationOf(guard.delay) : null],
    ...allowances.map(({ asset, capacity, refillSeconds, unit }): [string, string] => [
      "allowance",
      `${formatAmount(capacity, unit)} in ${durationOf(refillSeconds)}, of ${assetOf(asset)}`,
    ]),
    ...Object.entries(file.bridge.arguments).map(([key, value]): [string, string] => [
      key,
      JSON.stringify(value),
    ]),
  ]);
}
