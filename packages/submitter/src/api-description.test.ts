import { openApiDocument, SUBMITTER_API } from "@quorate/api";
import { createApiToken, createMetrics, createOpsServer } from "@quorate/telemetry";
import { memoryLogger } from "@quorate/testkit";
import { expect, it } from "vitest";
import { addSubmitterRoutes, type SubmitterApiContext } from "./api.ts";

const caller = createApiToken("test", "read");
const headers = { authorization: `Bearer ${caller.token}` };

it("the submitter serves the routes of its contract and no others, and tells that contract", async () => {
  const server = createOpsServer({
    host: "127.0.0.1",
    port: 0,
    metrics: createMetrics(),
    logger: memoryLogger(),
    version: "0",
    checks: () => [],
    tokens: () => [caller.entry],
    api: SUBMITTER_API,
  });
  const served: string[] = [];
  server.app.addHook("onRoute", ({ method, url }) => {
    if (method !== "HEAD") served.push(`${String(method)} ${url}`);
  });
  // Nothing is asked of it: only which routes there are is looked at.
  server.addRoutes((app) => addSubmitterRoutes(app, {} as SubmitterApiContext));
  const document = (await server.app.inject({ url: "/v1/openapi.json", headers })).json();
  expect(document).toEqual(openApiDocument(SUBMITTER_API, "0"));
  const described = Object.values(SUBMITTER_API.routes).map(
    ({ method, path }) => `${method} ${path}`,
  );
  expect(served.sort()).toEqual([...described, "GET /v1/openapi.json"].sort());
});
