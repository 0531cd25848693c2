import type { Reader } from "./fixtures.ts";
import type { Release } from "./releases.ts";

const MODULE = "platform/src/journals/feed-file.ts";
const hash = (digit: number): string => `0x${String(digit).repeat(64)}`;
const OWNER = { cluster: hash(9) };
const RECORD = { value: 2n ** 255n, block: 7n, txHash: hash(8), singleEndpoint: false };
const RESULT = { ...RECORD, kind: "result", reason: null, forgedAtMs: null };
const ABORT = { kind: "abort", value: null, block: null, txHash: null, forgedAtMs: null };

export async function writeFeedFile({ load }: Release, path: string): Promise<void> {
  const file = (await load(MODULE)).createFeedFile(path, OWNER);
  await file.open();
  file.transact(() => {
    file.append({ ...RESULT, key: hash(1), txId: "paid" });
    file.append({ ...RESULT, key: hash(2), txId: null });
    const abort = { key: hash(3), txId: "split", reason: "SILENT_FAILURE", singleEndpoint: true };
    file.append({ ...ABORT, ...abort });
    file.append({ ...RESULT, key: hash(3), txId: "split", forgedAtMs: 5_000 });
    file.putId(hash(4), "claimed");
    file.putUnnamed({ ...RECORD, key: hash(5) });
    file.setCoverage({ throughBlock: 9n, holes: [{ fromBlock: 4n, throughBlock: 5n }] });
    file.setCompared({ atMs: 6_000, block: 8n });
  });
  await file.close();
}

export const FEED_READERS: Readonly<Record<string, Reader>> = {
  "votes.journal.feed": async ({ load }, path) => {
    const file = (await load(MODULE)).createFeedFile(path("made/votes.journal.feed"), OWNER);
    await file.open();
    try {
      return {
        start: file.stampAt(0),
        entries: file.entries(0, file.size()),
        id: file.takeId(hash(4)),
        unnamed: file.listUnnamed(file.lastUnnamed(), 9),
        coverage: file.coverage(),
        compared: file.compared(),
      };
    } finally {
      await file.close();
    }
  },
};
