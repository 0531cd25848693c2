import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { gzipSync } from "node:zlib";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  type Answer,
  endsWithSignal,
  HANG,
  http,
  refusal,
  serve,
} from "../testing/scripted-rpc.ts";
import { failureAs, parts, shown } from "../testing/test-world.ts";
import { createRpcEndpoint, RpcFailure } from "./json-rpc.ts";
import { parseRpcUrl } from "./rpc-url.ts";

const failure = failureAs(RpcFailure);
const endpoint = (url: string, timeoutMs = 5_000) => createRpcEndpoint({ url, timeoutMs }, parts());
const json = (status: number, body: unknown) => http(status, JSON.stringify(body));

/** One call to a server that answers so. */
async function callBy(answer: Answer, method = "eth_chainId", path = "/"): Promise<unknown> {
  const { host, seen } = await serve({ "*": answer });
  try {
    return await endpoint(`http://ada:hunter2-hunter2@${host}${path}`).call(method, []);
  } finally {
    expect(seen).toMatchObject([{ headers: { "accept-encoding": "identity" } }]);
  }
}

describe("a JSON-RPC call", () => {
  test("gives the result, null included, also with its id as a text or in a batch of one", async () => {
    expect(await callBy(null)).toBeNull();
    for (const answer of [
      "0x1",
      json(200, { id: "1", result: "0x1" }),
      json(200, [{ id: 1, result: "0x1" }]),
    ])
      expect(await callBy(answer)).toBe("0x1");
  });

  test("fails when the endpoint switches protocols instead of answering", async () => {
    const switched =
      "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n";
    const server = createServer((socket) => socket.once("data", () => socket.end(switched)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await expect(endpoint(url).call("eth_chainId", [])).rejects.toThrow(RpcFailure);
  });

  test("keeps the endpoint's code, words and data of an error", async () => {
    const said = { kind: "error", message: "reverted", rpcCode: 3, data: "0x12" } as const;
    await failure(callBy(refusal("reverted", 3, "0x12")), said);
  });

  test.each([
    [
      "a JSON-RPC error with HTTP 400",
      json(400, { id: 1, error: { code: 1, message: "no" } }),
      "error",
    ],
    ["HTTP 500", http(500, "oops"), "unreachable"],
    ["a gateway's error in JSON", json(503, { error: { code: "NoUpstream" } }), "unreachable"],
    ["a JSON-RPC error with HTTP 500", json(500, { error: { code: 1, message: "no" } }), "error"],
    ["text that is not JSON", http(200, "<html>"), "malformed"],
    ["an answer to another request", json(200, { jsonrpc: "2.0", id: 99, result: 1 }), "malformed"],
    ["an answer without a result", json(200, { jsonrpc: "2.0", id: 1 }), "malformed"],
    ["a redirect to nowhere", http(307), "unreachable"],
  ] as const)("takes %s for a failure", async (_name, answer, kind) => {
    await failure(callBy(answer), { kind });
  });

  test.each([
    ["in the data", refusal("invalid params", 1, { payload: "Why" })],
    [
      "in an error within the error",
      json(200, { error: { message: "x", data: { error: "Why" } } }),
    ],
    ["in an error that is a text", json(200, { error: "Why" })],
    ["in the body of an HTTP 400", json(400, { message: "Why" })],
    ["in the body of an HTTP 413 that is no JSON", http(413, "Why")],
    ["in the only part of a batch", json(200, [{ error: { code: 1, message: "Why" } }])],
  ])("has the reason among its words when it is %s", async (_name, answer) => {
    expect((await failure(callBy(answer), { kind: "error" })).words).toContain("why");
  });

  test("that was refused for its rate says why, though it counts as unreachable", async () => {
    const call = callBy(json(429, { error: { code: 1, message: "Range too wide" } }));
    await failure(call, { kind: "unreachable", words: "range too wide", httpStatus: 429 });
  });

  test.each([
    [308, "https://other.example/v2/s3cret-key", "https://other.example: use that URL"],
    [301, "/login", "another path: see the provider's URL"],
    [302, "http://", "an invalid URL"],
  ])("follows no redirect %i to %s, and says where it leads", async (httpStatus, location, to) => {
    const said = { kind: "unreachable", httpStatus, message: `it redirects to ${to}` } as const;
    await failure(callBy(http(httpStatus, "", { location })), said);
  });

  test("that is refused with 401 names the key, and the reason where there is one", async () => {
    const [kind, message] = ["unreachable", "it refuses the key in this URL (HTTP 401)"] as const;
    await failure(callBy(http(401, "denied")), { kind, message });
    const expired = json(401, { error: { code: -32_000, message: "Your plan has expired" } });
    await failure(callBy(expired), { kind, message: `${message}: Your plan has expired` });
  });

  test("fails when no answer comes in time, and says why an endpoint cannot be reached", async () => {
    const { url, close } = await serve({ "*": HANG });
    const late = endpoint(url, 50).call("eth_chainId", []);
    await failure(late, { kind: "unreachable", message: "no answer within 50 ms" });
    const closed = await serve();
    await Promise.all([close(), closed.close()]);
    await failure(endpoint(closed.url).call("eth_chainId", []), { message: "ECONNREFUSED" });
  });

  test("ends with the signal's reason", () =>
    endsWithSignal((url, signal) => endpoint(url).call("eth_chainId", [], { signal })));
});

describe("the secrets in an endpoint's URL", () => {
  test("go into the request and nowhere else", async () => {
    const { host, seen } = await serve({ "*": refusal("key s3cr3t-key at /v2/s3cr3t-key") });
    const url = `http://alice7:p%40ssword@${host}/v2/s3cr3t-key?token=t0ken-t0ken`;
    const { call, label } = endpoint(url);
    expect(shown(await failure(call("m", [])))).not.toMatch(/alice7|ssword|s3cr3t|t0ken/);
    expect(seen[0]?.headers.authorization).toBe(`Basic ${btoa("alice7:p@ssword")}`);
    expect(label).toBe(host);
  });

  test("may hold a bare percent sign", () => {
    const { authorization } = parseRpcUrl("https://user:50%off@host.example");
    expect(authorization).toBe(`Basic ${btoa("user:50%off")}`);
  });

  test.each(["ws://host/s3cr3t-key", "s3cr3t-key", "http://"])("are not shown of %s", (bad) => {
    expect(() => parseRpcUrl(bad)).toThrow(/must be an http/);
    expect(() => parseRpcUrl(bad)).not.toThrow(/s3cr3t/);
  });
});

describe("an endpoint that means harm", () => {
  test.each([
    ["eth_chainId", 131_072],
    ["eth_getBlockByNumber", 2_097_152],
    ["eth_getLogs", 4_194_304],
  ])("answers %s with megabytes, packed or not: they are not read", async (method, most) => {
    const long = `{"jsonrpc":"2.0","id":1,"result":[{}${",{}".repeat(2_000_000)}]}`;
    const bomb = gzipSync(long);
    expect(bomb.length).toBeLessThan(20_000);
    for (const answer of [http(200, long), http(200, bomb, { "content-encoding": "gzip" })])
      await failure(callBy(answer, method), { kind: "malformed" }, `longer than ${most} bytes`);
  });

  test("names a reason among a million parts: it is found, and the rest is not looked at", async () => {
    const body = `{"id":1,"error":{"data":[${"{},".repeat(1_000_000)}"late"],"message":"no"}}`;
    const call = callBy(http(200, body), "eth_getLogs");
    await failure(call, { kind: "error", message: "no", words: "no" });
  });

  test("quotes a secret decoded, in part, in other case or with invisible letters between: it is not shown", async () => {
    const key = "AbCdEf0123456789%2BsecretKEY";
    const [part, hidden] = [`${key.slice(0, 16)}...`, key.replaceAll(/./g, "$&\u200b")];
    for (const quoted of [decodeURIComponent(key), key.toLowerCase(), part, hidden]) {
      const error = await failure(callBy(refusal(`invalid key ${quoted}`), "m", `/v3/${key}`));
      expect(error.message).toMatch(/^invalid key \[redacted\](\.\.\.)?$/);
      expect(error.words).not.toMatch(/abcdef|secretkey/);
    }
    const login = callBy(refusal("login of ada:hunter2-hunter2 failed"));
    await failure(login, { message: "login of ada:[redacted] failed" });
  });

  test("sends codes for a terminal: none of them is left", async () => {
    const codes = refusal("\u001b[2J\u001b]0;owned\u0007all is well\n\u202eok");
    const { words } = await failure(callBy(codes), { message: "[2J ]0;owned all is well ok" });
    expect(words).not.toMatch(/\p{C}/u);
  });
});
