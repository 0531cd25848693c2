import { expect, test } from "vitest";
import { problemOf, problemsHeard, problemsOfChecks } from "./problems.ts";
import { publicCheck, publicProblem } from "./public-readiness.ts";

const failing = (name: string) => ({ name, ok: false, detail: "invoice-17 holds: 42" });

test.each(["delivery", "forged outcomes", "jobs", "ledger", "sending", "a future check"])(
  "the check %s shows no id without a token, also where a node repeats it",
  (name) => {
    const own = ["anna", "this process", "submitter"].flatMap((owner) =>
      problemsOfChecks(owner, [failing(name)]),
    );
    const shown = [...own, ...problemsHeard(own)].map(publicProblem);
    expect(JSON.stringify([publicCheck(failing(name)), shown])).not.toMatch(/invoice|42/);
    for (const { cause } of shown) expect(cause).toContain(name);
  },
);

test("aborted ids, deposits and the reason of a freeze are hidden", () => {
  const frozen = "the sender is frozen, and signs nothing new: by ada: invoice-17";
  const problems = [
    problemOf("warning", "TransactionAborted", "ids were aborted: invoice-17"),
    problemOf("warning", "TransactionTimedOut", "too few trustees voted in time: on invoice-17"),
    problemOf("warning", "DepositsOverdue", "main has overdue deposits: invoice-17"),
    ...problemsHeard([problemOf("critical", "SubmissionsStuck", frozen)]),
  ];
  expect(JSON.stringify(problems.map(publicProblem))).not.toContain("invoice");
});

test("an outage is described in full", () => {
  const check = { name: "etcd", ok: false, detail: "no member answers: etcd:2379" };
  const own = problemsOfChecks("submitter", [check]);
  const lost = problemOf("critical", "QuorumLost", "nothing is decided: 1 trustees can vote");
  const problems = [...own, ...problemsHeard(own), lost];
  expect(publicCheck(check)).toEqual(check);
  expect(problems.map(publicProblem)).toEqual(problems);
});
