import { DatabaseSync } from "node:sqlite";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { createFeedFile } from "./feed-file.ts";
import { createReviewFile } from "./review-file.ts";

const OWNER = { cluster: "0x01" };
const HOLES = [{ fromBlock: 4n, throughBlock: 5n }];

test.each([
  ["has reached the deployment", 3, 1, []],
  ["is still searching", 3, 0, [{ fromBlock: 0n, throughBlock: 2n }]],
  ["has missed the deployment", 0, 0, [{ fromBlock: 0n, throughBlock: 9n }]],
])("a feed in which 0.6.0 %s gets the right holes", async (_state, from, hasDeployment, holes) => {
  const path = scratchFile("feed");
  const first = createFeedFile(path, OWNER);
  await first.open();
  first.transact(() => first.setCoverage({ throughBlock: 9n, holes: HOLES }));
  await first.close();
  // That release ignores the table of holes, which is therefore outdated.
  const database = new DatabaseSync(path);
  database.exec(`UPDATE feed SET from_block = ${from}, has_deployment = ${hasDeployment}`);
  database.close();

  const file = createFeedFile(path, OWNER);
  await file.open();
  expect(file.coverage()).toEqual({ throughBlock: 9n, holes });
  await file.close();
});

test("the review's holes and the follower's cursor outlast a restart", () => {
  const path = scratchFile("records");
  const cursor = {
    trail: [{ number: 7n, hash: "0x07" }],
    rewinds: [{ atMs: 1_800_000_000_000, sharedBlock: null, final: 8n }],
  };
  const first = createReviewFile(path, OWNER);
  first.open();
  first.save(first.progress(), [], HOLES);
  first.setCursor(cursor);
  first.close();

  const file = createReviewFile(path, OWNER);
  file.open();
  expect([file.holes(), file.cursor()]).toEqual([HOLES, cursor]);
  file.close();
});
