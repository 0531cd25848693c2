import { openKey } from "@quorate/chain-evm";
import { CallSender, guardCalls } from "@quorate/chain-evm/internal";
import { parseEvmAddress } from "@quorate/core";
import { type ChainReceipt, type ChainSigner, isRetryable } from "@quorate/ports";
import { toolDependencies } from "@quorate/provision";
import { weiOfGwei } from "@quorate/settings";
import { guardianKeySourceOf, type WatchSettings } from "@quorate/settings/internal";
import { command, flag, flagOr, toggle, type ValuesOf } from "../../command.ts";
import { timeoutSeconds } from "../../duration-flags.ts";
import { CliError, messageOf, usageError } from "../../failure.ts";
import { httpUrl, parsedBy, wholeNumber } from "../../options.ts";
import type { Output } from "../../terminal.ts";
import { atOnce, printCalls } from "./owner-calls.ts";
import { GUARD, type GuardAccess, openGuard } from "./route-access.ts";

const FEE_CAP_GWEI = 2_000;
/** A pause is urgent, so its offer rises about once a block. */
const BUMP_AFTER_MS = 12_000;
const RETRY_MS = 1_000;
const SIGNER_TIMEOUT_MS = 10_000;

const KEY = {
  keyFile: flag("--key-file <file>", "a guardian's private key in hex, or its keystore"),
  passwordFile: flag("--password-file <file>", "the keystore's password"),
  signerUrl: flag("--signer-url <url>", "a remote signer that has the guardian's key", httpUrl),
  signerAddress: flag("--signer-address <address>", "its account", parsedBy(parseEvmAddress)),
  authorizationFile: flag("--authorization-file <file>", "its whole authorization header"),
};

export const pause = command({
  about: "stop all payments, with a guardian's key",
  inputs: {
    ...GUARD,
    ...KEY,
    feeCapGwei: flag(
      "--fee-cap-gwei <gwei>",
      `most offered for a unit of gas; else watch.feeCapGwei, or ${FEE_CAP_GWEI}`,
      wholeNumber(1, 1_000_000),
    ),
    timeout: flagOr(
      300,
      "-t, --timeout <duration>",
      "how long it waits for a block: in seconds, or such as 10m",
      timeoutSeconds,
    ),
    prints: toggle("--print", "send nothing, and print the call for the owner's multisig"),
  },
  examples: [
    "quorate guard pause --config observer.json",
    "quorate guard pause --rpc https://… --guard 0x… --key-file guardian.json --password-file password",
  ],
  notes: `Without a flag for the key it takes the watch's, from the observer's configuration.
Only the owner can end a pause. The guardian can't pause again until the owner re-arms it.
Exit code 0: the guard is paused, by this guardian or another.`,
  run: async (given, out) => {
    const access = await openGuard(given, "pause");
    if (given.prints) return printCalls(access, [atOnce(access, guardCalls.pause())], out);
    const guard = access.destination.consumer;
    const pausedAlready = (): void =>
      out.answer(
        { guard, paused: true, transactionHash: null },
        `${guard} is paused already. This guardian is not used up.`,
      );
    if (access.status.isPaused) return pausedAlready();
    const watch = access.route?.watch ?? null;
    const { signer } = openKey(keySourceOf(given, watch), toolDependencies());
    await requireArmed(access, signer.address);
    const question = `Stop all payments of ${guard}, until its owner resumes?`;
    if (!(await out.confirm(question))) throw new CliError("nothing was sent");
    out.note(`Pausing as ${signer.address}…`);
    const feeCapGwei = given.feeCapGwei ?? watch?.feeCapGwei ?? FEE_CAP_GWEI;
    const sent = await send(access, { signer, feeCapGwei, waitSeconds: given.timeout }, out);
    if (typeof sent !== "string")
      return out.answer(
        { guard, paused: true, transactionHash: sent.hash },
        `${guard} is paused by ${sent.hash}, in block ${sent.blockNumber}\nTell its owner. The recovery is in docs/operate/theft.md`,
      );
    if (await access.history.guard.isPaused()) return pausedAlready();
    throw new CliError(`the guard is NOT paused: ${sent}`);
  },
});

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

async function requireArmed(
  { history, block, status }: GuardAccess,
  account: string,
): Promise<void> {
  if (account === status.owner) return;
  const guardian = (await history.guard.guardians(block)).find(
    ({ address }) => address === account,
  );
  if (guardian?.isArmed === true) return;
  const why = guardian === undefined ? "is no guardian" : "has paused before, and is not re-armed";
  throw new CliError(
    `the guard is NOT paused: ${account} ${why}. Ask the owner, or a guardian that \`quorate guard status\` lists`,
  );
}

interface Sending {
  readonly signer: ChainSigner;
  readonly feeCapGwei: number;
  readonly waitSeconds: number;
}

/** Outlasts outages, and tells of each obstacle at once. Resolves to the receipt, or to why there is none. */
async function send(
  { destination }: GuardAccess,
  { signer, feeCapGwei, waitSeconds }: Sending,
  out: Output,
): Promise<ChainReceipt | string> {
  const tools = toolDependencies();
  const fees = { feeCapWei: weiOfGwei(feeCapGwei), bumpAfterMs: BUMP_AFTER_MS };
  const sender = new CallSender({ ...destination, ...fees, signer, rank: "pause" }, tools);
  const call = { to: destination.consumer, data: guardCalls.pause() };
  const signal = AbortSignal.timeout(waitSeconds * 1_000);
  let told = "";
  const tell = (problem: string): void => {
    if (problem !== told) out.warn(`not paused yet: ${problem}`);
    told = problem;
  };
  for (;;) {
    try {
      const sent = await sender.sendUntilMined(call, { signal }, tell);
      if (sent.kind === "refused") return sent.reason;
      return sent.receipt.status === "success" ? sent.receipt : `${sent.receipt.hash} has reverted`;
    } catch (error) {
      const why = signal.aborted ? (sender.problem ?? "it is in no block yet") : messageOf(error);
      if (signal.aborted || !isRetryable(error)) return `${why}. It is safe to repeat the command`;
      tell(why);
      await tools.clock.sleep(RETRY_MS);
    }
  }
}
