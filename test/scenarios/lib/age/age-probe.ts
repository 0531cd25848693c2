import { execFile } from "node:child_process";
import { readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { appCommand, type LocalApp } from "@quorate/dev/cluster";
import { watchDecisions } from "../bench/decisions.ts";
import { Driver } from "../bench/driver.ts";
import { cpuMsOf, familyCpuMsOf, residentMiBOf, sum } from "../bench/usage.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { quantile } from "../load/quantile.ts";
import { within } from "../within.ts";
import type { AgedStores } from "./aged-stores.ts";

const LOAD_IDS = 2_000;
/** Each time is the median of so many. */
const ROUNDS = 3;
const WAIT_MS = 180_000;
const NODE_PAGE = ["status", "problems", "bans", "transactions?limit=100", "submitter"];
const SUBMITTER_PAGE = ["status", "sender", "reputations", "submissions?limit=50&order=newest"];

export type AgeFigures = Awaited<ReturnType<AgeProbe["measure"]>>;

async function msOf(task: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await task();
  return performance.now() - beganMs;
}

async function medianOf(measure: () => Promise<number>): Promise<number> {
  const all: number[] = [];
  while (all.length < ROUNDS) all.push(await measure());
  return quantile(all, 0.5);
}

/** Measures a cluster with two submitters, of whatever age. */
export class AgeProbe {
  readonly #cluster: Cluster;
  readonly #stores: AgedStores;
  readonly #signal: AbortSignal;
  #runs = 0;

  constructor(cluster: Cluster, stores: AgedStores, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#stores = stores;
    this.#signal = signal;
  }

  /** Starts the stopped cluster, measures it, and stops it again. */
  async measure() {
    const { nodes, submitter } = this.#cluster;
    await Promise.all(nodes.map((node) => node.start({ signal: this.#signal })));
    const nodeStartMs = await medianOf(() => this.#restartNode(nodes[0]));
    const submitterStartMs = await medianOf(() => this.#restartSubmitter());
    const cpuBeforeMs = this.#cpuMs();
    const txIds = await this.confirmIds(LOAD_IDS);
    const figures = {
      nodeStartMs,
      submitterStartMs,
      cpuMsPerId: (this.#cpuMs() - cpuBeforeMs) / LOAD_IDS,
      nodeMiB: Math.max(...nodes.map(residentMiBOf)),
      submitterMiB: residentMiBOf(submitter),
      statusMs: await medianOf(() => msOf(() => this.#status(nodes[0]))),
      pageMs: await medianOf(() => this.#slowestRequestMs(txIds[0])),
      collectionMsPerId: await this.#collect(txIds),
      failoverMs: await medianOf(() => this.#failOver()),
    };
    await this.#cluster.stop();
    return figures;
  }

  /** Has all trustees vote on new ids, and waits until history knows them as confirmed. */
  async confirmIds(count: number): Promise<string[]> {
    const driver = new Driver(this.#cluster.nodes, `load${++this.#runs}`);
    const endWatch = await watchDecisions(this.#cluster.places, (txId) => driver.decided(txId));
    const areConfirmed = async (): Promise<boolean> => {
      if (driver.refusal !== null) throw new Error(driver.refusal);
      return (await this.#stores.confirmedAmong([...driver.timings.keys()])) === count;
    };
    try {
      void driver.fill(count, 128, 2);
      await this.#until(`${count} ids are confirmed`, areConfirmed, 1_000);
    } finally {
      driver.stop();
      endWatch();
    }
    return [...driver.timings.keys()];
  }

  async #restartNode(node: LocalApp): Promise<number> {
    await node.stop();
    const vote = { txId: `start${++this.#runs}`, value: "7" };
    const isRecorded = async () => (await this.#ask(node, "votes", vote).catch(() => 0)) === 200;
    const recording = msOf(() => this.#until("a vote is recorded", isRecorded));
    return (await Promise.all([recording, node.start({ signal: this.#signal })]))[0];
  }

  async #restartSubmitter(): Promise<number> {
    const { submitter } = this.#cluster;
    await submitter.stop();
    return (
      await Promise.all([this.#msUntilLeads(submitter), submitter.start({ signal: this.#signal })])
    )[0];
  }

  /** The leader resigns. After a crash the life of its lease would be added. */
  async #failOver(): Promise<number> {
    const leader = await this.#cluster.leader();
    const standby = this.#cluster.submitters.find((app) => app !== leader);
    await standby.start({ signal: this.#signal });
    return (await Promise.all([this.#msUntilLeads(standby), leader.stop()]))[0];
  }

  #msUntilLeads(app: LocalApp): Promise<number> {
    return msOf(() =>
      this.#until(`${app.name} leads`, async () => (await this.#cluster.leader()) === app),
    );
  }

  async #status({ url, configFile }: LocalApp): Promise<void> {
    const tokenFile = join(dirname(configFile), "read.token");
    const args = [
      ...appCommand("@quorate/cli"),
      "status",
      "--node",
      url,
      "--token-file",
      tokenFile,
    ];
    await promisify(execFile)(process.execPath, args, { signal: this.#signal });
  }

  async #slowestRequestMs(txId: string): Promise<number> {
    const { nodes, submitter } = this.#cluster;
    const details = [
      `transactions/${txId}`,
      `evidence?tx=${txId}`,
      `submitter/submissions/${txId}`,
    ];
    const requests = [
      ...[...NODE_PAGE, ...details].map((path) => ({ app: nodes[0], path })),
      ...SUBMITTER_PAGE.map((path) => ({ app: submitter, path })),
    ];
    let slowestMs = 0;
    for (const { app, path } of requests) {
      const beganMs = performance.now();
      const status = await this.#ask(app, path);
      if (status !== 200) throw new Error(`${app.name} answered ${status} to /v1/${path}`);
      slowestMs = Math.max(slowestMs, performance.now() - beganMs);
    }
    return slowestMs;
  }

  /** A submitter collects when it starts, and logs how long that took. */
  async #collect(txIds: readonly string[]): Promise<number> {
    const { submitter } = this.#cluster;
    await submitter.stop();
    await this.#stores.makeDue(txIds);
    const { size } = statSync(submitter.logFile);
    await this.#restartSubmitter();
    const report = () =>
      /^.*"collection done".*\n/m.exec(readFileSync(submitter.logFile).toString("utf8", size));
    await this.#until("a collection ends", () => report() !== null, 250);
    const { durationMs, purgedRecords } = JSON.parse(report()[0]);
    if (purgedRecords !== txIds.length)
      throw new Error(`the collection removed ${purgedRecords} of ${txIds.length} due ids`);
    return durationMs / purgedRecords;
  }

  #cpuMs(): number {
    const { nodes, submitter, servers } = this.#cluster;
    return (
      sum([...nodes, submitter, ...servers.etcd.members].map(cpuMsOf)) +
      familyCpuMsOf(servers.postgres)
    );
  }

  /** @returns the HTTP status, once the whole answer has come */
  async #ask({ url, token }: LocalApp, path: string, body?: object): Promise<number> {
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    const posted = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${url}/v1/${path}`, { headers, ...posted, signal: this.#signal });
    await response.arrayBuffer();
    return response.status;
  }

  async #until(what: string, holds: () => boolean | Promise<boolean>, pollMs = 25): Promise<void> {
    if (!(await within(WAIT_MS, holds, { pollMs, signal: this.#signal })))
      throw new Error(`waited ${WAIT_MS / 1_000} s in vain until ${what}`);
  }
}
