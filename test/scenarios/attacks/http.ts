import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer, request } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { type ApiAccess, createNodeClient, fetchApi } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import type { LocalApp } from "@quorate/dev/cluster";
import { alone } from "../lib/attack/alone.ts";
import { type Stage, TARGET } from "../lib/attack/stage.ts";

const CONNECTIONS = 5_000;
/** What a connection sends before it falls silent. */
const BEGINNINGS = ["", "GET /hea", `POST /v1/votes HTTP/1.1\r\nhost: ${"x".repeat(8_000)}`];
const ODD_TEXTS = ["", "x", "-1", "1.5", "9".repeat(30), "%00", "%ff", "__proto__"];
const nested = (levels: number): string => `${"[".repeat(levels)}${"]".repeat(levels)}`;
const ODD_VALUES = ["null", "1e999", '"\\u0000"', '{"toString":1}', nested(900), nested(30_000)];
const ODD_BODIES = ODD_VALUES.flatMap((odd) => [
  odd,
  `{"votes":[${odd}]}`,
  `{"txId":${odd},"value":${odd},"operator":${odd},"reason":${odd}}`,
]);
/** What a process may log for other reasons meanwhile. It gets more than 5,000 requests and connections. */
const LOG_LINES_MAX = 20;

export const scenarios = [
  alone({
    name: "alone-proxy",
    summary:
      "a plain web proxy stands before every API, so all callers come from loopback: no stranger, other trustee or operator votes through a node, and no stranger or trustee freezes the submitter",
    without: [
      {
        rule: "loopback needs a token too",
        module: "platform/src/http/access/api-access.ts",
        text: "const token = bearerOf(request);",
        instead: `
        const token = bearerOf(request);
        if (token === null && request.ip === "127.0.0.1") return "loopback";
      `,
      },
    ],
    act: async (stage) => {
      const { submitters, directory } = stage.cluster;
      const [submitter] = submitters;
      const reader =
        submitter && (await readFile(`${directory}/trustee-5/submitter.token`, "utf8"));
      const held = {
        "a stranger": undefined,
        "another trustee": stage.node("trustee-5").token,
        ...(reader && { "a node's token for the submitter": reader.trim() }),
      };
      const attack = async (
        app: LocalApp,
        path: string,
        body: object,
        more = {},
      ): Promise<void> => {
        const url = await proxyFor(stage, app);
        const own = await fetchApi({ url, token: app.token }, "/v1/status");
        stage.expect(own.ok, `${app.name} refuses its own token through the proxy`);
        for (const [who, token] of Object.entries({ ...held, ...more })) {
          const { status } = await fetchApi({ url, token }, path, { body });
          if (status !== 401 && status !== 403)
            stage.harms.push(`${app.name} answers ${status} to ${path} by ${who}`);
        }
      };
      const vote = { txId: TARGET, value: "1000000" };
      for (const node of stage.honest)
        await attack(
          node,
          "/v1/votes",
          vote,
          submitter && { "the submitter's operator": submitter.token },
        );
      if (stage.harms.length > 0) await stage.reached(TARGET, "confirmed");
      if (submitter)
        await attack(submitter, "/v1/sender/freeze", { operator: "mallory", reason: "for fun" });
      await stage.nothingRecorded(TARGET, "a vote through the proxy");
    },
  }),

  alone({
    name: "alone-requests",
    summary:
      "5,000 idle and slow connections, and malformed requests to every route of a node and the submitter: clients are still served, nothing answers 500, and a stranger fills no log and gets no receipt",
    without: [
      {
        rule: "a new connection displaces an old one",
        module: "platform/src/http/connections.ts",
        text: "forget(idle.destroy())",
        instead: "forget(socket.destroy())",
      },
      {
        rule: "no route sees a deep body or a repeated parameter",
        module: "platform/src/http/http-server.ts",
        text: "refuseOddShapes(app);",
        instead: "",
      },
    ],
    act: async (stage) => {
      const node = stage.node("trustee-1");
      for (const app of [...stage.cluster.submitters, node]) {
        const lines = async () => (await readFile(app.logFile, "utf8")).split("\n").length;
        const requests = await oddRequests(app);
        const sendAll = async (token: string | undefined, statusMin: number, statusMax: number) => {
          for (const [path, body] of requests) {
            const status = await statusOf({ url: app.url, token }, path, body);
            // A connection that is closed with its body unread may be reset.
            const mayReset =
              body !== undefined && (token === undefined || body.length > LIMITS.httpBodyBytesMax);
            if (status === 0 ? !mayReset : status < statusMin || status > statusMax)
              stage.harms.push(`${app.name} answers ${status} to ${path}`);
          }
        };
        const before = await lines();
        await sendAll(undefined, 400, 401);
        await crowd(stage, app);
        const logged = (await lines()) - before;
        stage.expect(logged <= LOG_LINES_MAX, `a stranger made ${app.name} log ${logged} lines`);
        const { receipts } = await createNodeClient(node).receipts({ reason: "malformed" });
        stage.expect(receipts.length === 0, `a stranger got ${receipts.length} receipts`);
        await sendAll(app.token, 200, 499);
        stage.figures[app.name] = `${requests.length} odd requests, ${logged} lines logged`;
      }
    },
  }),
];

