import type { CommittedEvent } from "@quorate/api";
import { isTransientAnswer, OWN_ANSWER_HEADER } from "@quorate/api/http-status";

const TOKEN_KEY = "quorate-token";

/**
 * The API token. It is kept in `sessionStorage`, so it belongs to this tab and is deleted when the
 * tab closes.
 */
export const token = {
  get: (): string | null => sessionStorage.getItem(TOKEN_KEY),
  set: (text: string): void => sessionStorage.setItem(TOKEN_KEY, text),
  forget: (): void => sessionStorage.removeItem(TOKEN_KEY),
};

/**
 * Stores the token from a `#token=…` link, and removes it from the address bar. Links carry it in
 * the URL fragment, which browsers never send to a server. A page without TLS on another machine
 * drops the token, and asks before it sends one.
 */
export function takeLinkedToken(): boolean {
  const linked = /^#token=([\w-]+)$/.exec(location.hash)?.[1];
  if (linked === undefined) return false;
  if (isSecureContext) token.set(linked);
  history.replaceState(null, "", location.pathname);
  return true;
}

export class ApiError extends Error {
  /** The HTTP status code, or 0 if there was no response or its body was not JSON. */
  readonly status: number;
  /** The API's error code, if the response had one. */
  readonly code: string | undefined;
  /** True if the same request may succeed later. */
  readonly retryable: boolean;
  constructor(status: number, message: string, code?: string, retryable = true) {
    super(message);
    this.retryable = retryable;
    this.code = code;
    this.status = status;
  }
}

const TIMEOUT_MS = 10_000;

/**
 * Resolves an API path relative to the page, because a reverse proxy may serve both under a path
 * prefix.
 */
const urlOf = (path: string): string => new URL(`.${path}`, location.href).href;

/** Fetches JSON from the API. Never rejects: a failure is returned as an `ApiError`. */
export async function read<T>(path: string): Promise<T | ApiError> {
  const own = token.get();
  try {
    const response = await fetch(urlOf(path), {
      headers: own === null ? {} : { authorization: `Bearer ${own}` },
      signal: AbortSignal.timeout(TIMEOUT_MS),
      cache: "no-store",
    });
    const body: unknown = await response.json();
    if (response.ok) return body as T;
    const { error } = (body ?? {}) as { error?: { code?: string; message?: string } };
    const { status, headers } = response;
    // This page came from the same URL, so Quorate has answered there.
    const retryable = isTransientAnswer({
      status,
      isOwn: headers.has(OWN_ANSWER_HEADER),
      hasAnswered: true,
    });
    return new ApiError(status, error?.message ?? "it was refused", error?.code, retryable);
  } catch {
    return new ApiError(0, "it does not answer");
  }
}

export type FeedState = "connecting" | "live" | "lost";

interface FeedHandlers {
  readonly onState: (state: FeedState) => void;
  /**
   * Called on each new connection. Missed events are not replayed, so the handler must reload the
   * current state.
   */
  readonly onHello: () => void;
  readonly onEvents: (events: readonly CommittedEvent[]) => void;
}

const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 10_000;

/**
 * Subscribes to committed events over a WebSocket, and reconnects after a disconnection.
 * @returns a function that unsubscribes
 */
export function follow({ onState, onHello, onEvents }: FeedHandlers): () => void {
  let socket: WebSocket | null = null;
  let timer = 0;
  let waitMs = RETRY_MS_MIN;
  const connect = (): void => {
    onState("connecting");
    const own = token.get();
    const protocols = ["quorate.events.v1", ...(own === null ? [] : [`quorate.token.${own}`])];
    socket = new WebSocket(urlOf("/v1/events").replace(/^http/, "ws"), protocols);
    socket.onmessage = ({ data }) => {
      const message = JSON.parse(String(data)) as { type: string; events?: CommittedEvent[] };
      if (message.type === "hello") {
        waitMs = RETRY_MS_MIN;
        onState("live");
        onHello();
      } else onEvents(message.events ?? []);
    };
    socket.onclose = () => {
      onState("lost");
      timer = window.setTimeout(connect, waitMs);
      waitMs = Math.min(2 * waitMs, RETRY_MS_MAX);
    };
  };
  connect();
  return () => {
    window.clearTimeout(timer);
    if (socket !== null) {
      socket.onclose = null;
      socket.close();
    }
  };
}
