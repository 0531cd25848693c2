// Every node reports a disagreement and an expiry, for as long as they last.

import { summarizeQuestions } from "@quorate/engine";
import { valueOf } from "@quorate/testkit";
import { expect, test } from "vitest";
import { problemsOfQuestions } from "../../../packages/node/src/http/questions/question-problems.ts";
import { ALL, openQuestionWorld } from "./question-world.ts";
import { CLUSTER } from "./world.ts";

const THREE = [0, 1, 2];
const LAST = CLUSTER.nodes[3].nodeId;
const DISAGREES = `TrusteeDisagrees ${LAST}`;

async function begin(options = {}) {
  const world = await openQuestionWorld(options);
  const alertsAt = (index: number): string => {
    const times = { nowMs: world.clock.nowMs(), overdueAfterMs: 3_600_000 };
    const questions = summarizeQuestions(world.at(index), times);
    return problemsOfQuestions({ nodeId: CLUSTER.nodes[index].nodeId, questions })
      .map(({ alert, subject, key }) => [alert, subject ?? key].join(" ").trim())
      .join(", ");
  };
  return {
    ...world,
    correct: (name: string) => world.at(3).ask([{ name, value: valueOf(7), replaces: valueOf(8) }]),
    expectAlerts: async (among: readonly number[], expected: string) => {
      await world.pass(12_000);
      expect(among.map(alertsAt)).toEqual(among.map(() => expected));
    },
  };
}

test("a dissent after the result is reported everywhere, over restarts, until it is corrected", async () => {
  const { ask, reach, restart, correct, expectAlerts } = await begin();
  await ask("late", 7, THREE);
  await reach("late", "answered", THREE);
  await expectAlerts(ALL, "");
  await ask("late", 8, [3]);
  await expectAlerts(THREE, DISAGREES);
  await expectAlerts([3], "QuestionOverruled overruled");
  for (const index of ALL) await restart(index);
  await expectAlerts(THREE, DISAGREES);
  await correct("late");
  await expectAlerts(ALL, "");
});

test("an outlier has one problem at every node, until it has corrected its values", async () => {
  const { ask, reach, restart, correct, expectAlerts } = await begin();
  await ask("first", 8, [3]);
  await ask("first", 7, THREE);
  await expectAlerts(THREE, `QuestionDisputed held, ${DISAGREES}`);
  await expectAlerts([3], "QuestionDisputed held, TrusteeDisagrees");

  const later = ["a", "b", "c"];
  await ask(later, 8, [3]);
  await ask(later, 7, THREE);
  for (const name of later) await reach(name, "answered", THREE);
  await restart(0);
  await expectAlerts(THREE, `QuestionDisputed held, ${DISAGREES}`);

  for (const name of [...later, "first"]) await correct(name);
  await reach("first", "answered");
  await expectAlerts(ALL, "");
});

test("an expiry is reported until the question is asked again or withdrawn", async () => {
  const { ask, reach, at, expectAlerts } = await begin({ expireAfterMs: 20_000 });
  await ask("lonely", 7, [0]);
  await reach("lonely", "expired", [0]);
  await expectAlerts([0], "QuestionExpired expired");
  await ask("lonely", 7, [0]);
  await expectAlerts([0], "");
  await expectAlerts([0], "QuestionExpired expired");
  await at(0).withdraw(["lonely"]);
  await expectAlerts(ALL, "");
});
