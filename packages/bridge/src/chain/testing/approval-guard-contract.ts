import { pad, parseEventLogs, toHex } from "viem";
import { expect, test } from "vitest";
import { guardCalls as calls } from "../guard/guard-calls.ts";
import { approvalGuardAbi, guardAbi } from "../guard/guard.generated.ts";
import { CAPACITY, DAY, DELAY } from "./guard-stage.ts";

const LARGE = 50n * CAPACITY;

/**
 * The tests that every contract with QuorateApprovalGuard must pass.
 * @param deploy takes the number of approvals and changed settings. The guard that it resolves to has
 * an allowance of CAPACITY that takes days to refill, and `depositOf(amount)`, which makes a new log.
 */
export function approvalGuardContract(stage, deploy) {
  const { owner, heir, guardians } = stage;
  const [first, second, third] = guardians;

  /** A guard that needs two of three guardians, and has one matured hold. */
  async function withHold() {
    const guard = await deploy(2);
    const log = guard.depositOf(LARGE);
    expect(await guard.recordAndPresent(log)).toBe("held");
    stage.skip(DELAY);
    const hashOf = (one) => guard.pairOf(one).logHash;
    /** Resolves to the names of the events, or else to the name of the revert or "done". */
    const as = async (from, data) => {
      const { logs, outcome } = await guard.call(from, data);
      const events = parseEventLogs({ abi: [...guardAbi, ...approvalGuardAbi], logs });
      return events.map(({ eventName }) => eventName).join(" ") || outcome;
    };
    const carryOut = async (data, from = owner) => {
      await as(owner, calls.announce(data));
      stage.skip(DELAY);
      return await as(from, data);
    };
    return {
      guard,
      log,
      as,
      carryOut,
      approve: (from, logs = [log]) => as(from, calls.approveHolds(logs.map(hashOf))),
      approvers: (one = log) => guard.reader.approversOf(hashOf(one)),
      move: (forged = []) => carryOut(calls.move(guard.recorder.address, "old", forged)),
    };
  }

  test("a hold needs the approvals of k different guardians", async () => {
    const { guard, log, approve, approvers } = await withHold();
    expect([await approve(third), await approve(third)]).toEqual(["Approved", "done"]);
    for (const other of [owner, heir]) expect(await approve(other)).toBe("NotAGuardian");
    expect(await guard.present(log)).toBe("MissingApprovals");
    await approve(first);
    expect(await approvers()).toEqual([first, third]);
    expect(await guard.present(log)).toBe("paid");
    expect(await approvers()).toEqual([]);
    expect(Number(await guard.reader.paidAndHeldCount())).toBe(2);
  });

  test("approvals do not shorten the delay", async () => {
    const { guard, approve } = await withHold();
    const log = guard.depositOf(LARGE);
    await guard.recordAndPresent(log);
    for (const guardian of guardians) await approve(guardian, [log]);
    expect(await guard.present(log)).toBe("StillHeld");
  });

  test("only a hold without approvals is paid from the allowance", async () => {
    const { guard, approve } = await withHold();
    const logs = [1, 2, 3, 4].map(() => guard.depositOf(CAPACITY));
    for (const log of logs) await guard.recordAndPresent(log);
    const [, approved, small, surplus] = logs;
    for (const guardian of guardians) await approve(guardian, [approved]);
    stage.skip(30 * DAY);
    expect(await guard.present(approved)).toBe("paid");
    expect(await guard.present(small)).toBe("paid");
    expect(await guard.present(surplus)).toBe("MissingApprovals");
  });

  test("a batch skips a log that is not held, and a guardian approves after its pause", async () => {
    const { guard, log, as, approve, approvers } = await withHold();
    const early = guard.depositOf(LARGE);
    expect(await as(first, calls.pause())).toBe("Paused");
    expect(await approve(first, [early, log])).toBe("Approved");
    expect([await approvers(early), await approvers()]).toEqual([[], [first]]);
  });

  test.for([
    ["a move", ({ move }) => move()],
    ["a change of guardians", ({ carryOut }) => carryOut(calls.setGuardians(guardians))],
    [
      "a cancellation",
      ({ as, guard, log }) => as(owner, calls.cancelHold(guard.pairOf(log).logHash)),
    ],
  ])("%s voids the approvals", async ([, change]) => {
    const held = await withHold();
    const { guard, log, approve } = held;
    for (const guardian of guardians) await approve(guardian);
    await change(held);
    await guard.present(log);
    stage.skip(DELAY);
    expect(await guard.present(log)).toBe("MissingApprovals");
    for (const guardian of guardians) await approve(guardian);
    expect(await guard.present(log)).toBe("paid");
  });

  test("k stays between one and the number of guardians, and only lowering it waits", async () => {
    for (const k of [0, 4]) await expect(deploy(k)).rejects.toThrow("InvalidSetting");
    const { as, carryOut, approve } = await withHold();
    expect(await as(first, calls.setApprovalsRequired(3))).toBe("NotOwner");
    expect(await as(owner, calls.setApprovalsRequired(4))).toBe("InvalidSetting");
    expect(await as(owner, calls.setApprovalsRequired(3))).toBe("ApprovalsRequiredSet");
    expect(await carryOut(calls.setGuardians([first, second]))).toBe("InvalidSetting");
    expect(await as(owner, calls.setApprovalsRequired(2))).toBe("NotAnnounced");
    expect(await carryOut(calls.setApprovalsRequired(2))).toBe("ApprovalsRequiredSet");
    expect(await carryOut(calls.setGuardians([first, second]))).toBe("GuardiansSet");
    expect(await approve(third)).toBe("NotAGuardian");
    const tooMany = Array.from({ length: 249 }, (_, i) => pad(toHex(i + 1), { size: 20 }));
    expect(await carryOut(calls.setGuardians(tooMany))).toBe("InvalidSetting");
  });

  test("the owner is never a guardian", async () => {
    await expect(deploy(2, { owner: first })).rejects.toThrow("OwnerIsGuardian");
    const { carryOut } = await withHold();
    expect(await carryOut(calls.setGuardians([first, owner]))).toBe("OwnerIsGuardian");
    expect(await carryOut(calls.takeOwnership(first), first)).toBe("OwnerIsGuardian");
  });

  test("a settlement ends the hold, and no move makes the deposit payable", async () => {
    const { guard, log, as, carryOut, move } = await withHold();
    expect(await as(owner, calls.settle(log))).toBe("NotAnnounced");
    expect(await carryOut(calls.settle(log), first)).toBe("NotOwner");
    expect(await carryOut(calls.settle(log))).toBe("HoldCancelled Settled");
    expect(await carryOut(calls.settle(log))).toBe("AlreadySpent");
    expect(await move([guard.pairOf(log)])).toBe("Moved");
    expect(await guard.present(log)).toBe("AlreadySpent");
    expect(await guard.reader.stateOf(log)).toMatchObject({ state: "paid" });
  });

  test("a paid log cannot be settled, and a displaced one stays settled after the move", async () => {
    const { guard, log, carryOut, move } = await withHold();
    const forged = { ...guard.depositOf(5n), transactionHash: log.transactionHash };
    expect(await guard.recordAndPresent(forged, { attempt: 2 })).toBe("paid");
    expect(await carryOut(calls.settle(forged))).toBe("AlreadySpent");
    expect(await carryOut(calls.settle(log))).toBe("HoldCancelled Settled");
    expect(await move([guard.pairOf(forged)])).toBe("Unspent Moved");
    expect(await guard.present(log)).toBe("AlreadySpent");
  });
}
