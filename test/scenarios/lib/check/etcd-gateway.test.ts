import { expect, onTestFinished, test } from "vitest";
import { serve } from "../../../kit/serve.ts";
import { watchPrefix } from "./etcd-gateway.ts";

const kvAt = (revision) => ({ key: btoa(`/p/${revision}`), mod_revision: String(revision) });

test("a resumed watch reports the events that it has missed", async () => {
  const starts = [];
  // The first connection breaks at revision 5. Revision 7 is written before the second begins at 9.
  const etcd = await serve((body, response) => {
    const start = JSON.parse(body).create_request.start_revision;
    const header = { revision: starts.push(start) === 1 ? "5" : "9" };
    const missed = start === "6" ? [{ header, events: [{ kv: kvAt(7) }] }] : [];
    const results = [{ header, created: true }, ...missed];
    response.end(results.map((result) => `${JSON.stringify({ result })}\n`).join(""));
  });
  onTestFinished(etcd.stop);
  const keys = [];
  const stopped = new AbortController();
  const { ended } = await watchPrefix(
    [etcd.url],
    "/p/",
    ({ key }) => keys.push(key),
    stopped.signal,
  );
  await expect.poll(() => starts.length).toBeGreaterThan(2);
  stopped.abort();
  await ended;
  expect(keys).toEqual(["7"]);
  expect(starts.slice(0, 3)).toEqual(["0", "6", "8"]);
});
