// Describes questions in a few words, for lists.

import type { QuestionView } from "@quorate/api";
import { someNames, type Tone } from "../shared/format.ts";

const TONES: Readonly<Record<string, Tone>> = {
  waiting: "busy",
  disputed: "warn",
  answered: "good",
  overruled: "bad",
  exhausted: "bad",
};

type WaitKind = NonNullable<QuestionView["waitsFor"]>["kind"];

/** NAMES stands for the trustees that the wait concerns. */
const WAITS: Readonly<Record<WaitKind, string>> = {
  values: "awaits NAMES",
  hold: "held by NAMES",
  agreement: "awaits a correction",
  correction: "enough others agree on another value",
  connection: "awaits a connection to NAMES",
  ban: "awaits the end of the ban of NAMES",
  oldRelease: "awaits NAMES, on 0.7.0",
  settling: "awaits any dissent",
  pause: "awaits its next attempt",
  readiness: "awaits the readiness of NAMES",
  ownNode: "awaits this node's vote",
  charter: "awaits the end of an old charter's attempt",
  votes: "awaits the votes of NAMES",
  timeout: "awaits its attempt's deadline",
  abort: "awaits a final abort",
  chain: "awaits the chain",
};

export const toneOfQuestion = ({ state, lost }: QuestionView): Tone =>
  lost === undefined ? (TONES[state] ?? "quiet") : "bad";

/** A few words beside a question's state in a list. */
export function noteOn({ state, waitsFor, lost }: QuestionView): string {
  if (lost === "checking") return "the chain may have lost its result";
  if (lost !== undefined) return "the chain has lost its result";
  if (state === "overruled") return "the result differs from this trustee's value";
  if (!waitsFor) return "";
  return WAITS[waitsFor.kind].replace("NAMES", () => someNames(waitsFor.trustees) || "the others");
}
