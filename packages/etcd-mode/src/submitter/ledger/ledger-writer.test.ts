import { headIn } from "@quorate/ledger";
import { describe, expect, test, vi } from "vitest";
import { WriterWorld } from "../testing/writer-world.ts";

// Each test repeats its event, because state that one event leaves behind shows only in the next.
const TIMES = [1, 2, 3];

const sizeIn = (note: string | null | undefined): number => headIn(note ?? "")?.size ?? 0;

async function expectAllServed(world: WriterWorld): Promise<void> {
  const { stored, served } = await world.sizes();
  expect([served, sizeIn(world.requests.at(-1)?.certified)]).toEqual([stored, stored]);
}

describe("every round", () => {
  test("is asked for once and announced once, and then the writer is silent", async () => {
    const world = await new WriterWorld().start();
    for (const _ of TIMES) {
      const before = (await world.sizes()).served;
      world.requests.length = 0;
      await world.grow(30_000);
      const sizes = world.requests.map((one) => [sizeIn(one.checkpoint), sizeIn(one.certified)]);
      expect(sizes).toEqual([
        [before + 1, before],
        [before + 1, before + 1],
      ]);
    }
  });

  test("without a quorum is asked for every 5 s, replaced after 10 s, and reported until it ends", async () => {
    const world = await new WriterWorld().start();
    for (const _ of TIMES) {
      await world.pass(30_000);
      const { served } = await world.sizes();
      world.trustees = [0, 1, 2];
      world.requests.length = 0;
      await world.grow(2_000);
      await world.grow(12_000);
      const added = world.requests.map(({ checkpoint }) => sizeIn(checkpoint) - served);
      expect(added).toEqual([1, 1, 2]);
      await world.pass(20_000);
      expect(world.writer.check().detail).toContain("3 of 4 needed trustees have cosigned");
      world.trustees = [0, 1, 2, 3];
      await world.pass(6_000);
      await expectAllServed(world);
      expect(world.writer.check().ok).toBe(true);
    }
  });

  test("waits while the database refuses the entries", async () => {
    const world = await new WriterWorld().start();
    for (const _ of TIMES) {
      world.refusesEntries = true;
      world.requests.length = 0;
      await world.grow(15_000);
      expect(world.requests).toEqual([]);
      expect(world.writer.check().detail).toContain("PostgreSQL refuses its entries: disk full");
      world.refusesEntries = false;
      await world.pass(2_000);
      await expectAllServed(world);
      expect(world.writer.check().ok).toBe(true);
    }
  });

  test("waits while the ledger in memory is ahead of the store, and begins once it is stored", async () => {
    const world = await new WriterWorld().start();
    for (const time of TIMES) {
      await world.pass(30_000);
      await world.grow(100);
      // The pause after that round delays the round for this entry.
      await world.grow(0);
      await world.vote(`staged-${time}`, "7");
      await world.pass(10);
      const staged = (await world.writer.prepare(world.shared.revision, world))!;
      world.requests.length = 0;
      await world.pass(10_100);
      expect(world.requests).toEqual([]);
      await world.files.append(staged.append);
      staged.stored();
      await world.pass(100);
      await expectAllServed(world);
    }
  });

  test("waits while the ledger is damaged, until it has been replayed", async () => {
    const world = await new WriterWorld().start();
    for (const _ of TIMES) {
      world.writer.noteDamage("a tile is damaged");
      world.requests.length = 0;
      await world.grow(20_000);
      expect([world.requests, world.writer.check().ok]).toEqual([[], false]);
      // All trustees answer the roll call, so the writer waits for no straggler.
      world.writer.onOvertaken();
      await world.pass(1_000);
      await expectAllServed(world);
      expect(world.writer.check().ok).toBe(true);
    }
  });

  test("that has its quorum is not replaced while its checkpoint can't be stored", async () => {
    const world = await new WriterWorld().start();
    for (const _ of TIMES) {
      await world.pass(30_000);
      const put = vi.spyOn(world.files, "put").mockRejectedValue(new Error("PostgreSQL is down"));
      await world.grow(1_000);
      await world.grow(20_000);
      expect(new Set(put.mock.calls.map(([, note]) => sizeIn(note))).size).toBe(1);
      put.mockRestore();
      await world.pass(12_000);
      await expectAllServed(world);
    }
  });

  test("waits for the pace, also after a burst of changes has skipped it", async () => {
    const world = await new WriterWorld().start();
    const roundsIn = async (seconds: number, changes: number): Promise<number> => {
      world.requests.length = 0;
      for (let second = 0; second < seconds; second++) {
        const noise = { kind: "ledger", nodeId: world.cluster.nodes[0]!.nodeId, text: "" } as const;
        if (changes > 0) world.shared.publish(Array.from({ length: changes }, () => noise));
        await world.grow(990);
      }
      return world.requests.filter((one) => sizeIn(one.checkpoint) > sizeIn(one.certified)).length;
    };
    for (const _ of TIMES.slice(1)) {
      expect(await roundsIn(6, 1_000)).toBeGreaterThanOrEqual(4);
      expect(await roundsIn(10, 0)).toBeLessThanOrEqual(3);
    }
  });
});

