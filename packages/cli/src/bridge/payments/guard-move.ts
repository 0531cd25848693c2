import { guardCalls } from "@quorate/bridge/chain";
import { findStartBlock, paymentsToUnspend } from "@quorate/bridge/deposits";
import { parseClusterId } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { toolDependencies } from "@quorate/founding";
import { loadCharter } from "@quorate/platform/files";
import { command, flag, flagOr, required, toggle } from "../../shell/command.ts";
import { timeoutSeconds } from "../../shell/duration-flags.ts";
import { CliError, must } from "../../shell/failure.ts";
import { parsedBy } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import { ALLOW_MISMATCH, isAllowed } from "../mismatches.ts";
import { APPROVALS_KEY, OVERRIDE_ADVICE, whyTooFew } from "./approval-count.ts";
import { renderCheck, runComparison } from "./guard-check.ts";
import { FROM_BLOCK, pacedNotes } from "./guard-events.ts";
import { announced, type OwnerCall } from "./owner/owner-calls.ts";
import { printCalls, SAFE } from "./owner/print-calls.ts";
import {
  GUARD,
  type GuardAccess,
  openGuard,
  openSourceOf,
  refuseSoleProviders,
  SOURCE,
} from "./route-access.ts";
import { address } from "./words.ts";

/**
 * Maximum number of forged payments that one call of the guard's `move` lists. Such a call takes
 * about 5 million gas, and fits a transaction pool's limit of 128 KiB.
 */
const PAIRS_PER_MOVE = 500;

export const move = command({
  about: "print the owner's calls that move the guard to a new cluster, with the forged payments",
  inputs: {
    recorder: required("--recorder <address>", "the new cluster's recorder", address),
    clusterId: required("--cluster-id <id>", "the new cluster's name", parsedBy(parseClusterId)),
    charter: flag(
      "--charter <file>",
      "a charter of the new cluster, to verify those two and its threshold",
    ),
    ...GUARD,
    ...SOURCE,
    fromBlock: FROM_BLOCK,
    skipsCheck: toggle("--skip-check", "list no forged payments, for a move without a theft"),
    timeout: flagOr(
      300,
      "-t, --timeout <duration>",
      "how long it searches for the oldest unpaid deposit: in seconds, or such as 1h",
      timeoutSeconds,
    ),
    allowedMismatches: ALLOW_MISMATCH,
    safe: SAFE,
  },
  examples: [
    "quorate guard move --recorder 0x… --cluster-id bridge-2 --charter charter.json --config relay.json",
  ],
  notes: `It compares the payments with the source as \`check\` does, and lists those that displace a true log.
Their keys become unspent. It also prints the block from which observers and relays must read then:
in JSON "startBlock". docs/bridge/theft.md has the whole recovery.`,
  run: async ({ recorder, clusterId, charter, fromBlock, skipsCheck, safe, ...given }, out) => {
    const access = await openGuard(given);
    const threshold = await checkCluster(access, { recorder, clusterId, charter }, out);
    if (!isAllowed(APPROVALS_KEY, given.allowedMismatches))
      await requireEnoughApprovals(access, recorder, threshold);
    if (!skipsCheck)
      refuseSoleProviders(access, "have a true payment listed as forged, and paid twice");
    const checked = skipsCheck ? null : await runComparison(access, { fromBlock }, out);
    const paid = checked?.findings.filter(({ kind }) => kind === "paid") ?? [];
    if (checked !== null) out.note(`${renderCheck(checked, out)}\n`);
    if (checked !== null && !access.status.isPaused)
      out.warn("the guard is not paused, so this list of forged payments may still grow");
    if (paid.some(({ verdict }) => verdict === "missing" || verdict === "unverified"))
      out.warn(
        "missing and unverified payments stay spent. If one turns out to displace a true log, move the guard again to the same cluster",
      );
    const forged = paymentsToUnspend(checked?.findings ?? []);
    const { status } = access;
    const change = `cluster ${status.clusterId} at ${status.recorder} → ${clusterId} at ${recorder}`;
    const calls: OwnerCall[] = [];
    for (let from = 0; from === 0 || from < forged.length; from += PAIRS_PER_MOVE) {
      const pairs = forged.slice(from, from + PAIRS_PER_MOVE);
      calls.push(...(await announced(access, guardCalls.move(recorder, clusterId, pairs), change)));
    }
    const startBlock = await searchStartBlock(access, given.timeout, out);
    printCalls(access, calls, out, safe, { forged, startBlock });
    const byHand = access.isApprovalGuard
      ? "paid by hand without `guard settle`"
      : "settled by hand";
    if (!out.json)
      out.data(
        `\nAfter the move, source.startBlock must be at most ${startBlock}, for every observer and relay.\nThat block counts a deposit that was ${byHand} as unpaid, and the guard would pay it again.`,
      );
    const present = access.route?.source.startBlock ?? 0;
    if (startBlock < present)
      out.warn(
        `block ${startBlock} is below the present source.startBlock ${present}. If that excludes deposits that were ${byHand}, lowering it pays them a second time. \`quorate guard export\` lists them`,
      );
  },
});

