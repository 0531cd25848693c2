import { createNodeClient } from "@quorate/api";
import { recordKeyOf, type TxId } from "@quorate/core";
import {
  type LocalCluster,
  type LocalNode,
  type LocalServers,
  readEtcdPrefix,
} from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { createPool, schemaOf } from "@quorate/etcd-mode/postgres-store";
import { createEvmChain, readRecordedEvents } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { Expectation } from "./scenarios.ts";

/**
 * What the chain, the tally and PostgreSQL hold about one id. etcd and PostgreSQL are read
 * directly, bypassing Quorate's store adapters.
 */
export type Evidence = Awaited<ReturnType<typeof collectEvidence>>;

/** Blocks to wait after an abort. A wrongly sent result would be mined well within this span. */
const EMPTY_BLOCKS = 3n;
const BLOCKS_TIMEOUT_MS = 30_000;
const CATCH_UP_TIMEOUT_MS = 20_000;

export interface Place {
  readonly servers: LocalServers;
  readonly cluster: LocalCluster;
  readonly txId: TxId;
  /**
   * The number of results that earlier scenarios should have recorded in this cluster's contract.
   */
  readonly paidBefore: number;
  readonly signal?: AbortSignal | undefined;
  /** Called with a description of what the scenario is now waiting for. */
  readonly waitsFor: (what: string) => void;
}

/**
 * Reads an id's state from the chain and the stores. After an abort it first waits a few blocks, to
 * show that no result reaches the contract late.
 */
export async function collectEvidence(place: Place, { status }: Pick<Expectation, "status">) {
  const chain = await readChain(place, status === "ABORTED_BYZANTINE" ? EMPTY_BLOCKS : 0n);
  if (place.servers.order === "trustees") {
    place.waitsFor("each node's own tally to hold the outcome");
    const read = () =>
      Promise.all(
        place.cluster.nodes.filter(({ running }) => running).map((node) => askNode(place, node)),
      );
    await catchUp(place, async () => (await read()).every((one) => one.status === status));
    const others = await read();
    return { chain, tally: await readTally(place), others, etcd: null, postgres: null };
  }
  place.waitsFor("etcd and PostgreSQL to hold the outcome");
  // Wait for etcd: a node reports CONFIRMED as soon as the contract has the result, and the
  // submitter may write that status to etcd later.
  let etcd = await readEtcd(place);
  await catchUp(place, async () => (etcd = await readEtcd(place)).status === status);
  return { chain, tally: etcd, others: [], etcd, postgres: await readPostgres(place, etcd) };
}

/** Reads the id's tally from etcd, or in BFT mode from the first node. */
export function readTally(place: Place): Promise<Awaited<ReturnType<typeof askNode>>> {
  const [node] = place.cluster.nodes;
  return place.servers.order === "trustees" && node ? askNode(place, node) : readEtcd(place);
}

async function askNode({ txId, signal }: Place, node: LocalNode) {
  const client = createNodeClient(node);
  const [tx, { bans }] = await Promise.all([
    client.transaction(txId, { signal }),
    client.bans({ signal }),
  ]);
  const votes: Record<string, number> = {};
  for (const { value } of tx?.votes ?? []) votes[value] = (votes[value] ?? 0) + 1;
  return {
    status: (tx?.status ?? null) as string | null,
    value: tx?.value ?? null,
    reason: (tx?.reason ?? null) as string | null,
    votes,
    voters: tx?.votes.map(({ nodeId }) => nodeId) ?? [],
    banned: bans.map(({ nodeId, peerId }) => nodeId ?? peerId),
    violations: tx?.violations.map(({ type }): string => type) ?? [],
  };
}

/**
 * Waits for the stores to catch up. A timeout is not an error here: the comparison that follows
 * reports a lagging store as a deviation.
 */
async function catchUp({ signal }: Place, isThere: () => Promise<boolean>): Promise<void> {
  const wait = { timeoutMs: CATCH_UP_TIMEOUT_MS, what: "the stores", pollMs: 100, signal };
  await waitUntil(isThere, wait).catch(() => signal?.throwIfAborted());
}

