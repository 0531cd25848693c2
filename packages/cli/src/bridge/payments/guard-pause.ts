import { setTimeout as sleep } from "node:timers/promises";
import { guardCalls } from "@quorate/bridge/chain";
import { type Paused, sendPause } from "@quorate/bridge/deposits";
import { parseEvmAddress } from "@quorate/core";
import type { ChainSigner } from "@quorate/core/ports";
import { openKey } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { guardianKeySourceOf, type WatchSettings } from "@quorate/platform/settings";
import { command, flag, flagOr, toggle, type ValuesOf } from "../../shell/command.ts";
import { offerToCancel } from "../../shell/consent.ts";
import { timeoutSeconds } from "../../shell/duration-flags.ts";
import { exitCodeIf, messageOf, usageError } from "../../shell/failure.ts";
import { httpUrl, parsedBy, wholeNumber } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { forEachRoute } from "./each-route.ts";
import { atOnce } from "./owner/owner-calls.ts";
import { printCalls, SAFE } from "./owner/print-calls.ts";
import {
  GUARD,
  type GuardAccess,
  openGuard,
  placeOfGuard,
  severalRoutesOf,
} from "./route-access.ts";

const FEE_CAP_GWEI = 2_000;
const SIGNER_TIMEOUT_MS = 10_000;
/**
 * Maximum time, in ms, that a route's pause waits for another route that sends from the same
 * account.
 */
const ACCOUNT_WAIT_MS = 30_000;

const KEY = {
  keyFile: flag("--key-file <file>", "a guardian's private key in hex, or its keystore"),
  passwordFile: flag("--password-file <file>", "the keystore's password"),
  signerUrl: flag("--signer-url <url>", "a remote signer that has the guardian's key", httpUrl),
  signerAddress: flag("--signer-address <address>", "its account", parsedBy(parseEvmAddress)),
  authorizationFile: flag("--authorization-file <file>", "its whole authorization header"),
};

const INPUTS = {
  ...GUARD,
  ...KEY,
  feeCapGwei: flag(
    "--fee-cap-gwei <gwei>",
    `the maximum fee per gas, in gwei (default: watch.feeCapGwei, or ${FEE_CAP_GWEI})`,
    wholeNumber(1, 1_000_000),
  ),
  timeout: flagOr(
    300,
    "-t, --timeout <duration>",
    "how long it waits for a block: in seconds, or such as 10m",
    timeoutSeconds,
  ),
  prints: toggle("--print", "send nothing, and print the call for the owner's multisig"),
  safe: SAFE,
};

type Given = ValuesOf<typeof INPUTS>;
/**
 * A queue for each chain and account: the promise that resolves when the last route in line has
 * finished.
 */
type Accounts = Map<string, Promise<unknown>>;

export const pause = command({
  about: "stop all payments of all routes, with a guardian's key",
  inputs: INPUTS,
  examples: [
    "quorate guard pause --config observer.json",
    "quorate guard pause --rpc https://… --guard 0x… --key-file guardian.json --password-file password",
  ],
  notes: `Without a flag for the key it takes the watch's, from the observer's configuration.
If the endpoints fail or differ, it sends through each one separately, at that endpoint's gas price up to the cap.
Only the owner can end a pause. The guardian can't pause again until the owner re-arms it.
Exit code 0: each guard is paused, by this guardian or another.`,
  run: async (given, out) => {
    if (given.prints || given.safe !== undefined) return await printPauses(given, out);
    const routes = severalRoutesOf(given);
    const what = routes === null ? "" : ` of the routes ${routes.join(", ")}`;
    await offerToCancel(
      `Stop all payments${what}, until the owner resumes?`,
      "nothing was sent",
      out,
    );
    const accounts: Accounts = new Map();
    return await forEachRoute(given, out, (one, own) => pauseRoute(one, accounts, own));
  },
});

async function pauseRoute(given: Given, accounts: Accounts, out: Output): Promise<boolean> {
  const { route, destination } = await placeOfGuard(given);
  const watch = route?.watch ?? null;
  const done = Promise.withResolvers<void>();
  const takeAccount = async (): Promise<ChainSigner> => {
    const { signer } = openKey(keySourceOf(given, watch), toolDependencies());
    const account = `${destination.chainId} ${signer.address}`;
    const before = accounts.get(account);
    accounts.set(account, done.promise);
    if (before) await Promise.race([before, sleep(ACCOUNT_WAIT_MS, null, { ref: false })]);
    out.note(`Pausing ${destination.consumer} as ${signer.address}…`);
    return signer;
  };
  let signer: Promise<ChainSigner> | undefined;
  const request = {
    target: destination,
    isChainIdGuessed: route === null,
    signer: () => (signer ??= takeAccount()),
    feeCapGwei: given.feeCapGwei ?? watch?.feeCapGwei ?? FEE_CAP_GWEI,
    waitSeconds: given.timeout,
    warn: out.warn,
  };
  const paused = await sendPause(request, toolDependencies()).finally(done.resolve);
  const guard = destination.consumer;
  const document = { guard, paused: true, transactionHash: paused.by?.transactionHash ?? null };
  out.answer(document, `${guard} ${describePause(paused)}`);
  return true;
}

