import {
  memoryOutcomeJournal,
  memoryQuestionStore,
  memoryVoteJournal,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { expect, onTestFinished } from "vitest";
import { createFeedFile } from "../../../packages/platform/src/journals/feed-file.ts";
import { createLostFile } from "../../../packages/platform/src/journals/lost-file.ts";
import { createReviewFile } from "../../../packages/platform/src/journals/review-file.ts";
import { LossyDisk } from "../../kit/lossy-disk.ts";
import { CLUSTER, openWorld, trusteesOrder } from "./world.ts";

export const ALL = [0, 1, 2, 3];

/** Four nodes in BFT mode that take questions, and deliver the results. Their files outlive a restart. */
export async function openQuestionWorld({
  expireAfterMs = 86_400_000,
  openMax = 1_000,
  keepsHashes = false,
} = {}) {
  const disks = ALL.map(() => ({
    feed: new LossyDisk(),
    feedName: "feed",
    lostName: "lost",
    journal: memoryVoteJournal(),
    outcomes: memoryOutcomeJournal(),
    questions: memoryQuestionStore(),
  }));
  onTestFinished(() => disks.forEach(({ feed }) => feed[Symbol.dispose]()));
  const order = (clock) => {
    for (const { feed } of disks) feed.syncDelay = () => clock.sleep(1);
    return trusteesOrder(clock, 1, CLUSTER, { delivers: true });
  };
  const world = await openWorld(order, {
    endpoints: 2,
    feedFileOf: (index) =>
      createFeedFile(disks[index].feed.path(disks[index].feedName), { cluster: "0x" }),
    partsOf: (index) => {
      const disk = disks[index];
      disk.outcomes = disk.outcomes.restarted();
      disk.questions = disk.questions.restarted();
      const questions = { store: disk.questions, expireAfterMs, openMax };
      const lostFile = createLostFile(disk.feed.path(disk.lostName), { cluster: "0x" });
      const reviewFile = keepsHashes
        ? createReviewFile(disk.feed.path("records"), { cluster: "0x" })
        : undefined;
      return { journal: disk.journal, outcomes: disk.outcomes, questions, lostFile, reviewFile };
    },
  });
  const { seats, chain, clock } = world;
  for (const { certifier } of CLUSTER.nodes) chain.fund(certifier.address, 10n ** 21n);
  const at = (index: number) => seats[index].node.questions;

  async function pass(ms: number) {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      chain.mine();
      await clock.advance(500);
    }
  }

  async function until(what: string, holds: () => boolean) {
    for (let ms = 0; !holds(); ms += 500) {
      if (ms > 60_000) expect.fail(`not within a simulated minute: ${what}`);
      await pass(500);
    }
  }

  await until("the feeds have caught up", () =>
    seats.every(({ node }) => node.outcomeFeed.hasNewestResults),
  );
  return {
    ...world,
    disks,
    at,
    pass,
    until,
    /** @returns the first trustee's answers */
    ask: async (asked: string | string[], value: number, by = ALL, replaced?: number) => {
      const replaces = replaced === undefined ? undefined : valueOf(replaced);
      const requests = [asked].flat().map((name) => ({ name, value: valueOf(value), replaces }));
      return (await Promise.all(by.map((index) => at(index).ask(requests))))[0];
    },
    reach: (name: string, state: string, among = ALL) =>
      until(`${name} is ${state}`, () => among.every((i) => at(i).get(name)?.state === state)),
    hasVoted: (index: number, id: string) => disks[index].journal.get(txIdOf(id)) !== undefined,
    restart: async (index: number) => {
      await world.stop(index);
      await world.start(index);
    },
  };
}
