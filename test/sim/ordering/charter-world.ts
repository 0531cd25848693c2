import { makeCharter, renewCharter, unwrap } from "@quorate/core";
import { signedCharter, simVerify, simVoteSigner, testCluster } from "@quorate/testkit";
import { expect } from "vitest";
import { readSurvey } from "../../../packages/bft-mode/src/ordering/handover/survey.ts";
import { openWorld, trusteesOrder } from "./world.ts";

export const TERMS = { validUntilSeconds: 2_000_000_000 };

/** A trustees' log with t = 3 and seven pairs of keys, whose charter a test can change. */
export async function openCharterWorld({
  founders = 4,
  version = 2,
  chainOf,
  endpoints,
  feedFileOf,
  ...more
} = {}) {
  const keys = testCluster({
    trustees: 7,
    threshold: 3,
    rules: { version },
    signerOf: simVoteSigner,
  });
  const set = unwrap(makeCharter({ ...keys.set, trustees: keys.set.trustees.slice(0, founders) }));
  const cluster = { ...keys, set, verify: simVerify };
  const world = await openWorld((clock) => trusteesOrder(clock, 1, cluster, more), {
    cluster,
    chainOf,
    endpoints,
    feedFileOf,
  });
  const { seats, chain, clock } = world;

  async function until(what: string, holds: () => boolean) {
    for (let ms = 0; !holds(); ms += 500) {
      if (ms > 60_000) expect.fail(`not within a simulated minute: ${what}`);
      await clock.advance(500);
    }
  }

  /** Each signs beside its own node. */
  async function approve(charter, by: number[]) {
    for (const index of by) {
      const [signature] = signedCharter(cluster, charter, chain.domain, [index]).signatures;
      await seats[index].store.propose(charter);
      await seats[index].store.approve(
        charter.fingerprint,
        keys.nodes[index].certifier.address,
        signature,
      );
    }
  }

  const epochAt = (index: number) => seats[index].store.tally.charter.epoch;
  return {
    ...world,
    cluster,
    until,
    approve,
    epochAt,
    heightAt: (index: number) => seats[index].store.tally.head.height,
    statusAt: (index: number) => readSurvey(seats[index].store.blocks),
    checkAt: (index: number) => seats[index].ordering.checks().find(({ name }) => name === "log"),
    successor: (current, members: number[], threshold = 3) => {
      const trustees = members.map((index) => keys.nodes[index].trustee);
      return unwrap(makeCharter({ ...unwrap(renewCharter(current, TERMS)), trustees, threshold }));
    },
    /** Brings it to the contract, whether or not its trustees are ready. */
    enact: async (charter, by = [0, 1, 2]) => {
      await approve(charter, by);
      chain.putInForce(charter);
      chain.mine(2);
      await until("the nodes see the charter", () =>
        by.every((index) => seats[index].node.set.epoch === charter.epoch),
      );
    },
    working: (epoch: number, among: number[]) =>
      until(`the log works under charter ${epoch}`, () =>
        among.every((index) => epochAt(index) === epoch && seats[index].ordering.mayVote),
      ),
  };
}
