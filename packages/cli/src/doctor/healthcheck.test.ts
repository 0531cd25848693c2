import { writeFileSync } from "node:fs";
import { publicCheck } from "@quorate/api/internal";
import { createApiToken } from "@quorate/platform/http/api-tokens";
import { expect, it } from "vitest";
import { quorate, serve, useScratch } from "../testing/fixtures.ts";

const at = useScratch("test");

it("--ready sends a token only for details that the process withholds", async () => {
  const { token } = createApiToken("ada", "read");
  const check = { name: "peers", ok: false, detail: "0 other trustees" };
  let isWithheld = true;
  let tokensSeen = 0;
  const url = await serve(({ headers }, response) => {
    const hasToken = headers.authorization === `Bearer ${token}`;
    if (hasToken) tokensSeen++;
    const shown = isWithheld && !hasToken ? publicCheck(check) : check;
    response.statusCode = 503;
    response.end(JSON.stringify({ ready: false, reasons: [shown.detail], checks: [shown] }));
  });
  writeFileSync(at("read.token"), token, { mode: 0o600 });
  const api = { port: Number(new URL(url).port) };
  writeFileSync(at("node.json"), JSON.stringify({ nodeId: "ada", api }));
  const said = async (...args) => (await quorate("healthcheck", "--ready", ...args)).stderr;

  expect(await said("--config", at("node.json"))).toContain(check.detail);
  expect(await said("--node", url, "--token-file", at("read.token"))).toContain(check.detail);
  expect(await said("--node", url)).toContain("need a token");
  isWithheld = false;
  expect(await said("--config", at("node.json"))).toContain(check.detail);
  expect(tokensSeen).toBe(2);
});
