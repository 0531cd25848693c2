import type { IncomingHttpHeaders } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { oneLine, RETRY_AFTER_SECONDS } from "@quorate/api";
import { isTransientAnswer, OWN_ANSWER_HEADER, retryAfterMsOf } from "@quorate/api/http-status";
import { ownRefusalIn } from "@quorate/api/internal";
import { messageOf, ok, parseJson } from "@quorate/core";
import { plainTextRefusal, proxyAdvice, tlsProblemOf } from "@quorate/core/connections";
import type { LedgerFiles } from "@quorate/core/ports";
import { httpGet } from "@quorate/platform/http";
import type { ServerTrust } from "@quorate/platform/http/trust";
import { tileIn } from "../memory-store.ts";
import { ENTRY_BYTES_MAX } from "../tlog/tiles.ts";
import { gathering, PACK_TYPE, type ReadSome, unpack } from "./packs.ts";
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
/** Maximum requests for a file that meet a transient failure. */
const TRIES_MAX = 4;
/** Maximum pause between them, in ms, so that all of them fit into `TIMEOUT_MS`. */
const PAUSE_MS_MAX = 5_000;

/** How a reader proves who it is, and verifies the server. It is read for each request. */
export interface LedgerAccess {
  /** A token of that server, with any role. */
  readonly token?: string | null | undefined;
  /** Signs each request, in place of a token. */
  readonly sign?: SignRequest | undefined;
  readonly tls?: ServerTrust | undefined;
  /** What to do if the server refuses the reader. It ends the error's message. */
  readonly remedy?: string | undefined;
  /** What to do if the server's CA is unknown. */
  readonly caRemedy?: string | undefined;
  /**
   * Asks for packs of tiles. A server that has none sends the first tile, so a static host would only
   * be read more slowly.
   */
  readonly wantsPacks?: boolean | undefined;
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
  const read = async (paths: readonly string[], signal: AbortSignal): Promise<Uint8Array[]> => {
    const [path = ""] = paths;
    let isKnownUp = false;
    for (let failures = 0; ;) {
      const answer = await request(name, paths, access, signal);
      refuseIfClosed(name, path, access, answer);
      const kind = kindOf(path, answer, hasServedCheckpoint && !isKnownUp);
      if (kind === "missing") return [];
      if (kind === "file") {
        if (access.wantsPacks && answer.headers["content-type"] === PACK_TYPE)
          return await unpack(answer.body, bytesMaxOf(paths));
        const file = fileIn(answer);
        hasServedCheckpoint ||= path === "checkpoint";
        return [file];
      }
      if (kind === "missing or down") {
        // A server that is down lacks its checkpoint too, so this read waits for it.
        await read(["checkpoint"], signal);
        isKnownUp = true;
        continue;
      }
      if (kind === "permanent" || ++failures === TRIES_MAX) throw failureOf(answer);
      isKnownUp = false;
      await sleep(pauseAfter(answer), undefined, { signal });
    }
  };
  const readSome: ReadSome = async (paths, { signal }) => {
    const limit = AbortSignal.timeout(TIMEOUT_MS);
    try {
      return await read(paths, signal ? AbortSignal.any([signal, limit]) : limit);
    } catch (cause) {
      signal?.throwIfAborted();
      if (cause instanceof LedgerOffError || cause instanceof LedgerPrivateError) throw cause;
      // For an unknown CA, Node's own message advises trusting it for every host.
      const tls = tlsProblemOf(messageOf(cause), "other", access.caRemedy);
      const why = limit.aborted ? "no answer in time" : (tls?.sentence ?? messageOf(cause));
      throw new Error(`${name}/${paths[0]} can't be read: ${why}${proxyAdvice(name, process)}`, {
        cause,
      });
    }
  };
  const readOne: LedgerFiles["read"] = async (path, options = {}) =>
    (await readSome([path], options))[0] ?? null;
  return { name, read: access.wantsPacks ? gathering(readSome, readOne) : readOne };
}

/** The limit on the size of these files together. */
function bytesMaxOf(paths: readonly string[]): number {
  return paths.reduce((sum, path) => {
    const { tile } = tileIn(path) ?? {};
    return sum + (tile?.level === "entries" ? tile.width * (2 + ENTRY_BYTES_MAX) : OTHER_BYTES_MAX);
  }, 0);
}

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  /** Null unless Quorate itself has refused the request. */
  readonly refusal: { readonly code: string; readonly message: string } | null;
}

