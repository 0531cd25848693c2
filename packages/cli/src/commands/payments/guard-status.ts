import { describeGuardCall, type GuardEvent } from "@quorate/chain-evm/internal";
import { command } from "../../command.ts";
import { fields, table } from "../../render/table.ts";
import type { Output, Style } from "../../terminal.ts";
import { FROM_BLOCK, inTurns, openHoldsAmong, searchEvents } from "./guard-events.ts";
import { GUARD, type GuardAccess, openGuard, warnOfStalls } from "./route-access.ts";
import { assetOf, durationOf, timeOf } from "./words.ts";

const HOLDS_SHOWN_MAX = 20;

export const status = command({
  about: "show the pause, allowances, guardians, open holds and announced changes",
  inputs: { ...GUARD, fromBlock: FROM_BLOCK },
  json: "print one JSON document, with all holds and the data of each announced call",
  examples: [
    "quorate guard status --config observer.json",
    "quorate guard status --rpc https://… --guard 0x… --json | jq .paused",
  ],
  notes: "Amounts are in the asset's smallest unit. The exit code is 0 whenever the chain answers.",
  run: async ({ fromBlock, ...given }, out) => {
    const found = await readStatus(await openGuard(given), fromBlock, out);
    out.answer(found, render(found, out.dataStyle));
  },
});

async function readStatus(access: GuardAccess, fromBlock: number | undefined, out: Output) {
  const { destination, history, block, origin } = access;
  const { isPaused, recorder, clusterId, moves, owner, delaySeconds } = access.status;
  await warnOfStalls(access, out);
  const kinds = ["held", "moved", "paused", "announced"] as const;
  const searched = await searchEvents(
    access,
    { kinds, fromBlock, isBrief: fromBlock === undefined },
    out,
  );
  const pause = searched.events.findLast(({ kind }) => kind === "paused");
  const holds = await openHoldsAmong(searched.events, access);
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
    allowances: await history.guard.allowances(block),
    guardians: await history.guard.guardians(block),
    searchedFromBlock: searched.fromBlock,
    holds: holds.map(({ key, logHash, transactionHash, ordinal, asset, to, amount, until }) => ({
      key,
      logHash,
      transactionHash,
      ordinal,
      asset,
      to,
      amount,
      heldUntil: isPaused ? null : timeOf(until),
    })),
    announcements: await openAnnouncements(searched.events, access),
  };
}

async function openAnnouncements(events: readonly GuardEvent[], { history, block }: GuardAccess) {
  const calls = new Map(
    events.flatMap((event) => (event.kind === "announced" ? [[event.callHash, event.call]] : [])),
  );
  const open = await inTurns([...calls], async ([callHash, data]) => {
    const readyAt = await history.guard.readyAtOf(callHash, block);
    if (readyAt === null) return [];
    return [{ callHash, call: describeGuardCall(data), data, readyAt: timeOf(readyAt) }];
  });
  return open.flat();
}

function render(found: Awaited<ReturnType<typeof readStatus>>, style: Style): string {
  const { pause, holds } = found;
  const by = pause === null ? "" : ` by ${pause.by} in ${pause.transactionHash}`;
  const tableOf = (headings: readonly string[], rows: readonly (readonly string[])[]): string[] =>
    rows.length === 0 ? [] : [table(headings, rows, style.dim)];
  const unshown =
    holds.length > HOLDS_SHOWN_MAX ? `; --json has all, and these are the newest` : "";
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
      ["holds", `${holds.length}${unshown}`],
    ]),
    ...tableOf(
      ["ASSET", "AVAILABLE", "CAPACITY", "REFILLS IN"],
      found.allowances.map(({ asset, available, capacity, refillSeconds }) => [
        assetOf(asset),
        String(available),
        String(capacity),
        durationOf(refillSeconds),
      ]),
    ),
    ...tableOf(
      ["GUARDIAN", "CAN PAUSE"],
      found.guardians.map(({ address, isArmed }) => [
        address,
        isArmed ? "yes" : style.warn("no: the owner must re-arm it"),
      ]),
    ),
    ...tableOf(
      ["HELD LOG'S HASH", "AMOUNT", "ASSET", "UNTIL"],
      holds
        .slice(-HOLDS_SHOWN_MAX)
        .map(({ logHash, amount, asset, heldUntil }) => [
          logHash,
          String(amount),
          assetOf(asset),
          heldUntil ?? "the delay after the pause",
        ]),
    ),
    ...tableOf(
      ["ANNOUNCED CALL'S HASH", "READY AT", "CALL"],
      found.announcements.map(({ callHash, readyAt, call }) => [callHash, readyAt, call]),
    ),
  ].join("\n\n");
}