/** Like nginx with a bare `proxy_pass`: it sets Host to the target's, and adds no header. @returns its URL */
async function proxyFor({ context }: Stage, { url }: LocalApp): Promise<string> {
  const proxy = createServer((incoming, outgoing) => {
    const headers = { ...incoming.headers, host: new URL(url).host };
    const upstream = request(`${url}${incoming.url}`, { method: incoming.method, headers });
    upstream.on("response", (answer) => answer.pipe(outgoing.writeHead(answer.statusCode ?? 502)));
    incoming.pipe(upstream).on("error", () => outgoing.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  context.atEnd(async () => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

/** Holds many connections open, and asks on new ones meanwhile. */
async function crowd(stage: Stage, app: LocalApp): Promise<void> {
  const sockets: Socket[] = [];
  const open = (_: unknown, index: number): Promise<unknown> => {
    const socket = connect(Number(new URL(app.url).port), "127.0.0.1").on("error", () => {});
    sockets.push(socket);
    socket.write(BEGINNINGS[index % BEGINNINGS.length] ?? "");
    return once(socket, "connect");
  };
  try {
    while (sockets.length < CONNECTIONS) await Promise.all(Array.from({ length: 250 }, open));
    const sinceMs = performance.now();
    const health = await statusOf({ url: app.url, token: undefined }, "/health");
    const client = await statusOf(app, "/v1/status");
    stage.recovery[`answers of ${app.name} in the crowd`] = Math.round(performance.now() - sinceMs);
    if (health !== 200) stage.harms.push(`${app.name} does not answer /health in the crowd`);
    if (client !== 200) stage.harms.push(`${app.name} does not answer its client in the crowd`);
  } finally {
    for (const socket of sockets) socket.destroy();
  }
  await stage.comes(async () => (await statusOf(app, "/health")) === 200, "the crowd to leave");
}

type OddRequest = readonly [path: string, body?: string];
interface Route {
  readonly get?: { readonly parameters?: readonly { name: string; in: string }[] };
}

/** For each parameter and body that the process's own OpenAPI document names. */
async function oddRequests(app: LocalApp): Promise<readonly OddRequest[]> {
  const document = await (await fetchApi(app, "/v1/openapi.json")).json();
  const { paths } = document as { paths: Record<string, Route> };
  return Object.entries(paths).flatMap(([pattern, { get }]): readonly OddRequest[] => {
    const path = (text = "tx"): string => pattern.replaceAll(/\{\w+\}/g, text);
    if (get === undefined) return ODD_BODIES.map((body) => [path(), body]);
    return (get.parameters ?? []).flatMap(({ name, in: place }): readonly OddRequest[] => {
      if (place === "path") return ODD_TEXTS.map((text) => [path(text)]);
      // These two act together only, and most values would make the request wait.
      const texts = name === "timeoutMs" ? ["-1&wait=CONFIRMED", "1.5&wait=CONFIRMED"] : ODD_TEXTS;
      const query = `${path()}?${name === "wait" ? "timeoutMs=1&" : ""}${name}=`;
      return [...texts, `a&${name}=b`].map((text) => [query + text]);
    });
  });
}

/** On a connection of its own. @returns 0 when that is closed without an answer */
function statusOf({ url, token }: ApiAccess, path: string, body?: string): Promise<number> {
  const headers = {
    "content-type": "application/json",
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
  };
  return new Promise((resolve) => {
    request(url + path, { method: body === undefined ? "GET" : "POST", headers, agent: false })
      .on("response", (response) => resolve(response.resume().statusCode ?? 0))
      .on("error", () => resolve(0))
      .end(body);
  });
}
