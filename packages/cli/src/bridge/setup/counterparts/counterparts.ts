// A consumer can match its bridge file and still not fit the contracts that it works with. This
// module compares it with those contracts. Each check is named after a key of the file.

import { contractAt, DISPATCH_TOPIC, hasCode, JOB_TOPIC } from "@quorate/bridge/chain";
import { ChainError, type Hex } from "@quorate/core/ports";
import { type DoctorCheck, notChecked, verdicts } from "../../../doctor/check.ts";
import type { Output } from "../../../shell/terminal.ts";
import type { BridgeFile } from "../../bridge-file.ts";
import { applyOverrides } from "../../mismatches.ts";
import { plannedPath, readPath } from "../adapter-path.ts";
import { type BridgeAccess, insistOn } from "../compare.ts";
import { compareGateways, compareHyperlane, compareLayerZero } from "./adapters.ts";
import type { Consumer } from "./consumer.ts";
import { compareSourceEvent } from "./source-event.ts";
import { compareTokens, type TokenComparison } from "./tokens.ts";

/** The check that fails unless a simulated deposit reaches its recipient. */
export const UNPROVEN_KEY = "checks.deposit";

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
 * Prints each result of `checkCounterparts` for `bridge deploy`.
 * @throws CliError for a mismatch
 */
export function requireCounterparts(
  checks: readonly DoctorCheck[],
  file: BridgeFile,
  out: Output,
): void {
  insistOn(checks, file, out);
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
      ...(await checkTokens(consumer)),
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

/** Compares the assets. A simulated deposit must also reach its recipient. */
async function checkTokens(consumer: Consumer): Promise<readonly DoctorCheck[]> {
  const { checks, whyUnpaid } = await compareTokens(consumer).catch(
    (error: unknown): TokenComparison => {
      if (!(error instanceof ChainError)) throw error;
      const why = `the assets and decimals could not be read: ${error.message}`;
      return { checks: [notChecked("arguments", why)], whyUnpaid: why };
    },
  );
  if (whyUnpaid === null) return checks;
  const unproven = verdicts(UNPROVEN_KEY).fail(
    `nothing shows that a deposit reaches its recipient: ${whyUnpaid}`,
    "docs/bridge/bridge.md says what the simulation needs",
  );
  return [...checks, unproven];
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
