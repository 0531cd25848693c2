import { askQuestion, unwrap } from "@quorate/core";
import { Problems } from "@quorate/core/runtime";
import { memoryLogger, memoryQuestionStore, SimClock } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { QuestionBook } from "./question-book.ts";
import { QuestionCaster } from "./question-caster.ts";

const SYNC_MS = 100;

async function stage({ isOpen = () => true, room = Infinity } = {}) {
  const [clock, logger, cast] = [new SimClock(), memoryLogger(), []];
  const store = { ...memoryQuestionStore(), sync: () => clock.sleep(SYNC_MS) };
  const book = new QuestionBook({ clock, logger, store, onChanged: () => {} });
  await book.open();
  const caster = new QuestionCaster({
    clock,
    logger,
    book,
    problems: new Problems({ clock, logger }),
    records: { update: () => true },
    intake: {
      cast: async ({ txId }) => (cast.push(txId), { kind: "RECORDED" }),
      roomFor: (ids) => Math.max(0, Math.min(ids, room - cast.length)),
    },
    lone: { isOpen },
    mayVote: () => true,
    onEnded: () => {},
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  void caster.run(stop);
  const write = (name) => {
    const context = { nowMs: book.nowMs(), expireAfterMs: 60_000, outliers: [] };
    const unvoted = { voteOn: () => null, isAbortFinal: () => false };
    const question = unwrap(
      askQuestion(undefined, { name, value: 7n }, { ...context, ...unvoted }),
    );
    book.write({ questions: [question] });
    return { question, txId: `${name}:1`, value: 7n, isRepeat: false };
  };
  return { clock, book, caster, cast, write };
}

test("votes on ids that others have opened use up the room before any id is opened", async () => {
  const isOpen = (txId) => txId.startsWith("open");
  const { clock, caster, cast, write } = await stage({ isOpen, room: 3 });
  for (const name of ["new-a", "new-b", "open-a", "open-b"]) caster.add(write(name));
  await clock.advance(10 * SYNC_MS);
  expect(cast).toEqual(["open-a:1", "open-b:1", "new-a:1"]);
});

test("a vote waits for the sync of its own question's last write, and for no other", async () => {
  const { clock, book, caster, cast, write } = await stage();
  const early = write("early");
  write("rewritten");
  void book.sync();
  const rewritten = write("rewritten");
  await clock.advance(SYNC_MS);
  caster.add(early);
  await clock.advance(1);
  expect(cast).toEqual(["early:1"]);

  caster.add(rewritten);
  await clock.advance(SYNC_MS - 1);
  expect(cast).toEqual(["early:1"]);
  await clock.advance(2);
  expect(cast).toEqual(["early:1", "rewritten:1"]);
});