/**
 * Asks once for a file, and for the tiles that the server may add to it.
 * @throws if no answer comes, or if it is too long for those files
 */
async function request(
  name: string,
  paths: readonly string[],
  access: LedgerAccess,
  signal: AbortSignal,
): Promise<Answer> {
  const [path = "", ...further] = paths;
  const authorization = authorizationFor(name, path, access);
  const query = further.length > 0 ? `?also=${further.join()}` : "";
  const response = await httpGet(`${name}/${path}${query}`, {
    ...access.tls,
    headers: { "accept-encoding": "identity", ...(authorization && { authorization }) },
    timeout: IDLE_MS,
    signal,
  });
  let room = bytesMaxOf(paths);
  const chunks: Buffer[] = [];
  for await (const chunk of response as AsyncIterable<Buffer>) {
    room -= chunk.length;
    if (room < 0) throw new Error("the answer is too long");
    chunks.push(chunk);
  }
  const { statusCode: status = 0, headers } = response;
  const body = Buffer.concat(chunks);
  return { status, headers, body, refusal: status === 200 ? null : refusalIn(body, headers) };
}

/** @throws LedgerOffError or LedgerPrivateError if this reader gets no file from the server */
function refuseIfClosed(
  name: string,
  path: string,
  access: LedgerAccess,
  { status, refusal }: Answer,
): void {
  // The checkpoint needs no token, so a server asks for one only if it lacks that route.
  const lacksRoute = refusal?.code === "NOT_FOUND" || (status === 401 && path === "checkpoint");
  if (refusal !== null && (refusal.code === "LEDGER_OFF" || lacksRoute))
    throw new LedgerOffError(name);
  if (status !== 401) return;
  const hasCredential = Boolean(access.sign ?? access.token);
  const why = hasCredential ? (refusal?.message ?? "HTTP 401") : "it needs a token";
  const remedy = access.remedy === undefined ? "" : `. ${access.remedy}`;
  throw new LedgerPrivateError(`${name} is private: ${why}${remedy}`);
}

/**
 * What an answer says about a file.
 * @param mayBeDown whether a 404 may come from a proxy whose server restarts
 */
function kindOf(
  path: string,
  { status, refusal }: Answer,
  mayBeDown: boolean,
): "file" | "missing" | "missing or down" | "transient" | "permanent" {
  if (status === 200) return "file";
  // Object stores answer 403 for a missing file.
  if (status === 403 && tileIn(path)?.tile !== undefined) return "missing";
  const isTransient = isTransientAnswer({
    status,
    isOwn: refusal !== null,
    hasAnswered: mayBeDown,
  });
  if (status !== 404) return isTransient ? "transient" : "permanent";
  if (!isTransient) return "missing";
  return path === "checkpoint" ? "transient" : "missing or down";
}

/** @throws if a proxy has changed the file, which an audit would mistake for a forgery */
function fileIn({ headers, body }: Answer): Buffer {
  if (headers["content-type"]?.includes("html"))
    throw new Error("the answer is a web page, not a ledger file");
  if (body.length === 0 || (headers["content-encoding"] ?? "identity") !== "identity")
    throw new Error("the answer is empty or compressed");
  return body;
}

const failureOf = ({ status, refusal }: Answer): Error =>
  new Error(`HTTP ${status}${refusal ? `: ${refusal.message}` : ""}`);

function pauseAfter({ status, headers }: Answer): number {
  const askedMs = retryAfterMsOf(status, headers["retry-after"]) ?? 0;
  return Math.min(Math.max(askedMs, 1_000 * RETRY_AFTER_SECONDS), PAUSE_MS_MAX);
}

/** @throws if the credential would cross a network in plain text */
function authorizationFor(url: string, path: string, { token, sign }: LedgerAccess): string | null {
  const authorization = sign?.(path) ?? (token ? `Bearer ${token}` : null);
  if (authorization === null) return null;
  const danger = plainTextRefusal(sign ? "the signed request" : "the token", url, process.env);
  if (danger !== null) throw new Error(danger);
  return authorization;
}

function refusalIn(body: Buffer, headers: IncomingHttpHeaders): Answer["refusal"] {
  const json = parseJson(body.toString(), "the answer", ok);
  const refusal = json.ok ? ownRefusalIn(json.value, OWN_ANSWER_HEADER in headers) : null;
  return refusal && { code: refusal.code, message: oneLine(refusal.message) };
}
