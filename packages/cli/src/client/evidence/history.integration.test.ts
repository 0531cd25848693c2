import { createNodeClient, createSubmitterClient } from "@quorate/api";
import { expect, it } from "vitest";
import { done, saidBy, startWorld } from "../../testing/fixtures.ts";

const SLOWLY = { timeout: 60_000, interval: 500 };

const retention = { intervalMs: 1_000, deliveriesMs: 1 };
const { cluster, node } = await startWorld(() => ({
  trustees: 3,
  threshold: 2,
  rules: { deadlineMs: 5_000 },
  absent: ["trustee-3"],
  placeOf: (name) => ({ settings: name === "submitter" ? [{ retention }] : [] }),
}));
const api = (number: number) => createNodeClient(node(number));
const list = (...flags: string[]) => done("evidence", "list", "--node", node(1).url, ...flags);

it("a node lists history's silences one by one, or as one stretch of absence", async () => {
  const cast = (txId) => Promise.all([1, 2].map((number) => api(number).vote(txId, "7")));
  await Promise.all(["a", "b", "c"].map(cast));
  const rows = async (...flags) =>
    JSON.parse(await list("--json", ...flags)).evidence.toSorted((a, b) =>
      a.id.localeCompare(b.id),
    );
  await expect.poll(() => rows("--history"), SLOWLY).toHaveLength(3);
  expect(await rows("--history")).toEqual(await rows());
  expect(await rows("--history", "--tx", "b")).toMatchObject([{ txId: "b" }]);
  expect(await rows("--group-absences")).toMatchObject([{ absence: { missed: 3 } }]);
  expect(await list("--group-absences")).toMatch(/trustee-3 +SILENT_FAILURE × 3, still absent/);
  const foreign = api(1).evidence({ source: "history", after: "1&tx=a" });
  await expect(foreign).rejects.toMatchObject({ code: "QUERY_INVALID" });
});

it("a submission outlives the delivery that retention prunes", async () => {
  const submitter = createSubmitterClient(cluster.submitter);
  await expect
    .poll(() => submitter.submission("a"), SLOWLY)
    .toMatchObject({ state: "FINALIZED", value: "7", txHash: expect.any(String), slots: [] });
  await expect(submitter.certificate("a")).rejects.toThrow(/retention.deliveriesMs/);
});

it("doctor tells the space of each store", async () => {
  expect(await saidBy("doctor", "--config", node(1).configFile)).toMatch(/journal space .*iB free/);
  const said = await saidBy("doctor", "--config", cluster.submitter.configFile);
  for (const store of ["etcd", "postgres"]) expect(said).toMatch(RegExp(`${store} space +ok`));
});
