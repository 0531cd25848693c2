import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createNodeClient } from "@quorate/api";
import { parseClusterId, unwrap } from "@quorate/core";
import { stopAll, waitUntil } from "@quorate/devkit";
import { startCluster, startLocalServers } from "@quorate/localcluster";
import { checkLive } from "./live-check.ts";
import { startPrometheus } from "./prometheus-server.ts";
import { runTools } from "./promtool.ts";

const HELP = `Usage: npm run check:observability -- [--short] [--json]

Starts a cluster of four trustees with a ledger, and a real Prometheus that scrapes it, and votes for half
a minute. Then it asks Prometheus for every panel and every alert, compares the served metrics with the
catalogue, runs the tests of the alerts, and stops a node and the submitter to see which alerts notice.
It takes about a minute.

  --short  vote for three seconds, and leave out the tests of the alerts, which need no cluster
  --json   print one JSON document

Exit code 0: all is well. 1: something is wrong.
`;
const TRUSTEES = 4;
const LOAD = { transactions: 60, transactionsShort: 6, everyMs: 500 };
const ANCHOR_MS = 5_000;
// Longer than the submitter and the collector wait between two looks.
const SETTLE_MS = 6_000;
/** What a person must be told when one of four nodes and the only submitter are gone. */
const RING_WHEN_STOPPED = ["ProcessUnhealthy", "QuorumAtRisk", "SubmissionsStuck"];
// A node's presence ends with its lease.
const RINGING = { timeoutMs: 60_000, pollMs: 1_000 };
const INTERRUPTED = 130;

const say = (text: string): void => void process.stderr.write(`${text}\n`);
const hostOf = (url: string): string => new URL(url).host;

/** @returns one sentence per fault */
async function check(
  directory: string,
  isShort: boolean,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const servers = await startLocalServers({
    directory: join(directory, "servers"),
    etcdMembers: 1,
    signal,
  });
  say("etcd, PostgreSQL and Anvil are up");
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId("watched")),
    trustees: TRUSTEES,
    threshold: TRUSTEES - 1,
    ledger: { anchorMs: ANCHOR_MS },
    signal,
  });
  const prometheus = await startPrometheus(join(directory, "prometheus"), {
    "quorate-node": cluster.nodes.map(({ url }) => hostOf(url)),
    "quorate-submitter": [hostOf(cluster.submitter.url)],
    etcd: servers.etcd.endpoints.map(hostOf),
  });
  // An alert on a counter's increase needs a sample from before it.
  const isScraped = async () => (await prometheus.count('up{job=~"quorate-.*"} == 1')) > TRUSTEES;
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
  await voteAll("disputed", (trustee) => trustee % 2, SETTLE_MS);
  const faults = await checkLive(prometheus, cluster);
  const awaitAlert = (name: string, states: readonly string[]): Promise<unknown> =>
    waitUntil(
      async () =>
        (await prometheus.rules()).some((r) => r.name === name && states.includes(r.state)),
      { ...RINGING, what: `${name} to notice`, signal },
    ).catch((error: unknown) => faults.push(String(error)));
  await awaitAlert("TransactionAborted", ["firing"]);
  say("now a node and the only submitter are stopped, and that must ring, too");
  await cluster.nodes.at(-1)?.stop({ signal });
  await cluster.submitter.stop({ signal });
  for (const name of RING_WHEN_STOPPED) await awaitAlert(name, ["pending", "firing"]);
  signal.throwIfAborted();
  await prometheus.stop();
  await cluster.stop();
  await servers.stop();
  for (const { command, ok, output } of isShort ? [] : await runTools())
    if (ok === false) faults.push(`${command}: ${output}`);
  return faults;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      short: { type: "boolean" },
      json: { type: "boolean" },
      help: { type: "boolean", short: "h" },
    },
  });
  if (values.help === true) {
    process.stdout.write(HELP);
    return 0;
  }
  const stopped = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const)
    process.once(name, () => stopped.abort(new Error(name)));
  const directory = await mkdtemp(join(tmpdir(), "quorate-observability-"));
  try {
    const faults = await check(directory, values.short === true, stopped.signal);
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
