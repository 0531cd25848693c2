import { isKept } from "@quorate/bridge/chain";
import {
  type AgreedSource,
  depositedUnitOf,
  type FinalLog,
  findTransaction,
  inTurns,
  openPaymentBook,
  type PaymentBook,
  readDeposits,
  routeOf,
  withIds,
} from "@quorate/bridge/deposits";
import type { Hex } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { formatsOf } from "../../client/export/formats.ts";
import { choice, command, flag, toggle, type ValuesOf } from "../../shell/command.ts";
import { usageError } from "../../shell/failure.ts";
import { wholeNumber } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import {
  type Cursor,
  cursorsAt,
  formatCursor,
  parseCursor,
  verifyCursor,
} from "./export/cursor.ts";
import { DAY_SECONDS, firstBlockSince, parseDay } from "./export/dates.ts";
import { COLUMNS, type Listed, type Row, readRow } from "./export/rows.ts";
import { describeTotal, Totals } from "./export/totals.ts";
import { FROM_BLOCK, pacedNotes, reporterOf } from "./guard-events.ts";
import {
  GUARD,
  type GuardAccess,
  openGuard,
  openSourceChain,
  openSourceOf,
  type RoutePlace,
  refuseSoleProviders,
  SOURCE,
  TRUST,
  warnOfStalls,
} from "./route-access.ts";

/**
 * An approval guard's export has an extra column, because only such a guard lets its owner settle a
 * deposit by hand.
 */
const APPROVAL_GUARD_COLUMNS = [...COLUMNS, "settled"];

const INPUTS = {
  ...GUARD,
  ...SOURCE,
  ...TRUST,
  format: choice("--format <format>", "the default is csv", ["csv", "jsonl"]),
  hasNumbers: toggle(
    "--numbers",
    "write tokens and loggedTokens as numbers with a decimal point, which a spreadsheet can add but may round",
  ),
  after: flag(
    "--after <cursor>",
    "continue an export: list new deposits, and earlier ones that were paid since",
    parseCursor,
  ),
  fromDay: flag("--from-date <date>", "list deposits made from this day on, in UTC", parseDay),
  toDay: flag("--to-date <date>", "list deposits made up to the end of this day, in UTC", parseDay),
  fromSourceBlock: flag(
    "--from-source-block <number>",
    "list the deposits from this block on (default: the guard's first source block)",
    wholeNumber(0, Number.MAX_SAFE_INTEGER),
  ),
  fromBlock: FROM_BLOCK,
};

type Given = ValuesOf<typeof INPUTS>;

interface Range {
  readonly from: number;
  readonly endBlock: number | undefined;
}

/** A signal that never aborts. An export is interrupted only by ending its process. */
const { signal } = new AbortController();

export const exportDeposits = command({
  about: "list each final deposit with its payment, as CSV or JSON Lines",
  inputs: INPUTS,
  examples: [
    "quorate guard export --config relay.json > deposits.csv",
    "quorate guard export --from-date 2027-03-01 --to-date 2027-03-31 --numbers > march.csv",
    "quorate guard export --after 21000418:38120560:5d41402abc4b > later.csv",
    "quorate guard export --guard 0x… --rpc URL,URL --source-rpc URL,URL --format jsonl",
  ],
  notes: `It reads only the two chains. A deposit's state is paid, held, displaced or unpaid.
Totals and the cursor for --after go to stderr, or into the JSON document. Exports that follow the cursor
list each payment exactly once: an open deposit is listed again when it is paid, with the same "key".
The "logged" columns are the source's, if its event has such arguments. Those from "recipient" to
"paymentTime" are the guard's: "amount" in the smallest unit, and "tokens" in whole ones.
"sender" has signed the deposit's transaction. For a contract wallet, that is not the wallet's address.
An approval guard adds the column "settled". If it is true, the state is paid, but the owner pays by hand.
A reorg can undo a recent settlement, so pay only once \`quorate deposit\` says that it is final.
Each CSV cell begins with an apostrophe, so that a spreadsheet keeps it as text. For programs, use jsonl.`,
  run,
});

