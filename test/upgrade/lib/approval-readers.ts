// The readers of the files that `playApprovals` leaves.

import assert from "node:assert/strict";
import { SimClock } from "@quorate/testkit";
import type { Reader } from "./fixtures.ts";
import { openStoredWatchFile } from "./payment-readers.ts";
import { rowsOf } from "./sqlite-files.ts";

export const APPROVALS_REQUIRED = 2;

export const APPROVAL_READERS: Readonly<Record<string, Reader>> = {
  "a watch's hold that lacks approvals": async (release, path) => {
    const { HoldBook } = await release.load("bridge/src/observer/watch/approvals/hold-book.ts");
    const file = path("approvals/observer-vault.watch-guard.db");
    const rows = rowsOf(file);
    using database = await openStoredWatchFile(release, file);
    const book = new HoldBook(database, new SimClock(), 1_000);
    const waiting = book.longestWaiting(APPROVALS_REQUIRED);
    assert.equal(waiting[0]?.approvers.length, 1, "the fixture has a hold with one approval");
    return { due: book.due(), waiting, rows };
  },
};
