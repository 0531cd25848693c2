import { mkdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Release } from "../../../upgrade/lib/releases.ts";
import { preloading } from "../cluster/cluster.ts";

type Environment = Readonly<Record<string, string>>;

/** What V8 chooses in a control group of 512 MiB. */
const UNDER_LIMIT_MIB = { oldSpace: 256, semiSpace: 4 };

/** The semi-space of a release's deployed processes. Up to 0.7.0 the entry point sets none. */
export function deployedSemiSpaceMiB({ root }: Pick<Release, "root">): number {
  const entrypoint = readFileSync(join(root, "deploy", "entrypoint.sh"), "utf8");
  const [, mib = UNDER_LIMIT_MIB.semiSpace] = /--max-semi-space-size=(\d+)/.exec(entrypoint) ?? [];
  return Number(mib);
}

/** Gives a process the heap that it has under the deployed memory limit. */
export const limitedHeap = (semiSpaceMiB: number): Environment => ({
  NODE_OPTIONS: `--max-old-space-size=${UNDER_LIMIT_MIB.oldSpace} --max-semi-space-size=${semiSpaceMiB}`,
});

/** Slows a process's clocks. At `originMs` they agree with the real one. */
export const slowClock = (slowdown: number, originMs: number): Environment =>
  preloading(join(import.meta.dirname, "preload-slow-clock.mjs"), {
    BENCH_SLOWDOWN: String(slowdown),
    BENCH_ORIGIN_MS: String(originMs),
  });

/** Lets SIGUSR2 start and end a profile of a process's CPU, and optionally of its allocations. */
export function profiler(directory: string, name: string, withHeap: boolean): Environment {
  mkdirSync(directory, { recursive: true });
  return preloading(join(import.meta.dirname, "../bench/preload-profile.ts"), {
    BENCH_PROFILE_FILE: resolve(directory, `${name}.cpuprofile`),
    BENCH_PROFILE_HEAP: withHeap ? "1" : "",
  });
}

/** All variables of the parts, with their NODE_OPTIONS joined. */
export const merged = (...parts: readonly Environment[]): Environment => ({
  ...Object.assign({}, ...parts),
  NODE_OPTIONS: parts.flatMap((part) => part["NODE_OPTIONS"] ?? []).join(" "),
});
