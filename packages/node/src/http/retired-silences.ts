import { type EvidencePage, type EvidenceSummary, Refusal } from "@quorate/api";
import { evidenceIdText, parseTxId } from "@quorate/core";
import type { TallyStore } from "@quorate/core/ports";
import { inTime } from "./store-reads.ts";
import { evidenceInHistory, type SubmitterLink } from "./submitter-routes.ts";

/**
 * The prefix of page cursors into the missed-vote violations ("silences") in the submitter's
 * history, which are listed after the tally's violations. No cursor of the tally starts with it.
 */
const IN_HISTORY = "~history-";
/** Maximum concurrent reads of the tally for one request. */
const READS_AT_ONCE = 20;

/** The cursor for the first page of the violations in the submitter's history. */
export const FIRST_RETIRED = `${IN_HISTORY}0`;

export const isAmongRetired = (place: string | undefined): place is string =>
  place?.startsWith(IN_HISTORY) === true;

export interface RetiredQuery {
  readonly after: string;
  readonly limit: number;
  readonly tx?: string | undefined;
  readonly node?: string | undefined;
}

/**
 * A page of the missed-vote violations that are in the submitter's history but no longer in the
 * tally, because they were deleted from etcd with their result.
 */
export async function retiredSilences(
  submitter: SubmitterLink,
  store: Pick<TallyStore, "readViolations">,
  query: RetiredQuery,
): Promise<EvidencePage | Refusal> {
  const after = query.after.slice(IN_HISTORY.length);
  const page = await evidenceInHistory(submitter, { ...query, after });
  if (page instanceof Refusal) return page;
  const silences = page.evidence.filter(({ type }) => type === "SILENT_FAILURE");
  const inTally = await idsInTally(store, silences);
  return {
    evidence: silences.filter(({ id }) => !inTally.has(id)),
    next: page.next === null ? null : IN_HISTORY + page.next,
  };
}

async function idsInTally(
  store: Pick<TallyStore, "readViolations">,
  silences: readonly EvidenceSummary[],
): Promise<ReadonlySet<string>> {
  const txIds = [...new Set(silences.map(({ txId }) => txId))]
    .map(parseTxId)
    .flatMap((parsed) => (parsed.ok ? [parsed.value] : []));
  const deadline = inTime();
  const ids = new Set<string>();
  for (let at = 0; at < txIds.length; at += READS_AT_ONCE) {
    const some = txIds.slice(at, at + READS_AT_ONCE);
    const found = await Promise.all(some.map((txId) => store.readViolations(txId, deadline)));
    for (const violation of found.flat()) ids.add(evidenceIdText(violation));
  }
  return ids;
}
