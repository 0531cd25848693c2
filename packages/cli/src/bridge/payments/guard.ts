import { guardCalls, NATIVE_ASSET } from "@quorate/bridge/chain";
import {
  formatAmount,
  isRaise,
  obstacleToResume,
  slipOfAllowance,
  slipOfDelay,
} from "@quorate/bridge/deposits";
import { parseDuration } from "@quorate/platform/settings/duration";
import { InvalidArgumentError } from "commander";
import { argument, group, required, toggle } from "../../shell/command.ts";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { ALLOW_MISMATCH, isAllowed } from "../mismatches.ts";
import { readApprovalRule } from "./approvals.ts";
import { check, renderCheck, runComparison } from "./guard-check.ts";
import { FROM_BLOCK } from "./guard-events.ts";
import { exportDeposits } from "./guard-export.ts";
import { move } from "./guard-move.ts";
import { pause } from "./guard-pause.ts";
import { status } from "./guard-status.ts";
import { setApprovals, setGuardians } from "./owner/guard-approvals.ts";
import { settle } from "./owner/guard-settle.ts";
import { withdraw } from "./owner/guard-withdraw.ts";
import { announced, atOnce } from "./owner/owner-calls.ts";
import { printing } from "./owner/print-calls.ts";
import { DELAY_SECONDS_MIN, whyNoMultisig } from "./owner/safe-settings.ts";
import { type GuardAccess, openChain, refuseSoleProviders, SOURCE } from "./route-access.ts";
import {
  ASSET,
  address,
  addresses,
  amountFrom,
  amountText,
  assetOf,
  durationOf,
  hashOf,
} from "./words.ts";

/** The maximum delay that the guard contract accepts. */
const DELAY_SECONDS_MAX = 30 * 86_400;
const UINT32_MAX = 2 ** 32 - 1;

/**
 * A flag parser for a duration. It requires a unit, because seconds and milliseconds are easily
 * confused.
 */
const secondsUpTo = (max: number) => (text: string) => {
  const seconds = parseDuration(text, "s") ?? 0;
  if (Number.isInteger(seconds) && seconds >= 1 && seconds <= max) return seconds;
  throw new InvalidArgumentError(
    `It must be a duration such as 24h, from 1s to ${durationOf(max)}.`,
  );
};

const resume = printing(
  "ends a pause, unless a forged payment or hold remains",
  "quorate guard resume",
  {
    ...SOURCE,
    fromBlock: FROM_BLOCK,
    skipsCheck: toggle("--skip-check", "print it without comparing the payments with the source"),
  },
  async ({ fromBlock, skipsCheck }, access, out) => {
    if (!access.status.isPaused) throw new CliError("the guard is not paused");
    if (!skipsCheck) await requireNoForgery(access, fromBlock, out);
    const guardians = await access.history.guard.guardians(access.block);
    const unarmed = guardians.filter(({ isArmed }) => !isArmed).length;
    if (unarmed > 0)
      out.warn(
        `${unarmed} of ${guardians.length} guardians can't pause again: first make the calls of \`quorate guard rearm\``,
      );
    return [atOnce(access, guardCalls.resume(), "paused → paying")];
  },
);

/**
 * Refuses to resume while a forgery is possible. Resuming would let a thief continue, and watches
 * ignore all payments from before a resume.
 */
async function requireNoForgery(
  access: GuardAccess,
  fromBlock: number | undefined,
  out: Output,
): Promise<void> {
  if (access.route === null)
    throw new CliError(
      "resuming after a theft would let it continue, and the payments cannot be compared with the source: give --source-rpc or --config. --skip-check prints the call anyway",
    );
  refuseSoleProviders(access, "hide a theft");
  const checked = await runComparison(access, { fromBlock, isOfPresentCluster: true }, out);
  out.note(`${renderCheck(checked, out)}\n`);
  const obstacle = obstacleToResume(checked);
  if (obstacle === null) return;
  const why = {
    incomplete: `a theft is not ruled out: ${checked.incomplete}`,
    unverified:
      "a payment or hold can't be verified, so a theft is not ruled out. Repeat this once the source is final and its endpoints agree",
    forged:
      "a forged payment or hold remains, and resuming would let the theft continue. Move the guard first: see docs/bridge/theft.md",
  }[obstacle];
  throw new CliError(`${why}. --skip-check prints the call anyway`);
}

const rearm = printing(
  "lets guardians pause again",
  "quorate guard rearm",
  {
    named: argument(
      "[guardians...]",
      "the guardians' addresses (default: all that have paused)",
      addresses,
    ),
  },
  async ({ named }, access) => {
    const guardians = await access.history.guard.guardians(access.block);
    const stranger = named.find((one) => !guardians.some((guardian) => guardian.address === one));
    if (stranger !== undefined) throw new CliError(`${stranger} is not a guardian`);
    const used = guardians.flatMap((one) => (one.isArmed ? [] : [one.address]));
    const chosen = named.length > 0 ? named : used;
    if (chosen.length === 0)
      throw new CliError(
        "all guardians are armed (able to pause the guard), so there is none to rearm",
      );
    return chosen.map((guardian) => atOnce(access, guardCalls.rearm(guardian)));
  },
);

