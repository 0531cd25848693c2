import { execFile } from "node:child_process";
import { openSync, readFileSync } from "node:fs";
import { promisify } from "node:util";
import { scratchFile } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { createLogger, type FlushableLogger, type LoggerOptions } from "./logger.ts";

async function written(
  options: Partial<LoggerOptions>,
  write: (logger: FlushableLogger) => void,
): Promise<string> {
  const file = scratchFile("log");
  const logger = createLogger({ level: "info", destination: openSync(file, "a"), ...options });
  write(logger);
  await logger.flush();
  return readFileSync(file, "utf8");
}

const rows = (text: string): string[] => text.trim().split("\n");
const lines = (text: string): unknown[] => rows(text).map((line) => JSON.parse(line));

test("a line is one JSON object with level, time, message, base and own fields", async () => {
  const text = await written({ base: { node: "n1" } }, (logger) => {
    vi.useFakeTimers({ now: 0, toFake: ["Date"] });
    logger.info("vote recorded", { txId: "tx_1", value: 7n });
    logger.warn("slow");
    vi.useRealTimers();
  });
  expect(text).toBe(
    [
      '{"level":"info","time":"1970-01-01T00:00:00.000Z","node":"n1","txId":"tx_1","value":"7","msg":"vote recorded"}',
      '{"level":"warn","time":"1970-01-01T00:00:00.000Z","node":"n1","msg":"slow"}',
      "",
    ].join("\n"),
  );
});

test("a line less severe than the level is not written", async () => {
  const levels = ["error", "warn", "info", "debug"] as const;
  for (const [i, level] of levels.entries()) {
    const text = await written({ level }, (logger) => levels.forEach((one) => logger[one](one)));
    expect(lines(text)).toMatchObject(levels.slice(0, i + 1).map((msg) => ({ msg })));
  }
});

test("a child carries its fields into each line, and a repeated name appears once", async () => {
  const text = await written({ base: { part: "a", node: "n1" } }, (logger) => {
    logger.child({ part: "b" }).child({ tx: "t" }).info("m", { part: "c" });
  });
  expect(lines(text)).toEqual([expect.objectContaining({ node: "n1", part: "c", tx: "t" })]);
  expect(text.match(/"part"/g)).toHaveLength(1);
});

test("secrets are redacted in base, child and line fields", async () => {
  const text = await written({ base: { seed: "hush" } }, (logger) => {
    logger.child({ config: { password: "hush" } }).info("m", { signer: { privateKey: "hush" } });
  });
  expect(text).not.toContain("hush");
  expect(text.match(/\[redacted\]/g)).toHaveLength(3);
});

test("an error's stack is on warn and error lines only, and on all when the level is debug", async () => {
  const log = (logger: FlushableLogger): void => {
    const error = new Error("boom", { cause: new Error("why") });
    logger.info("i", { error });
    logger.error("e", { error });
    logger.child({ error }).info("c");
  };
  const stacks = (text: string): boolean[] => rows(text).map((line) => line.includes('"stack"'));
  const text = await written({}, log);
  expect(stacks(text)).toEqual([false, true, false]);
  expect(lines(text)[0]).toMatchObject({ error: { message: "boom", cause: { message: "why" } } });
  expect(stacks(await written({ level: "debug" }, log))).toEqual([true, true, true]);
});

test("pretty lines are for people, not JSON", async () => {
  const text = await written({ pretty: true }, (logger) =>
    logger.info("vote recorded", { tx: "t" }),
  );
  expect(text).toMatch(/INFO.*vote recorded/);
  expect(text).toContain('tx: "t"');
  expect(text).not.toContain("{");
});

test("lines beyond the bounded buffer are dropped, the others are whole", async () => {
  const text = await written({}, (logger) => {
    for (let index = 0; index < 3_000; index += 1) logger.info("m", { text: "x".repeat(8_000) });
  });
  expect(lines(text).length).toBeGreaterThan(2_000);
  expect(lines(text).length).toBeLessThan(3_000);
});

test("lines reach a pipe though the process exits right after, and flush resolves on a pipe", async () => {
  const script = `
    import { createLogger } from ${JSON.stringify(new URL("./logger.ts", import.meta.url).href)};
    const out = createLogger({ level: "info", pretty: false });
    const err = createLogger({ level: "info", pretty: false, destination: "stderr" });
    out.info("first");
    await out.flush();
    err.info("flushed");
    await err.flush();
    out.info("last");
    process.exit(0);
  `;
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    "--conditions=@quorate/source",
    "--input-type=module",
    "--eval",
    script,
  ]);
  expect(lines(stdout)).toMatchObject([{ msg: "first" }, { msg: "last" }]);
  expect(lines(stderr)).toMatchObject([{ msg: "flushed" }]);
});
