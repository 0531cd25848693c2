import { API_LIMITS } from "../../fields.ts";
import type { QuestionView } from "../../questions/question.ts";
import { QUESTION_ROUTES } from "../../questions/question-routes.ts";
import { ApiError, type CallOptions, type connect } from "../request.ts";

export type Server = ReturnType<typeof connect>;

export interface ReadOptions extends CallOptions {
  /** First waits up to this long while the question is waiting or disputed, in ms. At most 60,000. */
  readonly waitMs?: number;
}

/** A node's maximum page size for questions. */
const PAGE = 1_000;
/** Maximum length of the names in one URL. Many proxies refuse a request line above 8 KiB. */
const QUERY_CHARS_MAX = 7_000;

/** Null if the node does not know the question. */
export async function readOne(
  server: Server,
  name: string,
  { waitMs = 0, signal }: ReadOptions = {},
): Promise<QuestionView | null> {
  const query = waitMs > 0 ? { waitMs, while: ["waiting", "disputed"] } : {};
  try {
    return await server.ask(QUESTION_ROUTES.question, { params: { name }, query, waitMs, signal });
  } catch (error) {
    if (error instanceof ApiError && error.code === "QUESTION_UNKNOWN") return null;
    throw error;
  }
}

/** Reads any number of questions by name. The map lacks those that the node does not know. */
export async function readNamed(
  server: Server,
  wanted: readonly string[],
  { signal }: CallOptions = {},
): Promise<Map<string, QuestionView>> {
  const read = new Map<string, QuestionView>();
  for (const names of inRequests(wanted.toSorted())) {
    // A node of 0.7.0 ignores `names`, and lists the whole range. A name's prefix sorts before it.
    let after = names[0]?.slice(0, -1) || undefined;
    do {
      const query = { names, after, limit: PAGE };
      const page = await server.ask(QUESTION_ROUTES.questions, { query, signal });
      for (const one of page.questions) if (names.includes(one.name)) read.set(one.name, one);
      after = page.next ?? undefined;
    } while (after !== undefined && after < (names.at(-1) ?? ""));
  }
  return read;
}

function* inRequests(names: readonly string[]): Generator<readonly string[]> {
  let some: string[] = [];
  let chars = 0;
  for (const name of names) {
    const length = encodeURIComponent(`${name},`).length;
    if (some.length === API_LIMITS.votesPerFrameMax || chars + length > QUERY_CHARS_MAX) {
      yield some;
      some = [];
      chars = 0;
    }
    some.push(name);
    chars += length;
  }
  if (some.length > 0) yield some;
}