function describePause({ by, hasSent }: Paused): string {
  if (by === null && !hasSent)
    return "is paused already. This guardian sent nothing, and has not spent its pause.";
  const where = by === null ? "" : ` in transaction ${by.transactionHash}, block ${by.block}`;
  return `is paused${where}\nTell its owner. The recovery is in docs/bridge/theft.md`;
}

/**
 * Prints all routes' pause calls in one document. A document and a Safe's batch are for one chain,
 * so a guard on another chain gets a warning, and the command fails.
 */
async function printPauses(given: Given, out: Output): Promise<number> {
  const routes = severalRoutesOf(given) ?? [given.route];
  const opened = await Promise.allSettled(routes.map((route) => openAnyhow({ ...given, route })));
  const guards: (GuardAccess & { readonly name: string | undefined })[] = [];
  for (const [i, one] of opened.entries()) {
    if (one.status === "fulfilled") guards.push({ ...one.value, name: routes[i] });
    else if (routes.length === 1) throw one.reason;
    else out.warn(`there is no call for the route ${routes[i]}: ${messageOf(one.reason)}`);
  }
  // A second pause of a guard would revert, and fail a Safe's whole batch. So leave out guards that
  // are already paused, and list a guard of two routes once.
  const paying = guards.filter(({ status }) => !status.isPaused);
  const chosen = paying.length > 0 ? paying : guards;
  for (const { status, destination } of guards)
    if (status.isPaused) out.warn(`${destination.consumer} is paused already`);
  const [first] = chosen;
  if (first === undefined) return exitCodeIf(false);
  const isOnFirstChain = ({ destination }: GuardAccess): boolean =>
    destination.chainId === first.destination.chainId;
  const elsewhere = paying.filter((guard) => !isOnFirstChain(guard));
  for (const { name, destination } of elsewhere)
    out.warn(
      `${destination.consumer} is NOT paused by these calls, because it is on chain ${destination.chainId}. Run this command again with --route ${name}, and another file if you use --safe`,
    );
  const byAddress = new Map(
    chosen.filter(isOnFirstChain).map((guard) => [guard.destination.consumer, guard]),
  );
  const calls = [...byAddress.values()].map((guard) => atOnce(guard, guardCalls.pause()));
  printCalls(first, calls, out, given.safe);
  return exitCodeIf(guards.length === routes.length && elsewhere.length === 0);
}

/**
 * Opens the guard, and falls back to single endpoints if there is no quorum. That is safe, because
 * the pause call's data is constant.
 */
async function openAnyhow(given: Given): Promise<GuardAccess> {
  try {
    return await openGuard(given, "pause");
  } catch (error) {
    const { rpcUrls } = (await placeOfGuard(given)).destination;
    const alone = rpcUrls.map((url) => openGuard({ ...given, rpc: [url] }, "pause"));
    return await Promise.any(alone).catch(() => Promise.reject(error));
  }
}

function keySourceOf(
  given: ValuesOf<typeof KEY>,
  watch: WatchSettings | null,
): Parameters<typeof openKey>[0] {
  const { keyFile: file, passwordFile, signerUrl: url, signerAddress: address } = given;
  const { authorizationFile } = given;
  const isLocal = (file ?? passwordFile) !== undefined;
  const isRemote = (url ?? address ?? authorizationFile) !== undefined;
  if (file !== undefined && !isRemote)
    return passwordFile === undefined
      ? { kind: "keyFile", file }
      : { kind: "keystore", file, passwordFile };
  if (url !== undefined && address !== undefined && !isLocal)
    return { kind: "remote", url, address, authorizationFile, timeoutMs: SIGNER_TIMEOUT_MS };
  if (watch !== null && !isLocal && !isRemote) return guardianKeySourceOf(watch);
  throw usageError(
    "name one guardian's key: --key-file, or --signer-url with --signer-address, or an observer's configuration with a watch",
  );
}
