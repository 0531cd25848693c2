import { Progress } from "../shared/lists.tsx";
import type { Polled } from "../shared/use-polled.ts";

/** Says why a document or a difference is not shown yet. A hash without a stored file is no fault. */
export function DocumentProgress({ polled, what }: { polled: Polled<unknown>; what: string }) {
  const { failure } = polled;
  if (failure?.code === "DOCUMENT_PENDING") return <p class="empty" role="status">The node is working: {failure.message}</p>;
  if (failure?.code === "DOCUMENT_MISSING")
    return <details class="note"><summary>This node has no file for this value</summary><p>{failure.message}</p></details>;
  return <Progress polled={polled} what={what} />;
}
