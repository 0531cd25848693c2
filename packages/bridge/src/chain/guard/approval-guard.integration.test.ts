import { zeroAddress } from "viem";
import { expect, test } from "vitest";
import { approvalGuardContract } from "../testing/approval-guard-contract.ts";
import {
  APPROVAL_PAYOUT,
  CAPACITY,
  DAY,
  depositOf,
  RECIPIENT,
  useGuardStage,
} from "../testing/guard-stage.ts";
import { guardCalls as calls, NATIVE_ASSET } from "./guard-calls.ts";

const stage = await useGuardStage();
let deposits = 0;

async function deploy(approvalsRequired, settings = {}) {
  const guard = await stage.deployGuard({
    contract: APPROVAL_PAYOUT,
    args: [approvalsRequired],
    allowances: [{ asset: NATIVE_ASSET, capacity: CAPACITY, refillSeconds: 10 * DAY }],
    ...settings,
  });
  return { ...guard, depositOf: (amount) => depositOf(++deposits, amount) };
}

approvalGuardContract(stage, deploy);

test("the owner withdraws once for each announcement, also during a pause", async () => {
  const guard = await deploy(2);
  const before = await stage.balanceOf(RECIPIENT);
  const withdrawal = calls.withdraw(NATIVE_ASSET, RECIPIENT, 5_000n);
  await guard.as(stage.owner, calls.pause());
  expect(await guard.carryOut(withdrawal, stage.heir)).toBe("NotOwner");
  await guard.carryOut(withdrawal);
  expect(await guard.as(stage.owner, withdrawal)).toBe("NotAnnounced");
  expect(await stage.balanceOf(RECIPIENT)).toBe(before + 5_000n);
  expect(await guard.carryOut(calls.withdraw(NATIVE_ASSET, zeroAddress, 1n))).toBe(
    "InvalidSetting",
  );
});
