import { createServer, type ServerResponse } from "node:http";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";

import { createRpcEndpoint, RpcFailure } from "./json-rpc.ts";
import { parseRpcUrl } from "./rpc-url.ts";
import { failureAs, startScriptedRpc as serve, systemClock } from "../testing/test-world.ts";

function endpoint(url: string, timeoutMs = 5_000): ReturnType<typeof createRpcEndpoint> {
  return createRpcEndpoint({ url, timeoutMs }, { clock: systemClock });
}

const failure = failureAs(RpcFailure);

test("a password in a URL may hold a bare percent sign", () => {
  const { authorization } = parseRpcUrl("https://user:50%off@host.example");
  expect(authorization).toBe(`Basic ${btoa("user:50%off")}`);
});

describe("a JSON-RPC call", () => {
  test("gives the result, null included", async () => {
    const server = await serve((method) => ({ result: method === "eth_chainId" ? "0x1" : null }));
    const { call } = endpoint(server.url);
    expect(await call("eth_chainId", [])).toBe("0x1");
    expect(await call("eth_getTransactionReceipt", ["0x"])).toBeNull();
  });

  test("keeps the endpoint's code, words and data of an error", async () => {
    const server = await serve(() => ({ error: { code: 3, message: "reverted", data: "0x12" } }));
    expect(await failure(endpoint(server.url).call("eth_call", []))).toMatchObject({
      kind: "error",
      message: "reverted",
      rpcCode: 3,
      data: "0x12",
    });
  });

  test("reads a JSON-RPC error that came with HTTP 400", async () => {
    const text = JSON.stringify({ jsonrpc: "2.0", id: 1, error: { code: -32_000, message: "no" } });
    const server = await serve(() => ({ status: 400, text }));
    expect((await failure(endpoint(server.url).call("eth_call", []))).kind).toBe("error");
  });

  test.each([
    ["HTTP 500", { status: 500, text: "oops" }, "unreachable"],
    ["HTTP 429", { status: 429, text: "slow down" }, "unreachable"],
    ["text that is not JSON", { status: 200, text: "<html>" }, "malformed"],
    [
      "an answer to another request",
      { status: 200, text: '{"jsonrpc":"2.0","id":99,"result":1}' },
      "malformed",
    ],
    ["an answer without a result", { status: 200, text: '{"jsonrpc":"2.0","id":1}' }, "malformed"],
    ["a redirect", { status: 307, text: "" }, "unreachable"],
  ] as const)("takes %s for a failure", async (_name, scripted, kind) => {
    const server = await serve(() => scripted);
    expect((await failure(endpoint(server.url).call("eth_chainId", []))).kind).toBe(kind);
  });

  test.each([
    [
      "in the data",
      200,
      { error: { code: 1, message: "invalid params", data: { payload: "Why" } } },
    ],
    ["in an error within the error", 200, { error: { message: "x", data: { error: "Why" } } }],
    ["in an error that is a text", 200, { error: "Why" }],
    ["in the body of an HTTP 400", 400, { message: "Why" }],
    ["in the body of an HTTP 413 that is no JSON", 413, "Why"],
    ["in the only part of a batch", 200, [{ error: { code: 1, message: "Why" } }]],
  ])("has the reason among its words when it is %s", async (_name, status, body) => {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const error = await failure(
      endpoint((await serve(() => ({ status, text }))).url).call("m", []),
    );
    expect(error.kind).toBe("error");
    expect(error.words).toContain("why");
  });

  test("that was refused for its rate says why, though it counts as unreachable", async () => {
    const text = JSON.stringify({ error: { code: 1, message: "Range too wide" } });
    const server = await serve(() => ({ status: 429, text }));
    expect(await failure(endpoint(server.url).call("eth_getLogs", []))).toMatchObject({
      kind: "unreachable",
      words: "range too wide",
      httpStatus: 429,
    });
  });

  test.each([
    ["https://other.example/v2/s3cret-key", "it redirects to https://other.example: use that URL"],
    ["/login", "it redirects to another path: see the provider's URL"],
  ])("follows no redirect to %s, and says where it leads", async (location, text) => {
    const server = await serve(() => ({ status: 301, text: "", location }));
    const error = await failure(endpoint(server.url).call("eth_chainId", []));
    expect([error.kind, error.message]).toEqual(["unreachable", text]);
  });

  test.each([
    ["no JSON", "denied", "it refuses the key in this URL (HTTP 401)"],
    [
      "a JSON-RPC error",
      JSON.stringify({ error: { code: -32_000, message: "Your plan has expired" } }),
      "it refuses the key in this URL (HTTP 401): Your plan has expired",
    ],
  ])("that is refused with 401 and %s names the key", async (_name, text, said) => {
    const server = await serve(() => ({ status: 401, text }));
    const error = await failure(endpoint(server.url).call("eth_chainId", []));
    expect([error.kind, error.message]).toEqual(["unreachable", said]);
  });

  test("reads a result with its id as a text, or in a batch of one", async () => {
    for (const body of [{ id: "1", result: "0x1" }, [{ id: 1, result: "0x1" }]]) {
      const server = await serve(() => ({ status: 200, text: JSON.stringify(body) }));
      expect(await endpoint(server.url).call("eth_chainId", [])).toBe("0x1");
    }
  });

  test("stops reading an answer that is too long", async () => {
    const server = await serve(() => ({ status: 200, text: " ".repeat(17 * 1_024 * 1_024) }));
    const error = await failure(endpoint(server.url).call("eth_getLogs", []));
    expect(error.kind).toBe("malformed");
    expect(error.message).toContain("longer than");
  });

  test("fails when no answer comes in time", async () => {
    const server = await serve(() => ({ hang: true }));
    const error = await failure(endpoint(server.url, 50).call("eth_chainId", []));
    expect(error).toMatchObject({ kind: "unreachable", message: "no answer within 50 ms" });
  });

  test("says why an endpoint cannot be reached", async () => {
    const server = await serve(() => ({ result: null }));
    await server.close();
    expect((await failure(endpoint(server.url).call("eth_chainId", []))).message).toBe(
      "ECONNREFUSED",
    );
  });

  test("rejects with the signal's own reason, before and during", async () => {
    const arrived = Promise.withResolvers<void>();
    const server = await serve(() => {
      arrived.resolve();
      return { hang: true };
    });
    const { call } = endpoint(server.url);
    const reason = new Error("enough");
    await expect(call("eth_chainId", [], { signal: AbortSignal.abort(reason) })).rejects.toBe(
      reason,
    );
    expect(server.seen).toHaveLength(0);
    const controller = new AbortController();
    const pending = call("eth_chainId", [], { signal: controller.signal });
    await arrived.promise;
    controller.abort(reason);
    await expect(pending).rejects.toBe(reason);
  });
});

