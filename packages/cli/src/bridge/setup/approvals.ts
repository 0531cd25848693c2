// Chooses and checks k, the number of approvals that a bridge's guard requires. The bridge file
// stores k among the constructor's arguments, where every bridge file has it.

import { type Artifact, bareName, integerOf } from "@quorate/bridge/chain";
import type { Bridge } from "@quorate/platform/settings";
import { check, type DoctorCheck, verdicts } from "../../doctor/check.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { type BridgeFile, withGroups } from "../bridge-file.ts";
import { applyOverrides } from "../mismatches.ts";
import {
  APPROVALS_ARGUMENT,
  APPROVALS_KEY,
  spareGuardianAdvice,
  whyTooFew,
} from "../payments/approval-count.ts";

const UNKNOWN_THRESHOLD = `the cluster's present threshold is unknown, and k must exceed it. Give --threshold, as ${COMMAND} trustee list shows it`;

const BASIC_GUARD: DoctorCheck = check(
  "guard",
  "fail",
  "it is a basic guard, which pays a forgery of all funds after the delay unless a watch pauses it in time",
  "use a contract that inherits QuorateApprovalGuard, as in docs/bridge/bridge.md",
);

const writtenApprovals = (bridge: Bridge): unknown =>
  Object.entries(bridge.arguments).find(([name]) => bareName(name) === APPROVALS_ARGUMENT)?.[1];

/**
 * The number of required approvals (k) in the bridge file. Null if it is missing or not a whole
 * number.
 */
export function approvalsOf(bridge: Bridge): number | null {
  const required = integerOf(writtenApprovals(bridge));
  return required === null ? null : Number(required);
}

/**
 * Defaults the number of required approvals to the cluster's threshold plus one, if the constructor
 * takes that argument and the bridge file omits it.
 */
export function withDefaultApprovals(
  file: BridgeFile,
  artifact: Artifact,
  threshold: number | null,
): BridgeFile {
  const isOpen = takesApprovals(artifact) && writtenApprovals(file.bridge) === undefined;
  if (!isOpen || threshold === null) return file;
  return withGroups(file, {
    arguments: { ...file.bridge.arguments, [APPROVALS_ARGUMENT]: threshold + 1 },
  });
}

function takesApprovals({ abi, isApprovalGuard }: Artifact): boolean {
  const parameters = abi.find((item) => item.type === "constructor")?.inputs ?? [];
  return (
    isApprovalGuard && parameters.some(({ name = "" }) => bareName(name) === APPROVALS_ARGUMENT)
  );
}

/**
 * Checks the number of required approvals before a deployment.
 * @param allowedMismatches the value of `--allow-mismatch`, which cannot allow an impossible number
 */
export function checkPlannedApprovals(
  bridge: Bridge,
  artifact: Artifact,
  threshold: number | null,
  allowedMismatches: string | undefined,
): readonly DoctorCheck[] {
  const { guard } = bridge;
  if (guard === undefined || !artifact.isGuard) return [];
  if (!artifact.isApprovalGuard) return applyOverrides([BASIC_GUARD], allowedMismatches);
  const guardians = Object.values<string>(guard.guardians);
  if (guardians.includes(guard.owner))
    return [
      check("guard.owner", "fail", "is also a guardian, but the owner must not approve holds"),
    ];
  const { fail } = verdicts(APPROVALS_KEY);
  if (!takesApprovals(artifact))
    return [
      fail(
        `${artifact.name}'s constructor has no parameter of this name, so the number of required approvals cannot be checked before the deployment. Add the parameter`,
      ),
    ];
  if (writtenApprovals(bridge) === undefined) return [fail(UNKNOWN_THRESHOLD)];
  const required = approvalsOf(bridge);
  if (required === null || required < 1) return [fail("must be a whole number of at least 1")];
  if (required > guardians.length)
    return [
      fail(
        `the approval threshold k = ${required} needs as many guardians, but guard.guardians has ${guardians.length}. Add guardians, which need no node: see ${COMMAND} bridge configure watch`,
      ),
    ];
  const risk = threshold === null ? UNKNOWN_THRESHOLD : whyTooFew(required, threshold);
  const spare = checkSpareGuardian(bridge, required);
  if (risk === null) return spare;
  const advice =
    threshold === null ? "repeat the command with it" : `set it to at least ${threshold + 1}`;
  return [...applyOverrides([fail(risk, advice)], allowedMismatches), ...spare];
}

/**
 * Compares the number of approvals that the contract requires with the number in the bridge file.
 * @param found the contract's number, or null for a basic guard, which has no approvals
 */
export function compareApprovals(bridge: Bridge, found: number | null): readonly DoctorCheck[] {
  const { ok, fail } = verdicts(APPROVALS_KEY);
  const expected = approvalsOf(bridge);
  if (found === expected) return found === null ? [] : [ok(String(found))];
  const contract = found === null ? "is a basic guard without approvals" : `has ${found}`;
  return [fail(`the contract ${contract}, and the file has ${expected ?? "none"}`)];
}

/**
 * Checks a deployed guard that matches the bridge file. It fails unless the guard requires a number
 * of approvals that is known to be enough.
 */
export function checkDeployedApprovals(
  bridge: Bridge,
  threshold: number | null,
): readonly DoctorCheck[] {
  if (bridge.guard === undefined) return [];
  const required = approvalsOf(bridge);
  if (required === null) return [BASIC_GUARD];
  const { fail } = verdicts(APPROVALS_KEY);
  const spare = checkSpareGuardian(bridge, required);
  if (threshold === null) return [fail(UNKNOWN_THRESHOLD, "repeat the command with it"), ...spare];
  const risk = whyTooFew(required, threshold);
  if (risk === null) return spare;
  const advice = `the owner raises it with ${COMMAND} guard set-approvals ${threshold + 1}`;
  return [fail(risk, advice), ...spare];
}

function checkSpareGuardian({ guard }: Bridge, required: number): readonly DoctorCheck[] {
  const advice = spareGuardianAdvice(required, Object.keys(guard?.guardians ?? {}).length);
  return advice === null ? [] : [check("guard.guardians", "warn", advice)];
}
