import { NODE_API, openApiDocument } from "@quorate/api";
import { createApiToken, createMetrics, createOpsServer } from "@quorate/telemetry";
import { memoryLogger } from "@quorate/testkit";
import { expect, it } from "vitest";
import { addRoutes, type RouteContext } from "./routes.ts";
import { addSubmitterRoutes, type SubmitterLinkContext } from "./submitter-routes.ts";

const caller = createApiToken("test", "read");
const headers = { authorization: `Bearer ${caller.token}` };

it("the node serves the routes of its contract and no others, and tells that contract", async () => {
  const server = createOpsServer({
    host: "127.0.0.1",
    port: 0,
    metrics: createMetrics({}),
    logger: memoryLogger(),
    health: () => ({ status: "ok", uptimeSeconds: 1, version: "0" }),
    ready: () => ({ ready: true, checks: [] }),
    bodyLimitBytes: 1,
    tokens: () => [caller.entry],
    api: NODE_API,
  });
  const served: string[] = [];
  server.app.addHook("onRoute", ({ method, url }) => {
    if (method !== "HEAD") served.push(`${String(method)} ${url}`);
  });
  // Nothing is asked of it: only which routes there are is looked at.
  server.addRoutes((app) => {
    addRoutes(app, {} as RouteContext);
    addSubmitterRoutes(app, {} as SubmitterLinkContext);
  });
  const document = (await server.app.inject({ url: "/v1/openapi.json", headers })).json();
  expect(document).toEqual(openApiDocument(NODE_API, "0"));
  const described = Object.values(NODE_API.routes).map(({ method, path }) => `${method} ${path}`);
  expect(served.sort()).toEqual([...described, "GET /v1/openapi.json"].sort());
});
