import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient, type TransactionView } from "@quorate/api";
import { parseClusterId, parseTxId, recordKeyOf, unwrap } from "@quorate/core";
import { waitUntil } from "@quorate/dev/servers";
import { recorderAbi } from "@quorate/evm";
import { decodeFunctionResult, encodeFunctionData, isHex } from "viem";
import { describeState, ONE_SHOT } from "./container-state.ts";
import type { Engine } from "./engine.ts";
import { scanPorts } from "./port-scan.ts";
import type { Stack } from "./stack.ts";

/** What the steps are given. */
export interface Scene {
  readonly stack: Stack;
  readonly engine: Engine;
  readonly project: string;
  /** Images, ports and intervals, by the variables of docker-compose.yml. */
  readonly variables: Readonly<Record<string, string>>;
  readonly clusterDirectory: string;
  /** Where a service's HTTP port is published. */
  readonly urlOf: (service: string) => string;
  readonly signal: AbortSignal;
}

export const CLUSTER_ID = "compose-test";
export const TRUSTEES = ["trustee-1", "trustee-2", "trustee-3", "trustee-4", "trustee-5"] as const;
const APPS = [...TRUSTEES, "submitter"];
const CLOSED = [...APPS, "anvil", "gate"] as const;
const SERVERS_CLOSED = ["etcd-1", "etcd-2", "etcd-3", "prometheus", "alertmanager"] as const;
const KILLED = 137;
const WAIT_MS = 120_000;
const SCRAPED = 10;

/** What has to hold, in order. A step throws when it does not, and says in a line what it saw. */
export type Steps = Readonly<Record<string, (scene: Scene) => Promise<string>>>;

export const STEPS: Steps = {
  "every service comes up and is healthy": async (scene) => {
    const states = await untilServing(scene);
    return `${states.length} containers, ${states.filter(({ health }) => health === "healthy").length} of them healthy by their own checks, nodes and submitter ready`;
  },
  "our containers run without root, without capabilities, on a root file system that nobody writes":
    async ({ stack }) => {
      const states = await stack.states();
      for (const state of states) assert(state.memoryLimitBytes > 0, `${state.service} is bounded`);
      for (const service of [...CLOSED, ...SERVERS_CLOSED]) {
        const state = states.find((one) => one.service === service);
        assert(state !== undefined, `${service} is there`);
        assert(state.readOnlyRoot, `${service} has a read-only root`);
        assert.deepEqual(state.capabilitiesDropped, ["ALL"], `${service} has no capabilities`);
        assert(state.securityOptions.includes("no-new-privileges:true"), service);
      }
      const tryOut = async (service: string): Promise<void> => {
        const uid = (await stack.mustExec(service, ["id", "-u"])).trim();
        assert(uid !== "0", `${service} runs as ${uid}`);
        const written = await stack.exec(service, ["sh", "-c", "echo x > /app-was-here"]);
        assert(written.code !== 0 && /read-only/i.test(written.stderr), `${service} wrote to /`);
        assert((await stack.stateOf(service)).hasInit, `${service} has an init`);
      };
      await Promise.all(CLOSED.map(tryOut));
      return `${CLOSED.length} containers as users other than root; ${CLOSED.length + SERVERS_CLOSED.length} read-only; all have a memory limit`;
    },
  "a node whose state would lie on a read-only mount says what to set": async ({ stack }) => {
    const files = ["CHARTERS", "JOURNAL", "OUTCOMES", "ACCUSATIONS"];
    const variables = files.map((file) => `QUORATE_${file}_FILE=`);
    const { code, stderr } = await stack.exec("trustee-1", [
      "env",
      ...variables,
      "quorate",
      "node",
    ]);
    assert.equal(code, 1, stderr);
    for (const variable of variables) assert(stderr.includes(`${variable}/data/`), stderr);
    return `it names ${variables.length} variables`;
  },
  "the APIs let in who has a token, and nobody else": async (scene) => {
    const status = (app: string, token?: string) =>
      statusOf(`${scene.urlOf(app)}/v1/status`, token);
    for (const app of APPS) {
      assert.equal(await status(app), 401, "nobody without a token");
      assert.equal(await status(app, read(scene, `${app}/read.token`)), 200, "its own token");
    }
    assert.equal(await status("trustee-1", read(scene, "trustee-2/vote.token")), 401);
    const asked = request(read(scene, "trustee-1/read.token"));
    const view = Object(
      await (await fetch(`${scene.urlOf("trustee-1")}/v1/submitter`, asked)).json(),
    );
    assert.equal(view.problem, null, "a node reads at the submitter");
    assert.equal(view.configured, true);
    await scene.stack.mustExec("submitter", ["quorate", "submissions", "list"]);
    return "401 without a token or with another trustee's, 200 with its own; a node's page reaches the submitter";
  },
  "five votes through the command line become one value on the chain": (scene) =>
    decide(scene, "compose-1", "42", TRUSTEES),
  "from outside, only gossip, health, metrics and the static page answer a stranger": async ({
    stack,
    clusterDirectory,
  }) => scanPorts(await stack.states(), clusterDirectory),
  "Prometheus scrapes every target": async (scene) => {
    await untilTargets(scene, ({ up }) => up.length === SCRAPED);
    return `${SCRAPED} targets up`;
  },
  "PostgreSQL archives its log": async (scene) => {
    const { stack } = scene;
    const psql = ["psql", "-U", "quorate", "-Atc", "SELECT pg_walfile_name(pg_switch_wal())"];
    const path = `/archive/wal/${(await stack.mustExec("postgres", psql)).trim()}.gz`;
    const isThere = async () => (await stack.exec("postgres", ["test", "-s", path])).code === 0;
    await until(scene, `${path} to be archived`, isThere);
    return path;
  },
  "four trustees decide while the fifth is killed, and it comes back": async (scene) => {
    const { stack } = scene;
    await stack.engineDoes("kill", "trustee-5");
    const state = await stack.until("trustee-5", "status", "exited");
    assert.equal(state.exitCode, KILLED);
    const decided = await decide(scene, "compose-2", "18446744073709551615", TRUSTEES.slice(0, 4));
    await untilTargets(scene, ({ down }) => down.join() === "trustee-5:8080");
    const runbook = await followRunbook(scene);
    await stack.engineDoes("start", "trustee-5");
    await comesBack(scene, "trustee-5");
    await untilTargets(scene, ({ up }) => up.length === SCRAPED);
    return `${decided}; Prometheus saw trustee-5 down and up again; ${runbook} was served meanwhile`;
  },
  "a member of etcd is killed and nothing stops, and it comes back": async (scene) => {
    const { stack } = scene;
    await stack.engineDoes("kill", "etcd-1");
    await stack.until("etcd-1", "status", "exited");
    const decided = await decide(scene, "compose-3", "7", TRUSTEES);
    await stack.engineDoes("start", "etcd-1");
    await stack.until("etcd-1", "health", "healthy");
    return decided;
  },
  "a process that crashed is started again, and one that stands still is called unhealthy": async (
    scene,
  ) => {
    const { stack } = scene;
    const everyProcess = (name: string) => ["sh", "-c", `kill -${name} -1`];
    await stack.mustExec("trustee-3", everyProcess("STOP"));
    // Not `docker kill`, after which the engine takes it to be meant.
    await stack.exec("trustee-4", everyProcess("KILL"));
    await stack.until("trustee-4", "restarts", 1);
    await comesBack(scene, "trustee-4");
    await stack.until("trustee-3", "health", "unhealthy");
    await stack.mustExec("trustee-3", everyProcess("CONT"));
    await comesBack(scene, "trustee-3");
    return "trustee-4 was started again once; trustee-3 went unhealthy, and healthy when it went on";
  },
};

