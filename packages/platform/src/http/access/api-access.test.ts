import { once } from "node:events";
import { chmodSync, writeFileSync } from "node:fs";
import { memoryLogger, scratchFile } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { createMetrics } from "../../telemetry/metrics.ts";
import { EVENTS_SUBPROTOCOL } from "../api-plugins.ts";
import { type ApiRole, createApiToken, parseTokenList, readTokensFile } from "../api-tokens.ts";
import { addEventRoute, createEventFeed } from "../event-feed.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { head, testServer } from "../testing/test-server.ts";
import { TOKEN_SUBPROTOCOL } from "./api-access.ts";

const silent = (): void => undefined;
const logger = memoryLogger();
const made = (role: ApiRole) => createApiToken(`my-${role}`, role);
const [read, vote, operate] = [made("read"), made("vote"), made("operate")];
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const authorization = ({ token }: typeof read) => `authorization: Bearer ${token}`;

function serve() {
  const server = testServer({
    metrics: createMetrics(),
    tokens: () => [read, vote, operate].map(({ entry }) => entry),
  });
  const feed = createEventFeed({ hello: () => ({ hello: true }), logger });
  server.addRoutes((app) => {
    app.get("/state", ({ caller }) => ({ caller }));
    app.post("/vote", { config: { access: "vote" } }, ({ caller }) => ({ caller }));
    app.post("/order", ({ caller }) => ({ caller }));
    app.get("/dear", { config: { rateLimit: { max: 2, timeWindow: 60_000 } } }, () => ({}));
    addEventRoute(app, feed);
  });
  /** @returns the status, and the code of the refusal or the caller's name */
  const ask = async (method: "GET" | "POST", url: string, token?: string): Promise<string> => {
    const response = await server.app.inject({ method, url, headers: token ? bearer(token) : {} });
    return `${response.statusCode} ${response.json().error?.code ?? response.json().caller}`;
  };
  return { ...server, feed, ask };
}

describe("the API", () => {
  it("a token may read, and besides only what its role says", async () => {
    const { ask } = serve();
    const answersTo = ({ token }: typeof read) =>
      Promise.all([
        ask("GET", "/state", token),
        ask("POST", "/vote", token),
        ask("POST", "/order", token),
      ]);
    const no = "403 ROLE_MISSING";
    expect(await answersTo(read)).toEqual(["200 my-read", no, no]);
    expect(await answersTo(vote)).toEqual(["200 my-vote", "200 my-vote", no]);
    expect(await answersTo(operate)).toEqual(["200 my-operate", no, "200 my-operate"]);
  });

  it("nobody reads without one, not even from this machine, or with one that is not in the file", async () => {
    const { ask } = serve();
    for (const url of ["/state", "/v1/openapi.json", "/nowhere"])
      expect(await ask("GET", url)).toBe("401 TOKEN_MISSING");
    // What the file holds opens nothing: who has seen the file has no token.
    for (const token of [made("read").token, read.entry.sha256])
      expect(await ask("GET", "/state", token)).toBe("401 TOKEN_UNKNOWN");
  });

  it("a probe asks for health, readiness and metrics without one", async () => {
    const { app } = serve();
    for (const url of ["/health", "/ready", "/metrics"])
      expect([url, (await app.inject(url)).statusCode]).toEqual([url, 200]);
  });

  it("a caller who asks too often is told to wait, and the others are not", async () => {
    const { app } = serve();
    const by = async ({ token }: typeof read) =>
      (await app.inject({ url: "/dear", headers: bearer(token) })).statusCode;
    expect([await by(read), await by(read), await by(read)]).toEqual([200, 200, 429]);
    expect(await by(vote)).toBe(200);
    const refused = await app.inject({ url: "/dear", headers: bearer(read.token) });
    expect(refused.json()).toMatchObject({ error: { code: "RATE_LIMITED" } });
    expect(refused.headers["retry-after"]).toBeDefined();
  });
});

describe("a connection", () => {
  it.each([
    head("POST /vote", "content-type: application/json", "content-length: 50"),
    head("POST /nowhere", "content-type: application/json", "content-length: 50"),
    head("GET /health", "transfer-encoding: chunked"),
    head("GET /health", "connection: upgrade", "upgrade: websocket"),
  ])("without a token is refused and closed before any body: %j", async (text) => {
    const socket = await serve().open(text);
    expect((await socket.toArray()).join("")).toMatch(/^HTTP\/1.1 401 .*connection: close/is);
  });

  it("without a token can't order many answers at once, or hold up the stop", async () => {
    const server = serve();
    const slow = await server.open("GET /hea");
    const greedy = await server.open(head("GET /metrics").repeat(100));
    expect((await greedy.toArray()).join("").split("200 OK").length).toBeLessThanOrEqual(2);
    await Promise.all([server.stop(), slow.toArray()]);
  });

  it("is displaced only by connections of the same caller", async () => {
    const server = serve();
    server.app.server.keepAliveTimeout = 0;
    const used = async (by: typeof read) => {
      const socket = await server.open(head("GET /state", authorization(by)));
      await once(socket, "data");
      return socket;
    };
    const kept = await used(vote);
    const displaced = once(await used(read), "close");
    const length = HTTP_LIMITS.httpConnectionsPerCallerMax;
    for (let i = 0; i < length; i += 100)
      await Promise.all(Array.from({ length: 100 }, () => used(read)));
    await displaced;
    kept.write(head("GET /state", authorization(vote)));
    expect(String(await once(kept, "data"))).toContain("200 OK");
  });
});