async function run(given: Given, out: Output): Promise<void> {
  refuseContradictions(given, out);
  const { after } = given;
  const access = await openGuard(given);
  refuseSoleProviders(access, "invent or hide a payment", given);
  const { source, place } = openSourceOf(access, "filtered");
  await warnOfStalls(access, out);
  if (after !== undefined) await verifyCursor(after, access);
  const cursorAt = await cursorsAt(access, access.block);
  const sourceChain = openSourceChain(place);
  const range = await rangeOf(given, { access, place, source, sourceChain }, out);
  const book = await openPaymentBook(access, given.fromBlock, reporterOf(out));
  const depositedUnit = await depositedUnitOf(sourceChain, place.source.address);
  const sources = { access, place, sourceChain, depositedUnit };

  const sheet = new Sheet(given, access, out);
  const list = async (logs: readonly FinalLog[]): Promise<void> => {
    const rows = await inTurns(logs, async (log) => readRow(log, await book.take(log), sources));
    for (const listed of rows) sheet.add(listed);
  };
  const note = pacedNotes(out);
  const tools = { ...toolDependencies(), signal };
  const pages = readDeposits(source, { ...range, route: routeOf(place) }, tools);
  let next = range.from;
  try {
    for await (const { through, last, logs } of pages) {
      await list(logs);
      if (out.isClosed?.()) return;
      next = through + 1;
      note(`reading deposits: ${last - through} blocks are left`);
    }
    if (after !== undefined) await list(await findPaidSince(after, book, source, place));
  } catch (error) {
    if (sheet.count > 0 && !out.json) {
      const canContinue = after === undefined && book.isComplete;
      const remedy = canContinue
        ? `continue with --after ${formatCursor(cursorAt(next))}`
        : "discard it, and repeat the command";
      out.warn(`the export was interrupted after ${sheet.count} deposits: ${remedy}`);
    }
    throw error;
  }

  const unlistedPayments = [...book.unlisted.values()].filter(({ kind }) => kind === "paid").length;
  const cursor = book.isComplete ? formatCursor(cursorAt(next)) : null;
  const totals = sheet.totals.list();
  const nextSourceBlock = Math.min(next, sheet.firstOpenBlock);
  out.answer({ deposits: sheet.rows, nextSourceBlock, unlistedPayments, cursor, totals }, null);
  if (!out.json) {
    for (const total of totals) out.note(describeTotal(total));
    out.note(
      `deposits: ${sheet.count}${cursor === null ? "" : `; to continue: --after ${cursor}`}`,
    );
  }
  if (out.json && nextSourceBlock < next)
    out.note(
      "nextSourceBlock stops at an open deposit, so later rows would be repeated. Give cursor to --after instead",
    );
  if (cursor === null) out.warn("payments may be missing, so this export has no cursor");
  if (sheet.incomplete > 0)
    out.warn(
      `${sheet.incomplete} rows lack depositTime or sender, because the source's endpoints did not serve them`,
    );
  const isWhole = range.from === access.origin.firstSourceBlock && given.toDay === undefined;
  if (unlistedPayments > 0 && (isWhole || after !== undefined))
    out.warn(
      `${unlistedPayments} payments of the guard belong to no listed deposit: \`quorate guard check\` says whether they are forged`,
    );
  if (unlistedPayments > 0 && after !== undefined)
    out.warn(
      `later exports will not list those payments. If they are genuine, the source's endpoints have pruned their transactions: discard this export, and repeat it with --after ${formatCursor(after)} and endpoints that keep old transactions`,
    );
}

/** @throws CliError */
function refuseContradictions(given: Given, out: Output): void {
  const { format, after, fromDay, toDay, fromSourceBlock, fromBlock } = given;
  if (out.json && format !== undefined) throw usageError("give --json or --format, not both");
  if (given.hasNumbers && (out.json || format === "jsonl"))
    throw usageError("--numbers works only with CSV");
  if ([after, fromDay, fromSourceBlock].filter((start) => start !== undefined).length > 1)
    throw usageError("give only one of --after, --from-date and --from-source-block");
  if (fromDay !== undefined && toDay !== undefined && toDay < fromDay)
    throw usageError("--to-date must not be before --from-date");
  if (after !== undefined && fromBlock !== undefined && fromBlock > after.paidBlock + 1)
    throw usageError(
      `--from-block would skip payments since the cursor: give at most ${after.paidBlock + 1}`,
    );
}

