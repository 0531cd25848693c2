// Checks which of a bridge's accounts need funding.

import { costOfCall, NATIVE_ASSET, readTokenBalance } from "@quorate/bridge/chain";
import { formatAmount, inCoins } from "@quorate/bridge/deposits";
import { GUARDIAN_GAS, withChecksum } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { Bridge } from "@quorate/platform/settings";
import { check, type DoctorCheck } from "../../doctor/check.ts";
import { COMMAND } from "../../shell/command-name.ts";
import type { Output } from "../../shell/terminal.ts";
import { approvalsOf } from "./approvals.ts";
import type { BridgeAccess } from "./compare.ts";

/**
 * A generous estimate of one call for each role: a guardian's pause, a trustee's delivery with its
 * signatures, and a relay's payment. A relay's figure is the default of `sender.paymentGasMax`,
 * which bounds a payment at any price of storage.
 */
const CALLS = {
  guardian: { gas: GUARDIAN_GAS.pause, dataBytes: 4, name: "a pause" },
  trustee: { gas: 500_000n, newSlots: 2n, dataBytes: 2_000, name: "a delivery" },
  relay: { gas: 500_000n, dataBytes: 400, name: "a payment" },
} as const;

const APPROVAL = { gas: GUARDIAN_GAS.oneApproval, newSlots: 1n, dataBytes: 100 } as const;

export interface Account {
  readonly role: keyof typeof CALLS;
  readonly name: string;
  readonly address: string;
}

export const guardiansOf = ({ guard }: Bridge): readonly Account[] =>
  Object.entries(guard?.guardians ?? {}).map(([name, address]) => ({
    role: "guardian",
    name,
    address,
  }));

/**
 * The balance that an account in this role needs for one call. A guardian that approves payments
 * also needs a reserve for pausing the guard, which its watch never spends on approvals.
 */
async function minimumBalanceOf(
  { file, chains }: BridgeAccess,
  role: Account["role"],
): Promise<{ readonly costWei: bigint; readonly purpose: string }> {
  const costWei = await costOfCall(chains.sending, CALLS[role], toolDependencies());
  const approves = role === "guardian" && approvalsOf(file.bridge) !== null;
  if (!approves) return { costWei, purpose: CALLS[role].name };
  const approvalWei = await costOfCall(chains.sending, APPROVAL, toolDependencies());
  return {
    costWei: approvalWei + GUARDIAN_GAS.reservedPauses * costWei,
    purpose: "each hold costs an approval. The first approval plus the reserve for a pause",
  };
}

/** Fails for each account that can't pay for one call at the current gas price. */
export async function checkAccounts(
  access: BridgeAccess,
  accounts: readonly Account[],
): Promise<readonly DoctorCheck[]> {
  const checks: DoctorCheck[] = [];
  for (const [role, some] of Map.groupBy(accounts, (account) => account.role)) {
    const { costWei, purpose } = await minimumBalanceOf(access, role);
    for (const { name, address } of some) {
      const wei = await access.chains.destination.balanceWei(address, {});
      const detail = `${withChecksum(address)} has ${inCoins(wei)}`;
      const advice = `${purpose} may need ${inCoins(costWei)} now, and far more when gas prices spike`;
      checks.push(
        wei >= costWei
          ? check(`${role} ${name}`, "ok", detail)
          : check(`${role} ${name}`, "fail", detail, advice),
      );
    }
  }
  return checks;
}

const THE_GUARD = "the guard";
const BEFORE_FUNDING = `it pays nothing. Before you fund it, each guardian must verify its watch with ${COMMAND} doctor. Start with a small amount. If it mints, set guard.mints`;

/**
 * Checks the guard's balances. An empty guard only warns, because the owner should fund it after
 * `bridge check` passes.
 */
export async function checkGuardFunds({
  file,
  chains,
  allowances,
}: BridgeAccess): Promise<readonly DoctorCheck[]> {
  const guard = file.bridge.deployment?.address;
  if (guard === undefined || file.bridge.guard?.mints) return [];
  const checks = allowances.map(async ({ asset, unit }) => {
    const balance =
      asset === NATIVE_ASSET
        ? await chains.destination.balanceWei(guard, {})
        : await readTokenBalance(chains.at(asset), guard);
    if (balance === null) return [];
    const detail = `${withChecksum(guard)} has ${formatAmount(balance, unit)}`;
    if (balance > 0n) return [check(THE_GUARD, "ok", detail)];
    return [check(THE_GUARD, "warn", detail, BEFORE_FUNDING)];
  });
  return (await Promise.all(checks)).flat();
}

export const unfunded = (funds: readonly DoctorCheck[]): readonly DoctorCheck[] =>
  funds.filter(({ level }) => level !== "ok");

const fundingStep = ({ name, detail, advice }: DoctorCheck): string =>
  `fund ${name}: ${detail}; ${advice}`;

/**
 * Prints what to fund after a deployment, and when: the accounts before `bridge check`, and the
 * guard only after that check passes.
 */
export function tellFunding(out: Output, funds: readonly DoctorCheck[]): void {
  const steps = unfunded(funds).map((one) => {
    const when = one.name === THE_GUARD ? "only after that check passes" : "before that check";
    return `  ${when}, ${fundingStep(one)}`;
  });
  if (steps.length > 0) out.note(["", "Funds:", ...steps].join("\n"));
}

/** Prints a command's next steps, beginning with the accounts to fund. */
export function tellNext(
  out: Output,
  funds: readonly DoctorCheck[],
  steps: readonly string[],
): void {
  const funding = unfunded(funds).map(fundingStep);
  out.note(["", "Next:", ...[...funding, ...steps].map((step) => `  ${step}`)].join("\n"));
}
