import { expect, onTestFinished, test, vi } from "vitest";
import { StartProgress } from "./start-progress.ts";

test("only a first answer, a further peer and readiness are progress, and it is told", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const told = [];
  const progress = new StartProgress(50, (line) => told.push(line));
  const stillAfter = (reasons: string) => {
    vi.advanceTimersByTime(3_000);
    progress.noteAnswer("a", { ready: reasons === "", reasons });
    return progress.stillMs;
  };
  const peers = (count: number) => `peers: ${count} other trustees connected, 33 needed`;
  const answers = ["still starting", peers(2), peers(1), peers(2), "not answered for 9 s", ""];
  expect(answers.map(stillAfter)).toEqual([0, 0, 3_000, 6_000, 9_000, 0]);
  expect(told).toEqual([
    "of 50 processes 1 answer and 0 are ready; waiting nodes had up to 2 peers",
    "of 50 processes 1 answer and 1 are ready; waiting nodes had up to 2 peers",
  ]);
});

test("a node that catches up makes progress while it lacks fewer blocks than ever", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const progress = new StartProgress();
  const stillAfter = (blocks: number) => {
    vi.advanceTimersByTime(3_000);
    progress.noteAnswer("a", { ready: false, reasons: `log: this node lacks ${blocks} blocks` });
    return progress.stillMs;
  };
  expect([40, 30, 35, 30, 29].map(stillAfter)).toEqual([0, 0, 3_000, 6_000, 0]);
});
