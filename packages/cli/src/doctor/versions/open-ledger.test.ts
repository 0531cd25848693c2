import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { checkOpenLedger } from "./open-ledger.ts";

const POLICY = "log KEY\nquorum none\n";

/** The `api` settings of a process that gives this answer. */
async function apiThatAnswers(status: number, body: string, open: readonly string[] = []) {
  const server = createServer((_request, response) => response.writeHead(status).end(body));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: server.address().port, open };
}

test("a ledger that is about to become private is named, and a submitter is told to wait", async () => {
  const api = await apiThatAnswers(200, POLICY);
  const [[submitter], [node]] = [
    await checkOpenLedger({ api }),
    await checkOpenLedger({ api, nodeId: "anna" }),
  ];
  expect([submitter.level, node.level]).toEqual(["warn", "warn"]);
  expect(submitter.advice).toContain("upgrade the submitters last");
  expect(node.advice).not.toContain("submitters");
});

test.for([
  ["a published ledger", 200, POLICY, ["ledger"]],
  ["a private ledger", 401, '{"code":"UNAUTHORIZED"}', []],
  ["another program on the port", 200, "<html>", []],
])("%s needs no step", async ([, status, body, open]) => {
  expect(await checkOpenLedger({ api: await apiThatAnswers(status, body, open) })).toEqual([]);
});
