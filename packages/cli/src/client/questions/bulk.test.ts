// The commands for many questions, against a node that keeps them as each test sets them.

import { writeFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { NODE_STATUS, scratchFile } from "@quorate/testkit";
import { expect, it } from "vitest";
import { run } from "../../program.ts";
import { failure, quorate, serve } from "../../testing/fixtures.ts";
import { recordingTerminal } from "../../testing/test-terminal.ts";

const DISSENTER = "eve";
const TRUSTEE = {
  nodeId: DISSENTER,
  peerId: "",
  online: true,
  banned: false,
  banReason: null,
  version: null,
  apiUrl: null,
  absence: null,
  upSince: null,
  participation: { votes: 0, transactions: 0 },
  clockOffsetMs: null,
  lastVoteAt: null,
};
const WAITING = {
  state: "waiting",
  attempt: 1,
  nextAttempt: null,
  awaited: [],
  retryAt: null,
  result: null,
  askedAt: new Date(0).toISOString(),
  expiresAt: null,
};
const disputed = (holds = true) => ({
  state: "disputed",
  waitsFor: { kind: "hold", trustees: [DISSENTER], until: null },
  trustees: [{ nodeId: DISSENTER, stance: "differs", value: "9", holds }],
});
const answered = (value: string) => ({ state: "answered", result: { attempt: 1, value } });

async function scriptedNode(initial: Record<string, object> = {}) {
  const stored = new Map(
    Object.entries(initial).map(([name, one]) => [name, { ...WAITING, name, value: "1", ...one }]),
  );
  const node = { stored, changed: [], refusal: (_name: string) => null, onRead: () => {} };
  const refused = (name, httpStatus, code, more = {}) => ({
    name,
    httpStatus,
    error: { code, message: `${code} ${name}`, ...more },
  });
  const give = ({ name, value, replaces }, isDryRun) => {
    const known = stored.get(name);
    if (node.refusal(name)) return refused(name, 503, node.refusal(name));
    if (known && ![value, replaces].includes(known.value))
      return refused(name, 409, "ALREADY_VOTED", { given: known.value });
    const question = { ...WAITING, ...known, name, value };
    if (!isDryRun) stored.set(name, question);
    return { httpStatus: 200, ...question };
  };
  const change = (name, isWithdrawal) => {
    const known = stored.get(name);
    if (!known) return refused(name, 404, "QUESTION_UNKNOWN");
    if (known.result) return { httpStatus: 200, ...known };
    if (!isWithdrawal && known.state !== "disputed") return refused(name, 409, "NOT_DISPUTED");
    node.changed.push(name);
    return { httpStatus: 200, ...known, ...(isWithdrawal && { state: "withdrawn" }) };
  };
  const list = (query: URLSearchParams) => {
    node.onRead();
    const questions = [...stored.values()]
      .filter(({ name }) => query.get("names")?.split(",").includes(name) ?? true)
      .filter(
        ({ name, state }) =>
          name > (query.get("after") ?? "") && (query.get("state") ?? state) === state,
      )
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const limit = Number(query.get("limit"));
    return {
      questions: questions.slice(0, limit),
      next: questions[limit] ? questions[limit - 1].name : null,
    };
  };
  const url = await serve(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://node");
    const { questions, names, dryRun } = JSON.parse((await text(request)) || "{}");
    const send = (answer) => response.end(JSON.stringify(answer));
    if (pathname === "/v1/status") return send({ ...NODE_STATUS, trustees: [TRUSTEE] });
    if (questions) return send({ results: questions.map((one) => give(one, dryRun)) });
    if (names)
      return send({ results: names.map((one) => change(one, pathname === "/v1/withdrawals")) });
    if (pathname === "/v1/questions") return send(list(searchParams));
    send({ ...WAITING, name: "any", value: "1" });
  });
  return { node, url, cli: (...words: string[]) => quorate(...words, "--node", url) };
}

const numbered = (count: number) => Array.from({ length: count }, (_, i) => `q-${1_000 + i}`);

function fileOf(names: readonly string[], value = "1"): string {
  const file = scratchFile("values.csv");
  writeFileSync(file, ["id,value", ...names.map((name) => `${name},${value}`)].join("\n"));
  return file;
}

it("every row is given before any has its result, and --json has each one's last state", async () => {
  const names = numbered(600);
  const { node, cli } = await scriptedNode({ "q-1300": { value: "2" } });
  let givenBeforeRead = 0;
  node.onRead = () => {
    if (givenBeforeRead === 0) {
      givenBeforeRead = node.stored.size;
      // The node loses one question, whose value must be given again.
      node.stored.delete("q-1599");
    }
    for (const question of node.stored.values()) Object.assign(question, answered(question.value));
  };
  const { code, stdout } = await cli("ask", "--file", fileOf(names), "--json");
  const [report] = JSON.parse(stdout).nodes;
  expect([code, givenBeforeRead]).toEqual([1, 600]);
  expect(report).toMatchObject({ answered: 599, waiting: 0, failed: 1, remaining: 0 });
  expect(report.failures).toEqual([{ name: "q-1300", line: 302, message: expect.any(String) }]);
  expect(report.questions.map(({ name, state }) => `${name} ${state}`)).toEqual(
    names.filter((name) => name !== "q-1300").map((name) => `${name} answered`),
  );
});

