import { existsSync } from "node:fs";
import { cp, mkdir, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { freePort, type LoggedProcess, spawnLogged, waitUntil } from "@quorate/dev/servers";
import { stringify } from "yaml";
import { ROOT } from "./root.ts";

/** An alert rule as Prometheus reports it. */
export interface RuleState {
  readonly name: string;
  readonly health: string;
  readonly lastError?: string;
  /** "pending" while its condition holds and has not for long enough. */
  readonly state: string;
}

export interface Target {
  readonly job: string;
  /** With its port. */
  readonly host: string;
  readonly labels?: Readonly<Record<string, string>>;
}

export type PrometheusServer = Awaited<ReturnType<typeof startPrometheus>>;

const START_TIMEOUT_MS = 30_000;
// Short, so that a check of a minute sees what takes a quarter of an hour in production.
const SCRAPE_INTERVAL = "2s";

/** Finds a program of Prometheus on PATH or in the project's cache; null when there is none. */
export function locateTool(name: string): string | null {
  const directories = [
    ...(process.env["PATH"] ?? "").split(delimiter),
    join(ROOT, ".cache/prometheus/usr/bin"),
  ];
  const found = directories.find((dir) => dir !== "" && existsSync(join(dir, name)));
  return found === undefined ? null : join(found, name);
}

/** @throws Error with the server's last lines, when it ends instead */
export function awaitReady(what: string, url: string, server: LoggedProcess): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    if (server.exit() !== null) throw new Error(`${what} has ended: ${await server.logTail()}`);
    return (await fetch(`${url}/-/ready`).catch(() => null))?.ok === true;
  };
  return waitUntil(isReady, { timeoutMs: START_TIMEOUT_MS, what });
}

/**
 * Starts a Prometheus with the alert rules of this checkout.
 * @param alertmanager its host and port
 * @throws Error when there is no Prometheus, or it does not start
 */
export async function startPrometheus(
  directory: string,
  targets: readonly Target[],
  alertmanager?: string,
) {
  const command = locateTool("prometheus");
  if (command === null) throw new Error("no prometheus on PATH or in .cache/prometheus");
  await mkdir(directory, { recursive: true });
  await cp(join(ROOT, "deploy/prometheus/rules"), join(directory, "rules"), { recursive: true });
  const config = {
    global: { scrape_interval: SCRAPE_INTERVAL, evaluation_interval: SCRAPE_INTERVAL },
    rule_files: ["rules/*.yml"],
    alerting: {
      alertmanagers: alertmanager ? [{ static_configs: [{ targets: [alertmanager] }] }] : [],
    },
    scrape_configs: [...Map.groupBy(targets, ({ job }) => job)].map(([job, all]) => ({
      job_name: job,
      static_configs: all.map(({ host, labels }) => ({ targets: [host], labels })),
    })),
  };
  await writeFile(join(directory, "prometheus.yml"), stringify(config));
  const port = await freePort();
  const server = await spawnLogged({
    name: "prometheus",
    command,
    args: [
      `--config.file=${join(directory, "prometheus.yml")}`,
      `--storage.tsdb.path=${join(directory, "data")}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    logFile: join(directory, "prometheus.log"),
  });
  const url = `http://127.0.0.1:${port}`;
  await awaitReady("Prometheus", url, server);
  const ask = async <T>(path: string): Promise<T> => {
    const response = await fetch(`${url}/api/v1/${path}`);
    const { status, error, data } = (await response.json()) as Answer<T>;
    if (status !== "success") throw new Error(error ?? `HTTP ${response.status}`);
    return data;
  };
  const values = async (expr: string): Promise<readonly number[]> => {
    const { result } = await ask<{ result: Sample[] }>(`query?query=${encodeURIComponent(expr)}`);
    return result.map(({ value }) => Number(value[1]));
  };
  return {
    url,
    /** The present value of each series that answers. */
    values,
    /** How many series answer. @throws Error with Prometheus' own words when it can't evaluate the expression */
    count: async (expr: string) => (await values(expr)).length,
    rules: async () =>
      (await ask<{ groups: { rules: RuleState[] }[] }>("rules")).groups.flatMap((g) => g.rules),
    hasAlertmanager: async () =>
      (await ask<{ activeAlertmanagers: unknown[] }>("alertmanagers")).activeAlertmanagers.length >
      0,
    metricNames: () => ask<readonly string[]>("label/__name__/values"),
    stop: () => server.stop(),
  };
}

type Sample = { readonly value: readonly [time: number, value: string] };
type Answer<T> = { readonly status: string; readonly error?: string; readonly data: T };
