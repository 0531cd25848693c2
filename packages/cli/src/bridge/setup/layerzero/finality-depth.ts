import { finalizedDepth, integerOf } from "@quorate/bridge/chain";
import { finalityProblem } from "@quorate/bridge/observer";
import { type DoctorCheck, probe, verdicts } from "../../../doctor/check.ts";
import type { BridgeFile } from "../../bridge-file.ts";
import { applyOverrides } from "../../mismatches.ts";
import { argumentNamed } from "../adapter-path.ts";
import type { BridgeChains } from "../bridge-chains.ts";

/**
 * Checks that finalized blocks are deep enough. A DVN tells LayerZero that each packet has
 * `confirmationsMax` confirmations, but a chain may finalize a block sooner. Only a new deployment
 * is refused for this: an existing route's observers must all keep the same finality, or they miss
 * each other's deadlines.
 */
export async function checkFinalityDepth(
  { bridge }: BridgeFile,
  { source }: BridgeChains,
  allowedMismatches: string | undefined,
): Promise<readonly DoctorCheck[]> {
  const { fail, skip } = verdicts("source.finality");
  const vouched = Number(integerOf(argumentNamed(bridge.arguments, "confirmationsMax")) ?? 0);
  const problem = finalityProblem(bridge.source.finality, vouched);
  if (problem !== null) return [fail(problem)];
  if (vouched === 0 || bridge.source.finality.kind !== "finalized") return [];
  const depth = await probe((signal) => finalizedDepth(source, { signal }));
  if (!depth.ok) {
    const unknown = fail(`the depth of a finalized block is unknown: ${depth.problem}`);
    return applyOverrides([unknown], allowedMismatches);
  }
  if (depth.value === null) return [skip("the chain has no finalized block")];
  if (depth.value >= vouched) return [];
  const detail = `a finalized block of chain ${bridge.source.chainId} has ${depth.value} confirmations, but arguments.confirmationsMax is ${vouched}, so the DVN would vouch for blocks that its observers have not waited for`;
  const advice = `set source.finality to ${vouched} or more, or lower confirmationsMax`;
  return applyOverrides([fail(detail, advice)], allowedMismatches);
}
