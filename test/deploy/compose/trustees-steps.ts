import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readDashboards } from "../observability/src/dashboards.ts";
import { ROOT } from "./program.ts";
import { comesBack, decide, type Scene, type Steps, TRUSTEES, until } from "./scenario.ts";

/** What has to hold of docker-compose.trustees.yml, in order. */
export const TRUSTEES_STEPS: Steps = {
  "five nodes become ready without etcd": async (scene) => {
    const states = await scene.stack.untilWell();
    for (const name of TRUSTEES) await comesBack(scene, name);
    return `${states.length} containers`;
  },
  "five votes become one value on the chain": (scene) => decide(scene, "compose-1", "42", TRUSTEES),
  "doctor finds no failure": async ({ stack }) => {
    const { checks } = JSON.parse(
      await stack.mustExec("trustee-2", ["quorate", "doctor", "--json"]),
    );
    return checks.map(({ name, level }) => `${name} ${level}`).join(", ");
  },
  "each panel of the log has data, and no alert is pending": async (scene) => {
    const { queries } = readDashboards(ROOT).find(({ uid }) => uid === "quorate-log");
    for (const { expr } of [
      ...queries,
      { expr: "sum(delivery_able) == 5" },
      { expr: "absent(ALERTS)" },
    ])
      await until(scene, `an answer to ${expr}`, () => hasAnswer(scene, expr));
    return `${queries.length} queries`;
  },
  "four decide while the fifth is killed, an alert says so, and it comes back": async (scene) => {
    await scene.stack.engineDoes("kill", "trustee-5");
    const decided = await decide(scene, "compose-2", "7", TRUSTEES.slice(0, 4));
    await until(scene, "the alert", () => hasAnswer(scene, 'ALERTS{alertname="QuorumAtRisk"}'));
    assert(await hasAnswer(scene, "max(log_trustees_spare) == 0"));
    await scene.stack.engineDoes("start", "trustee-5");
    await comesBack(scene, "trustee-5");
    return decided;
  },
};

async function hasAnswer({ clusterDirectory, urlOf }: Scene, query: string): Promise<boolean> {
  const password = readFileSync(join(clusterDirectory, "secrets/monitoring-password"), "utf8");
  const headers = { authorization: `Basic ${btoa(`admin:${password.trim()}`)}` };
  const url = `${urlOf("prometheus")}/api/v1/query?${new URLSearchParams({ query }).toString()}`;
  const { data } = await (await fetch(url, { headers })).json();
  return data.result.length > 0;
}
