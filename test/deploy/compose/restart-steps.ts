import { strict as assert } from "node:assert";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  askChain,
  decide,
  recordOnChain,
  type Scene,
  type Steps,
  TRUSTEES,
  until,
  untilServing,
} from "./scenario.ts";

const IDLE_MS = 5_000;

/** What follows the stop of the stack. By then etcd has users, and the cluster a second charter. */
export const RESTART_STEPS: Steps = {
  "after down, a recovery of PostgreSQL and up, every service is healthy and the cluster decides":
    async (scene) => {
      await scene.stack.compose(["down"]);
      assert.deepEqual(await scene.stack.states(), []);
      await recoverDatabase(scene);
      await scene.stack.up();
      await untilServing(scene);
      assert.equal((await recordOnChain(scene, "compose-1")).value, 42n, "the chain was kept");
      const timeline = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";
      const psql = ["psql", "-U", "quorate", "-Atc", timeline];
      assert.equal(Number(await scene.stack.mustExec("postgres", psql)), 2, "it was recovered");
      return await decide(scene, "compose-4", "4", TRUSTEES);
    },
  "a user of etcd is revoked, and nodes and submitter keep running": async (scene) => {
    const { stack } = scene;
    const before = await stack.stateOf("submitter");
    const revoke = "run --rm -T etcd-users cluster secure-etcd /cluster --revoke frida --json";
    assert.match(await stack.compose(revoke.split(" ")), /"revoked":\s*\[\s*"frida"/);
    await untilServing(scene);
    assert.equal((await stack.stateOf("submitter")).pid, before.pid);
    return "frida is revoked";
  },
  "an idle stack adds no block, no row and no byte to a process's volume": async (scene) => {
    let sizes = await sizesOf(scene);
    let before = sizes;
    await until(scene, "the stack to rest", async () => {
      await sleep(IDLE_MS, undefined, { signal: scene.signal });
      before = sizes;
      sizes = await sizesOf(scene);
      return isDeepStrictEqual(before, sizes);
    }).catch((cause: unknown) => {
      throw new Error(`${JSON.stringify(before)} became ${JSON.stringify(sizes)}`, { cause });
    });
    return JSON.stringify(sizes);
  },
};

/** Loses the database's volume, and fills a new one as docs/operate/recovery.md says. */
async function recoverDatabase({ engine, project, stack }: Scene): Promise<void> {
  await engine.docker(["volume", "rm", `${project}_postgres`]);
  const recover = "run --rm -T --no-deps postgres-archive recover /var/lib/postgresql/data";
  await stack.compose(recover.split(" "));
}

/** The stores that no quota or retention period bounds. */
async function sizesOf(scene: Scene): Promise<Readonly<Record<string, number>>> {
  const numberFrom = async (service: string, ...words: string[]): Promise<number> => {
    const number = Number.parseInt(await scene.stack.mustExec(service, words), 10);
    assert(Number.isInteger(number), `${words[0]} in ${service} printed no number`);
    return number;
  };
  const countRows = "SELECT sum(n_tup_ins - n_tup_del) FROM pg_stat_user_tables";
  return {
    blocks: Number(await askChain(scene, "eth_blockNumber", [])),
    rows: await numberFrom("postgres", "psql", "-U", "quorate", "-Atc", countRows),
    nodeBytes: await numberFrom("trustee-1", "du", "-sb", "/data"),
    submitterBytes: await numberFrom("submitter", "du", "-sb", "/data"),
  };
}
