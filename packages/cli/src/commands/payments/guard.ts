import { type AssetUnit, guardCalls, NATIVE_ASSET } from "@quorate/chain-evm/internal";
import {
  formatAmount,
  isAmount,
  isRaise,
  parseAmount,
  slipOfAllowance,
  slipOfDelay,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { parseDuration } from "@quorate/settings/duration";
import { InvalidArgumentError } from "commander";
import { argument, command, group, required, toggle, type ValuesOf } from "../../command.ts";
import { CliError, usageError } from "../../failure.ts";
import type { Output } from "../../terminal.ts";
import { check, compareWithSource, renderCheck } from "./guard-check.ts";
import { FROM_BLOCK } from "./guard-events.ts";
import { exportDeposits } from "./guard-export.ts";
import { move } from "./guard-move.ts";
import { pause } from "./guard-pause.ts";
import { status } from "./guard-status.ts";
import { announced, atOnce, type OwnerCall } from "./owner-calls.ts";
import { printCalls, SAFE } from "./print-calls.ts";
import { GUARD, type GuardAccess, openGuard, SOURCE } from "./route-access.ts";
import { address, assetOf, durationOf, hashOf } from "./words.ts";

/** As the contract bounds it. */
const DELAY_SECONDS_MAX = 30 * 86_400;
const UINT32_MAX = 2 ** 32 - 1;

const COMMON = { ...GUARD, safe: SAFE };

const addresses = (text: string, before: readonly Hex[] = []): readonly Hex[] => [
  ...before,
  address(text),
];

/** A bare number is refused: seconds and milliseconds are too easily confused. */
const secondsUpTo = (max: number) => (text: string) => {
  const seconds = parseDuration(text, "s") ?? 0;
  if (Number.isInteger(seconds) && seconds >= 1 && seconds <= max) return seconds;
  throw new InvalidArgumentError(
    `It must be a duration such as 24h, from 1s to ${durationOf(max)}.`,
  );
};

/** A malformed amount is refused before any endpoint is asked for the asset's unit. */
function amountText(text: string): string {
  if (isAmount(text)) return text;
  throw new InvalidArgumentError(
    'It must be a number in the smallest unit, or whole tokens such as "0.5 tokens", without commas.',
  );
}

function capacityFrom(text: string, unit: AssetUnit): bigint {
  const amount = parseAmount(text, unit);
  if (!amount.ok) throw usageError(`--capacity ${amount.error}`);
  if (amount.value >= 2n ** 128n)
    throw usageError("--capacity must be below 2^128 in the smallest unit");
  return amount.value;
}

/** A command that prints the owner's calls. */
function printing<Inputs extends object>(
  about: string,
  example: string,
  inputs: Inputs,
  callsOf: (
    values: ValuesOf<Inputs>,
    access: GuardAccess,
    out: Output,
  ) => Promise<readonly OwnerCall[]>,
) {
  return command({
    about: `print the owner's call that ${about}`,
    inputs: { ...inputs, ...COMMON },
    examples: [
      `${example} --config relay.json`,
      `${example} --rpc https://… --guard 0x… --safe call.json`,
    ],
    run: async (values, out) => {
      const given = values as ValuesOf<typeof COMMON>;
      const access = await openGuard(given);
      const calls = await callsOf(values as ValuesOf<Inputs>, access, out);
      printCalls(access, calls, out, given.safe);
    },
  });
}

const resume = printing(
  "ends a pause, unless a forgery stands",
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

/** A resumption lets a thief go on, and excuses the earlier payments from all watches. */
async function requireNoForgery(
  access: GuardAccess,
  fromBlock: number | undefined,
  out: Output,
): Promise<void> {
  if (access.route === null) {
    out.warn(
      "the payments are NOT compared with the source: give --source-rpc or --config. After a theft, never resume before the move",
    );
    if (await out.confirm("Print the call all the same?")) return;
    throw new CliError("nothing was printed");
  }
  const checked = await compareWithSource(access, { fromBlock, isOfPresentCluster: true }, out);
  out.note(`${renderCheck(checked, out)}\n`);
  const standing = checked.findings.filter(({ isOld }) => !isOld);
  if (standing.length === 0 && checked.incomplete === null) return;
  if (standing.length === 0)
    throw new CliError(
      `a theft is not ruled out: ${checked.incomplete}. --skip-check prints the call all the same`,
    );
  const why = standing.every(({ verdict }) => verdict === "unverified")
    ? "a payment or hold can't be verified, so a theft is not ruled out. Repeat this once the source is final and its endpoints agree"
    : "a forged payment or hold stands, and resuming would let the theft go on. Move the guard first: see docs/operate/theft.md";
  throw new CliError(`${why}. --skip-check prints the call all the same`);
}

const rearm = printing(
  "lets guardians pause again",
  "quorate guard rearm",
  { named: argument("[guardians...]", "their addresses; else all that have paused", addresses) },
  async ({ named }, access) => {
    const guardians = await access.history.guard.guardians(access.block);
    const stranger = named.find((one) => !guardians.some((guardian) => guardian.address === one));
    if (stranger !== undefined) throw new CliError(`${stranger} is no guardian`);
    const used = guardians.flatMap((one) => (one.isArmed ? [] : [one.address]));
    const chosen = named.length > 0 ? named : used;
    if (chosen.length === 0) throw new CliError("all guardians are armed");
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
  "takes an announcement back",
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
    asset: argument("<asset>", "a token's address, or native", (text) =>
      text === "native" ? NATIVE_ASSET : address(text),
    ),
    capacity: required(
      "--capacity <amount>",
      'most at once: in the smallest unit, or whole such as "0.5 tokens" or "50000 USDC"',
      amountText,
    ),
    refillSeconds: required("--refill <duration>", "from empty to full", secondsUpTo(UINT32_MAX)),
  },
  async ({ asset, capacity, refillSeconds }, access, out) => {
    const { history, block } = access;
    if (asset !== NATIVE_ASSET && !(await history.hasCode(asset)))
      out.warn(
        `the asset ${asset} has no code on chain ${access.destination.chainId}: check its address`,
      );
    const unit = await access.units.of(asset);
    const next = { asset, capacity: capacityFrom(capacity, unit), refillSeconds };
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
  { seconds: argument("<duration>", "such as 24h", secondsUpTo(DELAY_SECONDS_MAX)) },
  async ({ seconds }, access, out) => {
    const { delaySeconds } = access.status;
    const change = `delay ${durationOf(delaySeconds)} → ${durationOf(seconds)}`;
    const slip = slipOfDelay(seconds, delaySeconds);
    if (slip !== null) out.warn(`${slip}: ${change}`);
    const data = guardCalls.setDelay(seconds);
    const isShorter = seconds < delaySeconds;
    return isShorter ? await announced(access, data, change) : [atOnce(access, data, change)];
  },
);

const setGuardians = printing(
  "replaces all guardians",
  "quorate guard set-guardians 0x… 0x… 0x…",
  { guardians: argument("<guardians...>", "the addresses of all that may pause", addresses) },
  async ({ guardians }, access) => {
    if (new Set(guardians).size < guardians.length || guardians.some((one) => BigInt(one) === 0n))
      throw usageError("name each guardian once, and not the zero address");
    const old = (await access.history.guard.guardians(access.block)).map((one) => one.address);
    const lacking = (these: readonly Hex[], those: readonly Hex[]): string =>
      these.filter((one) => !those.includes(one)).join(", ") || "none";
    const change = `guardians ${old.length} → ${guardians.length}: removes ${lacking(old, guardians)}; adds ${lacking(guardians, old)}`;
    return await announced(access, guardCalls.setGuardians(guardians), change);
  },
);

const setOwner = printing(
  "hands the guard to another owner",
  "quorate guard set-owner 0x…",
  { owner: argument("<owner>", "the new owner, which makes the second call", address) },
  async ({ owner }, access, out) => {
    if (!(await access.history.hasCode(owner)))
      out.warn(
        `${owner} has no code on this chain: it is a single key, or another chain's multisig`,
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
    "set-allowance": setAllowance,
    "set-delay": setDelay,
    "set-guardians": setGuardians,
    "set-owner": setOwner,
    revoke,
  }),
};
