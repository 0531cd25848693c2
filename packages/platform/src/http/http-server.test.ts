import dns from "node:dns/promises";
import { once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { connect, type Socket } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createApiToken } from "./api-tokens.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { addStaticPage } from "./static-page.ts";
import { head, testServer } from "./testing/test-server.ts";

const [ada, bob] = [createApiToken("ada", "operate"), createApiToken("bob", "operate")];
const by = ({ token }: typeof ada) => `authorization: Bearer ${token}`;
const JSON_BODY = ["content-type: application/json", "content-length: 50"];

/** More than the kernel buffers for a connection. */
const LARGE = Buffer.alloc(32 * 1_048_576, "a");

/** A server whose `/held` routes answer only after `release`. */
function serve(host = "127.0.0.1") {
  const server = testServer({
    host,
    tokens: () => [ada.entry, bob.entry],
    metrics: { contentType: "text/plain", text: async () => "" },
  });
  const gate = Promise.withResolvers<string>();
  const release = () => gate.resolve("done");
  onTestFinished(release);
  let held = 0;
  const hold = () => {
    held++;
    return gate.promise;
  };
  server.addRoutes((app) => {
    app.get("/tx/:id", () => "secret");
    app.post("/echo", ({ body }) => body);
    app.get("/broken", () => Promise.reject(new Error("broken")));
    app.get("/large", () => LARGE);
    app.get("/open/large", { config: { access: "open" } }, () => LARGE);
    app.get("/held", { config: { rateLimit: false } }, hold);
    app.get("/open/held", { config: { access: "open", rateLimit: false } }, hold);
    addStaticPage(app, [{ path: "/page", contentType: "text/html", body: "<p>" }]);
  });
  const answerTo = async (request: string) => textOf(await server.open(request));
  return { ...server, answerTo, release, held: () => held };
}

const refusal = (status: number, code: string) =>
  new RegExp(`^HTTP/1\\.1 ${status} .*\\r\\n\\r\\n\\{"error":\\{"code":"${code}"`, "s");

test("every answer forbids caching, unless its route says otherwise", async () => {
  const { answerTo } = serve();
  const cachingOf = async (line: string, ...headers: string[]) => {
    const answer = await answerTo(head(line, "connection: close", ...headers));
    return [answer.slice(9, 12), ...answer.matchAll(/(?<=^cache-control: ).*/gm)].join(" ");
  };
  expect(await cachingOf("GET /tx/a", by(ada))).toBe("200 no-store");
  expect(await cachingOf("HEAD /tx/a", by(ada))).toBe("200 no-store");
  for (const probe of ["/health", "/ready", "/metrics"])
    expect(await cachingOf(`GET ${probe}`)).toBe("200 no-store");
  expect(await cachingOf("GET /tx/a")).toBe("401 no-store");
  expect(await cachingOf("GET /nowhere", by(ada))).toBe("404 no-store");
  expect(await cachingOf("GET /broken", by(ada))).toBe("500 no-store");
  expect(await cachingOf("GET /%zz", by(ada))).toBe("400 no-store");
  expect(await cachingOf("nonsense")).toBe("400 no-store");
  expect(await cachingOf("GET /page")).toBe("200 no-cache");
});

test.each(["GET /health", "GET /tx/a", "GET /nowhere", "GET /%zz", "nonsense"])(
  "the answer to %s is marked as Quorate's own",
  async (line) => {
    const answer = await serve().answerTo(head(line, "connection: close"));
    expect(answer).toContain("\r\nquorate-answer: 1\r\n");
  },
);

test("an idle connection outlasts a load balancer's 60 s", async () => {
  const socket = await serve().open(head("GET /tx/a", by(ada)));
  const [answer] = await once(socket, "data");
  expect(Number(/keep-alive: timeout=(\d+)/i.exec(String(answer))?.[1])).toBeGreaterThan(60);
});

test.each([
  ["id", head(`GET /tx/${"a".repeat(1_000)}`, by(ada)), 414, "URL_TOO_LONG"],
  ["URL", head(`GET /health?${"a".repeat(20_000)}`), 431, "HEADERS_TOO_LARGE"],
  ["header", head("GET /health", `cookie: ${"a".repeat(20_000)}`), 431, "HEADERS_TOO_LARGE"],
])("a long %s gets its own status", async (_what, request, status, code) => {
  expect(await serve().answerTo(request)).toMatch(refusal(status, code));
});

test("at the timeout an unused connection closes silently, and half a request gets 408", async () => {
  const { app, answerTo, logger } = serve();
  Object.assign(app.server, { headersTimeout: 500, requestTimeout: 500 });
  const [unused, halfHead, halfBody] = await Promise.all(
    ["", "GET /hea", `${head("POST /echo", by(ada), ...JSON_BODY)}{`].map(answerTo),
  );
  expect(unused).toBe("");
  expect(halfHead).toMatch(refusal(408, "REQUEST_TIMEOUT"));
  expect(halfBody).toMatch(refusal(408, "REQUEST_TIMEOUT"));
  expect(logger.records).toMatchObject([{ message: "api listening" }]);
});