export const STOP_STEP: Steps = {
  "a stop ends every process in good order within its grace": async ({ stack }) => {
    await stack.untilWell();
    const startedMs = performance.now();
    await stack.compose(["stop"]);
    const tookMs = performance.now() - startedMs;
    const states = await stack.states();
    const bad = states.filter(
      (one) => one.status !== "exited" || one.exitCode !== 0 || one.outOfMemory,
    );
    const said = bad.map((state) => `${state.service} ${describeState(state)}`).join(", ");
    // The engine kills a container that outlasts its grace, which shows in the exit code.
    assert.equal(said, "", "every container ended with 0");
    const servers = states.filter(({ service }) => !ONE_SHOT.includes(service));
    return `${servers.length} servers ended with 0 in ${(tookMs / 1_000).toFixed(1)} s`;
  },
};

const read = ({ clusterDirectory }: Scene, path: string): string =>
  readFileSync(join(clusterDirectory, path), "utf8").trim();

export const until = (
  { signal }: Scene,
  what: string,
  holds: () => Promise<boolean>,
): Promise<void> => waitUntil(holds, { timeoutMs: WAIT_MS, what, pollMs: 500, signal });

const isReady = async ({ urlOf }: Scene, app: string) =>
  (await statusOf(`${urlOf(app)}/ready`)) === 200;

/** Until every container is well, and nodes and submitter are ready. */
export async function untilServing(scene: Scene) {
  const states = await scene.stack.untilWell();
  for (const app of APPS) await until(scene, `${app} to be ready`, () => isReady(scene, app));
  return states;
}

export const clientOf = (scene: Scene, name: string) =>
  createNodeClient({ url: scene.urlOf(name), token: read(scene, `${name}/vote.token`) });

const firstNode = (scene: Scene) => clientOf(scene, "trustee-1");

