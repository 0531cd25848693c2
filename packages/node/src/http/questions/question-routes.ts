import { NODE_API, type QuestionView, Refusal, type Route, refuse } from "@quorate/api";
import {
  assert,
  type NodeId,
  parseQuestionName,
  QUESTION_STATES,
  type QuestionName,
  type QuestionRequest,
  valueBitsOf,
} from "@quorate/core";
import type { QuestionPage } from "@quorate/core/ports";
import type { Questions, QuestionView as Stored, TrusteeNode } from "@quorate/engine";
import { type Handler, type OpsServer, serve } from "@quorate/platform/http";
import { questionJson } from "./question-json.ts";
import { refusalOfValue, unavailable } from "./question-refusals.ts";
import { nameIn, readBatchEntry, readName, readRequest } from "./question-request.ts";

const { routes } = NODE_API;

export interface QuestionContext {
  readonly node: Pick<TrusteeNode, "questions" | "set">;
  readonly nodeId: NodeId;
}

type Answer = QuestionView | Refusal;
/** Acts on valid requests, and answers each in order. */
type Act<Request> = (requests: readonly Request[]) => Promise<readonly Answer[]>;

/** Adds the routes that give, confirm, withdraw and read this trustee's questions. */
export function addQuestionRoutes(app: OpsServer["app"], { node, nodeId }: QuestionContext): void {
  const add = <R extends Route>(route: R, handle: Handler<R>) =>
    serve(app, route, handle, unavailable);
  const viewOrUnknown = (name: QuestionName, question: Stored | null): Answer =>
    question === null ? refuse("QUESTION_UNKNOWN", { name }) : questionJson(question, nodeId);

  const ask = async (requests: readonly QuestionRequest[], isDryRun = false): Promise<Answer[]> =>
    paired(requests, await node.questions.ask(requests, { isDryRun })).map(([request, asked]) =>
      asked.kind === "ASKED"
        ? questionJson(asked.question, nodeId, isDryRun)
        : refusalOfValue(request, asked),
    );
  const confirm: Act<QuestionName> = async (names) =>
    paired(names, await node.questions.confirm(names)).map(([name, one]) =>
      one.kind === "NOT_DISPUTED"
        ? refuse(one.kind, { name, state: one.question.state })
        : viewOrUnknown(name, one.kind === "QUESTION_UNKNOWN" ? null : one.question),
    );
  const withdraw: Act<QuestionName> = async (names) =>
    paired(names, await node.questions.withdraw(names)).map(([name, one]) =>
      viewOrUnknown(name, one),
    );

  add(routes.ask, ({ params, body }) =>
    answerOne(readRequest(params.name, body, valueBitsOf(node.set)), ask),
  );
  add(routes.askBatch, ({ body: { questions, dryRun } }) => {
    const requests = questions.map((entry) => readBatchEntry(entry, valueBitsOf(node.set)));
    return answerBatch(questions.map(nameIn), requests, (valid) => ask(valid, dryRun));
  });
  add(routes.confirm, ({ params }) => answerOne(readName(params.name), confirm));
  add(routes.confirmBatch, ({ body: { names } }) =>
    answerBatch(names, names.map(readName), confirm),
  );
  add(routes.withdraw, ({ params }) => answerOne(readName(params.name), withdraw));
  add(routes.withdrawBatch, ({ body: { names } }) =>
    answerBatch(names, names.map(readName), withdraw),
  );

  add(routes.question, async ({ params, query }, { raw }) => {
    const name = readName(params.name);
    if (name instanceof Refusal) return name;
    const { waitMs, while: states = ["waiting"] } = query;
    const ended = new AbortController();
    const timer = setTimeout(() => ended.abort(), waitMs).unref();
    raw?.once("close", () => ended.abort());
    try {
      const mustWait = (question: Stored | null): boolean =>
        waitMs > 0 && !ended.signal.aborted && question !== null && states.includes(question.state);
      while (mustWait(node.questions.get(name)))
        await node.questions.nextChange(name, { signal: ended.signal });
      return viewOrUnknown(name, node.questions.get(name));
    } finally {
      clearTimeout(timer);
    }
  });

  add(routes.questions, ({ query: { state = QUESTION_STATES, names, after, limit } }) => {
    const last = after === undefined ? null : parseQuestionName(after);
    if (last?.ok === false)
      return refuse("QUERY_INVALID", { why: "after must be the `next` of the previous page" });
    const range = { states: state, after: last?.value ?? null, limit: limit + 1 };
    const found = names ? named(node.questions, names, range) : node.questions.list(range);
    const page = found.slice(0, limit);
    const next = found.length > limit ? (page.at(-1)?.name ?? null) : null;
    return { questions: page.map((one) => questionJson(one, nodeId)), next };
  });
}

/** Its cost follows the names, however many other questions the node has. */
function named(questions: Questions, names: readonly string[], range: QuestionPage): Stored[] {
  return [...new Set(names)]
    .toSorted()
    .flatMap((text) => {
      const name = parseQuestionName(text);
      return name.ok && text > (range.after ?? "") ? (questions.get(name.value) ?? []) : [];
    })
    .filter(({ state }) => range.states.includes(state));
}

async function answerOne<Request>(request: Request | Refusal, act: Act<Request>): Promise<Answer> {
  if (request instanceof Refusal) return request;
  const [answer] = await act([request]);
  assert(answer !== undefined, "each request has an answer");
  return answer;
}

/** An invalid request gets its own refusal, and does not fail the others. */
async function answerBatch<Request>(
  names: readonly unknown[],
  requests: readonly (Request | Refusal)[],
  act: Act<Request>,
) {
  const valid = requests.filter((request): request is Request => !(request instanceof Refusal));
  const answers = (await act(valid)).values();
  const results = requests.map((request, at) => {
    const answer = request instanceof Refusal ? request : answers.next().value;
    assert(answer !== undefined, "each request has an answer");
    if (!(answer instanceof Refusal)) return { httpStatus: 200, ...answer };
    const name = parseQuestionName(names[at]);
    return { httpStatus: answer.status, name: name.ok ? name.value : null, ...answer.body };
  });
  return { results };
}

function paired<Request, Result>(
  requests: readonly Request[],
  results: readonly Result[],
): [Request, Result][] {
  return requests.map((request, at) => {
    const result = results[at];
    assert(result !== undefined, "each request has a result");
    return [request, result];
  });
}
