import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { promisify } from "node:util";
import { loopbackServer, scratchFile } from "@quorate/testkit";
import { describe, expect, onTestFinished, test, vi } from "vitest";

// The manual's recipes under faults that need no cluster. clients.test.ts runs them on a real one.

/** The code block of a page that contains this text. */
function recipeIn(page: string, text: string): string {
  const markdown = readFileSync(join(import.meta.dirname, "../../../docs/build", page), "utf8");
  const blocks = Array.from(markdown.matchAll(/^```\w+\n([^]*?)^```/gm), ([, code]) => code!);
  return blocks.find((code) => code.includes(text)) ?? expect.fail(text);
}

const lacks = (program: string): boolean => spawnSync(program, ["--version"]).status !== 0;

type Answer = readonly [status: number, body: string, headers?: Record<string, string>];

/** Process options for a recipe whose node gives these answers in turn, and takes each from the list. */
async function nodeAnswering(answers: Answer[]) {
  const { url } = await loopbackServer((_request, response) => {
    const [status, body, headers] = answers.shift() ?? [400, ""];
    response.writeHead(status, headers).end(body);
  });
  const tokenFile = scratchFile("vote.token");
  writeFileSync(tokenFile, "token");
  const env = { PATH: process.env["PATH"], QUORATE_NODE: url, QUORATE_TOKEN_FILE: tokenFile };
  return { env, cwd: dirname(tokenFile) };
}

const PAGE: Answer = [200, '{"outcomes":[],"next":"c","problem":null}'];
const proxyPage = (status: number): Answer => [status, "<html>"];
const refusal = (status: number, code: string): Answer => [
  status,
  JSON.stringify({ error: { code, message: code } }),
  { "quorate-answer": "1" },
];
const gatewayError = (status: number): Answer => [status, '{"error":{"code":"X","message":"x"}}'];

describe.skipIf(lacks("python3"))("the Python recipe", () => {
  const transient = [
    proxyPage(521),
    PAGE,
    proxyPage(404),
    proxyPage(200),
    gatewayError(404),
    gatewayError(500),
    [200, '{"status":"maintenance"}'],
    refusal(503, "STARTING"),
  ];
  test.each([
    ["outlasts transient errors", [...transient, refusal(500, "INTERNAL")], "INTERNAL"],
    ["stops at a URL where no node has answered", [proxyPage(404)], "NOT_A_NODE"],
  ])("%s", { timeout: 60_000 }, async (_name, answers, code) => {
    const recipe = recipeIn("recipes.md", "sqlite3");
    const python = spawn("python3", ["-c", recipe], await nodeAnswering(answers));
    onTestFinished(() => void python.kill());
    let printed = "";
    python.stderr.on("data", (text) => (printed += text));
    await once(python, "close");
    expect(answers).toEqual([]);
    expect(printed.trim().split("\n").at(-1)).toMatch(new RegExp(`Refused: \\('${code}'`));
    expect(printed).not.toContain("HTTP 400");
  });

  test("finishes no job from a stored result that is lost", { timeout: 60_000 }, async () => {
    const lost = { results: [{ key: "lost" }], next: null, checking: false };
    const { url } = await loopbackServer(({ url: path = "" }, response) => {
      if (path.startsWith("/v1/outcomes")) response.end(PAGE[1]);
      else if (path.startsWith("/v1/lost-results")) response.end(JSON.stringify(lost));
      else response.end('{"state":"waiting","result":null}');
    });
    const { env, cwd } = await nodeAnswering([]);
    const recipe = recipeIn("recipes.md", "sqlite3");
    const db = new DatabaseSync(join(cwd, "backend.db"), { timeout: 30_000 });
    db.exec(/executescript\("""([^]*?)"""/.exec(recipe)![1]!);
    db.exec(`
      INSERT INTO job (name, value, given, answer)
        VALUES ('lost', '42', '42', 'waiting'), ('kept', '42', '42', 'waiting');
      INSERT INTO outcome SELECT name, 'result', name || ':1', value, 0, name FROM job`);
    const python = spawn("python3", ["-c", recipe], { cwd, env: { ...env, QUORATE_NODE: url } });
    onTestFinished(() => {
      python.kill();
      db.close();
    });
    const jobs = () => db.prepare("SELECT name FROM job").all();
    await vi.waitUntil(() => jobs().length < 2, 30_000);
    expect(jobs()).toEqual([{ name: "lost" }]);
    lost.results = [];
    await vi.waitUntil(() => jobs().length === 0, 30_000);
  });
});

test.skipIf(lacks("curl"))(
  "the curl example outlasts a proxy's error, and stops at a refusal",
  { timeout: 60_000 },
  async () => {
    const api = recipeIn("clients.md", "api() {").replace(/^api \S*\/v1.*$/gm, "");
    const answers = [proxyPage(521), proxyPage(408), PAGE, refusal(401, "TOKEN_UNKNOWN"), PAGE];
    const script = `${api} api /a; echo "exit $?"; api /b; echo "exit $?"`;
    const options = await nodeAnswering(answers);
    const { stdout } = await promisify(execFile)("bash", ["-c", script], options);
    expect(stdout).toMatch(/"outcomes".*\nexit 0\n.*TOKEN_UNKNOWN.*\nexit 1\n$/);
  },
);

describe.skipIf(lacks("jq"))("the recipe for seen.jsonl", () => {
  const WHOLE = '{"cursor":"a"}\n{"cursor":"b"}\n';

  /** Runs it with a `quorate` that prints its arguments. */
  function append(content: string | null) {
    const file = scratchFile("seen.jsonl");
    if (content !== null) writeFileSync(file, content);
    const recipe = recipeIn("command-line.md", "seen.jsonl").replace(/^quorate .*$/gm, "");
    const script = `quorate() { echo "$@"; }\n${recipe}`;
    const { status, stderr } = spawnSync("sh", ["-c", script], { cwd: dirname(file) });
    return { status, stderr: String(stderr), content: readFileSync(file, "utf8") };
  }

  test.each([
    [null, "outcomes --json\n"],
    ["", "outcomes --json\n"],
    [WHOLE, `${WHOLE}outcomes --json --after=b\n`],
  ])("continues %j", (before, after) => {
    expect(append(before)).toEqual({ status: 0, stderr: "", content: after });
  });

  test.each([
    ["half a line", WHOLE.slice(0, -4)],
    ["a line without its end", WHOLE.slice(0, -1)],
    ["zero bytes", `${WHOLE}\0\0\0`],
    ["a line of zero bytes", `${WHOLE}\0\0\0\n`],
    ["a blank line", `${WHOLE}\n`],
    ["a line without a cursor", `${WHOLE}{}\n`],
  ])("stops at %s, and appends nothing", (_name, content) => {
    const stderr = expect.stringContaining("is damaged");
    expect(append(content)).toEqual({ status: 1, stderr, content });
  });
});
