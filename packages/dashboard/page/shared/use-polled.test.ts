import { expect, onTestFinished, test, vi } from "vitest";
import { poll } from "./use-polled.ts";

/** Polls a server that gives these statuses in turn, and lists what the page would show. */
async function shownFor(statuses: number[]): Promise<string[]> {
  const over = new AbortController();
  vi.useFakeTimers();
  vi.stubGlobal("sessionStorage", { getItem: () => null });
  vi.stubGlobal("location", { href: "http://127.0.0.1/" });
  vi.stubGlobal("fetch", async () => {
    const status = statuses.shift();
    if (status === undefined) over.abort();
    if (!status) throw new Error("no answer");
    const headers = new Headers({ "quorate-answer": "1" });
    return { status, ok: status === 200, headers, json: async () => "data" };
  });
  onTestFinished(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
  });
  const shown: string[] = [];
  void poll<string>(
    "/v1/status",
    ({ answer, failure }) => shown.push(`${answer} ${failure?.status ?? "ok"}`),
    over.signal,
  );
  await vi.advanceTimersByTimeAsync(60_000);
  return shown;
}

test.each([0, 400, 500, 503])("one request that fails with %i is no outage", async (status) => {
  expect(await shownFor([200, status, 200])).toEqual(["data ok", "data ok"]);
});

test("an outage is reported beside the last answer, and ends with the next", async () => {
  expect(await shownFor([200, 0, 0, 0, 0, 200])).toEqual(["data ok", "data 0", "data ok"]);
});

test("an id that is unknown appears later, and one that is archived loses its old answer", async () => {
  expect(await shownFor([404, 200, 410])).toEqual(["null 404", "data ok", "null 410"]);
});

test("a revoked token drops the data, and ends the requests", async () => {
  expect(await shownFor([200, 401, 200])).toEqual(["data ok", "null 401"]);
});
