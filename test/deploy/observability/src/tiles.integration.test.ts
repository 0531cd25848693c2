// One real Prometheus scrapes many clusters, each in another state. Their metrics are written here.
// Grafana's library turns the answers to the dashboards' queries into each tile's colour and text.
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitUntil } from "@quorate/dev/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { loadGrafana } from "./grafana-library.ts";
import { locateTool, startPrometheus } from "./prometheus-server.ts";
import { readTiles } from "./tiles.ts";

const QUORUM = { quorum_threshold: 3, quorum_trustees_voting: 4 };
const ETCD_CHECK = 'node_check{check="etcd"}';
const LOG_CHECK = 'node_check{check="log"}';
const ETCD_NODE = { ...QUORUM, [ETCD_CHECK]: 1, [LOG_CHECK]: Number.NaN };
const BFT_NODE = {
  ...QUORUM,
  [ETCD_CHECK]: Number.NaN,
  [LOG_CHECK]: 1,
  log_height: 7,
  log_trustees_spare: 1,
  log_oldest_claim_seconds: 0,
  log_diverged: 0,
  delivery_able: 1,
  delivery_balance_ether: 2,
  delivery_quarantined: 0,
};
const SUBMITTER = {
  submitter_leader: 1,
  submitter_frozen: 0,
  submitter_balance_ether: 3,
  submissions_oldest_pending_seconds: 0,
  postgres_up: 1,
  etcd_alarms: 0,
  backup_last_success_timestamp_seconds: Date.now() / 1_000,
  gc_last_success_timestamp_seconds: Date.now() / 1_000,
};
const WATCH = {
  observer_watch_blind: 0,
  observer_watch_counts: 1,
  observer_watch_guard_paused: 0,
  observer_watch_refuted: 0,
  observer_watch_announcements: 0,
};

const node = (metrics, more = {}) => ({ job: "quorate-node", metrics, ...more });
const submitter = (metrics, more = {}) => ({ job: "quorate-submitter", metrics, ...more });
const observer = (metrics, more = {}) => ({ job: "quorate-observer", metrics, ...more });
/** The process answers its first scrape, and no later one. */
const DIES = { dies: true };

/** Each cluster's processes, by the cluster's label. */
const CLUSTERS = {
  "": [node(BFT_NODE), node(BFT_NODE)],
  bft: [node(BFT_NODE), node(BFT_NODE), observer(WATCH)],
  etcd: [node(ETCD_NODE), submitter(SUBMITTER), observer({})],
  "bft-no-quorum": [
    node({ ...BFT_NODE, [LOG_CHECK]: 0, log_trustees_spare: -1, quorum_trustees_voting: 2 }),
  ],
  "bft-log-short": [node({ ...BFT_NODE, log_trustees_spare: -1, quorum_threshold: 2 })],
  "bft-threshold-short": [node({ ...BFT_NODE, quorum_threshold: 5 })],
  "bft-one-cut-off": [
    node({ ...BFT_NODE, log_trustees_spare: -2, quorum_trustees_voting: 1 }),
    node({ ...BFT_NODE, log_trustees_spare: 0, quorum_trustees_voting: 3 }),
    node({ ...BFT_NODE, log_trustees_spare: Number.NaN }),
  ],
  "bft-no-payer": [node({ ...BFT_NODE, delivery_able: 0, delivery_balance_ether: 0 })],
  "bft-dead": [node(BFT_NODE, DIES), observer(WATCH, DIES)],
  "etcd-no-quorum": [node({ ...ETCD_NODE, quorum_trustees_voting: 2 }), submitter(SUBMITTER)],
  "etcd-stores-down": [
    node({ ...ETCD_NODE, [ETCD_CHECK]: 0, quorum_trustees_voting: Number.NaN }),
    submitter({ ...SUBMITTER, postgres_up: 0, backup_last_success_timestamp_seconds: Number.NaN }),
  ],
  "etcd-dead": [node(ETCD_NODE, DIES), submitter(SUBMITTER, DIES)],
  "etcd-no-backup": [
    node(ETCD_NODE),
    submitter({ ...SUBMITTER, backup_last_success_timestamp_seconds: 0 }),
  ],
  "etcd-guest": [node(ETCD_NODE, { labels: { quorate_submitter: "elsewhere" } })],
  paused: [node(BFT_NODE), observer({ ...WATCH, observer_watch_guard_paused: 1 })],
};

