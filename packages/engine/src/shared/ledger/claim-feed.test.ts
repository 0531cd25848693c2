import { realClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ClaimFeed } from "./claim-feed.ts";

const SILENCE = { type: "SILENT_FAILURE" };
const FORGERY = { type: "INVALID_SIGNATURE", envelope: { data: "" } };

/** Reads all claims of a history with one violation a revision. @returns how many watches that took */
async function watchesFor({ revisions, evidence, isLive }) {
  const sets = Array.from({ length: revisions }, (_, index) => ({
    revision: BigInt(index + 1),
    changes: [{ kind: "violation", violation: { txId: `tx-${index}`, peerId: "peer", evidence } }],
  }));
  let watches = 0;
  const watch = async (after, onChanges) => {
    watches++;
    for (const set of sets.slice(Number(after))) onChanges(set);
  };
  const feed = new ClaimFeed({ store: { watch }, clock: realClock });
  if (isLive) for (const set of sets) feed.onChanges(set);
  const options = { signal: new AbortController().signal };
  const read = [];
  for (let own; (own = await feed.peek(revisions, options)); feed.take()) read.push(own.revision);
  expect(read).toEqual(sets.map(({ revision }) => Number(revision)));
  return watches;
}

test("two minutes of silences at 50 ids a second wait in memory for a new writer", async () => {
  expect(await watchesFor({ revisions: 6_000, evidence: SILENCE, isLive: true })).toBe(0);
});

test("a restarted process reads five minutes of them with one watch", async () => {
  expect(await watchesFor({ revisions: 15_000, evidence: SILENCE, isLive: false })).toBe(1);
});

test("forged frames are too large to wait, and are read again", async () => {
  expect(await watchesFor({ revisions: 600, evidence: FORGERY, isLive: true })).toBeGreaterThan(0);
});
