import { z } from "zod";
import { text } from "../fields.ts";
import { type Receipt, receipt } from "../refusals.ts";
import { type Answer, EVENT_STREAM, fits, type Route } from "../route.ts";
import { tokenRefusal } from "./plain-text.ts";
import { isTransientRefusal, isTransientStatus } from "./transient.ts";

/** Where an API is, and the token for it. */
export interface ApiAccess {
  readonly url: string;
  readonly token: string | undefined;
  /** Sends the requests in place of the global `fetch`, for example to trust a private CA. */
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
  constructor(
    code: string,
    message: string,
    options: ErrorOptions & Partial<Pick<ApiError, "httpStatus" | "receipt" | "retryable">> = {},
  ) {
    super(message, { cause: options.cause });
    this.code = code;
    this.httpStatus = options.httpStatus ?? null;
    this.receipt = options.receipt ?? null;
    const status = this.httpStatus;
    this.retryable =
      options.retryable ?? (status === null || status === 202 || isTransientRefusal(status));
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
  { url, token, fetch = globalThis.fetch }: ApiAccess,
  path: string,
  { body, signal, prefer }: RawCall = {},
): Promise<Response> {
  return fetch(`${url}${path}`, {
    headers: {
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...(body === undefined ? {} : { "content-type": "application/json" }),
      ...(prefer === undefined ? {} : { prefer }),
    },
    ...(body === undefined ? {} : { method: "POST", body: JSON.stringify(body) }),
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
 * Caps the Retry-After delay, which a proxy may set too high. A vote that an overloaded node has
 * queued expires unless it is repeated within a minute.
 */
const RETRY_AFTER_MS_MAX = 30_000;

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
      const seconds = Number(response.headers.get("retry-after"));
      const retryAfterMs = Math.min(1_000 * seconds, RETRY_AFTER_MS_MAX);
      return { answer: answer as Answer<R>, ...(seconds > 0 && { retryAfterMs }) };
    },
    /** Calls a route and returns the response's body as unmodified text. */
    askText: async (route: Route, call?: Call) => (await request(server, route, call)).text,
    /** Opens an event stream, which is closed when the call times out. */
    open: async (route: Route, call?: Call) => (await request(server, route, call)).response,
  };
}

const refused = z.object({
  error: z.object({ code: text, message: text.optional(), receipt: z.unknown().optional() }),
});

/** Calls a route and checks the answer by its schema. @throws ApiError, or the reason of the caller's signal */
async function request<R extends Route>(server: Connection, route: R, call: Call = {}) {
  const { kind, url } = server;
  const { response, body } = await exchange(server, pathOf(route, call), call);
  const httpStatus = response.status;
  const answer = isStream(response) ? body : parseJson(body);
  if (response.ok && fits<R["answer"]>(route.answer, answer)) {
    server.hasAnswered = true;
    return { answer, text: body, response };
  }
  if (!response.ok && fits(refused, answer) && answer.error.code !== "NOT_FOUND") {
    server.hasAnswered = true;
    const { code, message = code, receipt: signed } = answer.error;
    throw new ApiError(code, message, {
      httpStatus,
      receipt: fits(receipt, signed) ? signed : null,
    });
  }
  const code = `NOT_A_${kind.toUpperCase()}`;
  // While its upstream server restarts, a proxy may also answer 404, or show a maintenance page.
  const isPlaceholder = response.ok
    ? answer === null
    : httpStatus === 404 && !fits(refused, answer);
  if (isTransientStatus(httpStatus) || (isPlaceholder && server.hasAnswered)) {
    const message = `another server answers in place of the ${kind} at ${url} (HTTP ${httpStatus}). ${outageAdvice(httpStatus)}`;
    throw new ApiError(code, message, { httpStatus, retryable: true });
  }
  const cause = response.ok ? route.answer.safeParse(answer).error : undefined;
  const field = cause?.issues[0]?.path.join(".");
  const or = field ? `, or its field ${field} is not valid` : "";
  throw new ApiError(
    code,
    `what answers at ${url} (HTTP ${httpStatus}) is not a Quorate ${kind} of this version${or}${proxyAdvice(httpStatus, url)}`,
    { httpStatus, cause },
  );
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
  return "";
}

function outageAdvice(status: number): string {
  return status === 504 || status === 524
    ? "A proxy in front of it must wait more than 60 s for an answer"
    : "It may be a proxy that can't reach the process";
}

async function exchange(server: Server, path: string, call: Call) {
  const { signal, body, prefer, waitMs = 0 } = call;
  const timeout = AbortSignal.timeout(Math.ceil(waitMs + server.timeoutMs));
  try {
    const response = await send(server, path, {
      body,
      prefer,
      signal: signal === undefined ? timeout : anyOf([signal, timeout]),
    });
    return { response, body: isStream(response) ? "" : await response.text() };
  } catch (cause) {
    signal?.throwIfAborted();
    const advice = server.advice === undefined ? "" : ` (${server.advice})`;
    const message = `no ${server.kind} answers at ${server.url}: ${reasonOf(cause)}${advice}`;
    throw new ApiError("UNREACHABLE", message, { cause });
  }
}

/**
 * Like `AbortSignal.any`, which Node lacks before 20.3. The fallback keeps its listeners until one
 * of the signals aborts.
 */
function anyOf(signals: AbortSignal[]): AbortSignal {
  if (typeof AbortSignal.any === "function") return AbortSignal.any(signals);
  const controller = new AbortController();
  const abort = (): void => {
    for (const signal of signals) signal.removeEventListener("abort", abort);
    controller.abort(signals.find(({ aborted }) => aborted)?.reason);
  };
  for (const signal of signals) signal.addEventListener("abort", abort);
  if (signals.some(({ aborted }) => aborted)) abort();
  return controller.signal;
}

const isStream = ({ headers }: Response) => headers.get("content-type") === EVENT_STREAM;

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
