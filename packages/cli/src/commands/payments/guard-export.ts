import type { PaymentEvent } from "@quorate/chain-evm/internal";
import {
  paymentsAmong,
  decimalOf,
  type FinalLog,
  readDeposits,
  routeOf,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { toolDependencies } from "@quorate/provision";
import { choice, command, flag } from "../../command.ts";
import { formatsOf } from "../../export/formats.ts";
import { usageError } from "../../failure.ts";
import { wholeNumber } from "../../options.ts";
import type { Output } from "../../terminal.ts";
import { FROM_BLOCK, inTurns, openHoldsAmong, pacedNotes, searchEvents } from "./guard-events.ts";
import {
  GUARD,
  type GuardAccess,
  openGuard,
  openSourceOf,
  type RoutePlace,
  SOURCE,
  settledHashOf,
  transferIn,
  warnOfStalls,
} from "./route-access.ts";
import { assetOf, timeOf } from "./words.ts";

const COLUMNS = [
  "sourceTransaction",
  "ordinal",
  "sourceBlock",
  "key",
  "loggedRecipient",
  "loggedAmount",
  "state",
  "recipient",
  "asset",
  "symbol",
  "amount",
  "tokens",
  "paymentTransaction",
  "paymentBlock",
  "paymentTime",
] as const;

/** Only an approval guard can settle a deposit, so the CSV of a basic guard keeps its columns. */
const APPROVAL_GUARD_COLUMNS = [...COLUMNS, "settled"] as const;

/** All are strings, because a JSON number would lose digits. */
type Row = Readonly<
  Record<(typeof COLUMNS)[number], string | null> & { settled?: "true" | "false" }
>;

export const exportDeposits = command({
  about: "list each final deposit with its payment, as CSV or JSON Lines",
  inputs: {
    ...GUARD,
    ...SOURCE,
    format: choice("--format <format>", "the default is csv", ["csv", "jsonl"]),
    fromSourceBlock: flag(
      "--from-source-block <number>",
      "list the deposits from this block on; else from the guard's first source block",
      wholeNumber(0, Number.MAX_SAFE_INTEGER),
    ),
    fromBlock: FROM_BLOCK,
  },
  examples: [
    "quorate guard export --config relay.json > deposits.csv",
    "quorate guard export --guard 0x… --rpc https://… --source-rpc https://… --format jsonl",
  ],
  notes: `It reads only the two chains. A deposit's state is paid, held, displaced or unpaid.
"loggedRecipient" and "loggedAmount" are the source's, if its event has such arguments. The columns after
"state" are the guard's: "amount" in the smallest unit, and "tokens" in whole ones.
An approval guard adds the column "settled". If it is true, the state is paid, but the owner pays by hand.
A reorg can undo a recent settlement, so pay only once \`quorate deposit\` says that it is final.
Each CSV cell begins with an apostrophe, so that a spreadsheet keeps it as text. Programs take jsonl.`,
  run: async ({ format, fromSourceBlock, fromBlock, ...given }, out) => {
    if (out.json && format !== undefined) throw usageError("give --json or --format, not both");
    const access = await openGuard(given);
    const columns = access.isApprovalGuard ? APPROVAL_GUARD_COLUMNS : COLUMNS;
    const { header, lineOf } = formatsOf<string>(columns)[format ?? "csv"];
    const { source, place } = openSourceOf(access, "filtered");
    await warnOfStalls(access, out);
    const book = await openBook(access, place, fromBlock, out);
    const from = Math.max(fromSourceBlock ?? 0, access.origin.firstSourceBlock);
    const range = { route: routeOf(place), from, endBlock: place.source.endBlock };
    const tools = { ...toolDependencies(), signal: new AbortController().signal };
    const deposits: Row[] = [];
    const note = pacedNotes(out);
    let next = from;
    let count = 0;
    if (!out.json && header !== null) out.data(header);
    try {
      for await (const { through, last, logs } of readDeposits(source, range, tools)) {
        for (const row of await inTurns(logs, book.rowOf))
          if (out.json) deposits.push(row);
          else out.data(lineOf(row));
        if (out.isClosed?.()) return;
        count += logs.length;
        next = through + 1;
        note(`reading deposits: ${last - through} blocks are left`);
      }
    } catch (error) {
      if (count > 0 && !out.json)
        out.warn(
          `the export broke off after ${count} deposits; continue with --from-source-block ${next}`,
        );
      throw error;
    }
    const unlistedPayments = book.unlisted.size;
    out.answer({ deposits, nextSourceBlock: next, unlistedPayments }, null);
    if (!out.json) out.note(`deposits: ${count}; for later ones: --from-source-block ${next}`);
    if (unlistedPayments > 0 && from === access.origin.firstSourceBlock)
      out.warn(
        `${unlistedPayments} payments of the guard belong to no listed deposit: \`quorate guard check\` says whether they are forged`,
      );
  },
});

/** The guard's side of each deposit. `unlisted` has the payments that no row has named yet. */
async function openBook(
  access: GuardAccess,
  place: RoutePlace,
  fromBlock: number | undefined,
  out: Output,
): Promise<{ readonly rowOf: (log: FinalLog) => Promise<Row>; readonly unlisted: Set<Hex> }> {
  const { history, units, block } = access;
  const kinds = ["paid", "unspent", "held", "moved"] as const;
  const { events } = await searchEvents(access, { kinds, fromBlock }, out);
  const byHash = (claims: readonly PaymentEvent[]): ReadonlyMap<Hex, PaymentEvent> =>
    new Map(claims.map((claim) => [claim.logHash, claim]));
  const payments = byHash(paymentsAmong(events));
  const holds = byHash(await openHoldsAmong(events, access));
  const unlisted = new Set(payments.keys());

  /** The guard's views decide, because the search for events may have begun too late. */
  const stateOf = async ({ key, hash }: FinalLog, settledHash: Hex | null): Promise<string> => {
    if (payments.has(hash) || settledHash === hash) return "paid";
    const paidHash = (await history.guard.paidHashOf(key, block)) ?? settledHash;
    if (paidHash !== null) return paidHash === hash ? "paid" : "displaced";
    const isHeld = holds.has(hash) || (await history.guard.holdOf(hash, block)) !== null;
    return isHeld ? "held" : "unpaid";
  };

  const rowOf = async (log: FinalLog): Promise<Row> => {
    const payment = payments.get(log.hash);
    const claim = payment ?? holds.get(log.hash);
    const { symbol = null, decimals = null } = claim ? await units.of(claim.asset) : {};
    const seconds = payment ? await history.timeOf(payment.at.block) : null;
    const logged = transferIn(place, log);
    const settledHash = payment ? null : await settledHashOf(access, log.key);
    unlisted.delete(log.hash);
    return {
      sourceTransaction: log.transactionHash,
      ordinal: String(log.ordinal),
      sourceBlock: String(log.block),
      key: log.key,
      loggedRecipient: logged?.to ?? null,
      loggedAmount: logged && String(logged.amount),
      state: await stateOf(log, settledHash),
      recipient: claim?.to ?? null,
      asset: claim ? assetOf(claim.asset) : null,
      symbol,
      amount: claim ? String(claim.amount) : null,
      tokens: claim && decimals !== null ? decimalOf(claim.amount, decimals) : null,
      paymentTransaction: payment?.at.transactionHash ?? null,
      paymentBlock: payment ? String(payment.at.block) : null,
      paymentTime: seconds === null ? null : timeOf(seconds),
      ...(access.isApprovalGuard && { settled: settledHash === log.hash ? "true" : "false" }),
    };
  };
  return { rowOf, unlisted };
}
