import { type AssetUnit, readBlockTime, readSender, UNKNOWN_UNIT } from "@quorate/bridge/chain";
import { type BookEntry, decimalOf, type FinalLog } from "@quorate/bridge/deposits";
import { ChainError } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import { type GuardAccess, type RoutePlace, transferIn } from "../route-access.ts";
import { assetOf, timeOf } from "../words.ts";
import type { Counted } from "./totals.ts";

/**
 * The export's columns. Add new ones at the end, because released columns must keep their position.
 */
export const COLUMNS = [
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
  "depositTime",
  "sender",
  "loggedSymbol",
  "loggedTokens",
] as const;

/** One exported deposit. All fields are strings, because a JSON number would lose digits. */
export type Row = Readonly<
  Record<(typeof COLUMNS)[number], string | null> & { settled?: "true" | "false" }
>;

export interface RowSources {
  readonly access: GuardAccess;
  readonly place: RoutePlace;
  readonly sourceChain: AgreedChain;
  readonly depositedUnit: AssetUnit;
}

export interface Listed {
  readonly row: Row;
  readonly counted: Counted;
}

function nullIfUnserved(error: unknown): null {
  if (error instanceof ChainError) return null;
  throw error;
}

const tokensOf = (amount: bigint | undefined, { decimals }: AssetUnit): string | null =>
  amount === undefined || decimals === null ? null : decimalOf(amount, decimals);

/** Builds a deposit's row. A time or sender that the endpoints do not serve is left empty. */
export async function readRow(
  log: FinalLog,
  { state, isSettled, event }: BookEntry,
  { access, place, sourceChain, depositedUnit }: RowSources,
): Promise<Listed> {
  const payment = event?.kind === "paid" ? event : undefined;
  const unit = event ? await access.units.of(event.asset) : UNKNOWN_UNIT;
  const [paymentSeconds, depositSeconds, sender] = await Promise.all([
    payment ? access.history.timeOf(payment.at.block) : null,
    readBlockTime(sourceChain, log.block, {}).catch(nullIfUnserved),
    readSender(sourceChain, log, {}).catch(nullIfUnserved),
  ]);
  const logged = transferIn(place, log);
  const asset = event ? assetOf(event.asset) : null;
  const row: Row = {
    sourceTransaction: log.transactionHash,
    ordinal: String(log.ordinal),
    sourceBlock: String(log.block),
    key: log.key,
    loggedRecipient: logged?.to ?? null,
    loggedAmount: logged && String(logged.amount),
    state,
    recipient: event?.to ?? null,
    asset,
    symbol: unit.symbol,
    amount: event ? String(event.amount) : null,
    tokens: tokensOf(event?.amount, unit),
    paymentTransaction: payment?.at.transactionHash ?? null,
    paymentBlock: payment ? String(payment.at.block) : null,
    paymentTime: paymentSeconds === null ? null : timeOf(paymentSeconds),
    depositTime: depositSeconds === null ? null : timeOf(depositSeconds),
    sender,
    loggedSymbol: depositedUnit.symbol,
    loggedTokens: tokensOf(logged?.amount, depositedUnit),
    ...(access.isApprovalGuard && { settled: isSettled ? "true" : "false" }),
  };
  const amount = event
    ? { amount: event.amount, ...unit }
    : { amount: logged?.amount ?? null, ...depositedUnit };
  return { row, counted: { state: isSettled ? "settled" : state, asset, ...amount } };
}
