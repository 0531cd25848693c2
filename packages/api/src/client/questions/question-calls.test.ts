import { getEventListeners } from "node:events";
import { text } from "node:stream/consumers";
import { loopbackServer } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { createNodeClient, QuestionError } from "../../index.ts";

const WAITING = {
  state: "waiting",
  attempt: 1,
  nextAttempt: null,
  awaited: [],
  retryAt: null,
  result: null,
  askedAt: "2027-01-01T00:00:00.000Z",
  expiresAt: null,
};
const disputed = (kind: string) => ({
  state: "disputed",
  waitsFor: { kind, trustees: ["bob"], until: null },
});
const answered = (value: string) => ({ state: "answered", result: { attempt: 2, value } });
const refusal = (code: string) => ({ error: { code, message: code } });

/** A client of a server that keeps questions as the test sets them, and lists 100 on a page. */
async function scriptedNode({ readsNames = true } = {}) {
  const node = { stored: new Map(), requests: [], listed: [], isDown: false, isFull: false };
  const give = ({ name, value }) => {
    const known = node.stored.get(name);
    if (!known && node.isFull) return { name, httpStatus: 503, ...refusal("QUESTIONS_FULL") };
    if (!known || known.state === "withdrawn")
      node.stored.set(name, { name, value: String(BigInt(value)), ...WAITING });
    return { httpStatus: 200, ...node.stored.get(name) };
  };
  const list = (query: URLSearchParams) => {
    const questions = [...node.stored.values()]
      .filter(({ name }) => name > (query.get("after") ?? ""))
      .filter(({ name }) => !readsNames || query.get("names").split(",").includes(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .slice(0, 100);
    node.listed.push(...questions.map(({ name }) => name));
    return { questions, next: questions[99]?.name ?? null };
  };
  const { url } = await loopbackServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://node");
    const [name, body] = [pathname.split("/")[3], await text(request)];
    node.requests.push(`${request.method} ${pathname} ${body}`.trim());
    const send = (status, answer) => response.writeHead(status).end(JSON.stringify(answer));
    if (node.isDown) return send(503, refusal("STARTING"));
    if (body !== "") return send(200, { results: JSON.parse(body).questions.map(give) });
    if (name === undefined) return send(200, list(searchParams));
    const known = node.stored.get(name);
    return known ? send(200, known) : send(404, refusal("QUESTION_UNKNOWN"));
  });
  const change = async (name: string, to: object) => {
    await expect.poll(() => node.stored.has(name), { timeout: 10_000 }).toBe(true);
    Object.assign(node.stored.get(name), to);
  };
  return { node, change, client: createNodeClient({ url, token: undefined }) };
}

test("a question is answered across an outage, and given again to a node that has lost it", async () => {
  const { node, change, client } = await scriptedNode();
  const onStatus = vi.fn().mockImplementationOnce(() => (node.isDown = true));
  const onRetry = () => {
    node.stored.clear();
    node.isDown = false;
    void change("q", answered("42"));
  };
  const question = await client.ask("q", "0x2a", { onStatus, onRetry });
  expect(question.result).toEqual({ attempt: 2, value: "42" });
  expect(node.requests.filter((line) => line.startsWith("POST"))).toHaveLength(2);
});

test("a call waits while the node checks its result, and rejects once that is lost", async () => {
  const { node, change, client } = await scriptedNode();
  node.stored.set("q", { ...WAITING, name: "q", value: "42", lost: "checking" });
  const onStatus = vi.fn(() => void change("q", { lost: "missing" }));
  await expect(client.ask("q", "42", { onStatus })).rejects.toMatchObject({ code: "LOST" });
  expect(onStatus).toHaveBeenCalled();
});

test("only the wait for a stored value outlasts two minutes of outage", async () => {
  const { node, client } = await scriptedNode();
  const stop = new AbortController();
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => now() + skippedMs);
  const onRetry = () => (skippedMs += 121_000) > 3 * 121_000 && stop.abort(new Error("enough"));
  const options = { signal: stop.signal, onRetry, onStatus: () => (node.isDown = true) };
  node.isDown = true;
  await expect(client.ask("q", "1", options)).rejects.toMatchObject({ code: "STARTING" });
  node.isDown = false;
  await expect(client.ask("q", "1", options)).rejects.toThrow("enough");
});

