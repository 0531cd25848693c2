// The steps are those of docs/operate/etcd.md.

import { join } from "node:path";
import {
  type LocalCluster,
  readReadiness,
  type StartClusterParameters,
  startCluster,
} from "@quorate/dev/cluster";
import type { PostgresServer } from "@quorate/dev/servers";
import { trusteesUpTo } from "../lib/cluster/cluster.ts";
import { onStage } from "../lib/on-stage.ts";
import { ownServers } from "../lib/real/own-servers.ts";
import { newPassword, replaceSecret } from "../lib/real/passwords.ts";
import { PostgresPair, sql } from "../lib/real/postgres-pair.ts";
import { SecuredEtcd } from "../lib/real/secured-etcd.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import type { Scene } from "../lib/scene.ts";
import { LOAD, LONG_DEADLINE } from "../lib/under-load.ts";
import { within } from "../lib/within.ts";

const TRUSTEES = 4;
/** The submitter's role in PostgreSQL. The checker and the standby log in as another. */
const ROLE = "submitter";
const STRAY_MS = 10_000;
/** For so long, a password's file and its server differ. */
const HAND_OUT_MS = 3_000;
/** Between the fence and the promotion, when no server takes writes. */
const FENCED_MS = 5_000;
const READY_MS = 60_000;

export const scenario: Scenario = {
  name: "maintenance",
  summary:
    "under load and with no restart, an etcd member is replaced, all passwords are rotated, and PostgreSQL is switched over",
  short: false,
  needs: "etcd",
  settings: LOAD,
  minutesMax: 15,
  play,
};

async function play(context: ScenarioContext): Promise<ScenarioOutcome> {
  const etcd = await SecuredEtcd.start(context);
  const pair = await PostgresPair.start(context);
  const passwordFile = join(context.directory, "postgres.password");
  await sql(pair.primary, `CREATE ROLE ${ROLE} LOGIN`);
  await sql(pair.primary, `GRANT CREATE ON DATABASE postgres TO ${ROLE}`);
  await replaceSecret(passwordFile, await changeRolePassword(pair));
  const hosts = [pair.primary, pair.standby].map(({ port }) => `127.0.0.1:${port}`);
  const options = {
    ...context.settings,
    servers: await ownServers(context, etcd, pair),
    startCluster: (parameters: StartClusterParameters) => startSecured(parameters, etcd),
    trustees: TRUSTEES,
    submitters: 2,
    protocol: LONG_DEADLINE,
    ledger: true,
    // The product's own programs run, without the tests' hooks.
    stepsDirectory: null,
    submitterSettings: {
      // The standby has the same files as the first submitter.
      etcd: { userName: "submitter", passwordFile: "../submitter/etcd.password" },
      postgres: { url: `postgres://${hosts.join()}/postgres`, userName: ROLE, passwordFile },
    },
  };
  return await onStage(context, options, async (scene) => {
    await replaceEtcdMember(scene, etcd);
    await rotateEtcdPasswords(scene, etcd);
    await rotatePostgresPassword(scene, pair, passwordFile);
    await switchOver(scene, pair);
    await proveStandbys(scene, etcd);
  });
}

/** Runs `secure-etcd` between the cluster's creation and the start of its processes. */
async function startSecured(
  parameters: StartClusterParameters,
  etcd: SecuredEtcd,
): Promise<LocalCluster> {
  const absent = trusteesUpTo(TRUSTEES);
  const cluster = await startCluster({ ...parameters, absent, withSubmitter: false });
  await etcd.secure(cluster.directory);
  await Promise.all([...cluster.submitters, ...cluster.nodes].map((app) => app.start()));
  return cluster;
}

/** The new machine first runs an empty etcd of its own, which must get no write. */
async function replaceEtcdMember(scene: Scene, etcd: SecuredEtcd): Promise<void> {
  const member = await etcd.removeLeader();
  await carriesOn(scene, `the removal of ${member.name}`);
  const stray = await etcd.startStray(member);
  await scene.rest(STRAY_MS);
  await carriesOn(scene, "the start of a stray etcd");
  const keys = await etcd.countKeysOfStray(member);
  scene.expect(keys === 0, `${keys} keys were written to the stray etcd`);
  await stray.stop();
  await etcd.addMember(member);
  await carriesOn(scene, `the replacement of ${member.name}`);
}

