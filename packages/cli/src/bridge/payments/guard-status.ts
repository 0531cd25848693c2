import { describeGuardCall, type GuardEvent } from "@quorate/bridge/chain";
import {
  formatAmount,
  holdApprovalsOf,
  inTurns,
  isLowBalance,
  openHoldsAmong,
  searchGuardEvents,
} from "@quorate/bridge/deposits";
import { ChainError } from "@quorate/core/ports";
import { command, type ValuesOf } from "../../shell/command.ts";
import { fields, table } from "../../shell/table.ts";
import type { Output, Style } from "../../shell/terminal.ts";
import { describeApprovals, readApprovalRule } from "./approvals.ts";
import { forEachRoute } from "./each-route.ts";
import { FROM_BLOCK, reporterOf } from "./guard-events.ts";
import {
  GUARD,
  type GuardAccess,
  openGuardAt,
  placeOfGuard,
  quorumOf,
  warnOfStalls,
} from "./route-access.ts";
import { assetOf, durationOf, timeOf } from "./words.ts";

const PAIR = 2;
const HOLDS_SHOWN_MAX = 20;
const SETTLEMENTS_SHOWN_MAX = 20;

export const status = command({
  about: "show the pause, balances, allowances, guardians, holds, approvals and announced changes",
  inputs: { ...GUARD, fromBlock: FROM_BLOCK },
  json: "print one JSON document, with all holds and settlements, and the data of each announced call",
  examples: [
    "quorate guard status --config observer.json",
    "quorate guard status --rpc https://… --guard 0x… --json | jq .paused",
  ],
  notes: `In JSON, amounts are in the smallest unit. The exit code is 0 whenever the chain answers.
Without a quorum it answers from two endpoints that agree, and warns: in JSON "hasQuorum" is false.`,
  run: ({ fromBlock, ...given }, out) =>
    forEachRoute(given, out, async (one, own) => {
      const found = await readDespiteOutage(one, fromBlock, own);
      own.answer(found, render(found, own.dataStyle));
      return true;
    }),
});

/**
 * Reads through the watch's quorum, or else through two endpoints. An operator needs the status most
 * during an outage, and unlike the other commands it decides no payment.
 */
async function readDespiteOutage(
  given: ValuesOf<typeof GUARD>,
  fromBlock: number | undefined,
  out: Output,
) {
  const place = await placeOfGuard(given);
  const quorum = quorumOf(place.destination);
  const readWith = async (watchQuorum: number) => {
    const destination = { ...place.destination, watchQuorum };
    const access = await openGuardAt({ ...place, destination }, given);
    return { ...(await readStatus(access, fromBlock, out)), hasQuorum: watchQuorum === quorum };
  };
  try {
    return await readWith(quorum);
  } catch (error) {
    if (!(error instanceof ChainError) || quorum <= PAIR) throw error;
    const found = await readWith(PAIR);
    out.warn(
      `this status rests on only two endpoints, so do not pay or resume on it: ${error.message}`,
    );
    return found;
  }
}

async function readStatus(access: GuardAccess, fromBlock: number | undefined, out: Output) {
  const { destination, history, block, origin } = access;
  const { isPaused, recorder, clusterId, moves, owner, delaySeconds } = access.status;
  await warnOfStalls(access, out);
  const kinds = ["held", "moved", "paused", "announced", "settled"] as const;
  const searched = await searchGuardEvents(
    access,
    { kinds, fromBlock, isBrief: fromBlock === undefined },
    reporterOf(out),
  );
  const pause = searched.events.findLast(({ kind }) => kind === "paused");
  const holds = await openHoldsAmong(searched.events, access);
  const rule = await readApprovalRule(history.guard, block);
  const isFromDeployment =
    searched.fromBlock === 0 || searched.fromBlock === origin.deployedAtBlock;
  return {
    guard: destination.consumer,
    chainId: destination.chainId,
    block,
    paused: isPaused,
    pause: isPaused && pause?.kind === "paused" ? { by: pause.by, ...pause.at } : null,
    ...origin,
    recorder,
    clusterId,
    moves,
    owner,
    delaySeconds,
    approvalsRequired: rule?.required ?? null,
    allowances: await readAllowances(access),
    guardians: await history.guard.guardians(block),
    searchedFromBlock: searched.fromBlock,
    isComplete: isFromDeployment && searched.omission === null,
    holds: await inTurns(holds, async (hold) => {
      const { key, logHash, transactionHash, ordinal, asset, to, amount } = hold;
      const heldUntil = isPaused ? null : timeOf(hold.until);
      const unit = await access.units.of(asset);
      const approvals =
        rule && holdApprovalsOf(rule, await history.guard.approversOf(logHash, block));
      return {
        key,
        logHash,
        transactionHash,
        ordinal,
        asset,
        to,
        amount,
        heldUntil,
        ...unit,
        approvals,
      };
    }),
    settlements: searched.events.flatMap((event) => {
      if (event.kind !== "settled") return [];
      const { key, logHash, transactionHash, ordinal, at } = event;
      return [{ key, logHash, transactionHash, ordinal, settledAtBlock: at.block }];
    }),
    announcements: await openAnnouncements(searched.events, access),
  };
}

/**
 * Reads the allowances, with the guard's balance of each asset. A balance that can't be read is
 * null.
 */
