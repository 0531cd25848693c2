import type { FeedPorts } from "@quorate/engine";
import type { MemoryOutcomeJournal, SimProcess, TallyClient } from "@quorate/testkit";
import { createFeedFile } from "../../../../../packages/platform/src/journals/feed-file.ts";
import { createReviewFile } from "../../../../../packages/platform/src/journals/review-file.ts";
import { FeedReader } from "../../../../kit/feed-reader.ts";
import { LossyDisk } from "../../../../kit/lossy-disk.ts";
import type { NodeSeat } from "../node-seat.ts";
import type { World } from "../world.ts";

const READ_EVERY_MS = 400;
/** Enough for two searches for an id, and for three requests for a missed abort. */
const PATIENCE_MS = 120_000;

/** A seat's outcome feed: the product's own file, on a disk that loses unsynced writes, and its reader. */
export class SeatFeed {
  readonly disk = new LossyDisk();
  readonly reader: FeedReader;
  readonly #world: World;
  readonly #seat: NodeSeat;
  /** The outcome journal, as far as it is durable. */
  readonly journal;

  constructor(world: World, seat: NodeSeat, { kept }: MemoryOutcomeJournal) {
    this.#world = world;
    this.#seat = seat;
    this.journal = { get: (txId) => kept.get(txId), all: () => kept };
    this.reader = new FeedReader(world.cluster.set.clusterId, (text) =>
      world.witness.accuse("feed", `${seat.name} ${text}`),
    );
    this.#read();
  }

  portsOf(process: SimProcess, store: TallyClient): FeedPorts {
    const random = this.#world.stream(`feed/${this.#seat.name}`);
    this.disk.syncDelay = () => process.clock.sleep(this.#seat.disk.syncMs);
    const owner = { cluster: this.#world.cluster.set.fingerprint };
    const file = createFeedFile(this.disk.path("feed"), owner);
    // SQLite syncs a file when it closes it, which the disk does not see.
    let isClosed = false;
    const close = (): Promise<void> => {
      isClosed = true;
      return file.close();
    };
    const keep = (unsynced: number): number => (isClosed ? unsynced : random.below(unsynced + 1));
    process.onEnd(() => this.disk.powerCut(keep));
    return {
      file: { ...file, close },
      listDecided: (page, options) => store.listDecided(page, options),
      sources: [],
    };
  }

  /** The review's file holds the follower's hashes, so a restarted node notices a rollback. */
  reviewOf(store: TallyClient) {
    const owner = { cluster: this.#world.cluster.set.fingerprint };
    const listDecided: TallyClient["listDecided"] = (page, options) =>
      store.listDecided(page, options);
    return { file: createReviewFile(this.disk.path("records"), owner), listDecided };
  }

  #read(): void {
    const feed = this.#seat.service?.outcomeFeed;
    if (feed !== undefined) this.reader.read(feed, this.journal);
    this.#world.clock.schedule(READ_EVERY_MS, () => this.#read());
  }
}

/** Once the world is calm, each reader must come to hold every final outcome. */
export async function checkFeeds(world: World): Promise<void> {
  const { chain, clock, nodes, plan, witness } = world;
  for (let waitedMs = 0; witness.findings.length === 0; waitedMs += 1_000) {
    const records = await chain.recordedEvents(0n, chain.tip.number);
    const open = nodes.flatMap(({ feed, name, isRetired, service }) => {
      if (feed === null || isRetired) return [];
      // These nodes have no source for the id of a retired result.
      const text = feed.reader.difference(records, feed.journal, plan.mishaps !== undefined);
      return text === null ? [] : `${name} ${text} (${service?.outcomeFeed?.problem})`;
    });
    if (open.length === 0) return;
    if (waitedMs >= PATIENCE_MS) for (const text of open) witness.accuse("feed", text);
    await clock.advance(1_000);
  }
}
