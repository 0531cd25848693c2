import type { Charter } from "./charter.ts";

/**
 * Whether an abort that is certified under `charter` also rules out a result under the previous
 * charter, which the contract accepts for another day.
 *
 * An abort's certificate leaves fewer than t trustees to sign a result, and each signer's journal
 * makes it refuse that result under every charter (I3). If both charters have the same keys and
 * threshold, that is as true of one as of the other, for the same number of faulty trustees. Any
 * other change may leave t trustees of the previous charter that have not signed the abort.
 *
 * The argument needs the journals. So it is not applied if a trustee has a new network key, or if
 * the charter restarts the log, because either follows the loss of a disk.
 */
export function abortsBindPrevious(charter: Charter, previous: Charter): boolean {
  const hasSameKeys =
    charter.trustees.length === previous.trustees.length &&
    charter.trustees.every(
      ({ peerId, evmAddress }) => previous.byPeerId.get(peerId)?.evmAddress === evmAddress,
    );
  return hasSameKeys && charter.threshold === previous.threshold && charter.restart === undefined;
}
