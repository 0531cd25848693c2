import { UNKNOWN_UNIT } from "@quorate/bridge/chain";
import {
  DepositLookUp,
  Doubt,
  type FoundDeposit,
  formatAmount,
  type LogStanding,
  type NoDeposit,
  type Settlement,
} from "@quorate/bridge/deposits";
import { type Hex, isRetryable } from "@quorate/core/ports";
import { waitFor } from "../../client/voting/wait-for.ts";
import { argument, command, flagOr, toggle } from "../../shell/command.ts";
import { timeoutSeconds } from "../../shell/duration-flags.ts";
import { CliError, exitCodeIf, usageError } from "../../shell/failure.ts";
import { wholeNumber } from "../../shell/options.ts";
import { interruptible } from "../../shell/signals.ts";
import { fields } from "../../shell/table.ts";
import { describeApprovals } from "./approvals.ts";
import { describeDelivery, NEXT_DELIVERY_STEP } from "./delivery-words.ts";
import {
  findRoute,
  GUARD,
  openChain,
  openSource,
  openSourceChain,
  type RoutePlace,
  refuseSoleProviders,
  SOURCE,
  severalRoutesOf,
  TRUST,
  transferIn,
} from "./route-access.ts";
import { hashOf } from "./words.ts";

const POLL_MS = 2_000;

type Stage = LogStanding["stage"];

class NotADeposit extends CliError {
  readonly reason: NoDeposit["reason"];

  constructor({ reason, message }: NoDeposit) {
    super(message);
    this.reason = reason;
  }
}

const reasonOf = (error: unknown): NoDeposit["reason"] | null =>
  error instanceof NotADeposit ? error.reason : null;

const NEXT: Readonly<Record<Stage, string | null>> = {
  "not final": "the observers vote once its block is final",
  excluded:
    "it is older than the guard's first source block, or after source.endBlock, so this consumer never pays it",
  unrecorded: "`quorate tx` with this id shows the votes. Without any, check the observers",
  recorded:
    "a relay presents it. If none runs, or it has parked the deposit, you do: `quorate relay` with the same hash",
  held: "it exceeds the guard's allowance. A relay presents it again after that time",
  matured: "a relay presents it again, or you do: `quorate relay` with the same hash",
  paused: "it waits until the guard's owner resumes: see `quorate guard status`",
  displaced: "tell the guard's owner. A move makes it payable again: see docs/bridge/theft.md",
  paid: null,
};

const NEXT_IF_REFUSED =
  "it can't be paid while the refusal persists. A relay tries again every few minutes";
const NEXT_IF_UNFUNDED =
  "the consumer lacks funds. Its owner rules out a theft with `quorate guard check`, and funds it. A relay then pays within a few minutes";
const NEXT_IF_DISPLACED_WITHOUT_GUARD =
  "tell the application's owner and the trustees at once, because t keys may be stolen. The consumer must be replaced: see docs/bridge/theft.md";

