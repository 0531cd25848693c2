import { execFileSync, spawn } from "node:child_process";
import { rm, writeFile } from "node:fs/promises";
import { memoryLogger } from "@quorate/testkit";
import { afterEach, describe, expect, test } from "vitest";
import { http, refusal, serve } from "../../testing/scripted-rpc.ts";
import { failureAs, parts, secretFile, shown } from "../../testing/test-world.ts";
import { createRpcEndpoint, RpcFailure } from "../json-rpc.ts";
import { HeadersFile, requireHeadersFile } from "./headers-file.ts";
import { setHeaderSource } from "./process-headers.ts";

const KEY = "k3y-0f-the-provider-4711";
const LINE = `https://a.example x-api-key: ${KEY}`;
const failure = failureAs(RpcFailure);
const call = (url) => createRpcEndpoint({ url, timeoutMs: 5_000 }, parts()).call("eth_chainId", []);
const open = async (text, mode?) => new HeadersFile(await secretFile(text, mode), parts());
const use = async (text) => requireHeadersFile({ rpcHeadersFile: await secretFile(text) }, parts());

afterEach(() => setHeaderSource(null));

describe("the headers file", () => {
  test.each([
    ["without a line end", LINE],
    ["with a byte order mark and CRLF", `\ufeff# keys\r\n\r\n${LINE}\r\n`],
    ["in UTF-16", Buffer.from(`\ufeff${LINE}\r\n`, "utf16le")],
    ["with tabs, capitals and a slash", `  HTTPS://A.example:443/\tX-API-Key:${KEY} \n\n`],
  ])("is read %s", async (_name, text) => {
    expect((await open(text)).headersFor("https://a.example/v1")).toEqual({ "x-api-key": KEY });
  });

  test.each([
    [`${LINE}\u001b[0m`, "line 1 has a control character"],
    [`# keys\n${LINE}\u200b`, "line 2 has a control character or a character outside ASCII"],
    [KEY, "line 1 must be a URL, a space and a header"],
    [`x-api-key: ${KEY}`, "line 1 must be a URL, a space and a header"],
    [`a.example x-api-key: ${KEY}`, "must begin with the endpoint's URL"],
    [`https://ada:${KEY}@a.example x: y`, "has a user or a password"],
    [`https://a.example Host: ${KEY}`, "Quorate sets itself"],
    ["https://a.example x-api-key:", "has no value"],
    [`${LINE} # mainnet`, "ends with a comment"],
    [`${LINE} // mainnet`, "line 1 ends with a comment"],
    [`${LINE}\t//mainnet`, "line 1 ends with a comment"],
    [`${LINE} /* mainnet */`, "line 1 ends with a comment"],
    [`https://a.example Authorization: Bearer ${KEY} //mainnet`, "line 1 ends with a comment"],
    [`https://a.example x-api-key: // ${KEY}`, "line 1 ends with a comment"],
    [`https://a.example, x-api-key: ${KEY}`, "line 1 has a comma, semicolon or colon after"],
    [`https://a.example/v1; x-api-key: ${KEY}`, "line 1 has a comma, semicolon or colon after"],
    [`https://a.example/v1: x-api-key: ${KEY}`, "line 1 has a comma, semicolon or colon after"],
    [`https://*.example x-api-key: ${KEY}`, "line 1 has punctuation or a wildcard"],
    ...["*", "v1/*", "v1?net=*", "{network}", "<network>", "$NETWORK", "v1/..."].map((path) => [
      `https://a.example/${path} x-api-key: ${KEY}`,
      "line 1 has a wildcard or a placeholder",
    ]),
    [`https://a.example x-api-key: "${KEY}"`, "in quotes"],
    // Appended to a file without a line end, folded by YAML, and written by `echo` without -e.
    [`${LINE}https://b.example x-api-key: ${KEY}`, "line 1 has a second URL"],
    [`${LINE} HTTPS://b.example/v2\tAuthorization : Bearer ${KEY}`, "line 1 has a second URL"],
    [`${LINE}\\nhttp://b.example:8545 x-api-key: ${KEY}`, "line 1 has a second URL"],
    [`https://a.example https://b.example x-api-key: ${KEY}`, "line 1 has a second URL"],
    [`https://a.example,https://b.example x-api-key: ${KEY}`, "line 1 has a second URL"],
    [`${LINE}\n${LINE}2`, "line 2 repeats"],
    ["# nothing\n", "it has no header"],
  ])("%j is refused, and not quoted", async (text, why) => {
    const error = await use(text).catch((thrown) => thrown);
    expect(error.message).toContain(why);
    expect(shown(error)).not.toContain(KEY);
  });

  test("may have a URL inside an endpoint's URL, and as a header's value", async () => {
    const url = "https://a.example/?to=https://b.example";
    const file = await open(`${url} Origin: https://app.example:8443`);
    expect(file.headersFor(url)).toEqual({ origin: "https://app.example:8443" });
  });

  test.each(["//8Aa+b/c==", "Bearer //8Aa+b/c==", "a//b#c", "a=1; b=2;"])(
    "may have the value %s",
    async (value) => {
      const file = await open(`http://[::1]:8545/?key=a= x-auth: ${value}`);
      expect(file.headersFor("http://[::1]:8545/?key=a=")).toEqual({ "x-auth": value });
    },
  );

  // A quadratic pattern needs minutes for one of these.
  test.each(["ab ", " ", ",", "http://", "http://a ", "/", "a"])(
    "names the cause in a line of the maximum size, made of %j",
    async (piece) => {
      const filler = piece.repeat(250_000 / piece.length);
      for (const line of [`${LINE} ${filler} # main`, `https://a.example/${filler} ${KEY}`]) {
        const { error } = (await open(`# keys\n${line}`)).content;
        expect(error).toMatch(/: line 2 (ends with a comment|must be a URL|has a second URL)/);
        expect(error).not.toContain(KEY);
      }
    },
  );

  test("is refused if others can read it", async () => {
    expect((await open(LINE, 0o644)).content.error).toContain("chmod 600");
  });

  test.each([
    ["https://a.example/base?x=1", "base"],
    ["https://a.example/base/v2?net=op", "op"],
    ["https://a.example/base-sepolia", "any"],
    ["http://a.example", undefined],
    ["https://a.example:8443", undefined],
    ["https://a.example.org", undefined],
    ["https://sub.a.example", undefined],
  ])("gives %s the key of the longest matching URL: %s", async (url, key) => {
    const file = await open(
      "https://a.example/base?net=op k: op\nhttps://a.example/base k: base\nhttps://a.example k: any",
    );
    expect(file.headersFor(url)["k"]).toBe(key);
  });

  test("is read again, and its last usable content applies while it is being replaced", async () => {
    let nowMs = 0;
    const logger = memoryLogger();
    const path = await secretFile(LINE);
    const file = new HeadersFile(path, { clock: { monotonicMs: () => (nowMs += 1_000) }, logger });
    const key = () => file.headersFor("https://a.example")["x-api-key"];
    await rm(path);
    expect([key(), key()]).toEqual([KEY, KEY]);
    await writeFile(path, "", { mode: 0o600 });
    expect(key()).toBe(KEY);
    await writeFile(path, `${LINE}-new`);
    expect(key()).toBe(`${KEY}-new`);
    expect(logger.records.map(({ level }) => level)).toEqual(["warn", "warn", "info"]);
    expect(JSON.stringify(logger.records)).not.toContain(KEY);
  });

  test("is read only once if it is a pipe", async () => {
    let nowMs = 0;
    const source = await secretFile(LINE);
    const pipe = `${source}.pipe`;
    execFileSync("mkfifo", ["-m", "600", pipe]);
    spawn("cp", [source, pipe]);
    const clock = { monotonicMs: () => (nowMs += 1_000) };
    const file = new HeadersFile(pipe, { clock, logger: memoryLogger() });
    expect(file.headersFor("https://a.example")).toEqual({ "x-api-key": KEY });
  });
});

