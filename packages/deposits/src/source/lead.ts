import { hash } from "node:crypto";
import type { SourceLog } from "@quorate/chain-evm/source";
import type { Hex } from "@quorate/ports";

/** A transaction that may have logs of the event. It says where to look, and is never voted on. */
export interface Lead {
  readonly block: number;
  readonly transactionHash: Hex;
  /** For each endpoint's name, the digest of what its `eth_getLogs` listed of the transaction. */
  readonly listings: Readonly<Record<string, string>>;
  /** The names of the endpoints that have pointed to it, by a listing or a receipt, if those are known. */
  readonly finders?: readonly string[];
}

export const digestOf = (logs: readonly SourceLog[]): string =>
  hash("sha256", logs.map(({ topics, data }) => `${topics.join()} ${data}`).join("\n"), "base64");

const NOTHING_LISTED = digestOf([]);

/** How many endpoints have listed the transaction. */
export const witnessesOf = ({ listings }: Lead): number =>
  Object.values(listings).filter((digest) => digest !== NOTHING_LISTED).length;

/** Leads with the same finders wait in one queue, so that one endpoint's inventions delay no other's leads. */
export const queueOf = ({ finders = [] }: Lead): string => JSON.stringify(finders.toSorted());

/** What one endpoint has found in some blocks. */
export interface Findings {
  readonly logs: readonly SourceLog[];
  /** All transactions of each block that it can't list, such as one with too many logs. */
  readonly unlisted: ReadonlyMap<number, readonly Hex[]>;
}

/** Each transaction that any endpoint has found, in the order of the blocks. @param found by the endpoint's name */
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
