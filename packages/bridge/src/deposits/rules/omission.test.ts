import { expect, test } from "vitest";
import { LANDMARK_KINDS, omissionIn } from "./omission.ts";

const PAUSED = { isPaused: true };
const LATE_START = { isFromDeployment: false };
const pausedAt = (at) => ({ isPaused: true, pausedAt: at, resumedAt: 9 });

// The last column is the event that the answer must name.
test.each([
  ["a list that starts with the deployment is complete", "owned paid", {}, null],
  ["an empty list lacks the deployment", "", {}, "deployment"],
  ["the deployment comes first", "paid owned", {}, "deployment"],
  ["a search that starts later needs no deployment", "paused resumed", LATE_START, null],
  ["a search that starts later needs some event", "", LATE_START, "any event"],
  ["a guard that pays was resumed after its last pause", "owned paused held", {}, "resumption"],
  ["a resumption ends a pause", "owned paused resumed", {}, null],
  ["a paused guard has a pause", "owned paid", PAUSED, "pause"],
  ["a pause that has ended is not the current one", "owned paused resumed", PAUSED, "pause"],
  [
    "a pause before the last resumption is not the current one",
    "owned paused",
    pausedAt(8),
    "pause",
  ],
  ["a pause may share the resumption's block", "owned paused resumed paused", pausedAt(9), null],
  ["a pause of unknown time counts as the current one", "owned paused", pausedAt(null), null],
  ["other events may follow the current pause", "owned paused moved", pausedAt(10), null],
])("%s", (_, kinds, given, lacking) => {
  const events = (kinds.match(/\w+/g) ?? []).map((kind) => ({ kind }));
  const all = { events, isFromDeployment: true, pausedAt: null, resumedAt: 0, ...given };
  const expected = lacking && expect.stringContaining(lacking);
  expect(omissionIn(all, all)).toEqual(expected);
  // A caller may search for the landmarks alone.
  const landmarks = events.filter(({ kind }) => LANDMARK_KINDS.includes(kind));
  if (lacking === null) expect(omissionIn({ ...all, events: landmarks }, all)).toBeNull();
});
