import type { SenderView } from "@quorate/api";

export const unknownTransactions = (count: bigint): string =>
  `${count} transactions of this account are on the chain or in a mempool, but not in the database. Either the database is out of date (a restored backup), or something else uses the key`;

/**
 * Lists the ways in which the database may differ from the chain, for an operator who is about to
 * unfreeze the sender.
 */
export function differencesOf(sender: SenderView): readonly string[] {
  const { nextNonce, finalNonce = null, gaps, counts, chain } = sender;
  const { latestNonce, pendingNonce, finalizedBlock } = chain;
  const unknown =
    nextNonce === null || pendingNonce === null ? 0n : BigInt(pendingNonce) - BigInt(nextNonce);
  const hasLostNonces =
    finalNonce !== null && latestNonce !== null && BigInt(latestNonce) <= BigInt(finalNonce);
  return [
    (latestNonce === null || finalizedBlock === null) &&
      "the chain could not be asked, so it was not compared with the database",
    unknown > 0n && unknownTransactions(unknown),
    hasLostNonces &&
      `the database has nonces up to ${finalNonce} as final, but the chain's next nonce is ${latestNonce}. Unless the endpoints lag, the leading submitter reopens them, and is frozen afterwards`,
    gaps.length > 0 &&
      `nothing was ever signed for nonces ${gaps.join(", ")}, and later ones wait behind them`,
    counts.QUARANTINED > 0 &&
      `${counts.QUARANTINED} submissions are QUARANTINED (see: quorate submissions list --state QUARANTINED)`,
  ].filter((found) => found !== false);
}
