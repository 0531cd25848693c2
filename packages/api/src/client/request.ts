import type { z } from "zod";
import { isTransientAnswer, OWN_ANSWER_HEADER, retryAfterMsOf } from "../http-status.ts";
import type { Receipt } from "../refusals.ts";
import { type Answer, EVENT_STREAM, fits, OCTET_STREAM, type Route } from "../route.ts";
import { ownRefusalIn } from "./own-refusal.ts";
import { tokenRefusal } from "./plain-text.ts";
import { fetchOverHttp1 } from "./transport.ts";

/** Where an API is, and the token for it. */
export interface ApiAccess {
  readonly url: string;
  readonly token: string | undefined;
  /**
   * Sends the requests in place of the global `fetch`, for example to trust a private CA. On Node it
   * must not use HTTP/2, where a retry after a timeout would get the same dead connection.
   */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
}

/**
 * A node or the submitter refused a request, or was unreachable.
 * @example
 * ```ts
 * import { ApiError, createNodeClient } from "quorate/client";
 *
 * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
 * try {
 *   await node.vote("invoice-17", "42");
 * } catch (error) {
 *   if (!(error instanceof ApiError && error.code === "ALREADY_VOTED")) throw error;
 *   console.error("this trustee has already voted for another value");
 * }
 * ```
 */
export class ApiError extends Error {
  override readonly name = "ApiError";
  /**
   * The server's error code, UNREACHABLE or PENDING. NOT_A_NODE or NOT_A_SUBMITTER if some other
   * server answers at the URL.
   */
  readonly code: string;
  readonly httpStatus: number | null;
  /** True if the error is transient, so that the same call may succeed later. */
  readonly retryable: boolean;
  /** The node's receipt for a refused vote. Its signature has not been verified. */
  readonly receipt: Receipt | null;
  /** How long the answer's Retry-After asks to wait, in ms: at most 30 s, or 5 s in an outage. */
  readonly retryAfterMs: number | null;
  constructor(
    code: string,
    message: string,
    options: ErrorOptions &
      Partial<Pick<ApiError, "httpStatus" | "receipt" | "retryable" | "retryAfterMs">> = {},
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.httpStatus = options.httpStatus ?? null;
    this.receipt = options.receipt ?? null;
    this.retryAfterMs = options.retryAfterMs ?? null;
    const status = this.httpStatus;
    this.retryable =
      options.retryable ??
      (status === null || status === 202 || isTransientAnswer({ status, isOwn: true }));
  }
}

type RawCall = CallOptions & {
  readonly body?: object | undefined;
  /** The value of the HTTP `Prefer` header. */
  readonly prefer?: string | undefined;
};

/**
 * One raw request: a POST of JSON when it has a body. It follows no redirect, so the token goes nowhere else.
 * @throws TypeError with the code PLAIN_TEXT if the token would cross a network in plain text
 */
export async function fetchApi(access: ApiAccess, path: string, call?: RawCall): Promise<Response> {
  refusePlainText(access);
  return await send(access, path, call);
}

/** The error is not an ApiError, because no request was made, and a retry would not help. */
function refusePlainText({ url, token }: ApiAccess): void {
  const refusal = token === undefined ? null : tokenRefusal(url);
  if (refusal !== null) throw Object.assign(new TypeError(refusal), { code: "PLAIN_TEXT" });
}

function send(
  { url, token, fetch = fetchOverHttp1 }: ApiAccess,
  path: string,
  { body, signal, prefer }: RawCall = {},
  method: Route["method"] = body === undefined ? "GET" : "POST",
): Promise<Response> {
  const isBytes = body instanceof Uint8Array;
  const mediaType = isBytes ? OCTET_STREAM : "application/json";
  const content = isBytes ? (body as Uint8Array<ArrayBuffer>) : JSON.stringify(body);
  return fetch(`${url}${path}`, {
    method,
    headers: {
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { "content-type": mediaType }),
      ...(prefer === undefined ? {} : { prefer }),
    },
    ...(body === undefined ? {} : { body: content }),
    redirect: "manual",
    signal: signal ?? null,
  });
}

