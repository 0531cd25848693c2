import { logHashOf, logKeyOf, type ObservedLog } from "@quorate/chain-evm";
import { guardCalls, isKept } from "@quorate/chain-evm/internal/bridge";
import {
  filterOf,
  findTransaction,
  isAfterEnd,
  isExcluded,
  routeOf,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { argument, flag } from "../../../shell/command.ts";
import { CliError, usageError } from "../../../shell/failure.ts";
import { wholeNumber } from "../../../shell/options.ts";
import { requireApprovalGuard } from "../approvals.ts";
import { announced } from "./owner-calls.ts";
import { printing } from "./print-calls.ts";
import {
  type GuardAccess,
  openSourceOf,
  type RoutePlace,
  SOURCE,
  transferIn,
} from "../route-access.ts";
import { hashOf } from "../words.ts";

export const settle = printing(
  "marks a deposit as paid outside the bridge",
  "quorate guard settle 0x5e1f… --source-rpc https://…",
  {
    hash: argument(
      "<txhash>",
      "the deposit's transaction on the source chain",
      hashOf("transaction's hash"),
    ),
    ordinal: flag(
      "--ordinal <number>",
      "one of several logs in that transaction, as `deposit` numbers them",
      wholeNumber(0, 2 ** 32 - 1),
    ),
    ...SOURCE,
  },
  async ({ hash, ordinal }, access, out) => {
    await requireApprovalGuard(
      access,
      "cannot settle, and may pay a deposit that was paid by hand",
    );
    const { log, place } = await findFinalLog(access, hash, ordinal);
    const { guard } = access.history;
    const route = routeOf(place);
    const key = logKeyOf(route, log);
    const follow = `\`quorate deposit ${hash}\``;
    if ((await guard.paidHashOf(key, access.block)) === logHashOf(route, log))
      throw new CliError(
        `the guard has paid this deposit, so do not pay it by hand. ${follow} shows the payment`,
      );
    if ((await guard.settledHashOf(key, access.block)) !== null)
      throw new CliError(
        `this deposit is settled already. ${follow} says whether the settlement is final`,
      );
    if (place.topic !== undefined)
      out.warn(
        "without --config, the route's end and filter are unknown. Make sure that no other guard serves this deposit",
      );
    const condition = `Pay by hand only once ${follow} says that the settlement is final`;
    out.warn(
      `do not pay the recipient yet, because the guard can still pay this deposit. ${condition}`,
    );
    const transfer = transferIn(place, log);
    const asked = transfer === null ? "" : ` of ${transfer.amount} units for ${transfer.to}`;
    // A Safe's signers see only this text, so it repeats the condition for paying by hand.
    const change = `the guard will never pay this deposit${asked}. ${condition}`;
    return await announced(access, guardCalls.settle(log), change);
  },
  `It needs an approval guard. Use it for a deposit that the guard cannot pay, for example because the
recipient refuses it. A settlement moves no funds, and cannot be undone. Pay by hand only once
\`quorate deposit\` says that the settlement is final. A gateway has no funds to withdraw, so its owner
pays from its own.`,
);

/** Takes the event log from a final receipt on which a quorum of the source's endpoints agrees. */
async function findFinalLog(
  access: GuardAccess,
  hash: Hex,
  ordinal: number | undefined,
): Promise<{ readonly log: ObservedLog; readonly place: RoutePlace }> {
  const { source, place } = openSourceOf(access, "all");
  const found = await findTransaction(source, hash, new AbortController().signal);
  if (found.kind === "unknown")
    throw new CliError(
      `the endpoints of the source chain ${place.source.chainId} have no such transaction: check its hash. A forged hold needs \`quorate guard cancel\` instead`,
    );
  if (found.kind === "not final")
    throw new CliError(
      `the transaction is in block ${found.block}, but the source is final only up to block ${found.final}: repeat the command later`,
    );
  const filter = filterOf(place.source);
  const logs = found.logs.filter((log) => isKept(log, filter));
  if (logs.length === 0)
    throw new CliError(
      "the transaction has no deposit of this route: check its hash, and --config",
    );
  if (
    isExcluded(found.block, access.origin.firstSourceBlock) ||
    isAfterEnd(found.block, place.source.endBlock)
  )
    throw new CliError(
      `block ${found.block} is outside this guard's range, so another guard may pay the deposit despite a settlement here. Settle it at the guard that serves this block`,
    );
  const [log, another] = logs.filter((one) => ordinal === undefined || one.ordinal === ordinal);
  if (log === undefined || another !== undefined)
    throw usageError(
      `--ordinal must name one of the transaction's logs: ${logs.map((one) => one.ordinal).join(", ")}`,
    );
  return { log, place };
}
