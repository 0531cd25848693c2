import { json } from "node:stream/consumers";
import { loopbackServer, realClock } from "@quorate/testkit";
import { encodeAbiParameters, toFunctionSelector } from "viem";
import { expect, test } from "vitest";
import { readConsumer } from "./read-consumer.ts";

const ADDRESS = `0x${"ab".repeat(20)}`;
const VIEWS = { recorder: ADDRESS, clusterId: "test", sourceChainId: "1", source: ADDRESS };
const GUARD = { firstSourceBlock: "7", sourceEvent: `0x${"cd".repeat(32)}` };
const TYPES = {
  recorder: "address",
  clusterId: "string",
  sourceChainId: "uint256",
  source: "address",
  firstSourceBlock: "uint64",
  sourceEvent: "bytes32",
  confirmationsMax: "uint64",
};
const error = (code, message) => ({ error: { code, message } });

const consumer = (views) => (method, call) => {
  if (method !== "eth_call") return { result: method === "eth_chainId" ? "0x2" : "0x60" };
  const name = Object.keys(views).find((one) => toFunctionSelector(`${one}()`) === call.data);
  if (name === undefined) return error(3, "execution reverted");
  return { result: encodeAbiParameters([{ type: TYPES[name] }], [views[name]]) };
};
const answering = (changed, answer) => (method, call) =>
  method === changed ? answer : consumer(VIEWS)(method, call);
const ENDPOINTS = {
  right: consumer(VIEWS),
  guard: consumer({ ...VIEWS, ...GUARD }),
  dvn: consumer({ ...VIEWS, sourceEvent: GUARD.sourceEvent, confirmationsMax: "20" }),
  wrong: consumer({ ...VIEWS, clusterId: "other" }),
  partial: consumer({ recorder: ADDRESS }),
  fallback: answering("eth_call", { result: "0x" }),
  empty: answering("eth_getCode", { result: "0x" }),
  limited: answering("eth_call", error(-32_005, "rate limit exceeded")),
  foreign: answering("eth_chainId", { result: "0x9" }),
};

test.each([
  ["right", "views"],
  ["wrong right right", "views"],
  ["guard", "views"],
  ["dvn", "views"],
  ["partial", "no views"],
  ["fallback", "no views"],
  ["empty", "no contract"],
  ["limited", "unknown"],
  ["foreign", "unknown"],
  ["wrong limited", "unknown"],
  ["wrong wrong right right", "unknown"],
  ["wrong wrong foreign foreign", "unknown"],
])("endpoints that are %s show: %s", async (names, found) => {
  const start = (name) =>
    loopbackServer((request, response) => {
      void json(request).then(({ id, method, params }) =>
        response.end(JSON.stringify({ id, ...ENDPOINTS[name](method, params[0]) })),
      );
    });
  const rpcUrls = (await Promise.all(names.split(" ").map(start))).map(({ url }) => url);
  expect(await readConsumer({ rpcUrls, chainId: 2 }, ADDRESS, { clock: realClock })).toEqual({
    found,
    views: found === "views" ? VIEWS : null,
    guard: names === "guard" ? GUARD : undefined,
    confirmationsMax: names === "dvn" ? "20" : undefined,
  });
});