/** The server that a client talks to. */
interface Server extends ApiAccess {
  readonly kind: "node" | "submitter";
  readonly timeoutMs: number;
  /** Appended to the message of an UNREACHABLE error. */
  readonly advice?: string | undefined;
}

/** A server, with what its client has learned about it. */
interface Connection extends Server {
  /** Whether Quorate has answered at the URL, which proves that the URL is right. */
  hasAnswered: boolean;
}

type Parameter = string | number | readonly string[] | undefined;

export interface Call extends CallOptions {
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, Parameter>>;
  readonly body?: object;
  readonly prefer?: string | undefined;
  /** How long the request asks the server to wait before answering (long polling), in ms. */
  readonly waitMs?: number;
}

/** The query of a route, as a client gives it. */
export type Query<R extends { readonly query: z.ZodObject }> = {
  readonly [Name in keyof z.output<R["query"]>]?: z.output<R["query"]>[Name] | undefined;
};

/**
 * Builds the request functions that both clients use.
 * @throws TypeError if the URL is invalid, or if the token would cross a network in plain text
 */
export function connect(given: Server) {
  refusePlainText(given);
  const url = new URL(given.url).href.replace(/\/+$/, "");
  const server: Connection = { ...given, url, hasAnswered: false };
  return {
    url,
    ask: async <R extends Route>(route: R, call?: Call) =>
      (await request(server, route, call)).answer as Answer<R>,
    /**
     * Calls a route and returns the parsed response, with `retryAfterMs` if it has a Retry-After
     * header.
     */
    askTimed: async <R extends Route>(route: R, call?: Call) => {
      const { answer, response } = await request(server, route, call);
      const retryAfterMs = retryAfterOf(response);
      return { answer: answer as Answer<R>, ...(retryAfterMs !== null && { retryAfterMs }) };
    },
    /** Calls a route and returns the response's body as unmodified text. */
    askText: async (route: Route, call?: Call) => (await request(server, route, call)).text,
    /** Calls a route whose answer is a file. */
    download: async (route: Route, call?: Call): Promise<Blob> => {
      const { file, response } = await request(server, route, call);
      if (file === null) throw unexpectedAnswer(server, response, false, undefined);
      return file;
    },
    /** Opens an event stream, which is closed when the call times out. */
    open: async (route: Route, call?: Call) => (await request(server, route, call)).response,
  };
}

/** Calls a route and checks the answer by its schema. @throws ApiError, or the reason of the caller's signal */
async function request<R extends Route>(server: Connection, route: R, call: Call = {}) {
  const { response, body, file } = await exchange(server, route, call);
  const answer = isStream(response) ? body : parseJson(body);
  if (response.ok && fits<R["answer"]>(route.answer, answer)) {
    server.hasAnswered = true;
    return { answer, text: body, file, response };
  }
  const isMarked = response.headers.has(OWN_ANSWER_HEADER);
  const refusal = response.ok ? null : ownRefusalIn(answer, isMarked);
  // NOT_FOUND comes from a process of another kind or version, or from a wrong path.
  if (refusal === null || refusal.code === "NOT_FOUND") {
    const isOwn = refusal !== null || (isMarked && answer !== null);
    const cause = response.ok ? route.answer.safeParse(answer).error : undefined;
    throw unexpectedAnswer(server, response, isOwn, cause);
  }
  server.hasAnswered = true;
  throw new ApiError(refusal.code, refusal.message, {
    httpStatus: response.status,
    receipt: refusal.receipt,
    retryAfterMs: retryAfterOf(response),
  });
}

