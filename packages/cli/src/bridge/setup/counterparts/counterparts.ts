// A consumer can match its bridge file and still not fit the contracts that it works with. This
// module compares it with those contracts. Each check is named after a key of the file.

import { contractAt, DISPATCH_TOPIC, hasCode, JOB_TOPIC } from "@quorate/chain-evm/internal/bridge";
import { ChainError, type Hex } from "@quorate/ports";
import { flag } from "../../../shell/command.ts";
import { check, type DoctorCheck, notChecked } from "../../../doctor/check.ts";
import type { Output } from "../../../shell/terminal.ts";
import { plannedPath, readPath } from "../adapter-path.ts";
import { type BridgeAccess, insistOn } from "../compare.ts";
import { compareGateways, compareHyperlane, compareLayerZero } from "./adapters.ts";
import type { Consumer } from "./consumer.ts";
import { compareSourceEvent } from "./source-event.ts";
import { compareTokens } from "./tokens.ts";

export const ALLOW_MISMATCH = flag(
  "--allow-mismatch <keys>",
  "only warn if these keys of the file, separated by commas, do not match the other contracts",
);

export interface CounterpartOptions {
  /** The value of `--allow-mismatch`. */
  readonly allowedMismatches: string | undefined;
  /** The address of a deployment that is about to be sent. */
  readonly plannedAddress?: string;
  /** The data of the planned deployment's transaction. */
  readonly plannedCode?: Hex | undefined;
}

/**
 * Compares the consumer with its counterparts. A mismatch fails unless `--allow-mismatch` names its
 * key. A value that can't be read is listed as not checked.
 */
export async function checkCounterparts(
  access: BridgeAccess,
  { allowedMismatches, plannedAddress, plannedCode }: CounterpartOptions,
): Promise<readonly DoctorCheck[]> {
  const { chains } = access;
  const { source, deployment } = access.file.bridge;
  const address = plannedAddress ?? deployment?.address ?? null;
  const isDeployed = address !== null && (await hasCode(chains.destination, address));
  const checks = await compareAll({
    ...access,
    address,
    plannedCode,
    deployed: isDeployed ? chains.at(address) : null,
    source: contractAt(chains.source, source.address, {}),
  });
  return applyOverrides(checks, allowedMismatches);
}

/**
 * Runs `checkCounterparts` for `bridge deploy`, and prints each result.
 * @throws CliError for a mismatch
 */
export async function requireCounterparts(
  access: BridgeAccess,
  options: CounterpartOptions,
  out: Output,
): Promise<void> {
  const checks = await checkCounterparts(access, options);
  insistOn(checks, access.file, out);
  for (const { name, level, detail } of checks) if (level === "ok") out.note(`${name}: ${detail}`);
}

async function compareAll(consumer: Consumer): Promise<readonly DoctorCheck[]> {
  const { file, chains, deployed, source } = consumer;
  const event = (await hasCode(chains.source, source.address))
    ? await orNotChecked("source.address", "its code", compareSourceEvent(consumer))
    : [notChecked("source.event", "the source has no contract yet")];
  const isMessage = file.topic === JOB_TOPIC || file.topic === DISPATCH_TOPIC;
  if (!isMessage)
    return [
      ...event,
      ...(await orNotChecked("arguments", "the assets and decimals", compareTokens(consumer))),
      ...(await orNotChecked("arguments", "the other gateway", compareGateways(consumer))),
    ];
  const path = deployed === null ? plannedPath(file) : await readPath(deployed);
  if (path.size === 0) return [...event, notChecked("arguments.path", "the consumer has no path")];
  const compare = file.topic === JOB_TOPIC ? compareLayerZero : compareHyperlane;
  return [
    ...event,
    ...(await orNotChecked("arguments.path", "the bridge's contracts", compare(consumer, path))),
  ];
}

export async function orNotChecked(
  key: string,
  subject: string,
  comparison: Promise<readonly DoctorCheck[]>,
): Promise<readonly DoctorCheck[]> {
  try {
    return await comparison;
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    return [notChecked(key, `${subject} could not be read: ${error.message}`)];
  }
}

/**
 * Turns each failed check that the user has allowed into a warning.
 * @param allowedMismatches the value of `--allow-mismatch`: comma-separated names of checks
 */
export function applyOverrides(
  checks: readonly DoctorCheck[],
  allowedMismatches = "",
): readonly DoctorCheck[] {
  const allowed = allowedMismatches.split(",").map((key) => key.trim());
  return checks.map((one) => applyOverride(one, allowed));
}

function applyOverride(one: DoctorCheck, allowed: readonly string[]): DoctorCheck {
  const { name, level, detail, advice } = one;
  if (level !== "fail") return one;
  if (allowed.includes(name)) return check(name, "warn", detail, "allowed by --allow-mismatch");
  const remedy = advice ?? "deploy with matching values";
  return { ...one, advice: `${remedy}. If this is intended, add --allow-mismatch ${name}` };
}