test.each([true, false])(
  "many questions share their requests, and each ends in its own way (the node reads by name: %s)",
  async (readsNames) => {
    const { node, change, client } = await scriptedNode({ readsNames });
    const ends = {
      a: readsNames ? disputed("correction") : { state: "disputed", nextAttempt: 2 },
      b: { state: "overruled", result: { attempt: 1, value: "7" } },
      // Another caller has corrected the value.
      c: { ...answered("7"), value: "7" },
      d: { state: "expired" },
      e: { state: "exhausted" },
      f: { state: "withdrawn" },
    };
    const names = Array.from({ length: 600 }, (_, i) => `g-${i}`);
    const stop = new AbortController();
    const ask = (name) =>
      client.ask(name, "42", { signal: stop.signal }).then(
        ({ state }) => state,
        (error) => error instanceof QuestionError && error.code,
      );
    const oldest = client.ask("z", "42", { signal: stop.signal });
    const asked = Promise.all([...Object.keys(ends), ...names].map(ask));
    expect(getEventListeners(stop.signal, "abort")).toHaveLength(1);
    for (const name of names) await change(name, answered("42"));
    for (const [name, end] of Object.entries(ends)) await change(name, end);

    const codes = ["DISPUTED", "OVERRULED", "OVERRULED", "EXPIRED", "EXHAUSTED", "WITHDRAWN"];
    expect(await asked).toEqual([...codes, ...names.map(() => "answered")]);
    expect(node.stored.get("f").state).toBe("withdrawn");
    expect(node.requests.filter((line) => line.startsWith("POST")).length).toBeLessThan(20);
    stop.abort(new Error("enough"));
    await expect(oldest).rejects.toThrow("enough");
    expect(getEventListeners(stop.signal, "abort")).toEqual([]);
  },
);

test("a call waits through a dispute that others can end, and reads only its own questions", async () => {
  const { node, change, client } = await scriptedNode();
  node.stored.set("m", { ...WAITING, name: "m", value: "1" });
  for (const name of ["a", "z"])
    node.stored.set(name, { ...WAITING, name, value: "42", ...disputed("hold") });
  const onStatus = vi.fn();
  const asked = Promise.all(["a", "z"].map((name) => client.ask(name, "42", { onStatus })));
  await vi.waitUntil(() => onStatus.mock.calls.length >= 4, 10_000);
  for (const name of ["a", "z"]) await change(name, answered("42"));
  expect(await asked).toMatchObject([{ name: "a" }, { name: "z" }]);
  expect(node.listed).not.toContain("m");
});

test("the longest names are read in requests that a proxy takes", async () => {
  const lengths: number[] = [];
  const { url } = await loopbackServer((request, response) => {
    lengths.push(request.url.length);
    response.end(JSON.stringify({ questions: [], next: null }));
  });
  const names = Array.from({ length: 256 }, (_, i) => `${i}`.padEnd(125, ":"));
  expect(await createNodeClient({ url, token: undefined }).readBatch(names)).toEqual(new Map());
  expect(Math.max(...lengths)).toBeLessThan(8_000);
});

test("an error prints a hash as a hash", async () => {
  const { node, client } = await scriptedNode();
  const [own, other] = ["0a", "0b"].map((byte) => `0x${byte.repeat(32)}`);
  const result = { attempt: 1, value: `${BigInt(other)}` };
  node.stored.set("q", {
    ...WAITING,
    name: "q",
    value: `${BigInt(own)}`,
    state: "overruled",
    result,
  });
  await expect(client.ask("q", `${BigInt(own)}`)).rejects.toThrow(
    `the result ${other}, and not the given value ${own}`,
  );
});

test("a full node is asked again, and a malformed question fails alone, unsent", async () => {
  const { node, client } = await scriptedNode();
  node.isFull = true;
  const [good, ...bad] = await Promise.allSettled([
    client.give("q", "1", { replaces: "0", onRetry: () => (node.isFull = false) }),
    client.give("n".repeat(126), "1"),
    client.give("q", "1".repeat(70_000)),
    client.give("q", 1n),
    client.withdraw(".."),
    client.give("q", "1", { replaces: 0 }),
    client.ask("q", "1", { attempt: 2 }),
  ]);
  expect(good.value).toMatchObject({ name: "q", state: "waiting" });
  expect(bad.map(({ reason }) => reason.code)).toEqual([
    "NAME_INVALID",
    "VALUE_INVALID",
    "VALUE_INVALID",
    "NAME_INVALID",
    "VALUE_INVALID",
    "ATTEMPT_INVALID",
  ]);
  await client.withdraw("q");
  const post = 'POST /v1/questions {"questions":[{"name":"q","value":"1","replaces":"0"}]}';
  expect(node.requests).toEqual([post, post, "DELETE /v1/questions/q"]);
});

test("a cached answer about another question is not taken for this one's", async () => {
  const results = [{ httpStatus: 200, name: "other", value: "1", ...WAITING }];
  const { url } = await loopbackServer((_, response) => response.end(JSON.stringify({ results })));
  const given = createNodeClient({ url, token: undefined }).give("q", "1", { retryMs: 0 });
  await expect(given).rejects.toMatchObject({ code: "NOT_A_NODE", retryable: true });
});