async function rotateEtcdPasswords(scene: Scene, etcd: SecuredEtcd): Promise<void> {
  const old = new Map<string, string>();
  for (const user of [...trusteesUpTo(TRUSTEES), "submitter"])
    old.set(user, await etcd.handOutPassword(user, scene.cluster.directory));
  await scene.rest(HAND_OUT_MS);
  await etcd.applyPasswords();
  for (const [user, password] of old)
    scene.expect(await etcd.refuses(user, password), `etcd accepts the old password of ${user}`);
  await carriesOn(scene, "new passwords of etcd");
}

async function rotatePostgresPassword(
  scene: Scene,
  pair: PostgresPair,
  passwordFile: string,
): Promise<void> {
  const password = await changeRolePassword(pair);
  await scene.rest(HAND_OUT_MS);
  await replaceSecret(passwordFile, password);
  // Open sessions would go on without a new login.
  await endSessions(pair);
  await carriesOn(scene, "a new password of PostgreSQL");
}

/** The fenced server stays up, and stays the first host of `postgres.url`. */
async function switchOver(scene: Scene, pair: PostgresPair): Promise<void> {
  await sql(pair.primary, "ALTER SYSTEM SET default_transaction_read_only = on");
  await sql(pair.primary, "SELECT pg_reload_conf()");
  await endSessions(pair);
  await scene.rest(FENCED_MS);
  await pair.catchUp();
  const replicated = await digestOf(scene, pair.standby);
  await pair.promote();
  await carriesOn(scene, "the switchover");
  const isUnchanged = (await digestOf(scene, pair.primary)) === replicated;
  scene.expect(isUnchanged, "the fenced PostgreSQL was written to");
}

/** The new member and the standby submitter have been spare so far. Now each one is needed. */
async function proveStandbys(scene: Scene, etcd: SecuredEtcd): Promise<void> {
  await etcd.stopOldMember();
  const leader = await scene.cluster.leader();
  if (leader === null) throw new Error("no submitter leads");
  await leader.stop();
  await carriesOn(scene, "the stop of an old etcd member and of the leading submitter");
}

/** Waits until the ids from before and after a step are confirmed, every node has voted, and all are ready. */
async function carriesOn(scene: Scene, step: string): Promise<void> {
  const { nodes, submitters } = scene.cluster;
  const nowMs = performance.now();
  scene.say(`waiting for results after ${step}`);
  await scene.recovered(step, nowMs, "confirmed");
  await scene.allVote(nodes, { untilMs: nowMs }, `before ${step}`);
  for (const { name, url, token } of [...nodes, ...submitters].filter(({ running }) => running)) {
    const isReady = async (): Promise<boolean> => (await readReadiness(url)).ready;
    if (!(await within(READY_MS, isReady)))
      scene.problems.push(
        `${name} is not ready after ${step}: ${(await readReadiness(url, { token })).reasons}`,
      );
  }
  // A later step would only wait for its own timeouts.
  if (scene.problems.length > 0) throw new Error(`the drill ends after ${step}`);
}

/** @returns the new password */
async function changeRolePassword({ primary }: PostgresPair): Promise<string> {
  const password = newPassword();
  await sql(primary, `ALTER ROLE ${ROLE} PASSWORD '${password}'`);
  return password;
}

async function endSessions({ primary }: PostgresPair): Promise<void> {
  const sessions = `pg_stat_activity WHERE usename = '${ROLE}'`;
  await sql(primary, `SELECT pg_terminate_backend(pid) FROM ${sessions}`);
}

/** A hash of every row of the cluster's tables. */
async function digestOf(scene: Scene, server: PostgresServer): Promise<string> {
  const { schema } = scene.cluster.places;
  const tables = `SELECT tablename FROM pg_tables WHERE schemaname = '${schema}' ORDER BY 1`;
  const hashes = (await sql(server, tables)).map(
    (table) =>
      `(SELECT md5(string_agg(r::text, ',' ORDER BY r::text)) FROM "${schema}"."${table}" r)`,
  );
  return String(await sql(server, `SELECT concat_ws(' ', ${hashes.join()})`));
}