async function readAllowances({ history, units, block }: GuardAccess) {
  return await inTurns(await history.guard.allowances(block), async (allowance) => {
    const balance = await history.balanceOf(allowance.asset).catch((error: unknown) => {
      if (error instanceof ChainError) return null;
      throw error;
    });
    return { ...allowance, balance, ...(await units.of(allowance.asset)) };
  });
}

async function openAnnouncements(
  events: readonly GuardEvent[],
  { history, units, block }: GuardAccess,
) {
  const calls = new Map(
    events.flatMap((event) => (event.kind === "announced" ? [[event.callHash, event.call]] : [])),
  );
  const open = await inTurns([...calls], async ([callHash, data]) => {
    const readyAt = await history.guard.readyAtOf(callHash, block);
    if (readyAt === null) return [];
    const call = describeGuardCall(data);
    const amountText = await units.formatCall(call);
    return [{ callHash, call, amountText, data, readyAt: timeOf(readyAt) }];
  });
  return open.flat();
}

function render(found: Awaited<ReturnType<typeof readStatus>>, style: Style): string {
  const { pause, holds, settlements, approvalsRequired } = found;
  const by = pause === null ? "" : ` by ${pause.by} in ${pause.transactionHash}`;
  const tableOf = (headings: readonly string[], rows: readonly (readonly string[])[]): string[] =>
    rows.length === 0 ? [] : [table(headings, rows, style.dim)];
  const unshown =
    holds.length > HOLDS_SHOWN_MAX ? `; --json has all, and these are the newest` : "";
  const balanceOf = (allowance: (typeof found.allowances)[number]): string => {
    const { asset, balance, capacity } = allowance;
    if (balance === null) return "unknown";
    const text = formatAmount(balance, allowance);
    if (isLowBalance(balance, capacity))
      return balance === 0n
        ? style.bad(`${text}: empty. Rule out a theft with \`guard check\` before you fund it`)
        : style.warn(`${text}: less than its allowance`);
    const held = holds.reduce((sum, one) => sum + (one.asset === asset ? one.amount : 0n), 0n);
    return balance < held ? style.warn(`${text}: less than its holds, which may be forged`) : text;
  };
  return [
    fields([
      ["guard", `${found.guard} on chain ${found.chainId}, at block ${found.block}`],
      ["state", found.paused ? style.bad(`PAUSED${by}`) : style.good("paying")],
      [
        "source",
        `${found.source} on chain ${found.sourceChainId}, from block ${found.firstSourceBlock}`,
      ],
      ["cluster", `${found.clusterId}, with the recorder ${found.recorder}`],
      ["owner", found.owner],
      ["delay", durationOf(found.delaySeconds)],
      [
        "needs",
        approvalsRequired === null
          ? style.warn("no approvals: this basic guard pays each hold unless it is paused in time")
          : `approvals of ${approvalsRequired} of ${found.guardians.length} guardians for a hold`,
      ],
      ["holds", `${holds.length}${found.isComplete ? "" : ", and some may be missing"}${unshown}`],
      [
        "settled",
        settlements.length === 0
          ? null
          : `${settlements.length}. Pay one by hand only once \`quorate deposit\` says that its settlement is final`,
      ],
    ]),
    ...tableOf(
      ["ASSET", "AVAILABLE", "CAPACITY", "REFILLS IN", "BALANCE"],
      found.allowances.map((one) => [
        assetOf(one.asset),
        formatAmount(one.available, one),
        formatAmount(one.capacity, one),
        durationOf(one.refillSeconds),
        balanceOf(one),
      ]),
    ),
    ...tableOf(
      ["GUARDIAN", "ARMED"],
      found.guardians.map(({ address, isArmed }) => [
        address,
        isArmed ? "yes" : style.warn("no: the owner must re-arm it"),
      ]),
    ),
    ...tableOf(
      ["HELD LOG'S HASH", "AMOUNT", "ASSET", "UNTIL", "TO", "SOURCE TRANSACTION"],
      holds
        .slice(-HOLDS_SHOWN_MAX)
        .map((one) => [
          one.logHash,
          formatAmount(one.amount, one),
          assetOf(one.asset),
          one.heldUntil ?? "the delay after the pause",
          one.to,
          one.transactionHash,
        ]),
    ),
    ...tableOf(
      ["HELD LOG'S HASH", "APPROVALS"],
      holds
        .slice(-HOLDS_SHOWN_MAX)
        .flatMap(({ logHash, approvals }) =>
          approvals === null ? [] : [[logHash, describeApprovals(approvals)]],
        ),
    ),
    ...tableOf(
      ["SETTLED SOURCE TRANSACTION", "LOG", "SETTLED AT BLOCK"],
      settlements
        .slice(-SETTLEMENTS_SHOWN_MAX)
        .map((one) => [one.transactionHash, String(one.ordinal), String(one.settledAtBlock)]),
    ),
    ...tableOf(
      ["ANNOUNCED CALL'S HASH", "READY AT", "CALL"],
      found.announcements.map(({ callHash, readyAt, call, amountText }) => [
        callHash,
        readyAt,
        amountText === null ? call : `${call}: ${amountText}`,
      ]),
    ),
  ].join("\n\n");
}