it("a row that the node can't take now does not stop the later batches", async () => {
  const { node, cli } = await scriptedNode();
  node.refusal = (name) => (name === "q-1000" && node.stored.size < 599 ? "NAME_UNCHECKED" : null);
  const { code, stdout } = await cli("ask", "--file", fileOf(numbered(600)), "--no-wait");
  expect([code, stdout]).toEqual([
    0,
    expect.stringContaining("600 waiting, 0 failed, 0 remaining"),
  ]);
});

it("--replace corrects only with the flag, and names a vote that stands", async () => {
  const { node, cli } = await scriptedNode({
    a: { value: "0", standingVote: "0" },
    b: { value: "2" },
  });
  const words = ["ask", "--file", fileOf(["a", "b", "c"], "2"), "--no-wait"];
  expect((await cli(...words)).stdout).toContain("2 waiting, 1 failed");
  expect((await cli(...words, "--replace", "--dry-run")).code).toBe(0);
  expect(node.stored.get("a").value).toBe("0");
  expect(await cli(...words, "--replace")).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("line 2: a: This trustee has already voted for 0."),
  });
  expect(node.stored.get("a").value).toBe("2");
});

it("--attempt names the new ways, and gives nothing", async () => {
  const { node, cli } = await scriptedNode();
  expect(await cli("ask", "q", "1", "--attempt", "2")).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/--replace in place of --attempt.* questions confirm q$/),
  });
  expect(node.stored.size).toBe(0);
});

it("a dry run fails for a value that would be refused, disputed or overruled", async () => {
  const overruled = { state: "overruled", result: { attempt: 1, value: "7" } };
  const { cli } = await scriptedNode({
    a: { value: "2" },
    b: disputed(),
    c: overruled,
    d: answered("1"),
  });
  for (const [name, code] of Object.entries({ a: 1, b: 1, c: 1, d: 0, e: 0 }))
    expect((await cli("ask", name, "1", "--dry-run")).code, name).toBe(code);
  const { stdout } = await cli(
    "ask",
    "--file",
    fileOf(["c", "b", "a", "e"]),
    "--dry-run",
    "--json",
  );
  expect(JSON.parse(stdout)).toMatchObject({
    rows: ["c", "b", "a", "e"].map((name) => ({ name, value: "1" })),
    conflicts: [
      { name: "a", refused: true },
      { name: "b", refused: false },
      { name: "c", late: true },
    ],
  });
});

it("a terminal asks before it gives a differing value", async () => {
  const { url } = await scriptedNode({ b: disputed() });
  const terminal = { ...recordingTerminal(), isInteractive: true, confirm: async () => false };
  expect(await run(["ask", "b", "1", "--no-wait", "--node", url], terminal)).toBe(1);
  expect(terminal.stderr()).toMatch(/b would be disputed.*no value was given/s);
  expect(await run(["ask", "b", "1", "--no-wait", "--yes", "--node", url], terminal)).toBe(0);
});

it("one command confirms or withdraws all that are disputed, or held by one trustee", async () => {
  const held = numbered(300);
  const questions = {
    a: disputed(false),
    b: {},
    ...Object.fromEntries(held.map((name) => [name, disputed()])),
  };
  const { node, cli } = await scriptedNode(questions);
  expect((await cli("questions", "confirm", "--held-by", DISSENTER)).stdout).toBe(
    "300 confirmed, 0 failed",
  );
  expect(node.changed.splice(0)).toEqual(held);
  expect((await cli("questions", "withdraw", "--disputed")).stdout).toBe("301 withdrawn, 0 failed");
  expect(node.changed.splice(0)).toEqual(["a", ...held]);
  expect(await cli("questions", "confirm", "--held-by", "nobody")).toEqual(
    failure(2, "not a trustee"),
  );
  for (const words of [[], ["a", "--disputed"]])
    expect(await cli("questions", "withdraw", ...words)).toEqual(failure(2, "only one"));
  expect(node.changed).toEqual([]);
});

it("a file confirms only its own values, and a name that is not disputed fails", async () => {
  const { node, cli } = await scriptedNode({
    a: disputed(),
    b: {},
    c: { ...disputed(), value: "2" },
    d: answered("1"),
  });
  expect(await cli("questions", "confirm", "--file", fileOf(["a", "b", "c", "d"]))).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(
      /^1 confirmed, 2 not disputed, 1 failed\nline 4: .*not the file's 1/,
    ),
  });
  expect(node.changed).toEqual(["a"]);
  const { code, stdout } = await cli("questions", "confirm", "a", "b", "d", "--json");
  expect([code, JSON.parse(stdout)]).toMatchObject([
    1,
    { changed: 1, unchanged: 1, failures: [{ name: "b" }] },
  ]);
});
