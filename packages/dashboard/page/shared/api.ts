import { isTransientAnswer, OWN_ANSWER_HEADER } from "@quorate/api/http-status";
import { token } from "./token.ts";

export class ApiError extends Error {
  /** The HTTP status code, or 0 if there was no response or its body was not JSON. */
  readonly status: number;
  /** The API's error code, if the response had one. */
  readonly code: string | undefined;
  /** True if the same request may succeed later. */
  readonly retryable: boolean;
  /** The code of the cause, if the response had one. */
  readonly diagnosis: string | undefined;
  constructor(
    status: number,
    message: string,
    code?: string,
    retryable = true,
    diagnosis?: string,
  ) {
    super(message);
    this.diagnosis = diagnosis;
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
export const read = <T>(path: string): Promise<T | ApiError> =>
  request(path, (response) => response.json() as Promise<T>, AbortSignal.timeout(TIMEOUT_MS));

/** Fetches a file, for as long as that takes. Whatever its content, a browser only saves this type. */
export const readFile = (path: string): Promise<Blob | ApiError> =>
  request(
    path,
    async (response) => new Blob([await response.blob()], { type: "application/octet-stream" }),
    null,
  );

async function request<T>(
  path: string,
  bodyOf: (response: Response) => Promise<T>,
  signal: AbortSignal | null,
): Promise<T | ApiError> {
  const own = token.get();
  try {
    const response = await fetch(urlOf(path), {
      headers: own === null ? {} : { authorization: `Bearer ${own}` },
      signal,
      cache: "no-store",
    });
    if (response.ok) return await bodyOf(response);
    const body: unknown = await response.json();
    const { error } = (body ?? {}) as {
      error?: { code?: string; message?: string; diagnosis?: string };
    };
    const { status, headers } = response;
    // This page came from the same URL, so Quorate has answered there.
    const retryable = isTransientAnswer({
      status,
      isOwn: headers.has(OWN_ANSWER_HEADER),
      hasAnswered: true,
    });
    const message = error?.message ?? "it was refused";
    return new ApiError(status, message, error?.code, retryable, error?.diagnosis);
  } catch {
    return new ApiError(0, "it does not answer");
  }
}

/** An API path with those of the query's parameters that have a value. */
export function pathWith(
  path: string,
  query: Readonly<Record<string, string | number | undefined>>,
): string {
  const given = Object.entries(query).flatMap(([name, value]) =>
    value ? [[name, `${value}`]] : [],
  );
  return `${path}?${new URLSearchParams(given).toString()}`;
}

/**
 * Makes a name one segment of an API path. A browser resolves `.` and `..` even if they are
 * percent-encoded, so they get a space, which the API refuses as it would refuse them.
 */
export const segmentOf = (name: string): string =>
  encodeURIComponent(name.replace(/^\.\.?$/, " $&"));
