import { join } from "node:path";
import type { Charter, Trustee } from "@quorate/core";
import type { OldId } from "../list/format.ts";
import type { OldIdList } from "../list/old-id-list.ts";
import { Sample } from "../sample.ts";
import type { CollectedIds } from "../source/ids.ts";
import type { OldTrustees } from "../source/trustees.ts";
import { readCard } from "./handover.ts";
import { cardPathOf } from "./plan.ts";

// Lets a trustee verify the operator's migration output against the trustee's own sources.

export interface Review {
  /** Errors that prevent the trustee from joining. They can't be overridden. */
  readonly faults: readonly string[];
  /** Differences from the old cluster, and warnings. The trustee may accept them and still join. */
  readonly changes: readonly string[];
  /** The ids that the operator's list marks as used, but that the trustee's own sources lack. */
  readonly unknownIds: readonly string[];
}

const recordOf = (id: OldId | undefined): string | null =>
  id?.state === "RECORDED" ? `${id.value} ${id.blockNumber} ${id.txHash}` : null;

const mayBePaid = ({ state }: OldId): boolean => state === "DECIDED" || state === "DISPUTED";

/**
 * Compares the operator's list with the ids that this trustee collected, in one pass over both
 * sorted lists.
 */
export async function reviewIds(list: OldIdList, collected: CollectedIds): Promise<Review> {
  const missing = new Sample();
  const misreported = new Sample();
  const denied = new Sample();
  const unseen = new Sample();
  const unknown = new Sample();
  const unknownIds: string[] = [];
  const unrecorded = new Sample();
  const understated = new Sample();
  const own = collected.all();
  let next = own.next();
  for await (const listed of list.entries()) {
    for (; !next.done && next.value.key < listed.key; next = own.next()) missing.add(next.value);
    const known = !next.done && next.value.key === listed.key ? next.value : undefined;
    if (known !== undefined) next = own.next();
    if (listed.state === "RECORDED" && known?.state !== "RECORDED") unseen.add(listed);
    else if (recordOf(listed) !== recordOf(known)) misreported.add(listed);
    else if (known === undefined) {
      unknown.add(listed);
      unknownIds.push(listed.txId ?? listed.key);
    } else if (mayBePaid(known) && !mayBePaid(listed)) denied.add(listed);
    else if (known.state === "DISPUTED") unrecorded.add(listed);
    else if (known.state === "DECIDED" && known.value !== listed.value) understated.add(listed);
  }
  for (; !next.done; next = own.next()) missing.add(next.value);
  return {
    unknownIds,
    faults: [
      ...missing.describe("the list lacks old ids, which could be paid again"),
      ...misreported.describe("the list differs from the old contract's records"),
      ...unseen.describe("the list has records that the logs of your endpoints lack"),
      ...denied.describe(
        "the list marks decided ids as open or aborted, so they could be paid again under new ids",
      ),
    ],
    changes: [
      ...unknown.describe("the list blocks ids that your sources do not know"),
      ...unrecorded.describe(
        "the named contract lacks confirmed results, so it may be the wrong one",
      ),
      ...understated.describe("the list lacks the decided value of ids that may still be paid"),
    ],
  };
}

const hasSameKeys = (a: Trustee | undefined, b: Trustee): boolean =>
  a?.peerId === b.peerId && a.evmAddress === b.evmAddress;

/**
 * Verifies a charter's members against the old trustees and their public identity files (cards).
 * @param folder holds the cards
 * @returns the errors found
 */
export function reviewMembers(
  charter: Charter,
  old: OldTrustees,
  self: Trustee,
  folder: string,
): readonly string[] {
  const faults: string[] = [];
  if (!hasSameKeys(charter.byNodeId.get(self.nodeId), self))
    faults.push(`the charter does not have the keys of your card as ${self.nodeId}`);
  for (const trustee of charter.trustees) {
    const { nodeId, peerId } = trustee;
    if (old.set.byNodeId.get(nodeId)?.peerId !== peerId)
      faults.push(`the key of ${nodeId} did not belong to a trustee of the old cluster`);
    else if (!hasSameKeys(readCard(join(folder, cardPathOf(nodeId))).trustee, trustee))
      faults.push(`the EVM account of ${nodeId} is not the one that its card names`);
  }
  for (const { nodeId, peerId } of old.proven)
    if (!charter.precharter?.banned.includes(peerId))
      faults.push(`the charter lacks the proven ban of ${nodeId}`);
  return faults;
}
