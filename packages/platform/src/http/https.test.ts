import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { createApiToken } from "./api-tokens.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { testServer } from "./testing/test-server.ts";
import { certificateRefusal, fetchTrusting, trustOnly } from "./trust.ts";

function selfSigned() {
  const [cert, key] = [scratchFile("cert.pem"), scratchFile("key.pem")];
  const request = "req -x509 -newkey ed25519 -nodes -days 1 -subj /CN=submitter".split(" ");
  const name = ["-addext", "subjectAltName=IP:127.0.0.1"];
  execFileSync("openssl", [...request, ...name, "-out", cert, "-keyout", key], { stdio: "ignore" });
  return { certificateChain: readFileSync(cert), privateKey: readFileSync(key) };
}

test("a server with a certificate speaks only HTTPS, and adopts a renewed one", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const { token, entry } = createApiToken("ada", "read");
  const [first, renewed] = [selfSigned(), selfSigned()];
  let current = first;
  const server = testServer({
    tokens: () => [entry],
    metrics: { contentType: "text/plain", text: async () => "" },
    tls: { ...first, reread: () => current },
  });
  server.addRoutes((app) => void app.get("/private", () => "secret"));
  await server.start();
  const url = `https://127.0.0.1:${server.port()}/private`;
  const headers = { authorization: `Bearer ${token}`, connection: "close" };
  const ask = (trust) =>
    fetchTrusting(trust)(url, { headers }).then((answer) => answer.text(), certificateRefusal);

  expect(await ask({ ca: first.certificateChain })).toBe("secret");
  expect(await ask({})).toBe("DEPTH_ZERO_SELF_SIGNED_CERT");
  expect(await ask(trustOnly(String(renewed.certificateChain)))).toMatch(/CERT/);
  await expect(fetch(url.replace("https:", "http:"))).rejects.toThrow("fetch failed");

  current = renewed;
  vi.advanceTimersByTime(HTTP_LIMITS.certificatePollMs);
  expect(await ask(trustOnly(String(renewed.certificateChain)))).toBe("secret");
});

test("at the timeout an unused TLS connection closes silently, and half a request gets 408", async () => {
  const tls = selfSigned();
  const metrics = { contentType: "text/plain", text: async () => "" };
  const server = testServer({ tokens: () => [], metrics, tls });
  Object.assign(server.app.server, { headersTimeout: 500, requestTimeout: 500 });
  await server.start();
  const open = () => connect({ host: "127.0.0.1", port: server.port(), ca: tls.certificateChain });
  const [unused, half] = [open(), open()];
  half.write("GET /hea");
  expect(await Promise.all([text(unused), text(half)])).toEqual([
    "",
    expect.stringMatching(/^HTTP\/1\.1 408 /),
  ]);
});
