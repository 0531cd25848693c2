import { type ApiAccess, fetchApi } from "@quorate/localcluster/client";
import type { AbortOptions } from "@quorate/ports";

export interface HealthCheck {
  readonly name: string;
  readonly ok: boolean;
  readonly detail: string;
}

/** Whether results arrive on the chain, as far as anybody can tell. `text` says why not. */
export interface SubmitterHealth {
  readonly state: "ready" | "not ready" | "unknown";
  readonly text: string;
}

const TIMEOUT_MS = 5_000;

export function healthOf(checks: readonly HealthCheck[]): SubmitterHealth {
  const failing = checks.filter(({ ok }) => !ok).map(({ name, detail }) => `${name}: ${detail}`);
  return failing.length === 0
    ? { state: "ready", text: "" }
    : { state: "not ready", text: failing.join("; ") };
}

export const unknownHealth = (text: string): SubmitterHealth => ({ state: "unknown", text });

/** As one line: "ready", or "not ready: account: …". */
export function healthLine({ state, text }: SubmitterHealth): string {
  return text === "" ? state : `${state}: ${text}`;
}

/** How the submitter is, as the node sees it that a trustee asks anyway. Never rejects. */
export async function healthFromNode(
  node: ApiAccess,
  { signal = AbortSignal.timeout(TIMEOUT_MS) }: AbortOptions = {},
): Promise<SubmitterHealth> {
  let answer: unknown;
  try {
    const response = await fetchApi(node, "/v1/submitter", { signal });
    answer = await response.json();
  } catch {
    return unknownHealth("this node does not tell");
  }
  if (fieldOf(answer, "configured") === false)
    return unknownHealth("this node is not told where it is (submitter.url)");
  const problem = fieldOf(answer, "problem");
  if (typeof problem === "string") return unknownHealth(problem);
  const checks = fieldOf(fieldOf(answer, "status"), "checks");
  return Array.isArray(checks)
    ? healthOf(checks.filter(isCheck))
    : unknownHealth("this node does not tell");
}

function isCheck(value: unknown): value is HealthCheck {
  return (
    typeof fieldOf(value, "name") === "string" &&
    typeof fieldOf(value, "detail") === "string" &&
    typeof fieldOf(value, "ok") === "boolean"
  );
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}
