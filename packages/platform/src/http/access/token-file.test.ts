import { once } from "node:events";
import { chmodSync, rmSync, writeFileSync } from "node:fs";
import { NODE_API } from "@quorate/api";
import { memoryLogger, scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createApiToken, formatTokenList } from "../api-tokens.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { head, testServer } from "../testing/test-server.ts";
import { tokensOf } from "./token-file.ts";

const ada = createApiToken("ada", "vote");
const ben = createApiToken("ben", "read");

function serverWithFile(checks = [], options = {}) {
  const path = scratchFile("tokens.json");
  const save = (...holders) => {
    writeFileSync(path, formatTokenList(holders.map(({ entry }) => entry)));
    chmodSync(path, 0o600);
  };
  save(ada, ben);
  let nowMs = 0;
  const tokens = tokensOf(path, { clock: { monotonicMs: () => nowMs }, logger: memoryLogger() });
  const metrics = { contentType: "text/plain", text: async () => "" };
  const server = testServer({ tokens, metrics, api: NODE_API, checks: () => checks, ...options });
  server.addRoutes((app) => {
    app.get("/private", () => "secret");
    app.get("/stream", (_request, reply) => void reply.hijack().raw.write("hello"));
  });
  return {
    path,
    save,
    server,
    pass: (ms) => {
      nowMs += ms;
      tokens();
    },
    ask: (url, holder?) =>
      server.app.inject({ url, headers: holder && { authorization: `Bearer ${holder.token}` } }),
  };
}

test.each([
  ["has a stray comma", (path) => writeFileSync(path, `[${JSON.stringify(ben.entry)},]`)],
  ["is open to others", (path) => chmodSync(path, 0o644)],
  ["is missing", (path) => rmSync(path)],
])("while the file %s, no token works, and that is a critical problem", async (_, spoil) => {
  const { path, save, pass, ask } = serverWithFile();
  spoil(path);
  pass(HTTP_LIMITS.tokensPollMs);
  expect((await ask("/private", ada)).statusCode).toBe(200);

  pass(HTTP_LIMITS.tokensGraceMs);
  const refused = await ask("/private", ada);
  expect(refused.statusCode).toBe(503);
  expect(refused.json().error.code).toBe("TOKENS_UNUSABLE");
  expect((await ask("/ready")).json()).toMatchObject({
    ready: false,
    problems: [{ alert: "TokenFileUnusable", severity: "critical" }],
  });

  save(ben);
  pass(HTTP_LIMITS.tokensPollMs);
  expect((await ask("/private", ada)).statusCode).toBe(401);
  expect((await ask("/private", ben)).statusCode).toBe(200);
  expect((await ask("/ready")).json()).toMatchObject({ ready: true, problems: [] });
});

test("a revoked token's stream is closed, and every stream once the file is unusable", async () => {
  const { path, save, pass, server, ask } = serverWithFile();
  const listen = async ({ token }) => {
    const socket = await server.open(head("GET /stream", `authorization: Bearer ${token}`));
    await once(socket, "data");
    return socket.resume();
  };
  const [revoked, kept] = [await listen(ada), await listen(ben)];
  save(ben);
  pass(HTTP_LIMITS.tokensPollMs);
  await once(revoked, "close");
  await ask("/health");
  expect(kept.readyState).toBe("open");

  writeFileSync(path, "[,]");
  pass(HTTP_LIMITS.tokensPollMs);
  pass(HTTP_LIMITS.tokensGraceMs);
  await expect.poll(() => kept.readyState, { timeout: 10_000 }).toBe("closed");
});

test("/ready names an id only to the holder of a valid token", async () => {
  const checks = [{ name: "sending", ok: false, detail: "invoice-17 reverts" }];
  const callerWaits = (caller) => (caller === "ada" ? "it may be a former trustee" : null);
  const { ask } = serverWithFile(checks, { callerWaits });
  expect((await ask("/ready", ben)).body).toContain("invoice-17");
  for (const caller of [undefined, ada, createApiToken("eve", "read")]) {
    const { statusCode, body } = await ask("/ready", caller);
    expect(statusCode).toBe(503);
    expect(body).not.toContain("invoice-17");
  }
});
