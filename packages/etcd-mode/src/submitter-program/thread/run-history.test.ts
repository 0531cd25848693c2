import { MessageChannel } from "node:worker_threads";
import { submitterSchema } from "@quorate/platform/settings";
import { SimClock, scratchFile } from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { Link } from "./link.ts";
import { runHistory } from "./run-history.ts";

// History is never started, so it connects to none of these servers.
const SETTINGS = {
  clusterId: "threads",
  charter: `0x${"1c".repeat(32)}`,
  keyFile: "unread.key",
  etcd: { hosts: ["http://127.0.0.1:1"] },
  postgres: { url: "postgres://localhost:1/none" },
  chain: {
    rpcUrls: ["http://127.0.0.1:1"],
    chainId: 31_337,
    contractAddress: `0x${"c0".repeat(20)}`,
  },
};

/** Runs the thread's program in this thread. */
function start() {
  const { port1, port2 } = new MessageChannel();
  const main = new Link(port1);
  main.listen({});
  onTestFinished(() => main.close(new Error("the test is over")));
  const setup = {
    port: port2,
    settings: submitterSchema.parse({ ...SETTINGS, chartersFile: scratchFile("charters.json") }),
    candidate: "a",
    ledger: null,
  };
  const clock = new SimClock();
  const onEnd = vi.fn();
  runHistory(setup, undefined, clock).catch(onEnd);
  return { main, clock, onEnd };
}

test("the history thread ends once the main thread has not polled for two minutes", async () => {
  const { main, clock, onEnd } = start();
  for (let poll = 0; poll < 3; poll++) {
    await main.call("report", null);
    await clock.advance(119_000);
  }
  expect(onEnd).not.toHaveBeenCalled();
  await clock.advance(1_000);
  expect(onEnd).toHaveBeenCalledWith(new Error("the main thread has stalled for 120 s"));
});

test("history's client of etcd reads the bookmark of the main thread's watch", async () => {
  const { main } = start();
  const take = (revision: unknown) => {
    const bookmark = JSON.stringify({ samples: [{ revision, key: "a", digest: null }] });
    return main.call("take", { events: [], bookmark });
  };
  await take(7);
  await expect(take("seven")).rejects.toThrow("the bookmark");
});