describe("every gap for commits that etcd has compacted", () => {
  async function loseCommits(): Promise<WriterWorld> {
    const world = await new WriterWorld().start();
    vi.spyOn(world.past, "isCompacted").mockResolvedValue(true);
    return world;
  }

  test("follows 10 s of unanswered requests, however long an earlier round has waited", async () => {
    const world = await loseCommits();
    for (const time of TIMES) {
      await world.pass(30_000);
      world.answers.delete("checkpoint");
      await world.grow(9_000);
      const { stored } = await world.sizes();
      expect(stored).toBe((await world.sizes()).served + 1);
      await world.pass(2_000);
      expect(world.requests.at(-1)?.gap).toBe(stored);
      world.past.isCompacted = async () => false;
      world.answers.add("checkpoint");
      await world.pass(6_000);
      expect(await world.certified("gap")).toBe(time);
      world.past.isCompacted = async () => true;
    }
  });

  test("is judged from the last certified entry, or from a later gap", async () => {
    const world = await new WriterWorld().start();
    for (const _ of TIMES) {
      await world.vote(`certified-${world.shared.revision}`, "7");
      const certified = Number(world.shared.revision);
      await world.pass(10);
      await world.project();
      await world.pass(30_000);
      const isCompacted = vi.spyOn(world.past, "isCompacted").mockResolvedValueOnce(true);
      world.answers.delete("checkpoint");
      await world.grow(17_000);
      const [first, second] = isCompacted.mock.calls.map(([revision]) => revision);
      expect(first).toBe(certified);
      expect(second).toBeGreaterThan(certified);
      isCompacted.mockRestore();
      world.answers.add("checkpoint");
      await world.pass(6_000);
    }
  });

  test("waits again after each request that etcd has refused", async () => {
    const world = await loseCommits();
    world.answers.delete("checkpoint");
    await world.grow(1_000);
    const { stored } = await world.sizes();
    for (const _ of TIMES) {
      vi.spyOn(world.exchange, "request").mockRejectedValueOnce(new Error("etcd is full"));
      await world.pass(10_000);
    }
    expect((await world.sizes()).stored).toBe(stored);
    await world.pass(10_000);
    expect((await world.sizes()).stored).toBeGreaterThan(stored);
  });
});

describe("every time that the writer is overtaken", () => {
  test("it signs nothing until a quorum has answered a new challenge", async () => {
    const world = await new WriterWorld().start();
    const challenges = new Set([world.requests[0]?.rollCall]);
    for (const time of TIMES) {
      world.answers.clear();
      await world.grow(6_000);
      world.requests.length = 0;
      world.writer.onOvertaken();
      await world.grow(3_000);
      world.writer.onOvertaken();
      await world.pass(9_000);
      expect(world.requests.map(({ checkpoint }) => checkpoint)).toEqual([null, null, null]);
      for (const { rollCall } of world.requests) challenges.add(rollCall);
      expect(challenges.size).toBe(time + 1);
      world.answers.add("roll call").add("checkpoint");
      await world.pass(10_000);
      await expectAllServed(world);
    }
  });

  test("a write that ends afterwards does not cut the roll call short", async () => {
    const world = await new WriterWorld().start();
    for (const time of TIMES) {
      await world.vote(`staged-${time}`, "7");
      await world.pass(10_000);
      const staged = (await world.writer.prepare(world.shared.revision, world))!;
      world.answers.delete("roll call");
      world.requests.length = 0;
      world.writer.onOvertaken();
      await world.files.append(staged.append);
      staged.stored();
      await world.pass(3_000);
      expect(world.requests.map(({ checkpoint }) => checkpoint)).toEqual([null]);
      world.answers.add("roll call");
      await world.pass(6_000);
      await expectAllServed(world);
    }
  });

  test("it waits 2 s for the trustees beyond a quorum", async () => {
    const world = await new WriterWorld().start();
    world.trustees = [0, 1, 2, 3];
    for (const _ of TIMES) {
      const { stored } = await world.sizes();
      world.writer.onOvertaken();
      await world.grow(1_500);
      expect((await world.sizes()).stored).toBe(stored);
      await world.pass(1_500);
      expect((await world.sizes()).stored).toBe(stored + 1);
    }
  });

  test("it does not announce a checkpoint that it was just storing", async () => {
    const world = await new WriterWorld().start();
    const put = world.files.put.bind(world.files);
    for (const _ of TIMES) {
      vi.spyOn(world.files, "put").mockImplementationOnce(async (...call) => {
        await put(...call);
        world.requests.length = 0;
        world.writer.onOvertaken();
      });
      await world.grow(10_000);
      // The trustees report no certified checkpoint, so it is announced after the roll call.
      expect(world.requests.map(({ rollCall }) => rollCall !== null)).toEqual([true, false]);
      await expectAllServed(world);
    }
  });
});