/** @param blocks the number of new blocks to wait for before reading */
async function readChain(at: Place, blocks: bigint) {
  const { servers, cluster, txId, signal } = at;
  if (blocks > 0n) at.waitsFor(`${blocks} more blocks, in which nothing may reach the contract`);
  const { clusterId, place, recorder } = cluster;
  const dependencies = toolDependencies();
  const chain = createEvmChain({ ...place.chain, clusterId, timeoutMs: 10_000 }, dependencies);
  try {
    await chain.start({ signal });
    const toBlock = (await chain.head({ signal })).number + blocks;
    const wait = { timeoutMs: BLOCKS_TIMEOUT_MS, what: `block ${toBlock}`, pollMs: 200, signal };
    await waitUntil(async (options) => (await chain.head(options)).number >= toBlock, wait);
    const [record] = await chain.recordsOf([txId], "latest", { signal });
    const where = { rpcUrl: servers.anvil.rpcUrl, contractAddress: recorder.address };
    const range = { fromBlock: recorder.blockNumber, toBlock };
    const events = await readRecordedEvents({ ...where, ...range }, dependencies, { signal });
    const own = events.filter((event) => event.key === recordKeyOf(clusterId, txId));
    return {
      value: record?.value.toString() ?? null,
      txHash: own[0]?.txHash ?? null,
      // `events` counts the contract's events for this id. `eventsOfAll` counts all its events,
      // minus one for each result of an earlier scenario.
      events: own.length,
      eventsOfAll: events.length - at.paidBefore,
    };
  } finally {
    await chain.stop();
  }
}

/** Reads the cluster's etcd entries below a path. The keys are returned without that prefix. */
async function readKeys({ servers, cluster, signal }: Place, path: string) {
  const prefix = `/quorate/${cluster.clusterId}/${path}`;
  const entries = await readEtcdPrefix(servers.etcd.endpoints[0] ?? "", prefix, { signal });
  return entries.map(({ key, value }) => [key.slice(prefix.length), value] as const);
}

async function readEtcd(place: Place) {
  const { cluster, txId } = place;
  const entries = await readKeys(place, "");
  const under = (path: string) =>
    entries.flatMap(([key, value]) =>
      key.startsWith(path) ? [[key.slice(path.length), value] as const] : [],
    );
  const only = (path: string): string | null => entries.find(([key]) => key === path)?.[1] ?? null;
  const record = only(`transactions/${txId}`) ?? "{}";
  const votes: Record<string, number> = {};
  for (const [, json] of under(`votes/${txId}/`)) {
    const value = fieldOf(json, "value") ?? "unreadable";
    votes[value] = (votes[value] ?? 0) + 1;
  }
  const nameOf = (peer: string): string =>
    cluster.set.trustees.find((t) => t.peerId === peer)?.nodeId ?? peer;
  return {
    status: only(`transaction_status/${txId}`),
    value: fieldOf(record, "value"),
    reason: fieldOf(record, "reason"),
    counts: Object.fromEntries(
      under(`vote_counts/${txId}/`).map(([value, count]) => [value, Number(count)]),
    ),
    votes,
    voters: under(`votes/${txId}/`).map(([nodeId]) => nodeId),
    banned: under("banned/").map(([peer]) => nameOf(peer)),
    violations: under(`violations/${txId}/`).map(([path]) => path.split("/")[1] ?? path),
    threshold: only("config/threshold"),
    totalNodes: only("config/total_nodes"),
    keys: entries.length,
  };
}

function fieldOf(json: string, name: string): string | null {
  const value: unknown = JSON.parse(json)?.[name];
  return typeof value === "string" ? value : null;
}

/**
 * Reads the id's rows from PostgreSQL. The projector copies them from etcd with a lag, so this
 * polls until they have caught up, or until a timeout.
 */
async function readPostgres(place: Place, etcd: Awaited<ReturnType<typeof readEtcd>>) {
  const { servers, cluster, txId } = place;
  const pool = createPool({
    url: servers.postgres.url,
    schema: schemaOf(cluster.clusterId),
    applicationName: "quorate-demo",
    connectionsMax: 1,
    logger: toolDependencies().logger,
  });
  const read = async () => {
    const { rows } = await pool.query<{ votes: number; violations: number; state: string | null }>(
      `SELECT (SELECT count(*)::int FROM vote_history WHERE tx_id = $1) AS votes,
              (SELECT count(*)::int FROM byzantine_violations WHERE tx_id = $1) AS violations,
              (SELECT state FROM blockchain_submissions WHERE tx_id = $1) AS state`,
      [txId],
    );
    const { votes = 0, violations = 0, state = null } = rows[0] ?? {};
    return { voteHistory: votes, byzantineViolations: violations, blockchainSubmission: state };
  };
  const votes = Object.values(etcd.votes).reduce((sum, n) => sum + n, 0);
  try {
    let rows = await read();
    await catchUp(place, async () => {
      rows = await read();
      const hasAll =
        rows.voteHistory >= votes && rows.byzantineViolations >= etcd.violations.length;
      return hasAll && rows.blockchainSubmission === etcd.status;
    });
    return rows;
  } finally {
    await pool.end();
  }
}
