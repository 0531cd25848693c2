import {
  type ApprovalRule,
  ApprovalWitness,
  obstacleToApproval,
  type WatchConnections,
  type WatchedSettings,
} from "@quorate/bridge/observer";
import { type DoctorCheck, type Probe, probe, verdicts } from "../../doctor/check.ts";
import { spareGuardianAdvice, whyTooFew } from "../payments/approval-count.ts";

/** The threshold of the charter in force. Null for a watch without a node. */
export type Threshold = Probe<number> | null;

/**
 * Checks that the guard fails closed, by requiring approvals for held payments, and that this
 * guardian can approve. Sends no transaction.
 */
export async function checkApprovals(
  settings: WatchedSettings,
  connections: WatchConnections,
  threshold: Threshold,
): Promise<readonly DoctorCheck[]> {
  const { guardian } = connections;
  const witness = new ApprovalWitness(settings, connections);
  const read = await probe(async (signal) =>
    witness.rule((await witness.head(signal)).block, signal),
  );
  if (!read.ok) return [verdicts("guard approvals").skip(read.problem)];
  const rule = read.value;
  const checks = checkApprovalRule(rule, threshold);
  if (rule === null) return checks;
  const { ok, fail, skip } = verdicts("watch approver");
  const obstacle = await probe((signal) => obstacleToApproval(guardian, rule, signal));
  if (!obstacle.ok) return [...checks, skip(obstacle.problem)];
  if (obstacle.value !== null) return [...checks, fail(obstacle.value)];
  return [...checks, ok(`${guardian.address} is a guardian, and can pay for an approval`)];
}

/**
 * Checks the guard's number of required approvals.
 * @param rule null for a basic guard, which has no approvals
 */
export function checkApprovalRule(
  rule: ApprovalRule | null,
  threshold: Threshold,
): readonly DoctorCheck[] {
  if (rule === null)
    return [
      verdicts("guard approvals").warn(
        "it is a basic guard, which pays a hold without approvals unless a watch pauses it in time. It also lacks withdraw, settle, and the counter that reveals omitted events",
        "replace it with an approval guard: see docs/bridge/tasks.md#replace-a-guard",
      ),
    ];
  const safety = compareWithThreshold(rule, threshold);
  const advice = spareGuardianAdvice(rule.required, rule.guardians.length);
  return advice === null ? [safety] : [safety, verdicts("spare guardian").warn(advice)];
}

function compareWithThreshold(
  { required, guardians }: ApprovalRule,
  threshold: Threshold,
): DoctorCheck {
  const { ok, warn, skip } = verdicts("guard approvals");
  const detail = `a hold needs ${required} of ${guardians.length} guardians`;
  if (threshold === null)
    return ok(`${detail}. Only a trustee's doctor compares that with the threshold`);
  if (!threshold.ok)
    return skip(`${detail}, but the cluster's threshold is unknown: ${threshold.problem}`);
  const risk = whyTooFew(required, threshold.value);
  if (risk === null) return ok(`${detail}, which is more than the threshold of ${threshold.value}`);
  const first = guardians.length > threshold.value ? "" : "add guardians, and then ";
  return warn(
    risk,
    `have the owner ${first}run \`quorate guard set-approvals ${threshold.value + 1}\``,
  );
}