describe("every anchor", () => {
  const ANCHOR_MS = 100_000;

  test("is sent when due, one at a time, and entered once final. An idle ledger gets none", async () => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    for (const time of TIMES) {
      await world.grow(ANCHOR_MS - 20_000);
      expect(world.anchors).toHaveLength(time - 1);
      await world.pass(30_000);
      await world.grow(ANCHOR_MS);
      expect([world.anchors.length, await world.certified("anchor")]).toEqual([time, time - 1]);
      world.chain.mine();
      await world.pass(5_000);
      expect(await world.certified("anchor")).toBe(time);
    }
    await world.pass(ANCHOR_MS + 10_000);
    world.chain.mine();
    await world.pass(2 * ANCHOR_MS);
    expect(world.anchors).toHaveLength(TIMES.length + 1);
  });

  test("that an outage of the chain holds up is sent when the chain is back", async () => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    for (const time of TIMES) {
      await world.grow(ANCHOR_MS - 20_000);
      world.chainFault = { fail: true };
      await world.grow(35_000);
      expect(world.writer.check().detail).toContain("can't be anchored");
      world.chainFault = null;
      await world.pass(6_000);
      expect([world.anchors.length, world.writer.check().ok]).toEqual([time, true]);
      world.chain.mine();
      await world.pass(5_000);
    }
  });

  test.each([
    ["the contract rejects", "out of gas"],
    ["the trustees do not sign", "too few trustees have signed"],
  ])("that %s is reported, and tried again after a minute", async (fault, detail) => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    for (const time of TIMES) {
      if (fault === "the contract rejects") world.contract = "rejects";
      else world.answers.delete("anchor");
      await world.grow(ANCHOR_MS + 15_000);
      expect(world.writer.check()).toMatchObject({
        ok: false,
        detail: expect.stringContaining(detail),
      });
      const attempts = world.anchors.length;
      world.contract = "stores";
      world.answers.add("anchor");
      await world.pass(30_000);
      expect(world.anchors).toHaveLength(attempts);
      await world.pass(35_000);
      world.chain.mine();
      await world.pass(5_000);
      expect([await world.certified("anchor"), world.writer.check().ok]).toEqual([time, true]);
    }
  });

  test("that a reorg has removed gets no entry, and is followed by another", async () => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    world.contract = "drops";
    await world.grow(ANCHOR_MS + 5_000);
    for (const time of TIMES) {
      expect(world.anchors).toHaveLength(time);
      world.chain.mine();
      await world.pass(70_000);
    }
    expect(await world.certified("anchor")).toBe(0);
  });

  test("waits for signatures that come with the repeated request", async () => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    for (const time of TIMES) {
      await world.grow(10_000);
      world.answers.delete("checkpoint");
      world.requests.length = 0;
      for (let second = 0; second < 200 && !world.requests.some(({ anchor }) => anchor); second++)
        await world.pass(1_000);
      await world.pass(3_000);
      world.answers.add("checkpoint");
      await world.pass(5_000);
      expect([world.anchors.length, world.writer.check().ok]).toEqual([time, true]);
      // One round: its request, the repetition, and its announcement.
      expect(world.requests.filter(({ anchor }) => anchor)).toHaveLength(3);
      world.chain.mine();
      await world.pass(5_000);
    }
  });

  test("whose round gets no quorum is given up, and a later round takes it over", async () => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    for (const time of TIMES) {
      world.answers.delete("checkpoint");
      await world.grow(ANCHOR_MS + 10_000);
      await world.grow(30_000);
      world.answers.add("checkpoint");
      await world.pass(15_000);
      expect([world.anchors.length, world.writer.check().ok]).toEqual([time, true]);
      world.chain.mine();
      await world.pass(5_000);
    }
  });

  test("waits until its checkpoint is served", async () => {
    const world = await new WriterWorld().start(ANCHOR_MS);
    for (const time of TIMES) {
      const put = vi.spyOn(world.files, "put").mockRejectedValue(new Error("PostgreSQL is down"));
      await world.pass(ANCHOR_MS - 10_000);
      await world.grow(0);
      await world.pass(40_000);
      expect(world.anchors).toHaveLength(time - 1);
      put.mockRestore();
      await world.pass(20_000);
      expect(world.anchors).toHaveLength(time);
      world.chain.mine();
      await world.pass(5_000);
    }
  });
});
