import { guardCalls } from "@quorate/bridge/chain";
import {
  filterOf,
  findTransaction,
  judgeSettlement,
  type SettlementRefusal,
} from "@quorate/bridge/deposits";
import { assertNever } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { argument, flag } from "../../../shell/command.ts";
import { CliError, usageError } from "../../../shell/failure.ts";
import { wholeNumber } from "../../../shell/options.ts";
import { requireApprovalGuard } from "../approvals.ts";
import { openSourceOf, type RoutePlace, SOURCE, transferIn } from "../route-access.ts";
import { hashOf } from "../words.ts";
import { announced } from "./owner-calls.ts";
import { printing } from "./print-calls.ts";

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
    const { source, place, route, endBlock } = openSourceOf(access, "all");
    const found = await findTransaction(source, hash, new AbortController().signal);
    const filter = filterOf(place.source);
    const verdict = await judgeSettlement(access, found, { route, filter, endBlock, ordinal });
    if (verdict.kind !== "allowed") throw errorOf(verdict, hash, place);
    const { log } = verdict;
    if (place.topic !== undefined)
      out.warn(
        "without --config, the route's end and filter are unknown. Make sure that no other guard serves this deposit",
      );
    const condition = `Pay by hand only once ${followCommand(hash)} says that the settlement is final`;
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

const followCommand = (hash: Hex): string => `\`quorate deposit ${hash}\``;

function errorOf(refusal: SettlementRefusal, hash: Hex, place: RoutePlace): CliError {
  switch (refusal.kind) {
    case "unknown":
      return new CliError(
        `the endpoints of the source chain ${place.source.chainId} have no such transaction: check its hash. A forged hold needs \`quorate guard cancel\` instead`,
      );
    case "not final":
      return new CliError(
        `the transaction is in block ${refusal.block}, but the source is final only up to block ${refusal.final}: repeat the command later`,
      );
    case "no deposit":
      return new CliError(
        "the transaction has no deposit of this route: check its hash, and --config",
      );
    case "out of range":
      return new CliError(
        `block ${refusal.block} is outside this guard's range, so another guard may pay the deposit despite a settlement here. Settle it at the guard that serves this block`,
      );
    case "needs ordinal":
      return usageError(
        `--ordinal must name one of the transaction's logs: ${refusal.ordinals.join(", ")}`,
      );
    case "paid":
      return new CliError(
        `the guard has paid this deposit, so do not pay it by hand. ${followCommand(hash)} shows the payment`,
      );
    case "settled":
      return new CliError(
        `this deposit is settled already. ${followCommand(hash)} says whether the settlement is final`,
      );
    default:
      return assertNever(refusal);
  }
}
