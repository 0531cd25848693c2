import { writeFileSync } from "node:fs";
import { NODE_STATUS, scratchFile } from "@quorate/testkit";
import { expect, it } from "vitest";
import { failure, quorate, serve } from "../../testing/fixtures.ts";

const TIME = new Date(0).toISOString();
const ABORTED = {
  status: "ABORTED_BYZANTINE",
  value: null,
  settled: true,
  final: false,
  archived: false,
  unanimous: true,
  epoch: 1,
  reason: "SILENT_FAILURE",
  openedAt: TIME,
  deadlineAt: TIME,
  chain: null,
  offenders: [],
  absent: null,
  violations: [],
  votes: [],
};
const QUESTION = {
  name: "asked",
  state: "waiting",
  value: "7",
  attempt: 1,
  nextAttempt: null,
  awaited: ["trustee-3"],
  retryAt: null,
  result: null,
  askedAt: TIME,
  expiresAt: TIME,
};
const MISSED = { ...ABORTED, txId: "other:1", question: "other", attempt: 1, voters: [] };

const ANSWERS = {
  "/v1/status": NODE_STATUS,
  "/v1/transactions/asked:1": { ...ABORTED, txId: "asked:1" },
  "/v1/transactions/other:1": { ...ABORTED, txId: "other:1" },
  "/v1/transactions/both": { ...ABORTED, txId: "both", status: "CONFIRMED", value: "41" },
  "/v1/transactions/other": { ...ABORTED, txId: "other" },
  "/v1/transactions/lost": { ...ABORTED, txId: "lost", status: "SUBMITTED", lost: "missing" },
  "/v1/questions/both": { ...QUESTION, name: "both" },
  "/v1/questions/asked": QUESTION,
  "/v1/questions": { results: [{ ...QUESTION, lost: "missing", httpStatus: 200 }] },
  "/v1/pending": { nodeId: "n", total: 1, pending: [MISSED], next: null },
};

/** Runs a command against a node that has been asked "asked", and not "other". */
async function run(...words: string[]) {
  const url = await serve((request, response) => {
    const answer = ANSWERS[decodeURIComponent(request.url.split("?")[0])];
    if (answer !== undefined) return response.end(JSON.stringify(answer));
    const code = request.url.startsWith("/v1/transactions/") ? "TX_UNKNOWN" : "QUESTION_UNKNOWN";
    response.writeHead(404, { "quorate-answer": "1" }).end(JSON.stringify({ error: { code } }));
  });
  return await quorate(...words, "--node", url);
}

it("tx advises no new id for an aborted attempt of this trustee's question", async () => {
  expect(await run("tx", "asked:1")).toMatchObject({
    code: 0,
    stderr: "asked:1 is an attempt of the question asked, which is waiting: it waits for trustee-3",
  });
});

it("tx limits its advice to plain votes if the node knows no such question", async () => {
  expect(await run("tx", "other:1")).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^Retry a plain vote .* A question keeps its name/),
  });
});

it("tx and status do not guess between an id and a question of one name", async () => {
  const both = "the id both is CONFIRMED with the value 41, and the question both is waiting";
  for (const command of ["tx", "status"]) {
    expect(await run(command, "both")).toEqual(failure(1, both));
    expect((await run(command, "both", "--as", "question")).stdout).toContain(
      "waits for trustee-3",
    );
  }
  const { stdout } = await run("tx", "both", "--as", "id", "--json");
  expect(JSON.parse(stdout)).toMatchObject({ value: "41", question: null });
  expect(await run("tx", "other")).toEqual(failure(1, "has the attempt other:1"));
});

it("tx advises only readings that work for a name that this trustee has not asked", async () => {
  const { stderr } = await run("tx", "other");
  expect(stderr).toMatch(/Add --as id, or see "quorate tx other:1"$/);
  expect((await run("tx", "other", "--as", "id")).code).toBe(0);
});

it("tx says that the chain has lost a result", async () => {
  expect((await run("tx", "lost")).stdout).toMatch(/^final +no: the chain has lost the result/m);
});

it("pending says that a question is asked by its name, and not by its attempt's id", async () => {
  expect(await run("pending")).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("ask other VALUE"),
  });
});

it("a file that has both a name and the id of its attempt is refused whole", async () => {
  const file = scratchFile("payout.csv");
  writeFileSync(file, "id,value\npayout:1,300\npayout:65,700\npayout,1000\n");
  const said = "line 2: payout:1 is the id of an attempt of this file's question payout";
  expect(await run("ask", "--file", file)).toEqual(failure(2, said));
});

it.each([[[]], [["--no-wait"]]])("ask %j fails at once for a lost result", async (flags) => {
  expect(await run("ask", "asked", "7", ...flags)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("the chain has lost its result"),
  });
});

it("an unknown flag leads to the upgrade steps", async () => {
  expect(await run("ask", "asked", "7", "--gone")).toEqual(failure(2, "quorate docs upgrade"));
});