const deposit = command({
  inputs: {
    hash: argument(
      "<txhash>",
      "the hash of a transaction on the source chain",
      hashOf("transaction's hash"),
    ),
    ...GUARD,
    ...SOURCE,
    ...TRUST,
    attemptsMax: flagOr(
      1_000,
      "--attempts-max <count>",
      "how many attempts of each log are searched",
      wholeNumber(1, 999_999),
    ),
    wait: toggle("-w, --wait", "wait until each log is paid"),
    needsDelivery: toggle(
      "--delivered",
      "at an adapter, succeed only once the bridge has delivered each message",
    ),
    timeout: flagOr(
      1_800,
      "-t, --timeout <duration>",
      "how long --wait waits: in seconds, or such as 2h",
      timeoutSeconds,
    ),
  },
  examples: [
    "quorate deposit 0x5e1f… --config relay.json",
    "quorate deposit 0x5e1f… --guard 0x… --rpc URL,URL --source-rpc URL,URL",
    "quorate deposit 0x5e1f… --config observer.json --rpc URL,URL --wait",
    "quorate deposit 0x5e1f… --json | jq -r '.logs[].stage'",
  ],
  notes: `It reads only the two chains, and needs no node, token or key.
A log's stage is: not final, unrecorded, recorded, held, matured, paused, paid, displaced or excluded.
The line "pays" has the guard's amount and recipient. Until then "asks" has the log's, in the deposited asset.
A payable log is simulated: if that fails, the line "refused" says why, and in JSON "refusal".
At an approval guard, the line "approved" names the guardians that a hold waits for: in JSON "approvals".
A log that the owner has settled has the stage paid in JSON, with "settlement" in place of "payment".
A message that an adapter has attested has the stage paid in JSON, and "delivery" says whether it has arrived.
Exit code 0: each log is paid, attested or has a final settlement, 1: one is not, or the chains can't be read.`,
  run: async ({ hash, attemptsMax, wait, needsDelivery = false, timeout, ...given }, out) => {
    const lookUps = (severalRoutesOf(given) ?? [given.route]).map(async (route) => {
      const place = await findRoute({ ...given, route });
      const { destination } = place;
      refuseSoleProviders({ route: place, destination }, "invent or hide a payment", given);
      return openLookUp(place, attemptsMax);
    });
    await Promise.allSettled(lookUps);
    const found = await interruptible(
      (name) => new CliError(`stopped by ${name}`),
      (signal) => {
        const read = (): Promise<FoundDeposit> => findAtAnyRoute(lookUps, hash, signal);
        if (!wait) return read();
        const timeoutMs = timeout * 1_000;
        const progressOf = (reading: FoundDeposit): string | null =>
          describeProgress(reading) ?? (needsDelivery ? describeUndelivered(reading) : null);
        return waitFor({ read, progressOf, mayPass, pollMs: POLL_MS, timeoutMs }, out);
      },
    );
    out.answer(found, render(found));
    const lacksDelivery = needsDelivery && !found.logs.every(isDelivered);
    return exitCodeIf(found.logs.every(isDone) && !lacksDelivery);
  },
});

export const COMMANDS = { deposit };

function openLookUp(place: RoutePlace, attemptsMax: number): DepositLookUp {
  return new DepositLookUp(
    { ...place, attemptsMax, isFinalityAssumed: place.topic !== undefined },
    {
      source: openSource(place),
      sourceChain: openSourceChain(place),
      chain: openChain(place.destination),
      transferIn: (log) => transferIn(place, log),
    },
  );
}

/**
 * Looks up the transaction on every route. If no route serves it, an unreadable route's error takes
 * precedence, because the deposit may belong to that route.
 */
async function findAtAnyRoute(
  lookUps: readonly Promise<DepositLookUp>[],
  hash: Hex,
  signal: AbortSignal,
): Promise<FoundDeposit> {
  const results = await Promise.allSettled(
    lookUps.map(async (one) => {
      const result = await (await one).find(hash, signal);
      if ("reason" in result) throw new NotADeposit(result);
      return result;
    }),
  );
  const found = results.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  // A replaced guard's route and its successor's route read the same source, so ignore the routes
  // that exclude this deposit.
  const served = found.filter(({ logs }) => logs.some(({ stage }) => stage !== "excluded"));
  if (served.length > 1)
    throw usageError("the transaction has deposits of several routes: name one with --route");
  const errors = results.flatMap((one): unknown[] =>
    one.status === "rejected" ? [one.reason] : [],
  );
  const failure = errors.find((one) => reasonOf(one) === null || reasonOf(one) === "destination");
  const deposit = served[0] ?? (failure === undefined ? found[0] : undefined);
  if (deposit !== undefined) return deposit;
  const cause =
    errors.find((one) => reasonOf(one) === "failed") ??
    errors.find((one) => reasonOf(one) === "other route");
  throw failure ?? cause ?? errors[0];
}

/**
 * Whether an event log is paid. A settlement must be final, because after a reorg that removes it,
 * the guard can pay the deposit again.
 */
const isDone = ({ stage, settlement }: LogStanding): boolean =>
  stage === "paid" && (settlement === null || settlement.final);

const isDelivered = ({ delivery }: LogStanding): boolean =>
  delivery === null || delivery.state === "delivered";

function describeUndelivered({ logs }: FoundDeposit): string | null {
  for (const { ordinal, stage, delivery } of logs) {
    if (stage !== "paid" || delivery === null) continue;
    const isOver = ["delivered", "discarded", "replaced"].includes(delivery.state);
    if (!isOver) return `log ${ordinal}: ${describeDelivery(delivery)}…`;
  }
  return null;
}