describe("the secrets in an endpoint's URL", () => {
  test("go into the request and nowhere else", async () => {
    const server = await serve((method) => ({
      error: { code: -32_000, message: `${method} refused for key s3cr3t-key at /v2/s3cr3t-key` },
    }));
    const url = server.url.replace("http://", "http://alice7:p%40ssword@");
    const { call, label } = endpoint(`${url}/v2/s3cr3t-key?token=t0ken-t0ken`);
    const error = await failure(call("eth_chainId", []));
    expect(server.seen[0]?.authorization).toBe(
      `Basic ${Buffer.from("alice7:p@ssword").toString("base64")}`,
    );
    expect(label).toBe(new URL(server.url).host);
    for (const shown of [label, error.message, error.message, String(error.stack)]) {
      expect(shown).not.toMatch(/alice7|ssword|s3cr3t|t0ken/);
    }
  });

  test("are not shown when the URL is refused", () => {
    for (const bad of ["ws://host/s3cr3t-key", "s3cr3t-key", "http://"]) {
      expect(() => parseRpcUrl(bad)).toThrow(/must be an http/);
      expect(() => parseRpcUrl(bad)).not.toThrow(/s3cr3t/);
    }
  });
});

describe("an endpoint that means harm", () => {
  /** What comes of one call to a server that answers so. */
  async function failureBy(
    respond: (response: ServerResponse, url: string, authorization: string) => void,
    path = "/",
    method = "eth_chainId",
  ): Promise<RpcFailure> {
    const server = createServer((request, response) => {
      request.resume().on("end", () => {
        const { url = "", headers } = request;
        expect(headers["accept-encoding"]).toBe("identity");
        respond(response, url, headers.authorization ?? "");
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    if (address === null || typeof address === "string") throw new Error("no port");
    try {
      const url = `http://ada:hunter2-hunter2@127.0.0.1:${address.port}${path}`;
      return await failure(endpoint(url).call(method, []));
    } finally {
      server.close();
      server.closeAllConnections();
    }
  }
  const saying = (message: string): string =>
    JSON.stringify({ jsonrpc: "2.0", id: 1, error: { code: -32_000, message } });

  test.each([
    ["eth_chainId", 131_072],
    ["eth_getBlockByNumber", 2_097_152],
    ["eth_getLogs", 4_194_304],
  ])(
    "answers %s with kilobytes that unpack to megabytes: they are not read",
    async (method, most) => {
      const bomb = gzipSync(`{"jsonrpc":"2.0","id":1,"result":[{}${",{}".repeat(2_000_000)}]}`);
      expect(bomb.length).toBeLessThan(20_000);
      const error = await failureBy(
        (response) => response.writeHead(200, { "content-encoding": "gzip" }).end(bomb),
        "/",
        method,
      );
      expect(error).toMatchObject({ kind: "malformed" });
      expect(error.message).toContain(`longer than ${most} bytes`);
    },
  );

  test("names a reason among a million parts: it is found, and the rest is not looked at", async () => {
    const parts = `${"{},".repeat(1_000_000)}"late"`;
    const body = `{"jsonrpc":"2.0","id":1,"error":{"data":[${parts}],"message":"no"}}`;
    const error = await failureBy((response) => response.end(body), "/", "eth_getLogs");
    expect(error).toMatchObject({ kind: "error", message: "no", words: "no" });
  });

  test("quotes a secret decoded, in part, in other case or with invisible letters between: it is not shown", async () => {
    const key = "AbCdEf0123456789%2BsecretKEY";
    const ways: readonly ((secret: string) => string)[] = [
      (secret) => decodeURIComponent(secret),
      (secret) => secret.toLowerCase(),
      (secret) => `${secret.slice(0, 16)}...`,
      (secret) => secret.replaceAll(/./g, "$&\u200b"),
    ];
    for (const way of ways) {
      const error = await failureBy(
        (response, url) => response.end(saying(`invalid key ${way(url.slice(4))}`)),
        `/v3/${key}`,
      );
      expect(error.message).toMatch(/^invalid key \[redacted\](\.\.\.)?$/);
      expect(error.words).not.toMatch(/abcdef|secretkey/);
    }
    const login = await failureBy((response, _url, authorization) => {
      const said = Buffer.from(authorization.slice(6), "base64").toString("utf8");
      response.end(saying(`login of ${said} failed`));
    });
    expect(login.message).toBe("login of ada:[redacted] failed");
  });

  test("sends codes for a terminal: none of them is left", async () => {
    const codes = "\u001b[2J\u001b]0;owned\u0007all is well\n\u202eok";
    const { message: text, words } = await failureBy((response) => response.end(saying(codes)));
    expect(text).toBe("[2J ]0;owned all is well ok");
    expect(words).not.toMatch(/\p{C}/u);
  });

  test("redirects: it is said to which host, and not followed", async () => {
    const error = await failureBy((response) =>
      response.writeHead(308, { location: "https://new.example.org/v2/s3cr3t-key" }).end(),
    );
    expect(error).toMatchObject({ kind: "unreachable", httpStatus: 308 });
    expect(error.message).toContain("redirects to https://new.example.org");
    expect(error.message).not.toContain("s3cr3t");
  });
});
