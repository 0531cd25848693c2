import { hash } from "node:crypto";
import type { Hex } from "@quorate/core/ports";
import type { SourceLog } from "../../chain/source/source-shapes.ts";

/**
 * A candidate transaction that may have logs of the event. It only says which receipt to verify,
 * and is never voted on directly.
 */
export interface Lead {
  readonly block: number;
  readonly transactionHash: Hex;
  /**
   * By endpoint name, the digest of the logs that the endpoint's `eth_getLogs` returned for this
   * transaction.
   */
  readonly listings: Readonly<Record<string, string>>;
  /**
   * The names of the endpoints that reported this transaction, in a log listing or a receipt, if
   * known.
   */
  readonly finders?: readonly string[];
}

export const digestOf = (logs: readonly SourceLog[]): string =>
  hash("sha256", logs.map(({ topics, data }) => `${topics.join()} ${data}`).join("\n"), "base64");

const NOTHING_LISTED = digestOf([]);

/** How many endpoints have returned event logs of this transaction from `eth_getLogs`. */
export const witnessesOf = ({ listings }: Lead): number =>
  Object.values(listings).filter((digest) => digest !== NOTHING_LISTED).length;

/**
 * The name of a candidate's queue. Candidates reported by the same endpoints share a queue, so that
 * one endpoint's fake transactions can't delay the others' candidates.
 */
export const queueOf = ({ finders = [] }: Lead): string => JSON.stringify(finders.toSorted());

/** What one endpoint has found in some blocks. */
export interface Findings {
  readonly logs: readonly SourceLog[];
  /**
   * By block number, all transactions of each block whose logs the endpoint can't list, for example
   * because there are too many.
   */
  readonly unlisted: ReadonlyMap<number, readonly Hex[]>;
}

/**
 * Merges the endpoints' findings (event logs, and transactions of unlisted blocks) into one
 * candidate per transaction, in block order.
 * @param found each endpoint's findings, by endpoint name
 */
export function leadsOf(found: ReadonlyMap<string, Findings>): readonly Lead[] {
  const leads = new Map<string, Lead>();
  const add = (name: string, block: number, transactionHash: Hex, own: Lead["listings"]): void => {
    const place = `${block} ${transactionHash}`;
    const listers = [...found].filter(([, { unlisted }]) => !unlisted.has(block));
    const others =
      leads.get(place)?.listings ??
      Object.fromEntries(listers.map(([lister]) => [lister, NOTHING_LISTED]));
    const finders = [...new Set(leads.get(place)?.finders).add(name)];
    leads.set(place, { block, transactionHash, listings: { ...others, ...own }, finders });
  };
  for (const [name, { logs, unlisted }] of found) {
    for (const own of Map.groupBy(logs, (log) => `${log.block} ${log.transactionHash}`).values())
      if (own[0] !== undefined)
        add(name, own[0].block, own[0].transactionHash, { [name]: digestOf(own) });
    for (const [block, hashes] of unlisted) for (const hash of hashes) add(name, block, hash, {});
  }
  return [...leads.values()].sort(
    (a, b) => a.block - b.block || a.transactionHash.localeCompare(b.transactionHash, "en"),
  );
}