/** The error for an answer that the route's contract does not allow. */
function unexpectedAnswer(
  { kind, url, hasAnswered }: Connection,
  response: Response,
  isOwn: boolean,
  cause: z.ZodError | undefined,
): ApiError {
  const { status } = response;
  const retryable = isTransientAnswer({ status, isOwn, hasAnswered });
  const field = cause?.issues[0]?.path.join(".");
  const or = field ? `, or its field ${field} is not valid` : "";
  const message = retryable
    ? `another server answers in place of the ${kind} at ${url} (HTTP ${status})${or}. ${outageAdvice(status)}`
    : `what answers at ${url} (HTTP ${status}) is not a Quorate ${kind} of this version${or}${proxyAdvice(status, url)}`;
  return new ApiError(`NOT_A_${kind.toUpperCase()}`, message, {
    httpStatus: status,
    retryable,
    retryAfterMs: retryAfterOf(response),
    cause,
  });
}

/**
 * Configuration advice for an error message, if the response seems to come from a reverse proxy
 * instead of Quorate.
 */
function proxyAdvice(status: number, url: string): string {
  if (status >= 300 && status < 400)
    return ". It redirects, and tokens are not sent after a redirect: give the final URL";
  if (status === 401 || status === 403)
    return ". A proxy in front of it must forward the header Authorization, and ask for no password of its own";
  if (status === 404 && new URL(url).pathname !== "/")
    return ". A proxy in front of it must remove its path prefix";
  if (status === 413) return ". A proxy in front of it must accept bodies of 512 KiB";
  return "";
}

function outageAdvice(status: number): string {
  if (status === 429) return "It may be a proxy that limits the rate of requests";
  return status === 504 || status === 524
    ? "A proxy in front of it must wait more than 60 s for an answer"
    : "It may be a proxy that can't reach the process";
}

async function exchange(server: Server, route: Route, call: Call) {
  const { signal, body, prefer, waitMs = 0 } = call;
  const timeout = AbortSignal.timeout(Math.ceil(waitMs + server.timeoutMs));
  try {
    const either = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
    const raw = { body, prefer, signal: either };
    const response = await send(server, pathOf(route, call), raw, route.method);
    const isFile = route.mediaType === OCTET_STREAM && hasMediaType(response, OCTET_STREAM);
    if (isFile) return { response, body: "", file: await response.blob() };
    return { response, body: isStream(response) ? "" : await response.text(), file: null };
  } catch (cause) {
    signal?.throwIfAborted();
    const advice = server.advice === undefined ? "" : ` (${server.advice})`;
    const message = `no ${server.kind} answers at ${server.url}: ${reasonOf(cause)}${advice}`;
    throw new ApiError("UNREACHABLE", message, { cause });
  }
}

const isStream = (response: Response): boolean => hasMediaType(response, EVENT_STREAM);

/** A proxy may add a charset to the media type, or change its case. */
function hasMediaType({ ok, headers }: Response, wanted: string): boolean {
  const [mediaType = ""] = (headers.get("content-type") ?? "").split(";");
  return ok && mediaType.trim().toLowerCase() === wanted;
}

const retryAfterOf = ({ status, headers }: Response): number | null =>
  retryAfterMsOf(status, headers.get("retry-after"));

function pathOf(route: Route, { params = {}, query = {} }: Call): string {
  const path = route.path.replace(/:(\w+)/g, (_, name: string) =>
    encodeURIComponent(params[name] ?? ""),
  );
  const search = new URLSearchParams();
  for (const [name, given] of Object.entries(query))
    if (given !== undefined) search.set(name, String(given));
  return search.size === 0 ? path : `${path}?${search.toString()}`;
}

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return null;
  }
}

/** A human-readable reason why a fetch failed. */
export function reasonOf(cause: unknown): string {
  if (cause instanceof Error && cause.name === "TimeoutError") return "it does not reply in time";
  const inner = cause instanceof Error && cause.cause instanceof Error ? cause.cause : cause;
  const code = inner instanceof Error && "code" in inner ? String(inner.code) : null;
  if (code === "ECONNREFUSED") return "the connection is refused";
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") return "its host name is unknown";
  return code ?? (inner instanceof Error ? inner.message : String(inner));
}