/** The source blocks whose deposits are listed. */
async function rangeOf(
  { after, fromDay, toDay, fromSourceBlock }: Given,
  route: {
    readonly access: GuardAccess;
    readonly place: RoutePlace;
    readonly source: AgreedSource;
    readonly sourceChain: AgreedChain;
  },
  out: Output,
): Promise<Range> {
  const { access, place, source, sourceChain } = route;
  const { endBlock } = place.source;
  const first = Math.max(
    after?.sourceBlock ?? fromSourceBlock ?? 0,
    access.origin.firstSourceBlock,
  );
  if (fromDay === undefined && toDay === undefined) return { from: first, endBlock };
  const final = await source.finalBlock(signal);
  const blocks = { first, last: Math.min(final, endBlock ?? final) };
  const from = fromDay === undefined ? first : await firstBlockSince(sourceChain, fromDay, blocks);
  if (toDay === undefined) return { from, endBlock: blocks.last };
  const beyond = await firstBlockSince(sourceChain, toDay + DAY_SECONDS, blocks);
  if (beyond > blocks.last && blocks.last !== endBlock)
    out.warn("the source has no final block after --to-date yet, so more deposits may follow");
  return { from, endBlock: beyond - 1 };
}

/**
 * Finds the deposits before the cursor that were paid or settled after it. It also prunes
 * `book.unlisted`, so that once these deposits are listed, only unexplained payments since the
 * cursor remain.
 */
async function findPaidSince(
  cursor: Cursor,
  { unlisted }: PaymentBook,
  source: AgreedSource,
  place: RoutePlace,
): Promise<FinalLog[]> {
  for (const [logHash, { at }] of unlisted)
    if (at.block <= cursor.paidBlock) unlisted.delete(logHash);
  const route = routeOf(place);
  const address: Hex = `0x${route.source.slice(2)}`;
  const found = await inTurns([...unlisted.values()], async ({ transactionHash, logHash }) => {
    const transaction = await findTransaction(source, transactionHash, signal);
    if (transaction.kind === "unknown") return [];
    const { block } = transaction;
    const all = transaction.logs.map((log) => ({ ...log, block, address }));
    const logs = withIds(route, all).filter(
      (log) => log.hash === logHash && isKept(log, source.filter),
    );
    if (block < cursor.sourceBlock) return logs;
    // The deposit is beyond this export's range. A later export will list it with its payment.
    if (logs.length > 0) unlisted.delete(logHash);
    return [];
  });
  return found.flat();
}

/** Prints rows as they come, or keeps them for the JSON document. */
class Sheet {
  readonly rows: Row[] = [];
  readonly totals = new Totals();
  count = 0;
  /** How many rows lack their time or sender. */
  incomplete = 0;
  /** The source block of the oldest deposit that may still be paid. */
  firstOpenBlock = Number.POSITIVE_INFINITY;
  readonly #write: (row: Row) => void;

  constructor({ format = "csv", hasNumbers }: Given, access: GuardAccess, out: Output) {
    const columns = access.isApprovalGuard ? APPROVAL_GUARD_COLUMNS : COLUMNS;
    const numbers = hasNumbers ? ["tokens", "loggedTokens"] : [];
    const { header, lineOf } = formatsOf<string>(columns, numbers)[format];
    if (!out.json && header !== null) out.data(header);
    this.#write = out.json ? (row) => this.rows.push(row) : (row) => out.data(lineOf(row));
  }

  add({ row, counted }: Listed): void {
    this.#write(row);
    this.totals.add(counted);
    this.count++;
    if (row.depositTime === null || row.sender === null) this.incomplete++;
    if (row.state !== "paid")
      this.firstOpenBlock = Math.min(this.firstOpenBlock, Number(row.sourceBlock));
  }
}
