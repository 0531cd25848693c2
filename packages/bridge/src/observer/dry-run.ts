import { ApiError } from "@quorate/api";
import { backoffMs } from "@quorate/core";
import { attemptIdOf, FIRST_ATTEMPT, type ObservedLog } from "../chain/consumer/ids.ts";
import { isKept } from "../chain/source/argument-filter.ts";
import { Doubt } from "../deposits/errors.ts";
import { SCAN_LIMITS } from "../deposits/limits.ts";
import { withIds } from "../deposits/rules/route.ts";
import type { Connections } from "./compose.ts";
import type { SourceEvent } from "./state.ts";
import { type IdStanding, readStanding, readStatus } from "./voting/standing.ts";

/** A source event, with the cluster's status for the newest attempt to vote on it. */
export interface Finding extends SourceEvent, ObservedLog {
  readonly attempt: number;
  readonly txId: string;
  /** `conflict`: the cluster has decided another hash. */
  readonly standing: IdStanding["kind"] | "conflict";
}

export interface DryRunPage {
  /** The last block read so far. `final` is the last block that the run will read. */
  readonly block: number;
  readonly final: number;
  readonly findings: readonly Finding[];
}

/**
 * Maximum tries of a request. With the back-off between them, they outlast a provider's per-second
 * rate limit.
 */
const TRIES = 4;
const RETRY_MS = 500;

/**
 * Compares the source's events with the cluster's results, up to the current final block or the
 * route's end block. It casts no vote and stores nothing.
 */
export async function* dryRun(
  connections: Connections,
  fromBlock: number,
  signal: AbortSignal,
): AsyncGenerator<DryRunPage> {
  const { source, node, route, clock, endBlock = Infinity } = connections;
  const retrying = async <T>(work: () => Promise<T>): Promise<T> => {
    for (let failures = 0; ; failures++) {
      try {
        return await work();
      } catch (error) {
        const mayPass = error instanceof Doubt || (error instanceof ApiError && error.retryable);
        if (!mayPass || failures + 1 === TRIES) throw error;
        await clock.sleep(backoffMs(failures, RETRY_MS, SCAN_LIMITS.retryMsMax), { signal });
      }
    }
  };
  const { nodeId } = await readStatus(node, signal);
  const compare = async (event: SourceEvent & ObservedLog): Promise<Finding> => {
    for (let attempt = FIRST_ATTEMPT; ; attempt++) {
      const txId = attemptIdOf(event.key, attempt);
      const standing = await retrying(() => readStanding(node, nodeId, txId, signal));
      if (standing.kind === "aborted" && standing.isFinal) continue;
      const decided = "value" in standing ? standing.value : null;
      const differs = decided !== null && decided !== BigInt(event.hash);
      return { ...event, attempt, txId, standing: differs ? "conflict" : standing.kind };
    }
  };
  const final = Math.min(await retrying(() => source.finalBlock(signal)), endBlock);
  if (fromBlock > final) yield { block: final, final, findings: [] };
  for (let next = fromBlock; next <= final;) {
    const { block, logs } = await retrying(() => source.read(next, final, signal));
    const findings: Finding[] = [];
    for (const event of withIds(route, logs))
      if (isKept(event, source.filter)) findings.push(await compare(event));
    yield { block, final, findings };
    next = block + 1;
  }
}
