import { hash } from "node:crypto";
import type { SourceLog } from "@quorate/chain-evm/source";
import type { Hex } from "@quorate/ports";

/** A transaction that may have logs of the event. It says where to look, and is never voted on. */
export interface Lead {
  readonly block: number;
  readonly transactionHash: Hex;
  /** For each endpoint's name, the digest of what its `eth_getLogs` listed of the transaction. */
  readonly listings: Readonly<Record<string, string>>;
}

export const digestOf = (logs: readonly SourceLog[]): string =>
  hash("sha256", logs.map(({ topics, data }) => `${topics.join()} ${data}`).join("\n"), "base64");

const NOTHING_LISTED = digestOf([]);

/** How many endpoints have listed the transaction. */
export const witnessesOf = ({ listings }: Lead): number =>
  Object.values(listings).filter((digest) => digest !== NOTHING_LISTED).length;

/** Each transaction that any endpoint has listed, in the order of the blocks. */
export function leadsOf(listed: ReadonlyMap<string, readonly SourceLog[]>): readonly Lead[] {
  const nothing = Object.fromEntries(listed.keys().map((name) => [name, NOTHING_LISTED]));
  const leads = new Map<string, Lead>();
  for (const [name, logs] of listed) {
    const byPlace = Map.groupBy(logs, (log) => `${log.block} ${log.transactionHash}`);
    for (const [place, own] of byPlace) {
      const [first] = own;
      if (first === undefined) continue;
      const listings = { ...(leads.get(place)?.listings ?? nothing), [name]: digestOf(own) };
      leads.set(place, { block: first.block, transactionHash: first.transactionHash, listings });
    }
  }
  return [...leads.values()].sort(
    (a, b) => a.block - b.block || a.transactionHash.localeCompare(b.transactionHash, "en"),
  );
}
