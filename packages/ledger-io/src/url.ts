import { setTimeout as sleep } from "node:timers/promises";
import { httpGet } from "@quorate/http/internal";
import { tileIn } from "@quorate/ledger";
import { type LedgerFiles, proxyAdvice } from "@quorate/ports";
import { ENTRY_BYTES_MAX } from "@quorate/tlog";

const TIMEOUT_MS = 20_000;
/**
 * A short idle timeout: a frozen submitter still accepts connections, and the caller should try its
 * next source soon.
 */
const ASKED = { timeout: 5_000, headers: { "accept-encoding": "identity" } };
const BUSY = new Set<unknown>([429, 502, 503, 504]);
const BUSY_MS = 1_000;
/**
 * Maximum size of any file other than an entry bundle. A hash tile has 8 kB, and a trustee can pad
 * a checkpoint to 96 kB.
 */
const OTHER_BYTES_MAX = 131_072;
const API_CHALLENGE = 'Bearer realm="quorate"';

/** A node or submitter answers at the URL, but serves no ledger there. */
class LedgerOffError extends Error {
  readonly code = "LEDGER_OFF";
  constructor(name: string) {
    const orPath = new URL(name).pathname === "/ledger" ? "" : ", or the URL's path is wrong";
    super(
      `${name} can't be read: the ledger is off there${orPath}. To turn it on, see: quorate docs ledger#turn-it-on`,
    );
  }
}

/**
 * Reads a ledger from a web server, without following redirects.
 * @param url the URL of a node, a submitter, or any folder that holds the ledger's files
 */
export function ledgerAt(url: string): LedgerFiles {
  const { origin, pathname } = new URL(url);
  const name = `${origin}${pathname.replace(/\/(checkpoint)?$/, "") || "/ledger"}`;
  const read = async (path: string, signal: AbortSignal, tries = 4): Promise<Uint8Array | null> => {
    const response = await httpGet(`${name}/${path}`, { ...ASKED, signal });
    const { tile } = tileIn(path) ?? {};
    let room = tile?.level === "entries" ? tile.width * (2 + ENTRY_BYTES_MAX) : OTHER_BYTES_MAX;
    const chunks: Buffer[] = [];
    for await (const chunk of response as AsyncIterable<Buffer>) {
      room -= chunk.length;
      if (room < 0) throw new Error("the answer is too long");
      chunks.push(chunk);
    }
    const { statusCode: status, headers } = response;
    // Object stores answer 403 for a missing file.
    if (status === 404 || (status === 403 && tile !== undefined)) return null;
    if (BUSY.has(status)) {
      await sleep(BUSY_MS, undefined, { signal });
      if (tries > 1) return await read(path, signal, tries - 1);
    }
    // The ledger's files need no token, so Quorate asks for one only if it lacks the route.
    if (status === 401 && headers["www-authenticate"] === API_CHALLENGE)
      throw new LedgerOffError(name);
    if (status !== 200) throw new Error(`HTTP ${status}`);
    if (headers["content-type"]?.includes("html"))
      throw new Error("the answer is a web page, not a ledger file");
    // Treat an empty or compressed response as a network error, or an audit would mistake a proxy's
    // fault for a forged file.
    if (chunks.length === 0 || (headers["content-encoding"] ?? "identity") !== "identity")
      throw new Error("the answer is empty or compressed");
    return Buffer.concat(chunks);
  };
  return {
    name,
    read: async (path, { signal } = {}) => {
      const limit = AbortSignal.timeout(TIMEOUT_MS);
      try {
        return await read(path, signal ? AbortSignal.any([signal, limit]) : limit);
      } catch (cause) {
        signal?.throwIfAborted();
        if (cause instanceof LedgerOffError) throw cause;
        const why = limit.aborted ? "no answer in time" : cause instanceof Error && cause.message;
        throw new Error(`${name}/${path} can't be read: ${why}${proxyAdvice(name, process)}`, {
          cause,
        });
      }
    },
  };
}
