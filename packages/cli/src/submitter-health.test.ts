import { createNodeClient } from "@quorate/api";
import { expect, test } from "vitest";
import { healthFromNode, healthLine } from "./submitter-health.ts";
import { serve } from "./testing/fixtures.ts";
import { SUBMITTER_STATUS } from "./testing/test-answers.ts";

const NO_PARTS = { explorerUrl: null, sender: null, reputations: [], submissions: [] };
const failing = [
  { name: "started", ok: true, detail: "started" },
  { name: "chain endpoint", ok: false, detail: "rpc.example: HTTP 401" },
];

test.each([
  [
    {
      configured: true,
      problem: null,
      status: { ...SUBMITTER_STATUS, checks: failing.slice(0, 1) },
    },
    "ready",
  ],
  [
    { configured: true, problem: null, status: { ...SUBMITTER_STATUS, checks: failing } },
    "not ready: chain endpoint: rpc.example: HTTP 401",
  ],
  [
    { configured: true, problem: "it does not answer", status: null },
    "unknown: it does not answer",
  ],
  [{ configured: false, problem: null, status: null }, /^unknown: .*submitter\.url/],
  [{ error: { code: "NOT_FOUND" } }, "unknown: this node does not tell"],
])("a node that says %j", async (answer, line) => {
  const url = await serve((_request, response) =>
    response.end(JSON.stringify({ ...NO_PARTS, ...answer })),
  );

  const told = healthLine(await healthFromNode(createNodeClient({ url, token: undefined })));
  if (typeof line === "string") expect(told).toBe(line);
  else expect(told).toMatch(line);
});
