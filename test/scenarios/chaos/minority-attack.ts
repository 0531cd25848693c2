import type { Stage } from "../lib/attack/stage.ts";
import { watchAlerts } from "../lib/cluster/alerts.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import { chaos, LONG_DEADLINE } from "../lib/under-load.ts";

export const scenario = chaos({
  name: "minority-attack",
  summary:
    "1 of 5 trustees (t = 4) votes against the others: it is banned, the transaction aborted, an alert fires",
  threshold: 4,
  evil: ["trustee-5"],
  protocol: LONG_DEADLINE,
  act: async (stage) => {
    const targets = stage.honest.map(({ url }) => url.replace("http://", ""));
    const fires = await watchAlerts(stage.context, targets);
    await dissent(stage);
    if (fires === null)
      stage.notRun.push("there is no Prometheus here, so only the metric was looked at");
    else stage.expect(await fires("TransactionAborted"), "TransactionAborted does not fire");
  },
});

async function dissent(stage: Stage): Promise<void> {
  const { target, honest, progress } = stage;
  const evil = await stage.join();
  stage.mustAbort.add(target);
  await stage.vote(target, honest.slice(0, 3));
  await evil.peer.publish([stage.message(evil.key, "1")]);
  await stage.recorded(target, evil.key.name);
  stage.expect(
    progress.courses.get(target)?.aborted === undefined,
    "it is aborted although t - 1 votes make no majority yet",
  );
  stage.struck();
  await stage.vote(target, honest.slice(3));
  await stage.caught(evil, "MINORITY_VOTE");
  await stage.reached(target, "aborted");
  for (const [name, labels] of [
    ["transactions_aborted_byzantine_total", { reason: "MINORITY_VOTE" }],
    ["votes_rejected_byzantine_total", { type: "MINORITY_VOTE" }],
  ] as const) {
    const counted = await metricOf(honest, name, labels);
    stage.expect(counted === 1, `${name} counts ${counted}, not 1`);
  }
}