test("a kept-alive connection closes without a further answer", async () => {
  const { app, answerTo } = serve();
  Object.assign(app.server, { headersTimeout: 500, requestTimeout: 500, keepAliveTimeout: 1_500 });
  expect(await answerTo(head("GET /tx/a", by(ada)))).toMatch(/^HTTP\/1\.1 200 .*\r\n\r\nsecret$/s);
});

test("the refusal of later bytes is never sent as the answer to a request in progress", async () => {
  const server = serve();
  const socket = await server.open(head("GET /held", by(ada)));
  await expect.poll(server.held).toBe(1);
  socket.write("nonsense\r\n\r\n");
  expect(await textOf(socket)).toBe("");
});

test.runIf(process.platform === "linux")(
  "all of localhost's addresses are one server",
  async () => {
    const addresses = ["127.0.0.1", "127.0.0.2"];
    const lookup = vi.spyOn(dns, "lookup");
    lookup.mockResolvedValue(addresses.map((address) => ({ address, family: 4 })));
    syncBuiltinESMExports();
    onTestFinished(() => {
      lookup.mockRestore();
      syncBuiltinESMExports();
    });
    const server = serve("localhost");
    await server.start();
    for (const address of addresses) {
      const socket = connect(server.port(), address).end("nonsense\r\n\r\n");
      expect(await textOf(socket)).toMatch(refusal(400, "INVALID_REQUEST"));
    }
  },
);

describe("a full server", () => {
  const max = HTTP_LIMITS.httpConnectionsPerCallerMax;

  /** Opens connections whose requests are all in progress. */
  async function occupy(server: ReturnType<typeof serve>, request: string, count: number) {
    const sockets: Socket[] = [];
    const before = server.held();
    while (sockets.length < count) sockets.push(await server.open(request));
    await expect.poll(server.held).toBe(before + count);
    return sockets;
  }

  test.each([
    ["with a token", head("GET /held", by(ada), "connection: close"), [by(ada)]],
    ["without a token", head("GET /open/held", "connection: close"), []],
  ])(
    "closes an idle connection first, then answers 503, and cuts no request: %s",
    async (_who, request, headers) => {
      const server = serve();
      server.app.server.keepAliveTimeout = 0;
      const quick = head(headers.length > 0 ? "GET /tx/a" : "GET /health", ...headers);
      const busy = await occupy(server, request, max - 1);
      const idle = await server.open(quick);
      await once(idle, "data");
      const displaced = once(idle, "close");
      busy.push(...(await occupy(server, request, 1)));
      await displaced;

      const refused = await server.answerTo(quick);
      expect(refused).toMatch(refusal(503, "TOO_MANY_CONNECTIONS"));
      expect(refused).toContain("retry-after: 1\r\n");
      const other = await server.answerTo(head("GET /tx/a", by(bob), "connection: close"));
      expect(other).toMatch(/secret$/);

      server.release();
      const answers = await Promise.all(busy.map(textOf));
      expect(answers.filter((answer) => answer.endsWith("done"))).toHaveLength(max);
      expect(await server.answerTo(request)).toMatch(/done$/);
    },
  );

  /** Fills a pool with requests in progress, and one connection whose answer is not being read. */
  async function fillBesideSlowReader(prefix: string, ...headers: string[]) {
    const server = serve();
    await occupy(server, head(`GET ${prefix}/held`, "connection: close", ...headers), max - 1);
    const slow = await server.open(head(`GET ${prefix}/large`, "connection: close", ...headers));
    onTestFinished(() => {
      slow.destroy();
      server.release();
    });
    await once(slow, "readable");
    return { server, slow };
  }

  test("does not cut an answer that a caller with a token still reads", async () => {
    const { server, slow } = await fillBesideSlowReader("", by(ada));
    const refused = await server.answerTo(head("GET /tx/a", by(ada), "connection: close"));
    expect(refused).toMatch(refusal(503, "TOO_MANY_CONNECTIONS"));
    expect((await textOf(slow)).length).toBeGreaterThan(LARGE.length);
  });

  test("lets a probe displace a slow reader without a token", async () => {
    const { server } = await fillBesideSlowReader("/open");
    const answer = await server.answerTo(head("GET /health", "connection: close"));
    expect(answer).toMatch(/^HTTP\/1\.1 200 /);
  });

  test("silently closes the oldest of too many connections that send nothing", async () => {
    const server = serve();
    Object.assign(server.app.server, { headersTimeout: 0, requestTimeout: 0 });
    const [busy] = await occupy(server, head("GET /open/held", "connection: close"), 1);
    const oldest = textOf(await server.open(""));
    for (let i = 0; i < max; i++) await server.open("");
    expect(await oldest).toBe("");
    server.release();
    expect(await textOf(busy)).toMatch(/done$/);
  });
});