/** Votes through the command line in each container, waits for the end, and asks the chain itself. */
export async function decide(scene: Scene, txId: string, value: string, voters: readonly string[]) {
  const vote = ["quorate", "vote", txId, value];
  await Promise.all(voters.map((voter) => scene.stack.mustExec(voter, [...vote, "--json"])));
  // Asked again as an operator types it, a vote is the same vote; with --wait it follows the transaction to its end.
  const again = ["exec", "-T", "trustee-1", ...vote, "--wait", "--timeout=80", "--json"];
  const transaction: TransactionView = JSON.parse(await scene.stack.compose(again)).transaction;
  assert.equal(transaction.status, "CONFIRMED");
  assert.equal(transaction.votes.length, voters.length);
  const recorded = await recordOnChain(scene, txId);
  assert.equal(recorded.value, BigInt(value), "what the contract holds");
  // A node reads CONFIRMED from the contract. The submitter may write the block to etcd a moment later.
  const block = String(recorded.blockNumber);
  const isNamed = async () =>
    (await firstNode(scene).transaction(txId))?.chain?.blockNumber === block;
  await until(scene, `${txId} to name block ${block}`, isNamed);
  return `${txId} = ${value} by ${voters.length} votes, in block ${block}`;
}

/** A call with a hexadecimal result, from inside the stack's network. */
export async function askChain(scene: Scene, method: string, params: readonly unknown[]) {
  const input = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
  const script = `fetch("http://anvil:8545", { method: "POST", headers: { "content-type": "application/json" },
    body: require("node:fs").readFileSync(0) }).then((r) => r.text()).then((t) => process.stdout.write(t))`;
  const answer = await scene.stack.mustExec("trustee-1", ["node", "-e", script], input);
  const result: unknown = JSON.parse(answer).result;
  assert(isHex(result), `${method} gave ${answer}`);
  return result;
}

/** What the contract holds for an id. */
export async function recordOnChain(scene: Scene, txId: string) {
  const to = JSON.parse(read(scene, "trustee-1/node.json")).chain.contractAddress;
  const key = recordKeyOf(unwrap(parseClusterId(CLUSTER_ID)), unwrap(parseTxId(txId)));
  const call = { abi: recorderAbi, functionName: "recordsOf" } as const;
  const params = [{ to, data: encodeFunctionData({ ...call, args: [[key]] }) }, "latest"];
  const data = await askChain(scene, "eth_call", params);
  const [record] = decodeFunctionResult({ ...call, data });
  assert(record?.set === true, `${txId} is on the chain`);
  return record;
}

/** Until a trustee that was away is healthy, and ready by its own word and among the others. */
export async function comesBack(scene: Scene, name: string): Promise<void> {
  await scene.stack.until(name, "health", "healthy");
  await until(scene, `${name} to be ready, online and not banned`, async () => {
    if (!(await isReady(scene, name))) return false;
    const { trustees } = await firstNode(scene).status();
    return trustees.some(({ nodeId, online, banned }) => nodeId === name && online && !banned);
  });
}

type Series = { readonly metric: { readonly instance: string }; readonly value: [number, string] };

async function untilTargets(
  scene: Scene,
  holds: (targets: Record<"up" | "down", string[]>) => boolean,
) {
  const login = btoa(`admin:${read(scene, "secrets/monitoring-password")}`);
  let seen = { up: [""], down: [""] };
  await until(scene, "Prometheus's targets", async () => {
    const body = await fetch(
      `${scene.urlOf("prometheus")}/api/v1/query?query=up`,
      request(login, "Basic"),
    )
      .then((response) => response.json())
      .catch(() => ({}));
    const series: readonly Series[] = Object(body).data?.result ?? [];
    const of = (value: string) =>
      series.filter((one) => one.value[1] === value).map(({ metric }) => metric.instance);
    seen = { up: of("1"), down: of("0") };
    return holds(seen);
  }).catch((cause: unknown) => {
    throw new Error(`Prometheus's targets are ${JSON.stringify(seen)}`, { cause });
  });
}

/** Opens the runbook of the alert for a lost node, and the same page at Grafana's port. Resolves to its URL. */
async function followRunbook(scene: Scene): Promise<string> {
  const login = btoa(`admin:${read(scene, "secrets/monitoring-password")}`);
  const get = async (url: string) => (await fetch(url, request(login, "Basic"))).text();
  let link = "";
  // Prometheus lists an alert from the first evaluation on, before its `for` is over.
  await until(scene, "the alert ProcessUnhealthy", async () => {
    const alerts = await get(`${scene.urlOf("prometheus")}/api/v1/alerts`);
    link = /"runbook_url":"([^"]*#ProcessUnhealthy)"/.exec(alerts)?.[1] ?? "";
    return link !== "";
  });
  for (const url of [link, `${scene.urlOf("grafana")}/runbooks`])
    assert((await get(url)).includes('id="ProcessUnhealthy"'), `${url} serves no runbook`);
  return link;
}

/** The HTTP status; 0 when nobody answers. */
async function statusOf(url: string, token?: string): Promise<number> {
  const response = await fetch(url, request(token)).catch(() => null);
  await response?.body?.cancel().catch(() => {});
  return response?.status ?? 0;
}

function request(token: string | undefined, scheme = "Bearer"): RequestInit {
  const headers = token === undefined ? {} : { authorization: `${scheme} ${token}` };
  return { headers, signal: AbortSignal.timeout(10_000) };
}
