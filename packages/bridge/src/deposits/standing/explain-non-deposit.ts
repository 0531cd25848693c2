import { ChainError, type Hex } from "@quorate/core/ports";
import type { AgreedChain } from "@quorate/evm";
import { contractAt } from "../../chain/adapters/views.ts";
import { NATIVE_UNIT, readAssetUnit } from "../../chain/guard/assets.ts";
import {
  type MinedTransaction,
  readEffects,
  type TokenEvent,
} from "../../chain/setup/transaction-facts.ts";
import { formatAmount } from "../rules/amount.ts";

export interface NonDeposit {
  readonly message: string;
  /**
   * True if the transaction involves this route's source contract, so no other route has a better
   * explanation.
   */
  readonly concernsSource: boolean;
}

interface Source {
  readonly address: string;
  readonly event: string;
  readonly topic: Hex;
}

/** Says what a mined transaction did instead of emitting the source's event. */
export async function explainNonDeposit(
  chain: AgreedChain,
  source: Source,
  transaction: MinedTransaction,
  signal: AbortSignal,
): Promise<NonDeposit> {
  const lack = `the transaction has no log of ${source.event} from ${source.address}`;
  try {
    const { message, concernsSource } = await findCause(chain, source, transaction, signal);
    return { message: `${lack}. ${message}`, concernsSource };
  } catch (error) {
    if (!(error instanceof ChainError)) throw error;
    return { message: `${lack}. The cause is unknown: ${error.message}`, concernsSource: false };
  }
}

async function findCause(
  chain: AgreedChain,
  { address, topic }: Source,
  transaction: MinedTransaction,
  signal: AbortSignal,
): Promise<NonDeposit> {
  const own = (message: string): NonDeposit => ({ message, concernsSource: true });
  const other = (message: string): NonDeposit => ({ message, concernsSource: false });
  const describe = async ({ token, amount }: TokenEvent): Promise<string> => {
    const unit = await readAssetUnit(contractAt(chain, token, { signal }));
    return `${formatAmount(amount, unit)} of the token ${token}`;
  };
  const stranded = (what: string): NonDeposit =>
    own(
      `It succeeded, and sent ${what} to that contract without making a deposit. The bridge will never pay this: ask the bridge's operator whether it can be returned`,
    );

  const effects = await readEffects(chain, transaction, topic, { signal });
  if (effects === null) return other("The cause is unknown: the endpoints have no receipt of it");
  const source = address.toLowerCase();
  if (effects.isReverted) return own("It has reverted, so it moved no funds and cost only gas");
  if (effects.emitters.some((emitter) => emitter === source))
    return own("Other endpoints do show that log, so repeat the command once its block is final");
  const transfer = effects.transfers.find(({ to, amount }) => to === source && amount > 0n);
  if (transfer !== undefined) return stranded(await describe(transfer));
  if (effects.to === source && effects.valueWei > 0n)
    return stranded(formatAmount(effects.valueWei, NATIVE_UNIT));
  const [emitter] = effects.emitters;
  if (emitter !== undefined)
    return other(
      `It has that event from ${emitter}, so it belongs to another route, such as another token's. Use that route's configuration`,
    );
  const approval = effects.approvals.find(({ to }) => to === source);
  if (approval !== undefined)
    return own(
      `It is only an approval, which lets that contract take ${await describe(approval)}. The deposit is a second transaction: make it, or give its hash`,
    );
  if (effects.to === source)
    return own("It succeeded, but called a function of that contract that makes no deposit");
  return other(
    effects.to === null
      ? "It succeeded, and created a contract"
      : `It succeeded, and was sent to ${effects.to}. Check that the hash is the deposit's`,
  );
}
