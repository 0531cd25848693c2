import { NODE_API } from "@quorate/api";
import { namedOpenApiDocument } from "@quorate/api/internal";
import { addEventRoute, type EventFeed } from "@quorate/platform/http";
import { expect, it } from "vitest";
import { ObserverDesk } from "../../../bridge/src/reports/observer-desk.ts";
import { testServer } from "../testing/test-server.ts";
import { addCertificateRoute } from "./certificate-route.ts";
import { addDocumentRoutes, type DocumentContext } from "./documents/document-routes.ts";
import { addOutcomeRoute } from "./outcome-route.ts";
import { addProblemRoute } from "./problems.ts";
import { addProposalsRoute, type ProposalContext } from "./proposals-route.ts";
import { addRoutes, type RouteContext } from "./routes.ts";
import { addSubmitterRoutes, type SubmitterLinkContext } from "./submitter-routes.ts";

it("the node serves the routes of its contract and no others, and tells that contract", async () => {
  const server = testServer();
  const served: string[] = [];
  server.app.addHook("onRoute", ({ method, url }) => {
    if (method !== "HEAD") served.push(`${String(method)} ${url}`);
  });
  // Nothing is asked of it: only which routes there are is looked at.
  server.addRoutes((app) => {
    addEventRoute(app, {} as EventFeed);
    addCertificateRoute(app, () => undefined);
    addOutcomeRoute(app, {
      cluster: "0x",
      nodeId: "n",
      feed: () => undefined,
      questions: () => ({ nameOf: () => null }),
    });
    addRoutes(app, {} as RouteContext);
    addDocumentRoutes(app, {} as DocumentContext);
    addProposalsRoute(app, {} as ProposalContext);
    addSubmitterRoutes(app, {} as SubmitterLinkContext);
    new ObserverDesk({ notices: { listen: () => {} } }).addRoutes(app);
    addProblemRoute({ app, problems: () => [] }, async () => []);
  });
  const document = await server.app.inject({ url: "/v1/openapi.json", headers: server.headers });
  expect(document.json()).toEqual(namedOpenApiDocument(NODE_API, "0"));
  const described = Object.values(NODE_API.routes).map(({ method, path }) => `${method} ${path}`);
  expect(served.sort()).toEqual([...described, "GET /v1/openapi.json"].sort());
});