describe.skipIf(locateTool("prometheus") === null)("the dashboards' tiles", () => {
  const processes = Object.entries(CLUSTERS).flatMap(([cluster, all]) =>
    all.map((one) => ({ ...one, cluster })),
  );
  const scraped = new Set();
  const exporter = createServer((request, response) => {
    const process = processes[Number(request.url.slice(1))];
    const lines = Object.entries(process.metrics).map(
      ([name, value]) => `${name} ${String(value)}\n`,
    );
    const status = process.dies && scraped.has(process) ? 503 : 200;
    scraped.add(process);
    response.writeHead(status, { "content-type": "text/plain; version=0.0.4" }).end(lines.join(""));
  });
  let directory;
  let prometheus;
  let render;
  const tilesOf = (cluster) => readTiles(prometheus, render, cluster);

  beforeAll(async () => {
    render = await loadGrafana();
    await once(exporter.listen(0, "127.0.0.1"), "listening");
    directory = await mkdtemp(join(tmpdir(), "quorate-tiles-"));
    const targets = processes.map(({ job, cluster, labels }, i) => ({
      job,
      host: `127.0.0.1:${exporter.address().port}`,
      labels: { ...labels, quorate_cluster: cluster, instance: `p${i}`, __metrics_path__: `/${i}` },
    }));
    prometheus = await startPrometheus(directory, targets);
    const dead = processes.filter(({ dies }) => dies).length;
    const isSettled = async () =>
      (await prometheus.count("up == 0")) === dead &&
      (await prometheus.count("up == 1")) === processes.length - dead;
    await waitUntil(isSettled, { timeoutMs: 60_000, what: "the scrapes of all processes" });
  });

  afterAll(async () => {
    await prometheus?.stop();
    exporter.close();
    if (directory) await rm(directory, { recursive: true, force: true });
  });

  test.each(["", "bft", "etcd", "etcd-guest"])(
    "are all green or grey in the healthy cluster %j",
    async (cluster) => {
      const tiles = Object.entries(await tilesOf(cluster));
      expect(tiles.length).toBeGreaterThan(20);
      expect(tiles.filter(([, tile]) => !/^(green|gray) [^,]+$/.test(tile))).toEqual([]);
    },
  );

  test("are never green when no process answers, and grey only for unused parts", async () => {
    for (const [dead, healthy] of [
      ["bft-dead", "bft"],
      ["etcd-dead", "etcd"],
    ]) {
      const before = await tilesOf(healthy);
      for (const [title, tile] of Object.entries(await tilesOf(dead)))
        if (before[title].startsWith("gray")) expect(tile, title).toBe(before[title]);
        else expect(tile, title).toMatch(/^(orange|red) no answer$/);
    }
  });

  test.each([
    ["", "overview / Trustees to spare", "green 1"],
    ["", "overview / Guard", "gray not monitored"],
    ["bft", "overview / etcd", "gray not used"],
    ["bft", "overview / PostgreSQL", "gray not used"],
    ["bft", "overview / Submitter", "gray not used"],
    ["bft", "overview / Oldest waiting value", "gray not used"],
    ["bft", "overview / Delivery by nodes", "green ready"],
    ["bft", "overview / Balance", "green 2 ether"],
    ["bft", "overview / Guard", "green not paused"],
    ["bft", "servers / Age of the last backup", "gray not used"],
    ["etcd", "overview / Trustees to spare", "green 1"],
    ["etcd", "overview / etcd", "green answers"],
    ["etcd", "overview / Submitter", "green leads"],
    ["etcd", "overview / Delivery by nodes", "gray not used"],
    ["etcd", "guards / Guard", "gray not monitored"],
    ["etcd", "log / Nodes to spare", "gray ordered by etcd"],
    ["bft-no-quorum", "overview / Trustees to spare", "red -1"],
    ["bft-no-quorum", "log / Nodes to spare", "red -1"],
    ["bft-log-short", "overview / Trustees to spare", "red -1"],
    ["bft-threshold-short", "overview / Trustees to spare", "red -1"],
    ["bft-one-cut-off", "overview / Trustees to spare", "orange 0"],
    ["bft-no-payer", "overview / Delivery by nodes", "red no node can"],
    ["bft-no-payer", "overview / Balance", "red 0 ether"],
    ["bft-dead", "overview / Trustees to spare", "red no answer"],
    ["etcd-no-quorum", "overview / Trustees to spare", "red -1"],
    ["etcd-stores-down", "overview / Trustees to spare", "red no answer"],
    ["etcd-stores-down", "overview / etcd", "red no node reaches it"],
    ["etcd-stores-down", "overview / PostgreSQL", "red unreachable"],
    ["etcd-stores-down", "overview / Oldest waiting value", "orange no answer"],
    ["etcd-stores-down", "servers / Age of the last backup", "orange no answer"],
    ["etcd-dead", "overview / Trustees to spare", "red no answer"],
    ["etcd-dead", "overview / Submitter", "red no answer"],
    ["etcd-no-backup", "servers / Age of the last backup", "orange never"],
    ["etcd-guest", "overview / Submitter", "gray not monitored"],
    ["paused", "overview / Guard", "red PAUSED"],
  ])("in the cluster %j, %s is %s", async (cluster, title, tile) => {
    expect((await tilesOf(cluster))[title]).toBe(tile);
  });
});