function describeProgress({ logs, isGuard }: FoundDeposit): string | null {
  // An event log is `displaced` if another log has used its key. Only a guard's `move` call can
  // make it payable again, so without a guard, stop waiting.
  const hopeless: readonly Stage[] = isGuard ? ["excluded"] : ["excluded", "displaced"];
  const open = logs.find((log) => !isDone(log) && !hopeless.includes(log.stage));
  if (open === undefined) return null;
  const refusal = open.refusal === null ? "" : `, but ${open.refusal}`;
  const approvals =
    open.approvals === null ? "" : ` (approved by ${describeApprovals(open.approvals)})`;
  return `log ${open.ordinal}: ${describeStage(open)}${refusal}${approvals}…`;
}

/**
 * Whether `--wait` should retry: the transaction may not be mined yet, and endpoints may fail or
 * disagree temporarily.
 */
function mayPass(error: unknown): boolean {
  return reasonOf(error) === "unknown" || error instanceof Doubt || isRetryable(error);
}

function render(found: FoundDeposit): string {
  return fields([
    ["deposit", `${found.transactionHash} in block ${found.block} of chain ${found.sourceChainId}`],
    ["consumer", `${found.consumer} on chain ${found.destinationChainId}`],
    ...found.logs.flatMap((log) => [
      [`log ${log.ordinal}`, describeStage(log)] as const,
      ["  id", log.id] as const,
      amountLineOf(log),
      ["  approved", log.approvals && `by ${describeApprovals(log.approvals)}`] as const,
      ["  delivery", log.delivery && describeDelivery(log.delivery)] as const,
      ["  refused", log.refusal] as const,
      ["  next", nextStepOf(log, found.isGuard)] as const,
    ]),
  ]);
}

function nextStepOf(
  { stage, refusal, approvals, settlement, delivery }: LogStanding,
  isGuard: boolean,
): string | null {
  if (stage === "displaced" && !isGuard) return NEXT_IF_DISPLACED_WITHOUT_GUARD;
  if (stage === "paid" && delivery !== null) return NEXT_DELIVERY_STEP[delivery.state];
  if (settlement !== null) {
    if (!settlement.final)
      return "do not pay it by hand yet: after a reorg, the guard could still pay it";
    return "the guard will never pay it. The owner pays it by hand, unless it has done so already";
  }
  const lacksApprovals = approvals !== null && approvals.missing.length > 0;
  const waitsForApprovals = stage === "held" || refusal?.includes("MissingApprovals(") === true;
  if (lacksApprovals && waitsForApprovals)
    return "it waits for approvals. Without them, it is paid after its delay only if it fits the allowance. Each missing guardian can find the cause with `quorate doctor --config observer.json`";
  if (refusal === null) return NEXT[stage];
  return refusal.includes("InsufficientBalance(") ? NEXT_IF_UNFUNDED : NEXT_IF_REFUSED;
}

function describeSettlement({ final, transactionHash, block }: Settlement): string {
  const where =
    transactionHash === null
      ? "in a transaction that these endpoints can't find"
      : `in ${transactionHash}, block ${block}`;
  return `settled by the owner ${where} (${final ? "final" : "not final yet"})`;
}

function amountLineOf({ payout, logged }: LogStanding): readonly [string, string | null] {
  if (payout !== null) return ["  pays", `${formatAmount(payout.amount, payout)} to ${payout.to}`];
  const unit = { ...UNKNOWN_UNIT, ...logged };
  return ["  asks", logged && `${formatAmount(logged.amount, unit)} for ${logged.to}`];
}

function describeStage({
  stage,
  heldUntil,
  attempt,
  payment,
  settlement,
  delivery,
}: LogStanding): string {
  if (settlement !== null) {
    const settled = describeSettlement(settlement);
    return stage === "paid" ? settled : `displaced: another log with its KEY was ${settled}`;
  }
  const where =
    payment === null
      ? "in a transaction that these endpoints can't find: ask an archive node"
      : `in ${payment.transactionHash}, block ${payment.block}${payment.final ? "" : " (not final yet)"}`;
  const verb = delivery === null ? "paid" : "attested";
  if (stage === "paid") return `${verb} ${where}`;
  if (stage === "displaced") return `displaced: a forged log with its KEY was ${verb} ${where}`;
  if (stage === "held") return `held until ${heldUntil}`;
  if (stage === "matured") return `matured: its hold ended at ${heldUntil}`;
  if (stage === "paused") return `paused, and ${attempt === null ? "not " : ""}recorded`;
  return stage;
}
