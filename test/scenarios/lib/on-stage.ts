import { createNodeClient } from "@quorate/api";
import { waitUntil } from "@quorate/dev/servers";
import { checkEvidence } from "./attack/evidence.ts";
import { Stage } from "./attack/stage.ts";
import type { CheckReport } from "./check/judge.ts";
import { metricOf } from "./cluster/metrics.ts";
import { NotRunError, type ScenarioContext, type ScenarioOutcome } from "./scenario.ts";
import type { SceneOptions } from "./scene.ts";

/** Decided before anything is broken, so that what is measured is not a cold start. */
const WARM_TRANSACTIONS = 10;
const WARM_TIMEOUT_MS = 90_000;

/**
 * Starts a cluster, has something done to it, waits until all is quiet, and looks at what is there.
 * @param conclude told what was found
 */
export async function onStage(
  context: ScenarioContext,
  options: SceneOptions,
  act: (stage: Stage) => Promise<void>,
  conclude?: (stage: Stage, report: CheckReport) => void,
): Promise<ScenarioOutcome> {
  const stage = await Stage.set(context, options);
  try {
    const warm = (): boolean => stage.countBetween("confirmed", 0) >= WARM_TRANSACTIONS;
    if ((options.rate ?? 0) > 0)
      await waitUntil(warm, {
        timeoutMs: WARM_TIMEOUT_MS,
        what: "the first transactions, before anything is broken",
      });
    await act(stage);
  } catch (error) {
    context.signal.throwIfAborted();
    if (error instanceof NotRunError) throw error;
    stage.problems.push(error instanceof Error ? error.message : String(error));
  }
  const report = await stage.close();
  conclude?.(stage, report);
  const caught: Record<string, unknown> = {};
  for (const nodeId of stage.guilty) caught[nodeId] = await proofAgainst(stage, nodeId);
  const { recovery, remarks, problems, notRun } = stage;
  const notEmpty = Object.entries({ "after, ms": recovery, caught, remarks }).filter(
    ([, value]) => Object.keys(value).length > 0,
  );
  const detail = { ...stage.figures, ...report.figures, ...Object.fromEntries(notEmpty) };
  return { problems, notRun, detail };
}

/** The stored evidence, exported by an honest node, must hold without network and database. @returns what it proves, and who recorded it */
async function proofAgainst(stage: Stage, nodeId: string): Promise<object> {
  const ban = (await stage.under("banned/")).get(stage.node(nodeId).peerId) ?? "{}";
  const { reason = "nothing" }: { reason?: string } = JSON.parse(ban);
  const stored = (await stage.accusationsOf(nodeId)).get(reason);
  const [exporter] = stage.honest;
  if (stored === undefined || exporter === undefined) {
    stage.problems.push(`no evidence is stored against ${nodeId} for ${reason}`);
    return { reason };
  }
  const file = await createNodeClient(exporter).evidenceFile(stored.id);
  const { verified, nodeId: accused, sentence } = checkEvidence(Buffer.from(file, "utf8"));
  stage.expect(verified, `the evidence against ${nodeId} does not hold: ${sentence}`);
  stage.expect(!verified || accused === nodeId, `the evidence proves something about ${accused}`);
  const counts = stage.honest.map(async (node) => {
    const count = await metricOf(node, "votes_rejected_byzantine_total", { type: reason });
    return count > 0 ? [node.name] : [];
  });
  return { reason, finding: sentence, recordedBy: (await Promise.all(counts)).flat() };
}
