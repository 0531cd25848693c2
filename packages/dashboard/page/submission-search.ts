import type { SubmissionPage, SubmissionView } from "@quorate/api";
import { ApiError, pathWith, read, segmentOf } from "./shared/api.ts";

/** How many of the newest submissions are searched for a hash. It is the API's largest page. */
export const HASHES_SEARCHED = 500;

/**
 * Finds an id, or else the attempts of a question with that name, or else the newest submissions
 * with that chain transaction or key.
 */
export async function findSubmissions(text: string): Promise<readonly SubmissionView[] | ApiError> {
  const exact = await readSubmission(text);
  if (exact !== null) return exact instanceof ApiError ? exact : [exact];
  const attempts: SubmissionView[] = [];
  for (;;) {
    const attempt = await readSubmission(`${text}:${attempts.length + 1}`);
    if (attempt instanceof ApiError) return attempt;
    if (attempt === null) break;
    attempts.push(attempt);
  }
  const digits = /^(?:0x)?([0-9a-f]{64})$/.exec(text.toLowerCase())?.[1];
  if (attempts.length > 0 || digits === undefined) return attempts;
  const page = await read<SubmissionPage>(
    pathWith("/v1/submissions", { order: "newest", limit: HASHES_SEARCHED }),
  );
  if (page instanceof ApiError) return page;
  return page.submissions.filter(({ txHash, key }) => [txHash, key].includes(`0x${digits}`));
}

/** Null if the text is not an id, or the id was never queued. */
async function readSubmission(txId: string): Promise<SubmissionView | ApiError | null> {
  const found = await read<SubmissionView>(`/v1/submissions/${segmentOf(txId)}`);
  const isUnknown =
    found instanceof ApiError && (found.code === "TX_UNKNOWN" || [400, 414].includes(found.status));
  return isUnknown ? null : found;
}