describe("a key in a header", () => {
  test("reaches only its endpoint, even if that redirects to another", async () => {
    const other = await serve({ "*": "0x1" });
    const own = await serve({ "*": http(307, "", { location: other.url }) });
    await use(`${own.url} Authorization: Bearer ${KEY}`);
    await failure(call(own.url), { httpStatus: 307 });
    await call(other.url);
    expect(own.seen.map(({ headers }) => headers.authorization)).toEqual([`Bearer ${KEY}`]);
    expect(other.seen.map(({ headers }) => headers.authorization)).toEqual([undefined]);
  });

  test.each([
    ["in a message", refusal(`bad key ${KEY}`)],
    ["in part", refusal(`bad key ${KEY.slice(0, 12)}…`)],
    ["in an error's data", refusal("bad key", 1, { given: KEY })],
    ["in an HTTP error", http(403, `bad key ${KEY}`)],
    ["in a redirect", http(302, "", { location: `https://${KEY}.example` })],
  ])("is not shown when the endpoint echoes it %s", async (_name, answer) => {
    const { url } = await serve({ "*": answer });
    await use(`${url} x-api-key: ${KEY}`);
    expect(shown(await failure(call(url)))).not.toContain(KEY.slice(0, 10));
  });

  test("that is refused is traced to the file", async () => {
    const { url } = await serve({ "*": http(401) });
    await use(`${url} x-api-key: ${KEY}`);
    await failure(call(url), { message: "it refuses the key in the RPC headers file (HTTP 401)" });
  });

  test.each([
    ["", 401, "a request without a key"],
    ["", 403, "a request without a key"],
    [`/v2/${KEY}`, 401, "the key in this URL"],
  ])("that no line gives to the path %j is missed after a %i", async (path, status, what) => {
    const { url } = await serve({ "*": http(status) });
    await use(`${url}/mistyped x-api-key: ${KEY}`);
    const message = `it refuses ${what} (HTTP ${status}), and no line of the RPC headers file matches its URL`;
    await failure(call(`${url}${path}`), { message });
  });
});
