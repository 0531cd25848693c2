import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { run } from "../program.ts";
import { failure, quorate, quorateProgram, serve } from "../testing/fixtures.ts";
import { recordingTerminal } from "../testing/test-terminal.ts";

const KEY = `0x${"ab".repeat(32)}`;
const RESULT = {
  cursor: "c1",
  kind: "result",
  key: KEY,
  txId: "pay-1",
  value: "42",
  chain: { txHash: null, blockNumber: "17" },
  reason: null,
  singleEndpoint: false,
  forged: false,
};
const ABORT = {
  ...RESULT,
  cursor: "c2",
  kind: "abort",
  txId: "pay-2",
  value: null,
  chain: null,
  reason: "SPLIT_VOTE",
};

/** A node that answers its n-th request with this page, or with this refusal. */
async function serveFeed(answerAt: (n: number) => object) {
  const asked: (string | null)[] = [];
  const url = await serve((request, response) => {
    const { status = 200, ...answer } = answerAt(asked.length);
    asked.push(new URL(request.url, "http://localhost").searchParams.get("after"));
    const page = { outcomes: [], next: "c2", caughtUp: true, problem: null, lacking: null };
    response.writeHead(status).end(JSON.stringify({ ...page, ...answer }));
  });
  return { asked, words: ["outcomes", "--node", url] };
}

test("outcomes are printed as a table, or as JSON Lines with all their fields", async () => {
  const { words, asked } = await serveFeed(() => ({ outcomes: [RESULT, ABORT] }));
  expect(await quorate(...words)).toEqual({
    code: 0,
    stdout: [
      "KIND    ID                    VALUE OR REASON       BLOCK     CURSOR",
      "result  pay-1                 42                    17        c1",
      "abort   pay-2                 SPLIT_VOTE            -         c2",
    ].join("\n"),
    stderr: "outcomes: 2",
  });
  const { stdout } = await quorate(...words, "--json", "--after", "c0");
  expect(stdout.split("\n").map((line) => JSON.parse(line))).toEqual([RESULT, ABORT]);
  expect(asked).toEqual([null, "c0"]);
});

test("a forgery and an unknown id are shown, and the forgery fails the command", async () => {
  const entry = { ...RESULT, txId: null, forged: true };
  const { words } = await serveFeed(() => ({ outcomes: [entry] }));
  const screen: string[] = [];
  const show = (line: string): void => void screen.push(line);
  expect(await run(words, { ...recordingTerminal(), data: show, note: show })).toBe(1);
  expect(screen).toEqual([
    expect.stringContaining(`FORGED result  ${KEY}`),
    expect.stringContaining("Do not act on its result"),
    "outcomes: 1",
  ]);
});

test("a stalled feed prints what it has, and fails with the reason", async () => {
  const { words } = await serveFeed(() => ({ outcomes: [RESULT], problem: "no endpoint answers" }));
  expect(await quorate(...words)).toEqual({
    code: 1,
    stdout: expect.stringContaining("pay-1"),
    stderr: expect.stringContaining("is stalled: no endpoint answers"),
  });
});

test("the command says once why it waits", async () => {
  const searching = { caughtUp: false, waiting: "it searches for final aborts" };
  const { words } = await serveFeed((n) => (n < 3 ? searching : {}));
  expect(await quorate(...words)).toMatchObject({
    code: 0,
    stderr: "waiting for the node to catch up: it searches for final aborts\noutcomes: 0",
  });
});

test("a feed that may lack outcomes fails the command, and --follow warns once", async () => {
  const lacking = "the feed may lack results of blocks 5 to 9";
  const { words, asked } = await serveFeed(() => ({ outcomes: [RESULT], lacking }));
  expect(await quorate(...words)).toEqual({
    code: 1,
    stdout: expect.stringContaining("pay-1"),
    stderr: expect.stringContaining(lacking),
  });
  const terminal = recordingTerminal();
  const isClosed = () => asked.length === 4;
  expect(await run([...words, "--follow"], { ...terminal, isClosed })).toBe(0);
  expect(terminal.stderr()).toBe(`warning: ${lacking}`);
});

test.each([
  [400, "CURSOR_INVALID", failure(2, "omit --after")],
  [410, "CURSOR_OUTDATED", failure(1, "the remedy")],
])("%i %s ends the command, also with --follow", async (status, code, end) => {
  const { words } = await serveFeed(() => ({ status, error: { code, message: "the remedy" } }));
  expect(await quorate(...words, "--follow", "--after", "x")).toEqual(end);
});

test("--follow warns once of a failure, outlasts it, and waits for a slow reader", async () => {
  const starting = { status: 503, error: { code: "STARTING", message: "it starts" } };
  const { words } = await serveFeed((n) => (n < 2 ? starting : { outcomes: [RESULT, ABORT] }));
  const terminal = recordingTerminal();
  const linesAtFlush: number[] = [];
  const flush = async () => {
    await new Promise(setImmediate);
    linesAtFlush.push(terminal.stdout().split("\n").length);
  };
  const isClosed = () => linesAtFlush.length === 3;
  expect(await run([...words, "--follow", "--json"], { ...terminal, flush, isClosed })).toBe(0);
  expect(linesAtFlush).toEqual([1, 2, 3]);
  expect(terminal.stderr()).toBe("warning: it starts; retrying");
});

test("a full pipe stops the requests, and a closed one ends --follow quietly", {
  timeout: 120_000,
}, async () => {
  // One page is more than a pipe holds.
  const outcomes = Array(1_000).fill({ ...RESULT, reason: "x".repeat(2_000) });
  const { words, asked } = await serveFeed(() => ({ outcomes, caughtUp: false }));
  const [program, ...args] = [...quorateProgram(), ...words, "--follow", "--json"];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  const ending = Promise.all([once(child, "exit"), text(child.stderr)]);
  await once(child.stdout, "readable");
  // Reads a tenth of the page, a line at a time.
  for (let lines = 0; lines < 100; lines++)
    await expect.poll(() => child.stdout.read(2_000), { interval: 1 }).not.toBeNull();
  child.stdout.destroy();
  expect(await ending).toEqual([[0, null], ""]);
  expect(asked).toHaveLength(1);
});
