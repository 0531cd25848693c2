import { json } from "node:stream/consumers";
import { createNodeClient, Refusal, refuse } from "@quorate/api";
import { expect, it } from "vitest";
import { serve } from "../../testing/fixtures.ts";
import { FileCaster } from "./file-caster.ts";

const ABORTED = refuse("TX_ABORTED", { txId: "it", why: "SILENT_FAILURE" });
const ARCHIVED = refuse("TX_ARCHIVED", { txId: "it", outcome: "the contract holds 1 for it" });

/** Casts to a server that answers each vote by its row, and by how often it has come. */
async function cast(rows, answer, timeoutMs = 0, blocked = "") {
  const sent = new Map();
  const url = await serve(async (request, response) => {
    if (request.method === "GET") return response.writeHead(410).end(JSON.stringify(ARCHIVED.body));
    const { votes } = await json(request);
    if (votes.some(({ txId }) => txId === blocked)) return response.writeHead(403).end("<html>");
    const results = votes.map((vote) => {
      sent.set(vote.txId, (sent.get(vote.txId) ?? 0) + 1);
      const status = answer(Number(vote.value), sent.get(vote.txId));
      if (status instanceof Refusal) return { httpStatus: status.status, ...status.body };
      if (status === "parked" && request.headers.prefer === "respond-async")
        return { httpStatus: 202, ...vote, outcome: "PENDING", status: null, parked: true };
      return { httpStatus: 200, ...vote, outcome: "RECORDED", status };
    });
    return response.end(JSON.stringify({ nodeId: "n", results }));
  });
  const votes = Array.from({ length: rows }, (_, line) => ({
    txId: `tx-${line}`,
    value: BigInt(line),
    line,
  }));
  const options = { timeoutMs, onProgress: () => {}, signal: new AbortController().signal };
  const caster = new FileCaster(createNodeClient({ url }), votes, options);
  const stopped = await caster.cast().then(() => null, String);
  return { ...caster.counts, sent: sent.size, stopped };
}

it("a trustee alone casts a small file whole, and only the start of a large one", async () => {
  expect(await cast(1_024, () => "COLLECTING")).toMatchObject({ recorded: 1_024, stopped: null });
  expect(await cast(1_025, () => "COLLECTING")).toMatchObject({
    sent: 16,
    stopped: expect.stringContaining("waiting for other trustees"),
  });
});

it("when the others stop, one window is lost and the rest is held back", async () => {
  const abandoned = (times) => (times === 1 ? "COLLECTING" : ABORTED);
  expect(
    await cast(3_000, (row, times) => (row < 100 ? "SUBMITTED" : abandoned(times))),
  ).toMatchObject({
    sent: 1_124,
    failed: 1_024,
    stopped: expect.stringContaining("held back"),
  });
});

it("a repeat gets past the ids that an earlier run lost", async () => {
  const end = await cast(1_500, (row) => (row < 1_100 ? ABORTED : "SUBMITTED"));
  expect(end).toMatchObject({ failed: 1_100, recorded: 400, stopped: null });
});

it("scattered aborts, and ids that no other trustee has, do not stop the file", async () => {
  const end = await cast(5_000, (row, times) => {
    if (times === 1 || row % 10 === 0) return "COLLECTING";
    return row % 2 === 0 ? ABORTED : "SUBMITTED";
  });
  expect(end).toMatchObject({ remaining: 0, stopped: null });
  expect(end.failed).toBeGreaterThan(1_024);
});

it("a temporary refusal is retried, and a ban ends the run", async () => {
  const busy = (_row, times) => (times === 1 ? refuse("OVERLOADED") : "COLLECTING");
  expect(await cast(3, busy, 60_000)).toMatchObject({ recorded: 3, stopped: null });
  expect(await cast(600, () => refuse("BANNED"))).toMatchObject({
    sent: 256,
    stopped: expect.stringContaining("banned"),
  });
});

it("parked votes are all repeated, and a timeout says that they may still be cast", async () => {
  const times = [];
  const parked = (row, count) => ((times[row] = count), "parked");
  const { stopped } = await cast(300, parked, 900);
  expect(stopped).toContain("may still be cast");
  expect(times).toEqual(Array(256).fill(times[0]));
});

it("a row that a firewall refuses fails alone", async () => {
  const end = await cast(100, () => "CONFIRMED", 0, "tx-7");
  expect(end).toMatchObject({ confirmed: 99, failed: 1, stopped: null });
});

it("an archived id is done only if it has the row's value", async () => {
  expect(await cast(3, () => ARCHIVED)).toMatchObject({ confirmed: 1, failed: 2 });
});
