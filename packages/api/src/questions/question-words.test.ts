import { expect, test } from "vitest";
import { type QuestionView, questionWait } from "./question.ts";
import { describeQuestion, groupByValue, nextStepOf, remarksOn } from "./question-words.ts";

const HASH = `0x00${"ab".repeat(31)}`;
const UNTIL = "2027-01-04T09:30:00.000Z";
const having = (nodeId: string, value: string | null, more = {}) => {
  const stance = value === null ? "none" : value === "42" ? "equal" : "differs";
  return { nodeId, stance, value, ...more };
};
const waitingFor = (kind: string, ...trustees: object[]) =>
  ({
    name: "q",
    nodeId: "ada",
    state: "disputed",
    value: "42",
    attempt: 2,
    waitsFor: { kind, trustees: ["bob"], until: UNTIL },
    trustees: [having("ada", "42"), ...trustees],
  }) as QuestionView;

test("each wait has its own words, which name its trustees or its end", () => {
  const kinds = questionWait.shape.kind.options;
  const words = new Map(kinds.map((kind) => [kind, describeQuestion(waitingFor(kind))]));
  expect(new Set(words.values()).size).toBe(kinds.length);
  const without = (text: string) => kinds.filter((kind) => !words.get(kind).includes(text));
  expect(without("bob")).toEqual(["settling", "pause", "ownNode", "abort", "chain"]);
  for (const kind of ["settling", "pause", "votes", "timeout", "abort"] as const)
    expect(words.get(kind)).toContain(UNTIL);
});

test("only a wait that this trustee can end has a command", () => {
  const commands = questionWait.shape.kind.options.flatMap((kind) => {
    const question = waitingFor(kind, having("bob", "43"), having("cy", "42"));
    const { command } = nextStepOf(question);
    return command === null ? [] : `${kind}: ${command}`;
  });
  expect(commands).toEqual([
    "hold: quorate questions confirm q",
    "agreement: quorate ask q VALUE --replace",
    "correction: quorate ask q VALUE --replace",
    "ban: quorate bans",
    "ownNode: quorate status",
    "charter: quorate trustee renew",
  ]);
});

test("a trustee is not led to confirm a value that has no more support than another", () => {
  const tie = waitingFor("hold", having("bob", "43"), having("cy", null));
  expect(nextStepOf(tie).command).toBe("quorate ask q VALUE --replace");
  const silent = ["cy", "dee"].map((nodeId) => having(nodeId, null));
  const ahead = waitingFor("hold", having("bob", "43"), having("eve", "42"), ...silent);
  expect(nextStepOf(ahead).command).toBe("quorate questions confirm q");
});

test("the trustees are grouped by value, with a hash as a hash", () => {
  const question = waitingFor(
    "agreement",
    having("bob", null, { offline: true }),
    having("cy", "7", { corrected: true, vote: "42" }),
    having("dee", `${BigInt(HASH)}`, { holds: true }),
    having("eve", `${BigInt(HASH)}`),
  );
  const lines = groupByValue(question).map(
    ({ label, trustees }) =>
      `${label}: ${trustees.map((one) => [one.nodeId, ...remarksOn(one, question)].join("/")).join(" ")}`,
  );
  expect(lines).toEqual([
    "42: ada/this trustee",
    `${HASH}: dee/holds the question eve`,
    "7: cy/corrected/voted for 42",
    "no value: bob/not reachable",
  ]);
});
