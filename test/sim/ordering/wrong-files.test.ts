import { emptyJournal } from "@quorate/bft-mode/consensus";
import { memoryStorage } from "@quorate/testkit/log";
import { expect, test } from "vitest";
import { openCharterWorld } from "./charter-world.ts";

async function begin(version: number) {
  const world = await openCharterWorld({ version });
  const { order, clock, cast, stop } = world;
  for (const id of ["a", "b"]) await cast(id, 7);
  await stop(3);
  return {
    ...world,
    /** Gives node 3 a copy of a node's blocks and journal, and no state. */
    copyFrom: (index: number, edit = (finals: string[]) => finals) => {
      const source = order.disks[index].blocks;
      const copy = memoryStorage(clock, { isNew: false });
      for (const json of edit(source.from(1))) copy.blocks.append(JSON.parse(json));
      copy.blocks.note("journal", "", source.loadJournal());
      order.disks[3] = copy;
      return copy.blocks;
    },
  };
}

test.each(["its statements", "its owner's name"])(
  "another trustee's journal is known by %s, and counts as lost",
  async (sign) => {
    const { order, copyFrom, start, working, seats } = await begin(2);
    const [owner] = order.disks[0].blocks.notes("owner");
    const copy = copyFrom(0);
    if (sign === "its owner's name") {
      copy.note("journal", "", emptyJournal(copy.loadJournal().height));
      copy.note("owner", "", owner);
    }
    await start(3);
    await working(1, [3]);
    expect(seats[3].logger.records.map(({ message }) => message)).toEqual(
      expect.arrayContaining([
        expect.stringContaining("belongs to another trustee"),
        expect.stringContaining("rejoins before it signs"),
      ]),
    );
  },
);

test.each([1, 2])("a start refuses to execute damaged block %i, and names it", async (height) => {
  const { copyFrom, start } = await begin(1);
  copyFrom(3, (finals) => finals.with(height - 1, finals[height - 1].replace(":17", ":16")));
  await expect(start(3)).rejects.toThrow(`block ${height} in log.db is damaged: remove memory`);
});
