import { readFile } from "node:fs/promises";
import type { LocalApp } from "@quorate/dev/cluster";
import { waitUntil } from "@quorate/dev/servers";
import { samplesOf } from "../cluster/metrics.ts";
import type { Stage } from "./stage.ts";

/** What a process logs when it exits because etcd contradicts a revision that it has seen. */
const ROLLBACK = "etcd went back to an older copy of its data: ";
/** Longer than a watch waits before it connects again, which is when it notices. */
const NOTICE_MS = 3_000;
const SETTLE_MS_MAX = 120_000;
const POLL_MS = 100;

/** Waits until these processes, by default all, have answered for a while without an exit. */
export type Settled = (apps?: readonly LocalApp[]) => Promise<void>;

/**
 * Restarts a process that exits because of a rollback, as systemd or compose would. Any other exit
 * stays in `cluster.deaths`, and fails the scenario.
 */
export function superviseRollbacks(stage: Stage): Settled {
  const { cluster, context } = stage;
  const apps = [...stage.honest, ...cluster.submitters];
  const ending = new AbortController();
  const signal = AbortSignal.any([context.signal, ending.signal]);
  let restarts = 0;

  async function supervise(app: LocalApp): Promise<void> {
    for (let logged = 0; ;) {
      await waitUntil(() => signal.aborted || cluster.deaths.includes(app), {
        timeoutMs: 3_600_000,
        what: `the end of ${app.name}`,
        pollMs: POLL_MS,
      });
      const log = await readFile(app.logFile, "utf8");
      if (signal.aborted || !log.includes(ROLLBACK, logged)) return;
      logged = log.length;
      cluster.deaths.splice(cluster.deaths.indexOf(app), 1);
      stage.figures["restarts after a rollback"] = ++restarts;
      // While etcd lies, a process need not become ready.
      await app.start({ signal }).catch(() => {});
    }
  }

  const supervising = Promise.all(apps.map(supervise));
  context.atEnd(async () => {
    ending.abort();
    await supervising;
  });

  return async (awaited = apps) => {
    let sinceMs = performance.now();
    const isSettled = async (): Promise<boolean> => {
      const answers = await Promise.all(awaited.map(samplesOf));
      if (answers.some(({ length }) => length === 0)) sinceMs = performance.now();
      return performance.now() - sinceMs > NOTICE_MS;
    };
    const what = "the restarted processes to keep running";
    await waitUntil(isSettled, { timeoutMs: SETTLE_MS_MAX, what, pollMs: 500, signal });
  };
}
