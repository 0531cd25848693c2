import { parseBytes32, unwrap } from "@quorate/core";
import { createIdlePace, Problems } from "@quorate/core/runtime";
import { memoryLogger, SimClock, testCluster } from "@quorate/testkit";
import { describe, expect, onTestFinished, test } from "vitest";
import { Anchorer } from "./anchorer.ts";

const MINUTE = 60_000;
const root = unwrap(parseBytes32(`0x${"11".repeat(32)}`));
const anchorOf = (size: number) => ({ size, root });

/** A trustee whose ledger has 100 entries, and knows an anchor of the first ten. */
function startAnchorer(send = null) {
  const clock = new SimClock();
  const logger = memoryLogger();
  const { set, nodes } = testCluster({ trustees: 2, threshold: 2 });
  const [self, peer] = nodes;
  const block = { number: 1n, hash: root };
  const world = { inContract: anchorOf(10), isChainAway: false, reported: null };
  const anchorer = new Anchorer(
    {
      idlePace: createIdlePace({ pollMs: 1_000, idlePollMs: 50_000 }, clock),
      chain: { finalizedHead: async () => block, blockAt: async () => block },
      finality: { kind: "finalized" },
      readAnchorAt: async () => {
        if (world.isChainAway) throw new Error("connection refused");
        return world.inContract;
      },
      certifier: self.certifier,
      send,
      anchorMs: 60 * MINUTE,
    },
    {
      problems: new Problems({ clock, logger }),
      self: self.peerId,
      clock,
      logger,
      domain: { chainId: 1, contract: `0x${"22".repeat(20)}` },
      turnMs: 0,
      tell: () => {},
      store: { tally: { charter: set, committee: [self.peerId] } },
      ledger: () => ({
        anchored: { size: 10, timeMs: -60 * MINUTE },
        certifiedAnchor: async () => anchorOf(100),
        compare: async () => "included",
        hurry: () => {},
      }),
      reports: { isOn: true, setAnchor: (anchor) => (world.reported = anchor) },
    },
  );
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  void clock.sleep(1).then(() => anchorer.run(ended));
  const ask = async (size: number): Promise<void> => {
    anchorer.onAsk(peer.peerId, anchorOf(size));
    await clock.advance(5_000);
  };
  return { clock, world, ask, anchorer };
}

test("an outage of the chain is reported only while it lasts", async () => {
  const { clock, world, anchorer } = startAnchorer(async () => 1n);
  world.isChainAway = true;
  await clock.advance(5_000);
  expect(anchorer.problem).toMatch(/can't be anchored.*connection refused/);
  world.inContract = anchorOf(100);
  world.isChainAway = false;
  await clock.advance(5_000);
  expect(anchorer.problem).toBeNull();
});

describe("an idle trustee reports an anchor within a minute", () => {
  test("that it has signed", async () => {
    const { clock, world, ask } = startAnchorer();
    await clock.advance(2 * MINUTE);
    await ask(100);
    await clock.advance(2 * MINUTE);
    world.inContract = anchorOf(100);
    await clock.advance(MINUTE + 5_000);
    expect(world.reported).toEqual(anchorOf(100));
  });

  test("although a peer has since asked it to sign an old one", async () => {
    const { clock, world, ask } = startAnchorer();
    await clock.advance(2 * MINUTE);
    await ask(100);
    await ask(10);
    world.inContract = anchorOf(100);
    await clock.advance(MINUTE + 5_000);
    expect(world.reported).toEqual(anchorOf(100));
  });

  test("after a read that has failed", async () => {
    const { clock, world } = startAnchorer();
    world.inContract = anchorOf(100);
    world.isChainAway = true;
    await clock.advance(2 * MINUTE);
    world.isChainAway = false;
    await clock.advance(MINUTE + 5_000);
    expect(world.reported).toEqual(anchorOf(100));
  });
});
