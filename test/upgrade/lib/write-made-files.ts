import { hash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { StoredFormat } from "../formats.ts";
import { LOG_NODE, ownerOf } from "./file-readers.ts";
import { OLD_IDS, SIGNING } from "./later-readers.ts";
import { openDesk } from "./payment-readers.ts";
import type { Release } from "./releases.ts";

/** The formats that a running cluster does not keep, by the release's own writers. */
export async function writeMadeFiles({ load }: Release, into: string): Promise<void> {
  const { charterToJson, makeCharter, unwrap } = await load("core/src/index.ts");
  const { keyOf } = await load("bridge/src/consumer/kit.ts");
  const { writeList } = await load("legacy/src/list/write-list.ts");
  const { History } = await load("legacy/src/source/history.ts");
  const { signFormats } = await load("engine/src/shared/tally/announced-formats.ts");
  const write = (name: string, json: unknown) =>
    writeFileSync(join(into, name), JSON.stringify(json, null, 2));
  const { set, nodes } = SIGNING;
  const [kept, banned] = [nodes.slice(0, 3), nodes[3]];
  const [recorded, open] = OLD_IDS;
  mkdirSync(into, { recursive: true });

  const ban = {
    peerId: banned.peerId,
    nodeId: banned.nodeId,
    reason: "DOUBLE_VOTING",
    txId: open,
    bannedAtMs: 1_000,
  };
  const contractAddress = `0x${"11".repeat(20)}`;
  const header = { clusterId: "old", chainId: set.chainId, contractAddress, ids: 2, bans: [ban] };
  const ids = [
    {
      txId: recorded,
      state: "RECORDED",
      value: "7",
      blockNumber: "5",
      txHash: `0x${"22".repeat(32)}`,
    },
    { txId: open, state: "OPEN", value: null, blockNumber: null, txHash: null },
  ].map((id) => ({ ...id, key: keyOf("old", id.txId) }));
  const list = join(into, "old-ids.txt");
  await writeList(
    list,
    header,
    ids.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
  );

  using history = History.create(join(into, "old-history.db"));
  history.insert("etcd", [[`transaction_status/${recorded}`, "CONFIRMED"]]);
  history.addTable("vote_history", ["tx_id", "value"]);
  history.insert("vote_history", [[recorded, "7"]]);

  const charterWith = (terms: object) =>
    charterToJson({ charter: unwrap(makeCharter({ ...set, ...terms })), signatures: [] });
  const precharter = {
    oldIdsSha256: `0x${hash("sha256", readFileSync(list))}`,
    banned: [banned.peerId],
  };
  write(
    "precharter.json",
    charterWith({ trustees: kept.map(({ trustee }) => trustee), precharter }),
  );
  const restart = { segment: 1, height: 12, hash: hash("sha256", "a block", "base64") };
  write(
    "restart.json",
    charterWith({ epoch: 2, previous: set.fingerprint, validUntilSeconds: 1_000, restart }),
  );

  write("presence.json", {
    startedAtMs: 1_000,
    formats: signFormats(set.clusterId, 1_000, nodes[0].signer),
  });
}

/** What a node has only for moments, or only after a forgery, by the release's own writers. */
export async function writePassingFiles(release: Release, path: (name: string) => string) {
  const hex = (byte: string, count = 32) => `0x${byte.repeat(count)}`;
  const { createReviewFile } = await release.load("platform/src/journals/review-file.ts");
  const review = createReviewFile(path("made/votes.journal.records"), ownerOf(path));
  review.open();
  review.save(
    { floor: 1n, throughBlock: 9n, lineage: "lineage", lossEpoch: 2, lapsedEpoch: 1 },
    [2n, 3n, 4n].map((block) => ({
      key: hex(`0${block}`),
      value: 2n ** 255n + block,
      block,
      txHash: block === 3n ? null : hex("ab"),
    })),
  );
  review.move("unjudged", "acknowledged", 2n);
  review.move("unjudged", "unexplained", 3n);
  review.close();

  const { encodeJournal } = await release.load("bft-mode/src/ordering/storage/journal-codec.ts");
  using log = new DatabaseSync(path(`${LOG_NODE}/blocks/log.db`), { readOnly: true });
  const lock = JSON.parse(log.prepare("SELECT json FROM block ORDER BY height").get().json);
  const { block, statements } = lock;
  const [statement] = statements;
  const proposal = {
    kind: "proposal",
    statement,
    block,
    changes: [statement],
    prepares: statements,
  };
  const journal = { height: block.height, statements: [statement], proposal, lock };
  writeFileSync(path("made/consensus-journal.bin"), encodeJournal(journal));

  const { desk, hear, sent } = await openDesk(release);
  const source = { sourceChainId: 1, source: hex("a1", 20), topic: hex("c3"), finality: "safe" };
  const route = { ...source, destinationChainId: 8_453, consumer: hex("b2", 20) };
  hear(Buffer.from(JSON.stringify({ routes: [{ ...route, block: 7, isReading: true }] })));
  desk.start(AbortSignal.timeout(0));
  writeFileSync(path("made/routes-notice.json"), JSON.stringify(sent[0]));
}

/** The fixtures of those formats that have a writer of their own. */
export async function writeFormats(
  release: Release,
  formats: readonly StoredFormat[],
  into: string,
) {
  for (const { file, write } of formats) {
    mkdirSync(dirname(join(into, file)), { recursive: true });
    await write?.(release, join(into, file));
  }
}
