import { get } from "node:http";
import { createInterface } from "node:readline";
import type { Ballot } from "../load/open-load.ts";

/** Parsing each message would cost CPU that the nodes need. */
const DECIDED = /"txId":"([^"]+)","status":"(?:THRESHOLD_REACHED|SUBMITTED|CONFIRMED)"/g;

/**
 * Reports each id that a node's `/v1/events` shows as decided, from now on. Resolves when the stream stands.
 * @returns ends the stream, and throws if it broke before
 */
export async function followDecisions(
  { name, url, token }: Ballot,
  onDecided: (txId: string) => void,
): Promise<() => void> {
  const [standing, over] = [Promise.withResolvers<void>(), new AbortController()];
  let position = "";
  let failure: Error | null = null;
  const fail = (cause: unknown): void => {
    failure ??= new Error(`the events of ${name} broke off: ${String(cause)}`, { cause });
    standing.reject(failure);
  };
  const open = (resumes: boolean): void => {
    const headers = { authorization: `Bearer ${token}`, "last-event-id": position };
    get(`${url}/v1/events`, { headers, signal: over.signal }, (response) => {
      if (response.statusCode !== 200) return fail(`status ${response.statusCode}`);
      const lines = createInterface(response).on("error", fail);
      // A node disconnects a listener that is a megabyte behind.
      lines.on("close", () => failure === null && !over.signal.aborted && open(true));
      lines.on("line", (line) => {
        standing.resolve();
        if (line.startsWith("id: ")) position = line.slice("id: ".length);
        if (resumes && line.endsWith('"resumed":false}')) fail("events are lost");
        for (const [, txId = ""] of line.matchAll(DECIDED)) onDecided(txId);
      });
    }).on("error", fail);
  };
  open(false);
  await standing.promise;
  return () => {
    const broken = failure;
    over.abort();
    if (broken !== null) throw broken;
  };
}
