import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ChainEndpoint } from "./chain-endpoint.ts";

/** An endpoint of chain 1 that answers in 100 ms, and whose check is due again. */
async function dueEndpoint() {
  const clock = new SimClock();
  const answers = { eth_chainId: "0x1", eth_syncing: false, read: "answer" };
  const call = (method) => clock.sleep(100).then(() => answers[method]);
  const endpoint = new ChainEndpoint({ label: "one", call }, 1, { clock });
  const read = (options) => endpoint.run((ask) => ask("read", []), options).catch((error) => error);
  void read();
  await clock.advance(60_000);
  return { clock, answers, endpoint, read };
}

test("a repeated check costs a read no round trip", async () => {
  const { clock, read } = await dueEndpoint();
  const answer = read();
  await clock.advance(100);
  expect(await Promise.race([answer, Promise.resolve("late")])).toBe("answer");
});

test("no read gets past a check that fails, even if the read that began it is aborted", async () => {
  const { clock, answers, endpoint, read } = await dueEndpoint();
  answers.eth_chainId = "0x2";
  const aborted = new AbortController();
  const reads = [read(aborted), read()];
  aborted.abort(new Error("stopped"));
  expect(await reads[0]).toBe(aborted.signal.reason);
  await clock.advance(100);
  expect([(await reads[1]).code, endpoint.isVerified]).toEqual(["WRONG_CHAIN", false]);
});
