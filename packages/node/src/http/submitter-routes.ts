import {
  NODE_API,
  oneLine,
  type Problem,
  problemList,
  problemOf,
  problemsHeard,
  type Refusal,
  refuse,
  type SubmissionDetailView,
  type SubmitterOverview,
} from "@quorate/api";
import { ok, parseJson } from "@quorate/core";
import { type OpsServer, serve } from "@quorate/telemetry";

/** The longest that the submitter is waited for, in ms: a web page waits for the answer. */
const TIMEOUT_MS = 4_000;
/** How long an answer is told again, in ms: many pages ask as often as one. */
const FRESH_MS = 1_000;
/** Largest answer that is taken, in bytes: 50 submissions, or 1,000 reputations. */
const BYTES_MAX = 1_048_576;

export interface SubmitterLink {
  /** Of its HTTP API; null when none is configured. */
  readonly url: string | null;
  readonly token: string | null;
  /** Where people look transactions up: `{explorerUrl}/tx/{hash}`. */
  readonly explorerUrl: string | null;
}

export interface SubmitterLinkContext {
  readonly submitter: SubmitterLink;
  readonly nowMs: () => number;
}

/**
 * `GET /v1/submitter` and `/v1/submitter/submissions/{tx}`: what the submitter answers, for the web page, which may ask no
 * other server than the one it came from. Only these paths, only reading.
 * The answers are passed on as they came: the node's own clients check them.
 */
export function addSubmitterRoutes(app: OpsServer["app"], context: SubmitterLinkContext): void {
  serve(app, NODE_API.routes.submitter, shared(context, view));
  serve(app, NODE_API.routes.submission, ({ params }) =>
    submission(context.submitter, params.txId),
  );
}

/** Asks the submitter at most once in `FRESH_MS`. */
export function shared<T>(context: SubmitterLinkContext, read: (link: SubmitterLink) => T) {
  let last: { readonly atMs: number; readonly answer: T } | null = null;
  return (): T => {
    const atMs = context.nowMs();
    if (last === null || atMs - last.atMs > FRESH_MS)
      last = { atMs, answer: read(context.submitter) };
    return last.answer;
  };
}

/** The submitter's own problems, or that it does not tell them. None when this node has no link to it. */
export async function problemsOfSubmitter(link: SubmitterLink): Promise<Problem[]> {
  if (link.url === null) return [];
  const answer = await ask(link, `${link.url}/v1/problems`);
  const read = answer.ok ? problemList.safeParse(answer.body).data : undefined;
  if (read !== undefined) return problemsHeard(read.problems);
  const cause = answer.ok ? "the submitter's answer is not readable" : answer.problem;
  return [problemOf("critical", "ProcessUnhealthy", cause)];
}

async function view(link: SubmitterLink): Promise<SubmitterOverview> {
  const { url, explorerUrl } = link;
  const paths = ["/v1/status", "/v1/sender", "/v1/reputations", "/v1/submissions?limit=50"];
  const [status, sender, reputations, submissions] =
    url === null ? [] : await Promise.all(paths.map((path) => ask(link, url + path)));
  const part = (answer: Answered | undefined): unknown =>
    answer?.ok === true ? answer.body : null;
  const rows = (answer: Answered | undefined, name: string): unknown =>
    Object(part(answer))[name] ?? [];
  return {
    configured: url !== null,
    problem: status === undefined || status.ok ? null : status.problem,
    explorerUrl,
    status: part(status),
    sender: part(sender),
    reputations: rows(reputations, "reputations"),
    submissions: rows(submissions, "submissions"),
  } as SubmitterOverview;
}

async function submission(
  link: SubmitterLink,
  name: string,
): Promise<SubmissionDetailView | Refusal> {
  if (link.url === null) return refuse("NO_SUBMITTER");
  const path = `/v1/submissions/${encodeURIComponent(name)}`;
  const answer = await ask(link, link.url + path);
  if (answer.ok && typeof answer.body === "object" && answer.body !== null)
    return answer.body as SubmissionDetailView;
  if (answer.httpStatus === 404) return refuse("NEVER_QUEUED", { txId: name });
  const why = answer.ok ? "it is no submitter" : answer.problem;
  return refuse("SUBMITTER_UNAVAILABLE", { why });
}

type Answered =
  | { readonly ok: true; readonly httpStatus: number; readonly body: unknown }
  | { readonly ok: false; readonly httpStatus: number | null; readonly problem: string };

async function ask({ token }: SubmitterLink, url: string): Promise<Answered> {
  try {
    const response = await fetch(url, {
      headers: token === null ? {} : { authorization: `Bearer ${token}` },
      // Not to be led elsewhere, with a token.
      redirect: "error",
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    const { status: httpStatus } = response;
    const text = await bounded(response);
    if (response.ok) return { ok: true, httpStatus, body: JSON.parse(text) };
    const problem =
      httpStatus === 401 || httpStatus === 403
        ? `the submitter refuses this node (HTTP ${httpStatus}): it needs a token with the role read`
        : `the submitter answers HTTP ${httpStatus}${reasonIn(text)}`;
    return { ok: false, httpStatus, problem };
  } catch {
    return {
      ok: false,
      httpStatus: null,
      problem: "the submitter does not answer at submitter.url",
    };
  }
}

/** What an error of our own API says; one that is still starting says what it waits for. */
function reasonIn(text: string): string {
  const read = parseJson(text, "the answer", ok);
  const message: unknown = read.ok ? Object(read.value).error?.message : null;
  return typeof message === "string" ? `: ${oneLine(message)}` : "";
}

async function bounded(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  for await (const chunk of response.body ?? []) {
    text += decoder.decode(chunk, { stream: true });
    if (text.length > BYTES_MAX) throw new Error("the answer is too large");
  }
  return text;
}
