import { setTimeout as sleep } from "node:timers/promises";
import type { LocalApp } from "@quorate/dev/cluster";
import { keepAliveAgent, post } from "./post.ts";

/** Ten times as often as a supervisor asks. At 100 ms the probes were as many as the requests with votes. */
const EVERY_MS = 1_000;
/** A slow answer is no outage, so this only ends the wait for a process that hangs. */
const HUNG_MS = 30_000;
const AGENT = keepAliveAgent();

async function readReadiness(url: string): Promise<{ readonly ready: boolean }> {
  const { hostname: host, port } = new URL(url);
  const signal = AbortSignal.timeout(HUNG_MS);
  const { status } = await post({ host, port, path: "/ready", agent: AGENT, signal }, "");
  return { ready: status === 200 };
}

/** A look is down unless t nodes and a submitter are ready. A probe asks one process. */
export type Uptime = Record<"looks" | "down" | "probes" | "failed", number>;

/** Asks every process each second whether it is ready. @returns what ends it */
export function probeUptime(
  nodes: readonly LocalApp[],
  submitters: readonly LocalApp[],
  threshold: number,
): () => Promise<Uptime> {
  const seen = { looks: 0, down: 0, probes: 0, failed: 0 };
  /** A look shares a probe that is still open. More of them would only fill the process's accept queue. */
  const open = new Map<string, ReturnType<typeof readReadiness>>();
  const probe = ({ url }: LocalApp) => {
    const answer = open.get(url) ?? readReadiness(url).finally(() => open.delete(url));
    open.set(url, answer);
    return answer;
  };
  const countReady = async (apps: readonly LocalApp[]): Promise<number> => {
    const answers = await Promise.all(apps.map(probe));
    const ready = answers.filter((answer) => answer.ready).length;
    seen.probes += apps.length;
    seen.failed += apps.length - ready;
    return ready;
  };
  const pending = new Set<Promise<void>>();
  let running = true;
  const loop = (async () => {
    for (let nextMs = performance.now() + EVERY_MS; running; nextMs += EVERY_MS) {
      const look = Promise.all([countReady(nodes), countReady(submitters)]).then(
        ([up, sending]) => {
          seen.looks++;
          if (up < threshold || sending === 0) seen.down++;
          pending.delete(look);
        },
      );
      pending.add(look);
      await sleep(Math.max(0, nextMs - performance.now()));
    }
  })();
  return async () => {
    running = false;
    await Promise.all([loop, ...pending]);
    return seen;
  };
}
