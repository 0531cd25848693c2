import { guardCalls, NATIVE_ASSET, passesChecksum } from "@quorate/chain-evm/internal";
import { parseClusterId, parseEvmAddress } from "@quorate/core";
import { isRaise, paymentsToUnspend } from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { parseDuration } from "@quorate/settings/duration";
import { InvalidArgumentError } from "commander";
import { argument, command, group, required, toggle, type ValuesOf } from "../../command.ts";
import { CliError, usageError } from "../../failure.ts";
import { parsedBy } from "../../options.ts";
import { check, compareWithSource, renderCheck } from "./guard-check.ts";
import { FROM_BLOCK } from "./guard-events.ts";
import { pause } from "./guard-pause.ts";
import { status } from "./guard-status.ts";
import { announced, atOnce, type OwnerCall, printCalls } from "./owner-calls.ts";
import { GUARD, type GuardAccess, openGuard } from "./route-access.ts";
import { durationOf, hashOf } from "./words.ts";

/** As the contract bounds it. */
const DELAY_SECONDS_MAX = 30 * 86_400;
const UINT32_MAX = 2 ** 32 - 1;
/** Such a move takes about 5 million gas, and its data fits a transaction pool's limit of 128 KiB. */
const PAIRS_PER_MOVE = 500;

/** A mistyped address would cost a whole delay, so a checksum must hold. */
function address(text: string): Hex {
  const parsed = parsedBy(parseEvmAddress)(text);
  if (!passesChecksum(text)) throw usageError(`${text} has a wrong checksum: copy it again`);
  return `0x${parsed.slice(2)}`;
}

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

function capacityFrom(text: string): bigint {
  if (/^\d{1,39}$/.test(text) && BigInt(text) < 2n ** 128n) return BigInt(text);
  throw new InvalidArgumentError("It must be a whole number below 2^128, in the smallest unit.");
}

/** A command that prints the owner's calls. */
function printing<Inputs extends object>(
  about: string,
  example: string,
  inputs: Inputs,
  callsOf: (values: ValuesOf<Inputs>, access: GuardAccess) => Promise<readonly OwnerCall[]>,
) {
  return command({
    about: `print the owner's call that ${about}`,
    inputs: { ...inputs, ...GUARD },
    examples: [`${example} --config relay.json`],
    run: async (values, out) => {
      const access = await openGuard(values as ValuesOf<typeof GUARD>);
      printCalls(access, await callsOf(values as ValuesOf<Inputs>, access), out);
    },
  });
}

const resume = printing("ends a pause", "quorate guard resume", {}, async (_values, access) => {
  if (!access.status.isPaused) throw new CliError("the guard is not paused");
  return [atOnce(access, guardCalls.resume())];
});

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
  "quorate guard set-allowance native --capacity 50000000000000000000 --refill 24h",
  {
    asset: argument("<asset>", "a token's address, or native", (text) =>
      text === "native" ? NATIVE_ASSET : address(text),
    ),
    capacity: required("--capacity <amount>", "most at once, in the smallest unit", capacityFrom),
    refillSeconds: required("--refill <duration>", "from empty to full", secondsUpTo(UINT32_MAX)),
  },
  async ({ asset, capacity, refillSeconds }, access) => {
    const allowance = { asset, capacity, refillSeconds };
    const data = guardCalls.setAllowance(allowance);
    const allowances = await access.history.guard.allowances(access.block);
    const old = allowances.find((one) => one.asset === asset);
    return isRaise(allowance, old) ? await announced(access, data) : [atOnce(access, data)];
  },
);

const setDelay = printing(
  "sets the delay",
  "quorate guard set-delay 24h",
  { seconds: argument("<duration>", "such as 24h", secondsUpTo(DELAY_SECONDS_MAX)) },
  async ({ seconds }, access) => {
    const data = guardCalls.setDelay(seconds);
    const isShorter = seconds < access.status.delaySeconds;
    return isShorter ? await announced(access, data) : [atOnce(access, data)];
  },
);

const setGuardians = printing(
  "replaces all guardians",
  "quorate guard set-guardians 0x… 0x… 0x…",
  { guardians: argument("<guardians...>", "the addresses of all that may pause", addresses) },
  async ({ guardians }, access) => {
    if (new Set(guardians).size < guardians.length || guardians.some((one) => BigInt(one) === 0n))
      throw usageError("name each guardian once, and not the zero address");
    return await announced(access, guardCalls.setGuardians(guardians));
  },
);

const setOwner = printing(
  "hands the guard to another owner",
  "quorate guard set-owner 0x…",
  { owner: argument("<owner>", "the new owner, which makes the second call", address) },
  ({ owner }, access) => announced(access, guardCalls.takeOwnership(owner), owner),
);

const move = command({
  about: "print the owner's calls that move the guard to a new cluster, with the forged payments",
  inputs: {
    recorder: required("--recorder <address>", "the new cluster's recorder", address),
    clusterId: required("--cluster-id <id>", "the new cluster's name", parsedBy(parseClusterId)),
    ...GUARD,
    fromBlock: FROM_BLOCK,
    skipsCheck: toggle("--skip-check", "list no forged payments, for a move without a theft"),
  },
  examples: ["quorate guard move --recorder 0x… --cluster-id bridge-2 --config relay.json"],
  notes: `It compares the payments with the source as \`check\` does, and lists those that displace a true log.
Their keys become unspent. docs/operate/theft.md has the whole recovery.`,
  run: async ({ recorder, clusterId, fromBlock, skipsCheck, ...given }, out) => {
    const access = await openGuard(given);
    if (!(await access.history.isWideRecorder(recorder)))
      throw new CliError(
        `${recorder} is no recorder of a 256-bit cluster. Create the cluster with --value-bits 256, and deploy its contract first`,
      );
    if (recorder === access.status.recorder)
      out.warn("the guard has this recorder already: keys that can write to it keep their power");
    const checked = skipsCheck ? null : await compareWithSource(access, fromBlock, out);
    const paid = checked?.findings.filter(({ kind }) => kind === "paid") ?? [];
    if (checked !== null) out.note(`${renderCheck(checked, out)}\n`);
    if (checked !== null && !access.status.isPaused)
      out.warn("the guard is not paused, so this list of forged payments may still grow");
    if (paid.some(({ verdict }) => verdict === "missing" || verdict === "unverified"))
      out.warn(
        "missing and unverified payments stay spent. If one turns out to displace a true log, move again to the same cluster",
      );
    const forged = paymentsToUnspend(checked?.findings ?? []);
    const calls: OwnerCall[] = [];
    for (let from = 0; from === 0 || from < forged.length; from += PAIRS_PER_MOVE) {
      const pairs = forged.slice(from, from + PAIRS_PER_MOVE);
      calls.push(...(await announced(access, guardCalls.move(recorder, clusterId, pairs))));
    }
    printCalls(access, calls, out, { forged });
  },
});

export const COMMANDS = {
  guard: group({
    status,
    check,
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
