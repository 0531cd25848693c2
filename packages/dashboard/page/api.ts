import type { CommittedEvent } from "@quorate/api";

const TOKEN_KEY = "quorate-token";

/** For this tab only, and gone with it. */
export const token = {
  get: (): string | null => sessionStorage.getItem(TOKEN_KEY),
  set: (text: string): void => sessionStorage.setItem(TOKEN_KEY, text),
  forget: (): void => sessionStorage.removeItem(TOKEN_KEY),
};

/** Moves the token of a link out of the address bar. A browser sends the part after `#` to no server. */
export function takeLinkedToken(): boolean {
  const linked = /^#token=([\w-]+)$/.exec(location.hash)?.[1];
  if (linked === undefined) return false;
  token.set(linked);
  history.replaceState(null, "", location.pathname);
  return true;
}

export class ApiError extends Error {
  /** Of HTTP; 0 when nothing answers. */
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const TIMEOUT_MS = 10_000;

/** Relative to the page, which a reverse proxy may serve below a path. */
const urlOf = (path: string): string => new URL(`.${path}`, location.href).href;

/** Never rejects. */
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
    const { error } = (body ?? {}) as { error?: { message?: string } };
    return new ApiError(response.status, error?.message ?? "it was refused");
  } catch {
    return new ApiError(0, "it does not answer");
  }
}

export type FeedState = "connecting" | "live" | "lost";

interface FeedHandlers {
  readonly onState: (state: FeedState) => void;
  /** A new connection: what was missed is not repeated, so the present state is to be read again. */
  readonly onHello: () => void;
  readonly onEvents: (events: readonly CommittedEvent[]) => void;
}

const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 10_000;

/** Follows what is committed, over breaks. @returns ends it */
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
