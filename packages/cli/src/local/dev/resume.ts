import { join } from "node:path";
import { type AppName, type LocalApp, managedApp, readReadiness } from "@quorate/dev/cluster";
import type { ProcessExit } from "@quorate/dev/servers";
import { portOf } from "./last-run.ts";
import type { StopLater } from "./playground.ts";
import type { DevSummary } from "./summary.ts";

/**
 * How long, in ms, to wait for the other processes once the first is ready. The wait is bounded,
 * because a banned trustee's node never becomes ready.
 */
const STRAGGLER_WAIT_MS = 20_000;

/** The node and submitter processes of a running local cluster. */
export interface RunningCluster {
  readonly nodes: readonly LocalApp[];
  readonly submitters: readonly LocalApp[];
  readonly summary: DevSummary;
}

interface ResumeOptions {
  readonly onDeath: (app: LocalApp, exit: ProcessExit) => void;
  readonly stopLater: StopLater;
  readonly signal: AbortSignal;
}

/**
 * Restarts the last cluster's nodes and submitter from their existing files. The servers must
 * already be running. A process that does not become ready keeps running, and the summary says why.
 * @throws LocalClusterError if a process exits
 */
export async function resumeCluster(
  last: DevSummary,
  { onDeath, stopLater, signal }: ResumeOptions,
): Promise<RunningCluster> {
  const home = { directory: join(last.directory, "cluster"), onDeath, trustees: last.nodes.length };
  const open = (app: AppName, name: string, url: string): LocalApp =>
    managedApp(home, app, name, { host: new URL(url).hostname, port: portOf(url) });
  const trustees = last.nodes.map(({ nodeId, url }) => ({
    nodeId,
    app: open("@quorate/node", nodeId, url),
  }));
  const nodes = trustees.map(({ app }) => app);
  const submitter = last.submitter && open("@quorate/submitter", "submitter", last.submitter.url);
  const submitters = submitter ? [submitter] : [];
  stopLater({
    stop: async (options) => {
      await submitter?.stop(options);
      await Promise.all(nodes.map((node) => node.stop(options)));
    },
  });
  const warnings = await startAll([...submitters, ...nodes], signal);
  const describe = ({ url, pid, logFile }: LocalApp) => ({ url, pid, logFile });
  const summary: DevSummary = {
    ...last,
    resumed: true,
    warnings,
    supervisorPid: process.pid,
    nodes: trustees.map(({ nodeId, app }) => ({ nodeId, ...describe(app) })),
    submitter: submitter && describe(submitter),
  };
  return { nodes, submitters, summary };
}

/** Starts all processes, and resolves to a warning for each that is not ready. */
async function startAll(apps: readonly LocalApp[], signal: AbortSignal): Promise<string[]> {
  const enough = new AbortController();
  const patience = AbortSignal.any([signal, enough.signal]);
  const warnings: string[] = [];
  const starts = apps.map(async (app) => {
    try {
      await app.start({ signal: patience });
      setTimeout(() => enough.abort(), STRAGGLER_WAIT_MS).unref();
    } catch (error) {
      if (signal.aborted || !app.running) throw error;
      const { ready, reasons } = await readReadiness(app.url, { token: app.token });
      if (!ready) warnings.push(`${app.name} is not ready: ${reasons}`);
    }
  });
  await Promise.all(starts).finally(() => enough.abort());
  return warnings.toSorted();
}