const cancel = printing(
  "cancels a hold",
  "quorate guard cancel 0x…",
  {
    logHash: argument("<hash>", "the held log's hash, as `status` shows it", hashOf("log's hash")),
  },
  async ({ logHash }, access) => {
    if ((await access.history.guard.holdOf(logHash, access.block)) === null)
      throw new CliError("no log with that hash is held: `quorate guard status` lists the holds");
    return [atOnce(access, guardCalls.cancelHold(logHash))];
  },
);

const revoke = printing(
  "revokes an announced call",
  "quorate guard revoke 0x…",
  { callHash: argument("<hash>", "the call's hash, as `status` shows it", hashOf("call's hash")) },
  async ({ callHash }, access) => {
    if ((await access.history.guard.readyAtOf(callHash, access.block)) === null)
      throw new CliError("no call with that hash is announced: see `quorate guard status`");
    return [atOnce(access, guardCalls.revoke(callHash))];
  },
);

const setAllowance = printing(
  "sets an asset's allowance",
  'quorate guard set-allowance native --capacity "50 tokens" --refill 24h',
  {
    asset: ASSET,
    capacity: required(
      "--capacity <amount>",
      'the maximum paid at once: in the smallest unit, or in whole tokens such as "0.5 tokens" or "50000 USDC"',
      amountText,
    ),
    refillSeconds: required(
      "--refill <duration>",
      "how long the allowance takes to refill from empty to full",
      secondsUpTo(UINT32_MAX),
    ),
  },
  async ({ asset, capacity, refillSeconds }, access, out) => {
    const { history, block } = access;
    if (asset !== NATIVE_ASSET && !(await history.hasCode(asset)))
      out.warn(
        `the asset ${asset} has no code on chain ${access.destination.chainId}: check its address`,
      );
    const unit = await access.units.of(asset);
    const next = { asset, capacity: amountFrom("--capacity", capacity, unit, 128), refillSeconds };
    const old = (await history.guard.allowances(block)).find((one) => one.asset === asset);
    const [before, after] = [old, next].map((one) =>
      one ? `${formatAmount(one.capacity, unit)} per ${durationOf(one.refillSeconds)}` : "none",
    );
    const slip = slipOfAllowance(next, old, unit.decimals);
    if (slip !== null)
      out.warn(
        `${slip}: ${before} → ${after}. A bare --capacity is in the smallest unit, and "5 tokens" in whole ones. A raise waits for the delay`,
      );
    const change = `allowance of ${assetOf(asset)}: ${before} → ${after}`;
    const data = guardCalls.setAllowance(next);
    return isRaise(next, old)
      ? await announced(access, data, change)
      : [atOnce(access, data, change)];
  },
);

const setDelay = printing(
  "sets the delay",
  "quorate guard set-delay 24h",
  {
    seconds: argument("<duration>", "such as 24h", secondsUpTo(DELAY_SECONDS_MAX)),
    allowedMismatches: ALLOW_MISMATCH,
  },
  async ({ seconds, allowedMismatches }, access, out) => {
    const { delaySeconds } = access.status;
    const isShorter = seconds < delaySeconds;
    if (isShorter && seconds < DELAY_SECONDS_MIN && !isAllowed("guard.delay", allowedMismatches))
      throw new CliError(
        `a delay of ${durationOf(seconds)} leaves the watches little time to detect a theft. Set at least ${durationOf(DELAY_SECONDS_MIN)}, or add --allow-mismatch guard.delay`,
      );
    const change = `delay ${durationOf(delaySeconds)} → ${durationOf(seconds)}`;
    const slip = slipOfDelay(seconds, delaySeconds);
    if (slip !== null) out.warn(`${slip}: ${change}`);
    const data = guardCalls.setDelay(seconds);
    return isShorter ? await announced(access, data, change) : [atOnce(access, data, change)];
  },
);

const setOwner = printing(
  "hands the guard to another owner",
  "quorate guard set-owner 0x…",
  {
    owner: argument("<owner>", "the new owner, which makes the second call", address),
    allowedMismatches: ALLOW_MISMATCH,
  },
  async ({ owner, allowedMismatches }, access) => {
    const rule = await readApprovalRule(access.history.guard, access.block);
    if (rule?.guardians.includes(owner))
      throw new CliError(
        `${owner} is a guardian, which cannot own an approval guard. Name another owner, or first replace that guardian`,
      );
    const risk = await whyNoMultisig(openChain(access.destination), owner);
    if (risk !== null && !isAllowed("guard.owner", allowedMismatches))
      throw new CliError(
        `${risk}. Name a multisig on chain ${access.destination.chainId}, or add --allow-mismatch guard.owner`,
      );
    const change = `owner ${access.status.owner} → ${owner}`;
    return await announced(access, guardCalls.takeOwnership(owner), change, owner);
  },
);

export const COMMANDS = {
  guard: group({
    status,
    check,
    export: exportDeposits,
    pause,
    resume,
    rearm,
    cancel,
    move,
    settle,
    withdraw,
    "set-allowance": setAllowance,
    "set-approvals": setApprovals,
    "set-delay": setDelay,
    "set-guardians": setGuardians,
    "set-owner": setOwner,
    revoke,
  }),
};
