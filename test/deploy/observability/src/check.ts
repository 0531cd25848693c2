import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createNodeClient } from "@quorate/api";
import { parseClusterId, unwrap } from "@quorate/core";
import { startCluster, startLocalServers } from "@quorate/dev/cluster";
import { stopAll, waitUntil } from "@quorate/dev/servers";
import { type AlertmanagerServer, startAlertmanager } from "./alertmanager-server.ts";
import { CLUSTER_LABEL } from "./cluster-label.ts";
import { loadGrafana } from "./grafana-library.ts";
import { checkLive } from "./live-check.ts";
import { startPrometheus, type Target } from "./prometheus-server.ts";
import { runTools } from "./promtool.ts";
import { readTiles } from "./tiles.ts";

const HELP = `Usage: npm run check -- observability [--order etcd|trustees] [--short] [--json]

In each order it starts four trustees with a ledger, a real Prometheus that scrapes them, and a real
Alertmanager. It votes, and has an id aborted: that alert must reach a webhook. Then it stops a node and
any submitter, to see which alerts notice. With etcd it also asks for every panel, and compares the served
metrics with the catalogue. The dashboards' tiles must be green or grey at first, and show the lost quorum
once a second node is stopped. Last, it runs the tests of the alerts. It takes about four minutes.

  --order  only this order
  --short  vote for three seconds, and leave out the tiles and the tests of the alerts
  --json   print one JSON document

Exit code 0: all is well. 1: something is wrong.
`;
const CLUSTER = "watched";
const TRUSTEES = 4;
const LOAD = { transactions: 60, transactionsShort: 6, everyMs: 500 };
const ANCHOR_MS = 5_000;
// Longer than the submitter and the collector wait between two looks.
const SETTLE_MS = 6_000;
/** What a person must be told when one of four nodes and the only submitter are gone. */
const RING_WHEN_STOPPED = {
  etcd: ["ProcessUnhealthy", "QuorumAtRisk", "SubmissionsStuck"],
  trustees: ["ProcessUnhealthy", "QuorumAtRisk"],
};
// A node's presence ends with its lease.
const RINGING = { timeoutMs: 60_000, pollMs: 1_000 };
const RECEIVERS: Readonly<Record<string, string>> = { critical: "page", warning: "watch" };
const INTERRUPTED = 130;

type Order = keyof typeof RING_WHEN_STOPPED;

const say = (text: string): void => void process.stderr.write(`${text}\n`);
const targetOf = (job: string, url: string): Target => ({
  job,
  host: new URL(url).host,
  labels: { [CLUSTER_LABEL]: CLUSTER },
});

