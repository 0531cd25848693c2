import { setTimeout as sleep } from "node:timers/promises";
import { errorBody, oneLine, RETRY_AFTER_SECONDS } from "@quorate/api";
import { isTransientRefusal, isTransientStatus } from "@quorate/api/internal";
import { ok, parseJson } from "@quorate/core";
import { type LedgerFiles, plainTextRefusal, proxyAdvice } from "@quorate/core/ports";
import { httpGet } from "@quorate/platform/http";
import type { ServerTrust } from "@quorate/platform/http/trust";
import { tileIn } from "../memory-store.ts";
import { ENTRY_BYTES_MAX } from "../tlog/tiles.ts";
import type { SignRequest } from "./writer-signature.ts";

const TIMEOUT_MS = 20_000;
/**
 * A short idle timeout: a frozen submitter still accepts connections, and the caller should try its
 * next source soon.
 */
const IDLE_MS = 5_000;
/**
 * Maximum size of any file other than an entry bundle. A hash tile has 8 kB, and a trustee can pad
 * a checkpoint to 96 kB.
 */
const OTHER_BYTES_MAX = 131_072;

/** How a reader proves who it is, and verifies the server. */
export interface LedgerAccess {
  /** A token of that server, with any role. */
  readonly token?: string | null | undefined;
  /** Signs each request, in place of a token. */
  readonly sign?: SignRequest | undefined;
  readonly tls?: ServerTrust | undefined;
  /** What to do if the server refuses the reader. It ends the error's message. */
  readonly remedy?: string | undefined;
}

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

/** The server keeps its ledger private, and refuses this reader. */
class LedgerPrivateError extends Error {
  readonly code = "LEDGER_PRIVATE";
}

/**
 * Reads a ledger from a web server, without following redirects. A read rejects with the code
 * LEDGER_OFF or LEDGER_PRIVATE if the server has no ledger, or refuses the reader.
 * @param url the URL of a node, a submitter, or any folder that holds the ledger's files
 */
export function ledgerAt(url: string, access: LedgerAccess = {}): LedgerFiles {
  const { origin, pathname } = new URL(url);
  const name = `${origin}${pathname.replace(/\/(checkpoint)?$/, "") || "/ledger"}`;
  let hasServedCheckpoint = false;
  /** `isUp` says that the server has served its checkpoint just now. */
  const read = async (
    path: string,
    signal: AbortSignal,
    { tries = 4, isUp = false } = {},
  ): Promise<Uint8Array | null> => {
    const authorization = authorizationFor(name, path, access);
    const response = await httpGet(`${name}/${path}`, {
      ...access.tls,
      headers: { "accept-encoding": "identity", ...(authorization && { authorization }) },
      timeout: IDLE_MS,
      signal,
    });
    const { tile } = tileIn(path) ?? {};
    let room = tile?.level === "entries" ? tile.width * (2 + ENTRY_BYTES_MAX) : OTHER_BYTES_MAX;
    const chunks: Buffer[] = [];
    for await (const chunk of response as AsyncIterable<Buffer>) {
      room -= chunk.length;
      if (room < 0) throw new Error("the answer is too long");
      chunks.push(chunk);
    }
    const { statusCode: status = 0, headers } = response;
    const refusal = status === 200 ? null : refusalIn(Buffer.concat(chunks));
    // The checkpoint needs no token, so a server asks for one only if it lacks that route.
    const lacksRoute = refusal?.code === "NOT_FOUND" || (status === 401 && path === "checkpoint");
    if (refusal !== null && (refusal.code === "LEDGER_OFF" || lacksRoute))
      throw new LedgerOffError(name);
    if (status === 401) {
      const why = authorization === null ? "it needs a token" : (refusal?.message ?? "HTTP 401");
      const remedy = access.remedy === undefined ? "" : `. ${access.remedy}`;
      throw new LedgerPrivateError(`${name} is private: ${why}${remedy}`);
    }
    // Object stores answer 403 for a missing file.
    const isMissing = status === 404 || (status === 403 && tile !== undefined);
    // A proxy may answer 404 while its server restarts. It then lacks the checkpoint too.
    const mayBeOutage = status === 404 && refusal === null && hasServedCheckpoint && !isUp;
    if (isMissing && !mayBeOutage) return null;
    if (mayBeOutage && path !== "checkpoint") {
      await read("checkpoint", signal);
      return await read(path, signal, { tries, isUp: true });
    }
    const isTransient = refusal === null ? isTransientStatus(status) : isTransientRefusal(status);
    if (isTransient || mayBeOutage) {
      await sleep(1_000 * RETRY_AFTER_SECONDS, undefined, { signal });
      if (tries > 1) return await read(path, signal, { tries: tries - 1 });
    }
    if (status !== 200) throw new Error(`HTTP ${status}${refusal ? `: ${refusal.message}` : ""}`);
    if (headers["content-type"]?.includes("html"))
      throw new Error("the answer is a web page, not a ledger file");
    // Treat an empty or compressed response as a network error, or an audit would mistake a proxy's
    // fault for a forged file.
    if (chunks.length === 0 || (headers["content-encoding"] ?? "identity") !== "identity")
      throw new Error("the answer is empty or compressed");
    hasServedCheckpoint ||= path === "checkpoint";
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
        if (cause instanceof LedgerOffError || cause instanceof LedgerPrivateError) throw cause;
        const why = limit.aborted ? "no answer in time" : cause instanceof Error && cause.message;
        throw new Error(`${name}/${path} can't be read: ${why}${proxyAdvice(name, process)}`, {
          cause,
        });
      }
    },
  };
}

/** @throws if the credential would cross a network in plain text */
function authorizationFor(url: string, path: string, { token, sign }: LedgerAccess): string | null {
  const authorization = sign?.(path) ?? (token ? `Bearer ${token}` : null);
  if (authorization === null) return null;
  const danger = plainTextRefusal(sign ? "the signed request" : "the token", url, process.env);
  if (danger !== null) throw new Error(danger);
  return authorization;
}

/** The error in a response of Quorate's API. Null if some other server has answered. */
function refusalIn(body: Buffer): { readonly code: string; readonly message: string } | null {
  const json = parseJson(body.toString(), "the answer", ok);
  const error = json.ok ? errorBody.safeParse(json.value).data?.error : undefined;
  return error === undefined ? null : { code: error.code, message: oneLine(error.message) };
}