/**
 * Checks the new recorder and cluster id. The guard would accept any id, and a recorder stores only
 * fingerprints, so verifying the id needs the charter file.
 * @returns the charter's threshold, or null without that file
 */
async function checkCluster(
  { history, status }: GuardAccess,
  next: {
    readonly recorder: Hex;
    readonly clusterId: string;
    readonly charter: string | undefined;
  },
  out: Output,
): Promise<number | null> {
  const { recorder, clusterId } = next;
  if (!(await history.isWideRecorder(recorder)))
    throw new CliError(
      `${recorder} is not the recorder of a 256-bit cluster. Create a cluster with the default 256-bit values, and deploy its contract first`,
    );
  const isSameRecorder = recorder === status.recorder;
  if (isSameRecorder)
    out.warn(
      "the guard has this recorder already: keys that can write to it can still authorize payments",
    );
  if (next.charter === undefined) {
    if (!isSameRecorder || clusterId !== status.clusterId)
      out.warn(
        `the recorder may not know the cluster id ${clusterId}. With a mistyped one nothing is paid until another move. --charter with the cluster's charter.json verifies it`,
      );
    return null;
  }
  const { charter } = must(loadCharter(next.charter));
  if ((await history.charterAt(recorder, charter.epoch)) !== charter.fingerprint)
    throw new CliError(`the recorder ${recorder} does not have the charter of ${next.charter}`);
  if (charter.clusterId !== clusterId)
    throw new CliError(`the recorder's cluster is ${charter.clusterId}, and not ${clusterId}`);
  return charter.threshold;
}

/** Refuses a cluster whose stolen trustees could approve their own forgery. */
async function requireEnoughApprovals(
  { history, status, block }: GuardAccess,
  recorder: Hex,
  threshold: number | null,
): Promise<void> {
  const required = await history.guard.approvalsRequired(block);
  if (required === null) return;
  if (threshold === null) {
    if (recorder === status.recorder) return;
    throw new CliError(
      `give --charter with the new cluster's charter.json: if k = ${required} is not above its threshold, stolen trustees can approve their own forgery. ${OVERRIDE_ADVICE}`,
    );
  }
  const risk = whyTooFew(required, threshold);
  if (risk !== null)
    throw new CliError(
      `${risk}. First raise k with \`quorate guard set-approvals\`. ${OVERRIDE_ADVICE}`,
    );
}

/** Finds the start block, and prints the progress, and a warning if the search ends early. */
async function searchStartBlock(
  access: GuardAccess,
  seconds: number,
  out: Output,
): Promise<number> {
  const signal = AbortSignal.timeout(seconds * 1_000);
  const { startBlock, failure } = await findStartBlock(
    access,
    () => openSourceOf(access, "filtered"),
    { clock: toolDependencies().clock, signal, onProgress: pacedNotes(out) },
  );
  if (failure === null) return startBlock;
  const why = signal.aborted ? "--timeout has passed" : failure;
  out.warn(
    `the search for the oldest unpaid deposit ended at block ${startBlock}, which is safe but may be needlessly early: ${why}`,
  );
  return startBlock;
}
