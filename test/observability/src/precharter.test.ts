import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { readAlerts, readPrecharterAlerts } from "./alert-rules.ts";
import { catalogue, processMetricNames, seriesNames } from "./catalogue.ts";
import { namesIn } from "./promql-names.ts";
import { ROOT } from "./root.ts";

const current = readAlerts(ROOT);
const served = ["up", ...catalogue().flatMap(seriesNames), ...(await processMetricNames())];

test.each(readPrecharterAlerts(ROOT))("$alert can fire, has a runbook, and never pages", (old) => {
  const metrics = namesIn(old.expr);
  expect(served).toEqual(expect.arrayContaining(metrics));
  expect(current.map(({ alert }) => alert)).toContain(old.annotations.runbook_url.split("#")[1]);
  expect(["none", "warning"]).toContain(old.severity);
  const isReplaced = current.some(({ expr }) => expr.includes(old.expr));
  if (isReplaced) expect(old.severity).toBe("none");
});

test("Alertmanager sends an alert of the severity none nowhere", () => {
  const { route, receivers } = parse(
    readFileSync(join(ROOT, "deploy/alertmanager/alertmanager.yml"), "utf8"),
  );
  expect(route.routes[0]).toEqual({ matchers: ["severity = none"], receiver: "discard" });
  expect(receivers).toContainEqual({ name: "discard" });
});
