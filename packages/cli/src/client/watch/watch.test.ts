import { PassThrough } from "node:stream";
import { NODE_STATUS } from "@quorate/testkit";
import { expect, test, vi } from "vitest";
import { quorate, serve } from "../../testing/fixtures.ts";
import { openScreen } from "./screen.ts";

const STATUS = { ...NODE_STATUS, clusterId: "demo", nodeId: "a", threshold: 1, totalNodes: 1 };

/** Watches a node that gives these statuses in turn. Null, and every other route, is an outage. */
async function watch(statuses, ...flags) {
  const pace = ["--interval-ms", "200", "--count", String(statuses.length)];
  const url = await serve((request, response) => {
    const status = request.url === "/v1/status" ? statuses.shift() : null;
    response.writeHead(status ? 200 : 503, { "content-type": "application/json" });
    response.end(JSON.stringify(status ?? { error: { code: "STARTING", message: "it starts" } }));
  });
  const { code, stdout } = await quorate("watch", "-n", url, "--submitter", url, ...pace, ...flags);
  return { code, lines: stdout.split("\n") };
}

test("a log gets a line for each change, and an outage does not end it", async () => {
  expect(await watch([null, STATUS, STATUS])).toEqual({
    code: 0,
    lines: [
      expect.stringMatching(/Z node: .*it starts/),
      expect.stringContaining("Z ready, epoch 1"),
    ],
  });
});

test("JSON has every update, and the exit code is that of the last", async () => {
  const own = { ...STATUS, checks: [{ name: "log", ok: true, detail: "" }] };
  const { code, lines } = await watch([own, null], "--json");
  expect(code).toBe(1);
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { node: { value: own }, submitter: { problem: expect.stringContaining("trustees deliver") } },
    { node: { problem: expect.any(String) }, transactions: null },
  ]);
});

test("the screen obeys no code of a server, quits at q, and restores the terminal", () => {
  const input = Object.assign(new PassThrough(), { setRawMode: vi.fn().mockReturnThis() });
  const written = [];
  const quit = vi.fn();
  const screen = openScreen(input, { rows: 2, write: (text) => written.push(text) }, quit);
  screen.draw("one\u001b[2J\ntwo\nthree");
  expect(written[1]).toContain("one\\u001b[2J");
  expect(written[1]).not.toContain("three");
  input.emit("data", Buffer.from("q"));
  expect(quit).toHaveBeenCalledOnce();
  screen.close();
  expect(input.setRawMode.mock.calls).toEqual([[true], [false]]);
});
