import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Release } from "../../../../upgrade/lib/releases.ts";
import type { ScenarioContext } from "../../scenario.ts";
import type { Party } from "./party.ts";

const INTERVAL_MS = 500;
/** Longer than any restart. */
const RETRY_MS = 180_000;

/** A trustee's backend, which keeps the client of its release. */
export async function backendOf(node: Party, release: Release) {
  const { createNodeClient } = await release.load("api/src/index.ts");
  const { api } = await node.readConfig();
  const token = await readFile(join(node.directory, "vote.token"), "utf8");
  return createNodeClient({ url: `http://127.0.0.1:${api.port}`, token: token.trim() });
}

export type Backend = Awaited<ReturnType<typeof backendOf>>;

/**
 * Opens ids until `stop` is called. One trustee in turn abstains, so each id has exactly t votes,
 * and a single lost vote keeps it from the chain.
 */
export function voteSteadily(context: ScenarioContext, backends: readonly Backend[]) {
  const values = new Map<string, string>();
  const refusals: string[] = [];
  const casting: Promise<unknown>[] = [];
  const timer = setInterval(() => {
    const number = values.size;
    const [txId, value] = [`pay-${number}`, String(1_000 + number)];
    values.set(txId, value);
    for (const backend of backends.toSpliced(number % backends.length, 1)) {
      const cast = backend.vote(txId, value, { retryMs: RETRY_MS, signal: context.signal });
      casting.push(cast.catch((error: Error) => refusals.push(`${txId}: ${error.message}`)));
    }
  }, INTERVAL_MS);
  context.atEnd(async () => clearInterval(timer));
  return {
    /** The value of each id so far. */
    values,
    /** Resolves with the next id, once it is open. */
    async next(): Promise<string> {
      const number = values.size;
      while (values.size === number) await sleep(INTERVAL_MS, null, { signal: context.signal });
      return `pay-${number}`;
    },
    /** Resolves with the refusals, once every vote is answered. */
    async stop(): Promise<readonly string[]> {
      clearInterval(timer);
      await Promise.all(casting);
      return refusals;
    },
  };
}
