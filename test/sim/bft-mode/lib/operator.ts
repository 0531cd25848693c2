import { planRestart, readSurvey, writeHalt } from "@quorate/bft-mode/ordering";
import { RULES_VERSION } from "@quorate/core";
import { BLOCKS } from "./seat.ts";

// What the manual tells trustees to do. Each procedure reads only what a command would show.

const BEAT_MS = 2_000;
export const HOUR_MS = 3_600_000;

const problemOf = ({ now }) =>
  now.isUp ? now.log.checks().find(({ name }) => name === "log").detail : "";

/** The node says that it has dropped blocks or a false state. */
export const mustMoveBlocks = (seat) => /stop it, move .* aside/.test(problemOf(seat));

/**
 * `log halt`, `log restart` and `approve`, with `--without` for each trustee that does not run, and
 * `--accept-loss` if the command asks for it. @returns whether blocks may be lost
 */
export async function restartLog(world, running) {
  const { clock, charter, laws } = world;
  const isRunning = (peer) => running.some(({ peerId }) => peerId === peer);
  const isLevel = await world.until(() => {
    const heights = new Set(running.map(({ tally }) => tally.head.height));
    return heights.size === 1 ? null : "the nodes do not reach one height";
  });
  if (!isLevel) return false;
  for (const { blocks } of running) writeHalt(blocks, charter.epoch);
  await clock.advance(2 * BEAT_MS);
  const [proposer] = running;
  const plan = () => planRestart(readSurvey(proposer.blocks), charter);
  const isHalted = await world.until(() =>
    plan().missing.some(isRunning) ? "the halted nodes do not reach one height" : null,
  );
  if (!isHalted) return false;
  const { restart, mayLoseBlocks } = plan();
  world.note(`the log restarts after block ${restart.height}${mayLoseBlocks ? ", with loss" : ""}`);
  world.count(mayLoseBlocks ? "restarts with loss" : "restarts by charter");
  if (mayLoseBlocks) laws.dropAbove(proposer.tally.head.height);
  else laws.keepUpTo(restart.height);
  const rules = { ...charter.rules, version: RULES_VERSION };
  world.putInForce(await world.approve({ restart, rules }));
  return mayLoseBlocks;
}

/** A trustee that was left out of a restart starts its node, and does what that says. */
export async function returnAfterRestart(world, seat) {
  seat.start();
  await world.until(() => (mustMoveBlocks(seat) ? null : world.laws.whyUnready(seat)));
  if (mustMoveBlocks(seat)) {
    // It takes a person a while to read that.
    await world.clock.advance(5 * BEAT_MS);
    seat.loseBlocks();
  }
  seat.mayHaveDroppedBlocks = false;
  seat.start();
}

/** Moves the sender's file aside while the node is stopped. */
export async function resetSender(world, seat) {
  await seat.stop();
  seat.disk.erase(`${BLOCKS}sender.db`);
  seat.start();
  await world.until(() => world.laws.whyUnready(seat));
}

/** Claims under a charter that counts no more expire after an hour. Each takes a node up to 10 s. */
export async function awaitExpiry(world, claims: number) {
  for (let looks = 0; looks < 4 && world.laws.openWork() !== null; looks++) {
    await world.skip(HOUR_MS / 2 + 60_000);
    await world.clock.advance(claims * 10_000);
  }
}
