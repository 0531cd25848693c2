import { join } from "node:path";
import { startEtcd } from "@quorate/dev/servers";
import { onStage } from "../lib/on-stage.ts";
import { ownServers } from "../lib/real/own-servers.ts";
import { type Pooler, startPgBouncer } from "../lib/real/pgbouncer.ts";
import { PostgresPair, sql } from "../lib/real/postgres-pair.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import type { Scene } from "../lib/scene.ts";
import { LOAD, LONG_DEADLINE } from "../lib/under-load.ts";

/** The failover loses at least this many final results. */
const LOST_RESULTS = 10;
const RECOVERY_MS = 180_000;

export const scenario: Scenario = {
  name: "pgbouncer",
  summary:
    "PgBouncer's transaction mode is refused. In session mode, a failover loses commits: history is rebuilt, and each result is recorded once",
  short: false,
  needs: "PostgreSQL",
  settings: LOAD,
  play,
};

async function play(context: ScenarioContext): Promise<ScenarioOutcome> {
  const pair = await PostgresPair.start(context);
  const ofPrimary = await startPgBouncer(context, pair.primary, "session");
  const ofStandby = await startPgBouncer(context, pair.standby, "session");
  const etcd = await startEtcd({ dataDir: join(context.directory, "etcd"), members: 1 });
  context.atEnd(() => etcd.stop());
  const url = ofPrimary.url.replace(/:\d+(?=\/)/, `$&,127.0.0.1:${ofStandby.port}`);
  const options = {
    ...context.settings,
    servers: await ownServers(context, etcd, pair),
    trustees: 4,
    protocol: LONG_DEADLINE,
    ledger: true,
    submitterSettings: { postgres: { url } },
    // The TLA+ model has no database that forgets a commit.
    stepsDirectory: null,
  };
  return await onStage(context, options, async (scene) => {
    await refuseTransactionMode(scene, await startPgBouncer(context, pair.primary, "transaction"));
    await failOver(scene, pair);
    await ofPrimary.stop();
    await findLostTransactions(scene, pair);
  });
}

async function refuseTransactionMode(scene: Scene, pooler: Pooler): Promise<void> {
  const { submitter } = scene.cluster;
  await submitter.stop();
  const outcome = await submitter.start({ env: { QUORATE_POSTGRES_URL: pooler.url } }).then(
    () => "it became ready",
    (error: Error) => error.message,
  );
  const isAdvised = outcome.includes("pool_mode=session");
  scene.expect(isAdvised, `the submitter does not refuse transaction mode: ${outcome}`);
  if (submitter.running) await submitter.stop();
  else await scene.diesAsMeant(submitter);
  await pooler.stop();
  await submitter.start();
  await scene.recovered("session mode", performance.now(), "confirmed");
}

/** The primary's PgBouncer stays up, and goes on accepting connections. */
async function failOver(scene: Scene, pair: PostgresPair): Promise<void> {
  const { submitter, places } = scene.cluster;
  const query = `SELECT count(*) FROM "${places.schema}".submission WHERE state = 'FINALIZED'`;
  const missedByStandby = async (): Promise<number> =>
    Number(await sql(pair.primary, query)) - Number(await sql(pair.standby, query));
  await pair.catchUp();
  await pair.cutReplication();
  scene.say("the standby is cut off");
  const cutMs = performance.now();
  const hasEnough = (): boolean => scene.countBetween("confirmed", cutMs) >= 2 * LOST_RESULTS;
  await scene.comes(hasEnough, "results that the standby misses");
  const lost = await missedByStandby();
  scene.figures["final results lost"] = lost;
  scene.expect(lost >= LOST_RESULTS, `the standby misses only ${lost} results`);
  await pair.primary.kill();
  await pair.promote();
  scene.say("the primary is killed, and the standby is promoted");

  let restartedMs = Number.POSITIVE_INFINITY;
  let restarts = 0;
  // A supervisor restarts a submitter that exits, and does nothing else. The submitter may deliver
  // results for some seconds before it notices the loss, so only those after its restart count.
  const hasRecovered = async (): Promise<boolean> => {
    if (!submitter.running) {
      restarts++;
      const log = await submitter.logTail();
      scene.expect(log.includes("has lost commits"), `the submitter names another cause: ${log}`);
      await scene.diesAsMeant(submitter);
      await submitter.start();
      restartedMs = performance.now();
    }
    const later = scene.offeredBetween(restartedMs, Number.POSITIVE_INFINITY);
    const confirmed = later.filter(({ txId }) => scene.progress.courses.get(txId)?.confirmed);
    return confirmed.length >= LOST_RESULTS;
  };
  await scene.comes(hasRecovered, "results after the failover", { timeoutMs: RECOVERY_MS });
  scene.figures["restarts of the submitter"] = restarts;
}

/** Tells the checker which of the submitter's transactions only the old primary knows. */
async function findLostTransactions(scene: Scene, pair: PostgresPair): Promise<void> {
  const query = `SELECT '0x' || encode(hash, 'hex') FROM "${scene.cluster.places.schema}".attempt`;
  await pair.primary.restart();
  const sent = new Set(await sql(pair.primary, query));
  const lost = sent.difference(new Set(await sql(pair.standby, query)));
  scene.figures["transactions lost"] = lost.size;
  // A batch that was in flight may be sent again. The contract must still record each result once.
  scene.lostCommits = { foreignHashes: [...lost], maySendTwice: true };
}
