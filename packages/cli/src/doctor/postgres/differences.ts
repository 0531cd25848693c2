import type { SenderView } from "@quorate/api";

export const unknownTransactions = (count: bigint): string =>
  `${count} transactions of this account are on the chain or in a mempool, but not in the database. Either the database is out of date (a restored backup), or something else uses the key`;

/**
 * Lists the ways in which the database may differ from the chain, for an operator who is about to
 * unfreeze the sender.
 */
export function differencesOf({ nextNonce, gaps, counts, chain }: SenderView): readonly string[] {
  const { latestNonce, pendingNonce, finalizedBlock } = chain;
  const unknown =
    nextNonce === null || pendingNonce === null ? 0n : BigInt(pendingNonce) - BigInt(nextNonce);
  return [
    (latestNonce === null || finalizedBlock === null) &&
      "the chain could not be asked, so it was not compared with the database",
    unknown > 0n && unknownTransactions(unknown),
    gaps.length > 0 &&
      `nothing was ever signed for nonces ${gaps.join(", ")}, and later ones wait behind them`,
    counts.QUARANTINED > 0 &&
      `${counts.QUARANTINED} submissions are QUARANTINED (see: quorate submissions list --state QUARANTINED)`,
  ].filter((found) => found !== false);
}
