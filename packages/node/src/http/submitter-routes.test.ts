import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { addStaticPage } from "@quorate/telemetry";
import { afterEach, beforeEach, expect, it } from "vitest";
import { addSubmitterRoutes, type SubmitterLink } from "./submitter-routes.ts";
import { type TestServer, testServer } from "../testing/test-server.ts";

let answer: (request: IncomingMessage, response: ServerResponse) => void;
let asked: string[];
let nowMs: number;
const submitter = createServer((request, response) => {
  asked.push(`${request.url} ${request.headers.authorization ?? "-"}`);
  answer(request, response);
});
let server: TestServer;

beforeEach(async () => {
  asked = [];
  nowMs = 0;
  answer = ({ url }, response) => response.end(JSON.stringify({ reputations: [{ url }] }));
  await new Promise<void>((done) => submitter.listen(0, "127.0.0.1", done));
});
afterEach(async () => {
  await server.stop();
  submitter.closeAllConnections();
  await new Promise((done) => submitter.close(done));
});

function serve(link: Partial<SubmitterLink> = {}): TestServer {
  const { port } = submitter.address() as AddressInfo;
  server = testServer();
  const url = `http://127.0.0.1:${port}`;
  server.addRoutes((app) => {
    addSubmitterRoutes(app, {
      submitter: { url, token: "qrt_x", explorerUrl: null, ...link },
      nowMs: () => nowMs,
    });
    addStaticPage(app, [{ path: "/", contentType: "text/html", body: "<p>page</p>" }]);
  });
  return server;
}

it("passes on what the submitter says, with the token, and asks it once a second however many pages ask", async () => {
  const { app, headers } = serve();
  const ask = async () =>
    (await app.inject({ url: "/v1/submitter", headers })).json<Record<string, unknown>>();
  expect(await ask()).toMatchObject({
    configured: true,
    problem: null,
    reputations: [{ url: "/v1/reputations" }],
  });
  await ask();
  expect(asked.sort()).toEqual([
    "/v1/reputations Bearer qrt_x",
    "/v1/sender Bearer qrt_x",
    "/v1/status Bearer qrt_x",
    "/v1/submissions?limit=50 Bearer qrt_x",
  ]);
  nowMs = 1_500;
  await ask();
  expect(asked).toHaveLength(8);
});

it("says that the submitter refuses or does not answer, and is led nowhere else with the token", async () => {
  const { app, headers } = serve();
  const problem = async () => {
    nowMs += 10_000;
    return (await app.inject({ url: "/v1/submitter", headers })).json<{ problem: string }>()
      .problem;
  };
  answer = (_request, response) => response.writeHead(401).end("{}");
  expect(await problem()).toContain("needs a token");
  const starting = { error: { code: "STARTING", message: "waiting: PostgreSQL at db: refused" } };
  answer = (_request, response) => response.writeHead(503).end(JSON.stringify(starting));
  expect(await problem()).toBe(
    "the submitter answers HTTP 503: waiting: PostgreSQL at db: refused",
  );
  answer = (_request, response) => response.writeHead(502).end("<html>");
  expect(await problem()).toBe("the submitter answers HTTP 502");
  answer = ({ url }, response) =>
    url === "/elsewhere"
      ? response.end("{}")
      : response.writeHead(302, { location: "/elsewhere" }).end();
  expect(await problem()).toContain("does not answer");
  expect(asked.filter((line) => line.startsWith("/elsewhere"))).toEqual([]);
  answer = (_request, response) => response.end("x".repeat(2_000_000));
  expect(await problem()).toContain("does not answer");
});

it("asks for a submission by its id only, and tells unknown from unavailable", async () => {
  const { app, headers } = serve();
  const ask = async (id: string) => {
    const response = await app.inject({ url: `/v1/submitter/submissions/${id}`, headers });
    return [response.statusCode, response.json<{ error?: { code: string } }>().error?.code];
  };
  answer = (_request, response) => response.writeHead(404).end('{"error":{"code":"TX_UNKNOWN"}}');
  expect(await ask("tx-1")).toEqual([404, "TX_UNKNOWN"]);
  answer = (_request, response) => response.writeHead(500).end("{}");
  expect(await ask("tx-1")).toEqual([503, "SUBMITTER_UNAVAILABLE"]);
  asked = [];
  expect((await ask("..%2Fsender"))[0]).toBe(400);
  expect(asked).toEqual([]);
});

it("without a submitter it says so", async () => {
  const { app, headers } = serve({ url: null });
  expect((await app.inject({ url: "/v1/submitter", headers })).json()).toMatchObject({
    configured: false,
    problem: null,
  });
  expect((await app.inject({ url: "/v1/submitter/submissions/tx-1", headers })).statusCode).toBe(
    404,
  );
});

it("the page's own files are open, and what they show is not", async () => {
  const { app } = serve();
  const page = await app.inject({ url: "/" });
  expect([page.statusCode, page.body]).toEqual([200, "<p>page</p>"]);
  expect(page.headers["content-security-policy"]).toMatch(
    /^default-src 'none'; script-src 'self';/,
  );
  expect(page.headers["x-content-type-options"]).toBe("nosniff");
  expect((await app.inject({ url: "/v1/submitter" })).statusCode).toBe(401);
});
