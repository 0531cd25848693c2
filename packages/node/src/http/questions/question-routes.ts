import { NODE_API, refuse } from "@quorate/api";
import { type OpsServer, serve } from "@quorate/platform/http";

const { routes } = NODE_API;

/** Adds the routes under `/v1/questions`. */
export function addQuestionRoutes(app: OpsServer["app"]): void {
  const { ask, askBatch, question, questions, withdraw } = routes;
  for (const route of [ask, askBatch, question, questions, withdraw])
    serve(app, route, () => refuse("QUESTIONS_UNAVAILABLE", { why: "this node keeps none" }));
}
