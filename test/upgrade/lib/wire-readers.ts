// These readers give a release's code fixed messages, and record what it understands and sends.

import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { memoryLogger } from "@quorate/testkit";
import type { Reader } from "./fixtures.ts";
import { SIGNING } from "./later-readers.ts";
import { openDesk } from "./payment-readers.ts";
import type { Release } from "./releases.ts";

const hex = (byte: string, count = 32): string => `0x${byte.repeat(count)}`;
const GUARD = hex("b2", 20);
const VOTE = { txId: "tx-1", value: "7" };

/** Both reports have every optional field of 0.4.0. */
const ROUTE = {
  sourceChainId: 1,
  source: hex("a1", 20),
  topic: hex("c3"),
  finality: "safe",
  destinationChainId: 8_453,
  consumer: GUARD,
  block: 7,
  isReading: true,
  endBlock: 9,
  where: "to 0xd0 #0123abcd",
  hasWatch: true,
};
const WATCH = {
  chainId: 8_453,
  guard: GUARD,
  guardian: hex("d4", 20),
  lapses: ["unarmed", "funds"],
  isBlind: false,
  isPaused: true,
  pausedBy: hex("e5", 20),
  refuted: {
    count: 5,
    first: ["paid", "held"].map((kind, ordinal) => ({
      kind,
      logHash: hex(`0${ordinal}`),
      transactionHash: hex("f6"),
      ordinal,
      why: "the transaction has no such log",
    })),
  },
  overdue: 3,
  announcements: { count: 1, first: [{ call: "setDelay(3600)", readyAt: 1_700_086_400 }] },
};

/** The fields that 0.5.0 adds to what nodes send each other. */
const ROUTE_WITH_REORG = { ...ROUTE, reorgedBlock: 6 };
const WATCH_WITH_APPROVALS = {
  ...WATCH,
  announcements: {
    count: 1,
    first: [{ call: "withdraw(...)", readyAt: 1_700_086_400, whole: "withdraw 5 USD to 0xd0" }],
  },
  approvals: { required: 5, guardians: 6, canApprove: true },
};

export const WIRE_READERS: Readonly<Record<string, Reader>> = {
  "notices of routes/1 and watches/1": (release) => passOn(release, ROUTE, WATCH),

  "the request headers that a node understands": async (release) => {
    await using node = await startOverloadedNode(release);
    const authorization = `Bearer ${node.token}`;
    const park = async (path: string, body: object) => {
      const headers = {
        authorization,
        "content-type": "application/json",
        prefer: "respond-async",
      };
      const response = await fetch(node.url + path, {
        method: "POST",
        headers,
        body: JSON.stringify(body),
      });
      const retryAfter = response.headers.get("retry-after");
      return { status: response.status, retryAfter, answer: await response.json() };
    };
    const events = `${node.url}/v1/events`;
    const { position } = await firstEventOf(events, { authorization });
    const { resumed } = await firstEventOf(events, { authorization, "last-event-id": position });
    return {
      prefer: [await park("/v1/votes", VOTE), await park("/v1/votes/batch", { votes: [VOTE] })],
      "last-event-id": { resumed },
      "sec-websocket-protocol": await agreedProtocolOf(events, node.token),
    };
  },

  "the request headers that a client sends": async (release) => {
    const { createNodeClient } = await release.load("api/src/index.ts");
    await using node = await startOverloadedNode(release);
    await createNodeClient({ url: node.url, token: node.token }).voteBatch([VOTE], { park: true });
    const [{ authorization, prefer, "content-type": contentType }] = node.receivedHeaders;
    return { authorization: authorization.replace(node.token, "TOKEN"), prefer, contentType };
  },
};

export const APPROVAL_WIRE_READERS: Readonly<Record<string, Reader>> = {
  "notices with approvals, a whole announcement and a reorg": (release) =>
    passOn(release, ROUTE_WITH_REORG, WATCH_WITH_APPROVALS),
};

/** What a release's node understands of these reports, and what it sends on. */
async function passOn(release: Release, route: object, watch: object) {
  const { desk, hear, sent, watches } = await openDesk(release);
  hear(Buffer.from(JSON.stringify({ routes: [route] })));
  watches.hear(Buffer.from(JSON.stringify({ watches: [watch] })));
  desk.start(AbortSignal.timeout(0));
  const heard = desk.guards().flatMap((guard) => guard.watches);
  assert(sent.length > 0 && watches.sent.length > 0, "the node accepts both reports");
  return {
    routes: { heard: desk.view(), sent },
    watches: { heard: heard.map(({ state, report }) => ({ state, report })), sent: watches.sent },
  };
}

/** A release's HTTP server and routes, in front of an engine that can only park votes. */
async function startOverloadedNode({ load }: Release) {
  const http = await load("platform/src/http/index.ts");
  const { createMetrics } = await load("platform/src/telemetry/index.ts");
  const { addRoutes } = await load("node/src/http/routes.ts");
  const { token, entry } = http.createApiToken("fixture", "vote");
  const logger = memoryLogger();
  const server = http.createOpsServer({
    host: "127.0.0.1",
    port: 0,
    version: "0",
    metrics: createMetrics(),
    logger,
    checks: () => [],
    tokens: () => [entry],
  });
  const node = {
    set: SIGNING.set,
    intake: { hasRoom: () => false, isTurnNear: () => false, retrySeconds: () => 1 },
    parking: { canPark: true, park: (_txId, _value, isAsked) => (isAsked ? 3 : null) },
  };
  const feed = http.createEventFeed({ hello: () => ({}), logger });
  server.addRoutes((app) => {
    addRoutes(app, { node, nodeId: "trustee-1" });
    http.addEventRoute(app, feed);
  });
  const receivedHeaders = [];
  server.app.server.on("request", ({ headers }) => receivedHeaders.push(headers));
  await server.start();
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    token,
    receivedHeaders,
    [Symbol.asyncDispose]: async () => {
      feed.close();
      await server.stop();
    },
  };
}

async function firstEventOf(url: string, headers: Record<string, string>) {
  const [response] = await once(get(url, { headers }), "response");
  let text = "";
  for await (const chunk of response) {
    text += chunk;
    const [, data] = /^data: (.*)\n/m.exec(text) ?? [];
    if (data !== undefined) return JSON.parse(data);
  }
  throw new Error(`${url} sent no event: ${text}`);
}

/** A browser's WebSocket sends its token as a subprotocol. @returns "" if the node refuses it */
async function agreedProtocolOf(url: string, token: string): Promise<string> {
  const socket = new WebSocket(url, ["quorate.events.v1", `quorate.token.${token}`]);
  await Promise.race([once(socket, "open"), once(socket, "error")]);
  socket.close();
  return socket.protocol;
}
