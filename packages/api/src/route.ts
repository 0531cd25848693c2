import { z } from "zod";
import { check, type Json, text } from "./fields.ts";
import { problemList } from "./problems.ts";
import { type Refusal, type RefusalName, refuse } from "./refusals.ts";

/** One operation of an API. Its server, its client and its OpenAPI entry are made from this. */
export interface Route {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** The URL path, with a `:name` placeholder for each of `params`. */
  readonly path: string;
  readonly summary: string;
  readonly description?: string;
  /** The role that a token needs. Any role may `read`. */
  readonly access: "open" | "read" | "vote" | "operate";
  /**
   * Applies a lower rate limit. Set for expensive routes, such as those that read much of a store,
   * and for an operator's commands.
   */
  readonly costly?: true;
  readonly params?: z.ZodObject;
  readonly query?: z.ZodObject;
  /** Optional request headers. They are only documented, and not checked. */
  readonly headers?: z.ZodObject;
  readonly body?: z.ZodType;
  /** The media type of `body`, if it is not JSON. */
  readonly bodyMediaType?: string;
  /** Overrides the server's default limit on the body's size. */
  readonly bodyBytesMax?: number;
  /** The schema of the response body for HTTP 200. */
  readonly answer: z.ZodType;
  /** The media type of `answer`, if it is not JSON. */
  readonly mediaType?: string;
  /** The schema of each message, if the answer is a stream. It is only documented. */
  readonly message?: z.ZodType;
  /** Responses other than HTTP 200 that are not refusals, by status. */
  readonly otherAnswers?: Readonly<Record<number, z.ZodType>>;
  /** The route's refusals, in addition to those that any route may return. */
  readonly refusals?: readonly RefusalName[];
}

export const EVENT_STREAM = "text/event-stream";
export const OCTET_STREAM = "application/octet-stream";

export interface Api {
  readonly title: string;
  readonly description: string;
  /** The API's routes, keyed by OpenAPI operation id. */
  readonly routes: Readonly<Record<string, Route>>;
}

type Part<R extends Route, Name extends keyof Route> = R[Name] extends z.ZodType
  ? z.output<R[Name]>
  : undefined;

/** A request that has passed its route's checks. */
export type Checked<R extends Route> = { readonly [Name in keyof typeof INVALID]: Part<R, Name> };

const INVALID = { params: "PATH_INVALID", query: "QUERY_INVALID", body: "BODY_INVALID" } as const;

export type Answer<R extends Route> = Json<R["answer"]>;

/** Checks a request's path, query and body by its route's schemas, and refuses the first thing that is wrong. */
export function checkRequest<R extends Route>(
  route: R,
  request: Readonly<Record<"params" | "query" | "body", unknown>>,
): Checked<R> | Refusal {
  const checked: Record<string, unknown> = {};
  for (const part of ["params", "query", "body"] as const) {
    const { data, error } = route[part]?.safeParse(request[part]) ?? {};
    const [issue] = error?.issues ?? [];
    if (issue !== undefined)
      return refuse(INVALID[part], {
        why: `${String(issue.path[0] ?? "the body")} ${issue.message}`,
      });
    checked[part] = data;
  }
  return checked as Checked<R>;
}

/** Whether JSON fits a schema. Unlike parsing, it drops no field that a newer server has added. */
export function fits<Schema extends z.ZodType>(
  schema: Schema,
  json: unknown,
): json is Json<Schema> {
  return schema.safeParse(json).success;
}

const health = z.object({ status: z.literal("ok"), uptimeSeconds: z.number(), version: text });
const ready = problemList.extend({ ready: z.literal(true), checks: z.array(check) });
const notReady = ready.extend({ ready: z.literal(false), reasons: z.array(text) });
export type ReadyReport = Json<typeof ready> | Json<typeof notReady>;

const OPEN = { method: "GET", access: "open" } as const;

/** The routes that both the node and the submitter serve. */
export const OPERATIONS_ROUTES = {
  health: { ...OPEN, path: "/health", summary: "The process serves", answer: health },
  ready: {
    ...OPEN,
    path: "/ready",
    summary: "Whether work may be sent here, and why not. Details that may name ids need a token",
    answer: ready,
    otherAnswers: { 503: notReady },
  },
  metrics: {
    ...OPEN,
    path: "/metrics",
    summary: "Metrics for Prometheus",
    answer: text,
    mediaType: "text/plain",
  },
} as const satisfies Api["routes"];
