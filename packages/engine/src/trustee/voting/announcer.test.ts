import { type ChangeSet, SILENT } from "@quorate/core/ports";
import { memoryStaleMark, nodeAt } from "@quorate/testkit";
import { expect, test } from "vitest";
import { CLUSTER, peek, testScope } from "../../testing/fixtures.ts";
import { Tally } from "../../testing/tally.ts";
import { Announcer } from "./announcer.ts";

const { nodeId, peerId, signer } = nodeAt(CLUSTER, 0);
const DOUBLE = expect.stringContaining("another process runs with this key, at host-1");

function stage() {
  const { clock, store } = new Tally();
  const start = (startedAtMs: number) => {
    const self = { nodeId, peerId, apiUrl: null, version: "0", startedAtMs };
    const staleMark = memoryStaleMark();
    const announcer = new Announcer(
      { clusterId: CLUSTER.set.clusterId, presenceTtlSeconds: 10, ...self },
      { store, signer, verify: CLUSTER.verify, clock, logger: SILENT, staleMark },
    );
    const over = testScope();
    let hasStarted = false;
    const life = async () => {
      await announcer.refuseDouble(over);
      hasStarted = true;
      const onChanges = ({ changes }: ChangeSet): void => {
        for (const c of changes) if (c.kind === "presence") announcer.onPresence(c.presence);
      };
      void store.watch(await store.revision(), onChanges, over);
      await announcer.run([`host-${startedAtMs}`], over);
    };
    const end = peek(life().catch(String));
    return {
      announcer,
      refusals: staleMark.refusals,
      state: () => [hasStarted, end.value()],
      stop: () => over.abort(),
    };
  };
  const stored = async () => (await store.readPresence())[0] ?? expect.unreachable();
  return { clock, store, start, stored };
}

test.for([0, 2])("a second process does not start, whatever its clock says (%i)", async (atMs) => {
  const { clock, start, stored } = stage();
  const first = start(1);
  await clock.advance(1_000);
  const second = start(atMs);
  await clock.advance(20_000);
  expect(second.state()).toEqual([false, DOUBLE]);
  expect(first.state()).toEqual([true, null]);
  expect((await stored()).addresses).toEqual(["host-1"]);
  expect([first.refusals, second.refusals]).toEqual([[], [DOUBLE]]);
});

test("the first process reports a refused one for an hour", async () => {
  const { clock, start } = stage();
  const { announcer } = start(1);
  await clock.advance(1_000);
  expect(announcer.secondProcess).toBe(null);
  start(2);
  await clock.advance(20_000);
  expect(announcer.secondProcess).toContain("since 1970-01-01T00:00:00.002Z");
  await clock.advance(3_600_000);
  expect(announcer.secondProcess).toBe(null);
});

test("of two that start at once the later one ends, and then nothing more is written", async () => {
  const { clock, store, start } = stage();
  const [first, second] = [start(1), start(2)];
  await clock.advance(5_000);
  expect([...first.state(), ...second.state()]).toEqual([true, null, true, DOUBLE]);
  expect([first.refusals, second.refusals]).toEqual([[], [DOUBLE]]);
  const revision = await store.revision();
  await clock.advance(60_000);
  expect(await store.revision()).toBe(revision);
});

test("a replayed or forged answer stops no node, and its presence comes back", async () => {
  const { clock, store, start, stored } = stage();
  const first = start(1);
  await clock.advance(1_000);
  start(2);
  await clock.advance(5_000);
  const answer = await stored();
  first.stop();
  void store.announce(answer, 600, {});
  const third = start(3);
  for (let i = 0; i < 30; i++) {
    await clock.advance(400);
    void store.announce({ ...answer, answers: 2 + (i % 2) }, 600, {});
  }
  await clock.advance(1_000);
  expect(third.state()).toEqual([true, null]);
  expect((await stored()).addresses).toEqual(["host-3"]);
  expect([third.refusals, third.announcer.secondProcess]).toEqual([[], null]);
});
