import { expect, test } from "vitest";
import { absenceAfterSilence, absenceAfterVote } from "./absence.ts";

const absent = { number: 2, missed: 3, lastMissedAtMs: 100, returnedAtMs: null };
const back = { ...absent, returnedAtMs: 150 };
const longer = { missed: 4, lastMissedAtMs: 200 };
const begun = (number: number) => ({ number, missed: 1, lastMissedAtMs: 200, returnedAtMs: null });

test.for([
  ["a first silence begins a stretch", undefined, 170, 200, begun(1)],
  ["a further silence extends it", absent, 170, 200, { ...absent, ...longer }],
  ["an earlier silence does not move its end", absent, 50, 80, { ...absent, missed: 4 }],
  ["it includes the ids that had opened by the return", back, 150, 200, { ...back, ...longer }],
  ["an id that opened after the return begins another", back, 151, 200, begun(3)],
  ["an id without an opening time is dated by its deadline", back, undefined, 200, begun(3)],
])("absence: %s", ([, newest, openedAtMs, detectedAtMs, expected]) => {
  expect(absenceAfterSilence(newest, { openedAtMs, detectedAtMs })).toEqual(expected);
});

test.for([
  ["the next vote ends a stretch", absent, 120, 120],
  ["a backdated vote ends it at the last silence", absent, 90, 100],
  ["a later vote changes nothing", back, 300, 150],
])("absence: %s", ([, newest, issuedAtMs, returnedAtMs]) => {
  expect(absenceAfterVote(newest, issuedAtMs)).toEqual({ ...absent, returnedAtMs });
});