describe("a token file", () => {
  it("that others can read, that is missing or wrong, is refused with what to do", () => {
    const path = scratchFile("tokens.json");
    writeFileSync(path, "[]");
    chmodSync(path, 0o640);
    expect(() => readTokensFile(path)).toThrow(`chmod 600 ${path}`);
    chmodSync(path, 0o600);
    expect(readTokensFile(path)).toEqual([]);
    expect(() => readTokensFile(scratchFile("none"))).toThrow("does not exist");
    const { token, entry } = made("read");
    const problems: readonly (readonly [string, string])[] = [
      ["{}", "must be a JSON list"],
      ["[", "is not valid JSON"],
      [JSON.stringify([{ ...entry, role: "root" }]), "entry 1: role must be one of"],
      [JSON.stringify([{ ...entry, sha256: "00" }]), "64 hexadecimal digits"],
      [JSON.stringify([entry, { ...made("read").entry, name: "my-read" }]), "entry 2: the name"],
      [JSON.stringify([entry, { ...entry, name: "other" }]), "entry 2: the same token"],
      [JSON.stringify([{ name: "x", role: "read", token }]), "holds a token itself"],
    ];
    for (const [text, problem] of problems) {
      expect(parseTokenList(text)).toEqual({ ok: false, error: expect.stringContaining(problem) });
      expect(JSON.stringify(parseTokenList(text))).not.toContain(token);
    }
  });
});

describe("the event feed", () => {
  it("is open to a browser's WebSocket with a token, says where it begins, and ends with the server", async () => {
    const { feed, ...server } = serve();
    await server.start();
    const url = `ws://127.0.0.1:${server.port()}/v1/events`;
    const refused = new WebSocket(url);
    const [failure] = await once(refused, "error");
    expect(failure).toBeDefined();

    const socket = new WebSocket(url, [EVENTS_SUBPROTOCOL, TOKEN_SUBPROTOCOL + read.token]);
    const heard: string[] = [];
    socket.addEventListener("message", ({ data }) => heard.push(String(data)));
    await once(socket, "message");
    expect(socket.protocol).toBe(EVENTS_SUBPROTOCOL);
    feed.publish({ number: 1 });
    await once(socket, "message");
    expect(heard.map((text) => JSON.parse(text))).toMatchObject([{ hello: true }, { number: 1 }]);
    const closed = once(socket, "close");
    feed.close();
    await server.stop();
    const [event] = await closed;
    expect(event).toMatchObject({ code: 1001 });
  });

  it("cuts off a listener whose connection stands still before more than its buffer waits for it", async () => {
    const { feed, open } = serve();
    const key = `sec-websocket-key: ${Buffer.alloc(16).toString("base64")}`;
    const upgrade = ["upgrade: websocket", "connection: upgrade", "sec-websocket-version: 13", key];
    const socket = await open(head("GET /v1/events", authorization(read), ...upgrade));
    const [first] = await once(socket, "data");
    expect(String(first)).toContain("101 Switching Protocols");
    // From here on nothing is read: what is sent fills the kernel's buffers first, and then our own.
    socket.pause();
    const told = logger.records.length;
    const message = { text: "x".repeat(200_000) };
    for (let i = 0; i < 2_000 && logger.records.length === told; i++) {
      feed.publish(message);
      await new Promise((done) => setImmediate(done));
    }
    expect(logger.records.slice(told)).toMatchObject([
      { message: expect.stringContaining("too slow") },
    ]);
    feed.close();
    socket.destroy();
  });

  it("cuts off who does not take in what it is sent, and nobody else", () => {
    const feed = createEventFeed({ hello: () => ({}), logger });
    const fake = (bufferedAmount: number) => {
      const said: unknown[] = [];
      const note = (what: unknown) => said.push(JSON.parse(String(what)));
      const rest = { ping: silent, terminate: silent, on: silent };
      return { said, socket: { bufferedAmount, send: note, close: note, ...rest } };
    };
    const [quick, slow] = [fake(0), fake(0)];
    for (const { socket } of [quick, slow]) feed.add(socket);
    slow.socket.bufferedAmount = HTTP_LIMITS.feedBufferBytesMax + 1;
    feed.publish({ a: 1 });
    feed.publish({ a: 2 });
    expect(slow.said).toMatchObject([{}, 1013]);
    expect(quick.said).toMatchObject([{}, { a: 1 }, { a: 2 }]);
    feed.close();
  });
});