/** @returns one sentence per fault */
async function check(
  directory: string,
  order: Order,
  isShort: boolean,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const hasEtcd = order === "etcd";
  const render = isShort ? null : await loadGrafana();
  const alertmanager = await startAlertmanager(join(directory, "alertmanager"));
  const servers = await startLocalServers({
    directory: join(directory, "servers"),
    etcdMembers: hasEtcd ? 1 : 0,
    signal,
  });
  say(`order ${order}: the servers are up`);
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId(CLUSTER)),
    trustees: TRUSTEES,
    threshold: TRUSTEES - 1,
    ledger: { anchorMs: ANCHOR_MS },
    signal,
  });
  const prometheus = await startPrometheus(
    join(directory, "prometheus"),
    [
      ...cluster.nodes.map(({ url }) => targetOf("quorate-node", url)),
      ...cluster.submitters.map(({ url }) => targetOf("quorate-submitter", url)),
      ...(hasEtcd ? servers.etcd.endpoints : []).map((url) => targetOf("etcd", url)),
    ],
    alertmanager.host,
  );
  // An alert on a counter's increase needs a sample from before it.
  const isScraped = async () =>
    (await prometheus.count('up{job=~"quorate-.*"} == 1')) ===
      TRUSTEES + cluster.submitters.length && (await prometheus.hasAlertmanager());
  await waitUntil(isScraped, { ...RINGING, what: "the first scrape of each process", signal });
  say(`a cluster of ${TRUSTEES} is up, Prometheus scrapes it at ${prometheus.url}`);
  const voteAll = async (txId: string, valueOf: (trustee: number) => number, pauseMs: number) => {
    const votes = cluster.nodes.map((node, i) =>
      createNodeClient(node).vote(txId, String(valueOf(i)), { signal }),
    );
    await Promise.allSettled(votes);
    await sleep(pauseMs, undefined, { signal });
  };
  const transactions = isShort ? LOAD.transactionsShort : LOAD.transactions;
  for (let n = 0; n < transactions; n++) await voteAll(`watched-${n}`, () => n, LOAD.everyMs);
  say(`voted on ${transactions} transactions; now two disagree, and that must ring`);
  // Two against two: neither value can get three votes.
  await voteAll("disputed", (trustee) => trustee % 2, hasEtcd ? SETTLE_MS : 0);
  const faults = hasEtcd ? await checkLive(prometheus, cluster) : [];
  const awaitAlert = (name: string, states: readonly string[]): Promise<unknown> =>
    waitUntil(
      async () =>
        (await prometheus.rules()).some((r) => r.name === name && states.includes(r.state)),
      { ...RINGING, what: `${name} to notice`, signal },
    ).catch((error: unknown) => faults.push(String(error)));
  faults.push(...(await checkArrival(alertmanager, signal)));
  if (render !== null)
    // This cluster is too young for a backup or a garbage collection.
    for (const [title, tile] of Object.entries(await readTiles(prometheus, render, CLUSTER)))
      if (!/^(green|gray) |^orange never$/.test(tile)) faults.push(`the tile ${title} is ${tile}`);
  say("now a node and any submitter are stopped, and that must ring, too");
  await cluster.nodes.at(-1)?.stop({ signal });
  for (const submitter of cluster.submitters) await submitter.stop({ signal });
  for (const name of RING_WHEN_STOPPED[order]) await awaitAlert(name, ["pending", "firing"]);
  if (render !== null) {
    say("now a second node is stopped, and Overview must show the lost quorum");
    await cluster.nodes.at(-2)?.stop({ signal });
    const isRed = async () =>
      (await readTiles(prometheus, render, CLUSTER))["overview / Trustees to spare"] === "red -1";
    await waitUntil(isRed, { ...RINGING, what: "a red tile on Overview", signal }).catch(
      (error: unknown) => faults.push(String(error)),
    );
  }
  signal.throwIfAborted();
  await prometheus.stop();
  await alertmanager.stop();
  await cluster.stop();
  await servers.stop();
  return faults.map((fault) => `order ${order}: ${fault}`);
}

/** The abort's alert must reach the receiver of its severity, and say which runbook to read. */
async function checkArrival(
  { received }: AlertmanagerServer,
  signal: AbortSignal,
): Promise<string[]> {
  const find = () => received.find(({ labels }) => labels["alertname"] === "TransactionAborted");
  const waiting = { ...RINGING, what: "TransactionAborted at the webhook", signal };
  try {
    await waitUntil(() => find() !== undefined, waiting);
  } catch (error) {
    return [String(error)];
  }
  say(`the webhook has got: ${find()?.annotations["summary"]}`);
  return received.flatMap(({ receiver, labels: { alertname, severity = "" }, annotations }) => {
    if (receiver !== RECEIVERS[severity])
      return `${alertname} (${severity}) has reached ${receiver}`;
    if (!annotations["summary"]?.startsWith(`[${CLUSTER}] `))
      return `${alertname} does not name its cluster`;
    const link = annotations["runbook_url"] ?? "";
    return /^http.*\/runbooks#\w+$/.test(link)
      ? []
      : `${alertname} has no link to a runbook: ${link}`;
  });
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      order: { type: "string" },
      short: { type: "boolean" },
      json: { type: "boolean" },
      help: { type: "boolean", short: "h" },
    },
  });
  if (values.help === true) {
    process.stdout.write(HELP);
    return 0;
  }
  const orders = (["etcd", "trustees"] as const).filter((one) => one === (values.order ?? one));
  if (orders.length === 0) {
    say("--order must be etcd or trustees");
    return 2;
  }
  const isShort = values.short === true;
  const stopped = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const)
    process.once(name, () => stopped.abort(new Error(name)));
  const directory = await mkdtemp(join(tmpdir(), "quorate-observability-"));
  try {
    const faults: string[] = [];
    for (const order of orders)
      faults.push(...(await check(join(directory, order), order, isShort, stopped.signal)));
    for (const { command, ok, output } of isShort ? [] : await runTools())
      if (ok === false) faults.push(`${command}: ${output}`);
    const ok = faults.length === 0;
    const text = ok ? "all is well" : faults.map((fault) => `FAULT  ${fault}`).join("\n");
    process.stdout.write(`${values.json === true ? JSON.stringify({ ok, faults }) : text}\n`);
    return ok ? 0 : 1;
  } catch (error) {
    say(`The check failed: ${error instanceof Error ? error.message : String(error)}`);
    return stopped.signal.aborted ? INTERRUPTED : 1;
  } finally {
    await stopAll();
    await rm(directory, { recursive: true, force: true });
  }
}

process.exitCode = await main();
