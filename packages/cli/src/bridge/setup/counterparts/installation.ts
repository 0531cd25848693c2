import {
  DISPATCH_TOPIC,
  type Finding,
  Installation,
  isAdapterTopic,
  JOB_TOPIC,
  judgeBacklog,
  judgeChannel,
  judgeMatch,
} from "@quorate/bridge/chain";
import type { DoctorCheck } from "../../../doctor/check.ts";
import { checkOfFinding } from "../../doctor/installation-look.ts";
import { applyOverrides } from "../../mismatches.ts";
import type { BridgeAccess } from "../compare.ts";
import { type CounterpartOptions, orNotChecked } from "./counterparts.ts";

/**
 * Checks that the application is configured to require the deployed adapter. Empty if the consumer
 * is not an adapter.
 */
export async function checkInstallation(
  { file, chains }: BridgeAccess,
  { allowedMismatches }: CounterpartOptions,
): Promise<readonly DoctorCheck[]> {
  const { source, deployment } = file.bridge;
  if (deployment === undefined || !isAdapterTopic(file.topic)) return [];
  const receiving = new Installation(chains.destination, deployment.address);
  const sending = new Installation(chains.source, source.address);
  const ends = {
    source: { chain: chains.source, address: source.address },
    destination: { chain: chains.destination, address: deployment.address },
  };
  const checks: DoctorCheck[] = [];
  const add = async (
    name: Finding["name"],
    subject: string,
    findings: Promise<Finding | readonly Finding[]>,
  ): Promise<void> => {
    const judged = findings.then((found) => [found].flat().map(checkOfFinding));
    checks.push(...(await orNotChecked(name, subject, judged)));
  };
  await add("installation.required", "the application's rules", receiving.judgeReceiving({}));
  if (file.topic === JOB_TOPIC) {
    await add("installation.jobs", "the send configuration", sending.judgeSending({}));
    await add("installation.match", "the two configurations", judgeMatch(ends, {}));
    await add("installation.channel", "the nonces", judgeChannel(ends, {}));
  }
  if (file.topic === DISPATCH_TOPIC)
    await add("installation.backlog", "older messages", judgeBacklog(ends, source.startBlock, {}));
  await add("installation.reverse", "the reverse direction", sending.judgeReverse(receiving, {}));
  return applyOverrides(checks, allowedMismatches);
}
