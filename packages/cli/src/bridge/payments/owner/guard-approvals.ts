// The owner's commands that change who approves holds, and how many approvals a hold needs.

import { guardCalls } from "@quorate/bridge/chain";
import { findReleasedHolds, searchGuardEvents } from "@quorate/bridge/deposits";
import type { Hex } from "@quorate/core/ports";
import { argument, toggle } from "../../../shell/command.ts";
import { CliError, usageError } from "../../../shell/failure.ts";
import { wholeNumber } from "../../../shell/options.ts";
import type { Output } from "../../../shell/terminal.ts";
import { ALLOW_MISMATCH, isAllowed } from "../../mismatches.ts";
import {
  APPROVALS_KEY,
  GUARDIANS_MAX,
  OVERRIDE_ADVICE,
  spareGuardianAdvice,
  THRESHOLD,
  whyTooFew,
} from "../approval-count.ts";
import { requireApprovalGuard } from "../approvals.ts";
import { FROM_BLOCK, reporterOf } from "../guard-events.ts";
import type { GuardAccess } from "../route-access.ts";
import { addresses } from "../words.ts";
import { announced, atOnce } from "./owner-calls.ts";
import { printing } from "./print-calls.ts";

const PAUSE_ADVICE =
  "if guardian keys may be stolen, keep the guard paused from before you lower k until you have replaced them. Otherwise they can release a forgery between the two calls";

export const setApprovals = printing(
  "sets how many guardians must approve a hold",
  "quorate guard set-approvals 4 --threshold 3",
  {
    required: argument("<k>", "the number of approvals", wholeNumber(1, GUARDIANS_MAX)),
    threshold: THRESHOLD,
    allowedMismatches: ALLOW_MISMATCH,
    releasesHolds: toggle(
      "--release-holds",
      "lower it although open holds then have enough approvals",
    ),
    fromBlock: FROM_BLOCK,
  },
  async ({ required, threshold, allowedMismatches, releasesHolds, fromBlock }, access, out) => {
    const { required: before, guardians } = await requireApprovalGuard(access, "has no approvals");
    if (required > guardians.length)
      throw new CliError(
        `the approval threshold k = ${required} needs as many guardians, but the guard has ${guardians.length}. First add guardians with \`quorate guard set-guardians\``,
      );
    const isLower = required < before;
    const risk = threshold === undefined ? null : whyTooFew(required, threshold);
    if (isLower && !isAllowed(APPROVALS_KEY, allowedMismatches)) {
      if (threshold === undefined)
        throw usageError(
          `give --threshold with the cluster's present threshold: if k = ${required} is not above it, stolen trustees can approve their own forgery. ${OVERRIDE_ADVICE}`,
        );
      if (risk !== null) throw usageError(`${risk}. ${OVERRIDE_ADVICE}`);
    }
    if (isLower && !releasesHolds)
      await refuseRelease(access, { required, before, fromBlock }, out);
    if (isLower) out.warn(PAUSE_ADVICE);
    if (risk !== null) out.warn(risk);
    adviseSpareGuardian(required, guardians, out);
    const change = `required approvals ${before} → ${required}, also for open holds`;
    const data = guardCalls.setApprovalsRequired(required);
    return isLower ? await announced(access, data, change) : [atOnce(access, data, change)];
  },
  "A higher number applies at once. A lower one needs an announcement, and --threshold to check it.",
);

/** Refuses to lower the number of required approvals if that may release a held payment. */
async function refuseRelease(
  access: GuardAccess,
  change: {
    readonly required: number;
    readonly before: number;
    readonly fromBlock: number | undefined;
  },
  out: Output,
): Promise<void> {
  const { required, before, fromBlock } = change;
  const advice = "Verify the holds with `quorate guard check`, and then add --release-holds";
  const searched = await searchGuardEvents(
    access,
    { kinds: ["held", "moved"], fromBlock },
    reporterOf(out),
  );
  const found = await findReleasedHolds(access, searched, { required, before });
  if (found.kind === "incomplete")
    throw new CliError(
      `the list of holds is incomplete, so a lower k (the number of approvals that release a hold) may release a forgery. ${advice}`,
    );
  const released = found.logHashes;
  if (released.length > 0)
    throw new CliError(
      `the approval threshold k = ${required} would release holds that lack approvals now, and may be forged: ${released.length} in all, such as ${released[0]}. ${advice}`,
    );
}

export const setGuardians = printing(
  "replaces all guardians",
  "quorate guard set-guardians 0x… 0x… 0x…",
  {
    guardians: argument(
      "<guardians...>",
      "the addresses of all that may pause and approve",
      addresses,
    ),
  },
  async ({ guardians }, access, out) => {
    if (new Set(guardians).size < guardians.length || guardians.some((one) => BigInt(one) === 0n))
      throw usageError("name each guardian once, and not the zero address");
    const { guard } = access.history;
    const required = await guard.approvalsRequired(access.block);
    if (required !== null) {
      refuseInvalidGuardians(guardians, required, access.status.owner);
      out.warn(
        "this call voids all approvals. Open holds wait until the new guardians' watches have approved them",
      );
      adviseSpareGuardian(required, guardians, out);
    }
    const old = await guard.guardianAddresses(access.block);
    const lacking = (these: readonly Hex[], those: readonly Hex[]): string =>
      these.filter((one) => !those.includes(one)).join(", ") || "none";
    const change = `guardians ${old.length} → ${guardians.length}: removes ${lacking(old, guardians)}; adds ${lacking(guardians, old)}`;
    return await announced(access, guardCalls.setGuardians(guardians), change);
  },
);

/**
 * Validates the guardians early. An approval guard would accept the announcement, and reject the
 * call only after the delay.
 */
function refuseInvalidGuardians(guardians: readonly Hex[], required: number, owner: Hex): void {
  if (guardians.length > GUARDIANS_MAX)
    throw new CliError(`an approval guard takes at most ${GUARDIANS_MAX} guardians`);
  if (guardians.includes(owner))
    throw new CliError(`${owner} is the guard's owner, which cannot be a guardian: leave it out`);
  if (guardians.length < required)
    throw new CliError(
      `a hold needs ${required} approvals, but the list of guardians has only ${guardians.length}. Name more guardians, or first lower that number with \`quorate guard set-approvals\``,
    );
}

function adviseSpareGuardian(required: number, guardians: readonly Hex[], out: Output): void {
  const advice = spareGuardianAdvice(required, guardians.length);
  if (advice !== null) out.warn(advice);
}
