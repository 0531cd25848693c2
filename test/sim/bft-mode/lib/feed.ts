import { createFeedFile } from "../../../../packages/platform/src/journals/feed-file.ts";
import { createReviewFile } from "../../../../packages/platform/src/journals/review-file.ts";
import { FeedReader } from "../../../kit/feed-reader.ts";

const READ_EVERY_MS = 200;
/** Enough for two searches for an id, and for three requests for a missed abort. */
const PATIENCE_MS = 120_000;

/** A seat's outcome feed, and an application that follows it. */
export class SeatFeed {
  readonly reader: FeedReader;
  /** The present process's outcome journal. */
  journal = null;
  readonly #world;
  readonly #seat;

  constructor(world, seat) {
    this.#world = world;
    this.#seat = seat;
    this.reader = new FeedReader(world.first.clusterId, (text) => {
      if (seat.isHonest) world.laws.accuse("feed", `${seat.name} ${text}`);
    });
    this.#read();
  }

  /** The node's dependencies, as `composeLog` gives them. The review's reader supplies the records. */
  portsOf(log, journal) {
    const { disk } = this.#seat;
    const owner = { cluster: this.#world.first.fingerprint };
    const tally = { listDecided: log.store.listDecided, isBehind: () => log.isBehind };
    this.journal = journal;
    return {
      review: { ...tally, file: createReviewFile(disk.path("records"), owner) },
      feed: {
        ...tally,
        listAborted: log.store.listAborted,
        file: createFeedFile(disk.path("feed"), owner),
        sources: [],
      },
      requestAborts: (txIds, options) => log.deliverer.certifyAborts(txIds, options),
    };
  }

  #read() {
    const { now } = this.#seat;
    if (now?.isUp) this.reader.read(now.node.outcomeFeed, this.journal);
    this.#world.clock.schedule(READ_EVERY_MS, () => this.#read());
  }
}

/** Once the cluster is at rest, each honest trustee's reader must come to hold every final outcome. */
export async function checkFeeds(world) {
  const { chain, clock, laws } = world;
  const seats = world.members.filter(({ feed, isHonest, now }) => feed && isHonest && now?.isUp);
  for (let waitedMs = 0; laws.broken.length === 0; waitedMs += 500) {
    const records = await chain.recordedEvents(0n, chain.tip.number);
    const open = seats.flatMap(({ name, feed }) => {
      const text = feed.reader.difference(records, feed.journal, false);
      return text === null ? [] : `${name} ${text}`;
    });
    if (open.length === 0) break;
    if (waitedMs >= PATIENCE_MS) for (const text of open) laws.accuse("feed", text);
    await clock.advance(500);
  }
  for (const { feed } of seats) world.count("outcomes read", feed.reader.size);
}
