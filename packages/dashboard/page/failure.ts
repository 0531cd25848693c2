import type { ApiError } from "./api.ts";

interface FailureWords {
  readonly headline: string;
  readonly detail: string;
  /** The alert whose runbook applies, if the cause is known. */
  readonly alert?: string;
}

/** What the page says if it can't read the status of the process that serves it. */
export function describeFailure(subject: "node" | "submitter", failure: ApiError): FailureWords {
  if (failure.code === "TOKENS_UNUSABLE")
    return {
      headline: `This ${subject} refuses every token`,
      detail: failure.message,
      alert: "TokenFileUnusable",
    };
  const silent = "The page shows what it last reported. Ask another node.";
  return {
    headline: `This ${subject} does not answer`,
    detail: failure.status === 0 ? silent : failure.message,
  };
}
