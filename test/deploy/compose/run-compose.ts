import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "@quorate/dev/servers";
import { say } from "../../kit/command-line.ts";
import { findEngine } from "./engine.ts";
import { buildImages } from "./images.ts";
import { removeNewcomer } from "./newcomer.ts";
import { must, ROOT, run } from "./program.ts";
import { MORE_RECIPE_STEPS, RECIPE_STEPS, SYSTEMD_STEPS } from "./recipe-steps.ts";
import { RESTART_STEPS } from "./restart-steps.ts";
import { CLUSTER_ID, STEPS, STOP_STEP, type Steps, TRUSTEES } from "./scenario.ts";
import { openStack, type Stack } from "./stack.ts";
import { TRUSTEES_STEPS } from "./trustees-steps.ts";

/** The options of `npm run check -- compose`. */
export interface ComposeOptions {
  /** Is called while the stack still runs, also after a failed step. The stack is stopped when it resolves. */
  readonly hold?: ((stack: Stack) => Promise<void>) | undefined;
  readonly allRecipes?: boolean;
  readonly order?: "etcd" | "trustees";
  readonly pull?: boolean;
  readonly install: boolean;
}

export type ComposeOutcome = Awaited<ReturnType<typeof runCompose>>;

/** Longer than five commands take on a machine that does much else: no trustee shall be late for that. */
const DEADLINE_MS = 300_000;
/** The last step, whose outcome is known when all is taken down. */
export const LAST_STEP = "nothing is left behind";
const TMPFS_NEEDS_BYTES = 14 * 2 ** 30;
const TIMES = {
  HEALTH_INTERVAL: "5s",
  CHAIN_TRAILING_BLOCKS: "10",
  // Three members, five nodes and a build's caches on one busy machine: no leader shall be lost for that.
  ETCD_HEARTBEAT_MS: "500",
  ETCD_ELECTION_MS: "5000",
};
const PORTS = [
  ...TRUSTEES.flatMap((_, i) => [`TRUSTEE_${i + 1}_PORT`, `GOSSIP_${i + 1}_PORT`]),
  ...["SUBMITTER", "PROMETHEUS", "ALERTMANAGER", "GRAFANA", "JAEGER"].map((name) => `${name}_PORT`),
];

const secondsSince = (ms: number): number => Math.round((performance.now() - ms) / 100) / 10;

/** Builds, starts, breaks and stops the whole of docker-compose.yml, once. Whatever happens, what it started is ended. */
export async function runCompose(options: ComposeOptions, signal: AbortSignal) {
  const { hold, pull = false, install, order = "etcd" } = options;
  const hasEtcd = order === "etcd";
  const composeFile = hasEtcd ? "docker-compose.yml" : "docker-compose.trustees.yml";
  const directory = await mkdtemp(join(tmpdir(), "quorate-compose-"));
  // Builds write and sync gigabytes of small files. Only root can mount; others use the disk.
  if (process.availableMemory() > TMPFS_NEEDS_BYTES)
    await run("mount", ["-t", "tmpfs", "-o", "size=75%,mode=700", "tmpfs", directory]);
  const remove = () =>
    run("umount", ["--lazy", directory]).then(() => rm(directory, { recursive: true }));
  const startedMs = performance.now();
  const note = (line: string) =>
    say(`${secondsSince(startedMs).toFixed(1).padStart(6)} s  ${line}`);
  const engine = await findEngine({ directory: join(directory, "engine"), install, note, signal });
  if (typeof engine === "string") {
    await remove();
    return { kind: "unavailable", reason: engine } as const;
  }
  note(engine.description);
  const project = `quorate-test-${randomBytes(3).toString("hex")}`;
  const steps: { name: string; ok: boolean; seconds: number; detail: string }[] = [];
  const record = (name: string, ok: boolean, detail: string, sinceMs = performance.now()): void => {
    steps.push({ name, ok, seconds: secondsSince(sinceMs), detail });
    note(`${ok ? "ok  " : "FAIL"} ${name}: ${detail}`);
  };
  /** Every state that a container was seen to take, in order. */
  const states: { seconds: number; service: string; state: string }[] = [];
  const onState = (service: string, state: string): void => {
    states.push({ seconds: secondsSince(startedMs), service, state });
    note(`        ${service}: ${state}`);
  };
  /** Services that no image can be had for: a machine without a registry has none, and Debian no package. */
  const leftOut = pull ? [] : ["grafana", "jaeger"];
  let stack: Stack | undefined;
  let images: Record<string, string> = {};
  try {
    images = await buildImages({ engine, directory, prefix: project, pull, note, signal });
    if (!pull)
      note(`Debian's packages stand in for the official images, without ${leftOut.join(" and ")}`);
    const clusterDirectory = join(directory, "cluster");
    const cli = ["--conditions=@quorate/source", join(ROOT, "packages", "cli", "src", "main.ts")];
    const create = `cluster create --compose --order=${order} --name=${CLUSTER_ID} --deadline-ms=${DEADLINE_MS}`;
    const words = [...cli, ...create.split(" "), `--out=${clusterDirectory}`];
    await must(process.execPath, words, { cwd: ROOT, signal });
    const variables: Record<string, string> = { ...images, ...TIMES };
    for (const name of PORTS) variables[name] = String(await freePort({ signal }));
    stack = openStack({
      engine,
      project,
      composeFile,
      clusterDirectory,
      variables,
      leftOut,
      onState,
      signal,
    });
    note("compose up");
    await stack.up();
    const urlOf = (service: string): string =>
      `http://127.0.0.1:${variables[`${service.toUpperCase().replace("-", "_")}_PORT`]}`;
    const scene = { stack, engine, project, variables, clusterDirectory, urlOf, signal };
    // Until one fails: each step needs what those before it left.
    const play = async (list: Steps): Promise<boolean> => {
      for (const [name, step] of Object.entries(list)) {
        const sinceMs = performance.now();
        try {
          record(name, true, await step(scene), sinceMs);
        } catch (error) {
          signal.throwIfAborted();
          record(name, false, error instanceof Error ? error.message : String(error), sinceMs);
          note(await scene.stack.complaints().catch(String));
          return false;
        }
      }
      return true;
    };
    const more = options.allRecipes === true ? { ...MORE_RECIPE_STEPS, ...SYSTEMD_STEPS } : {};
    const isSound = await play(hasEtcd ? { ...STEPS, ...RECIPE_STEPS, ...more } : TRUSTEES_STEPS);
    await hold?.(stack);
    // Its connections would delay the stop of etcd.
    await removeNewcomer(engine, project);
    if (isSound && !signal.aborted) await play({ ...STOP_STEP, ...(hasEtcd && RESTART_STEPS) });
  } finally {
    // First: a network with a container in it can't be removed.
    const left = [...(await removeNewcomer(engine, project)), ...((await stack?.down()) ?? [])];
    if (!engine.startedHere)
      for (const name of Object.values(images).toReversed())
        await engine.docker(["rmi", "-f", name]).catch(() => "");
    await engine.stop();
    await remove();
    record(LAST_STEP, left.length === 0, left.join(", ") || "no container, volume or network");
  }
  const report = {
    ok: steps.every(({ ok }) => ok),
    engine: engine.description,
    imagesFrom: pull ? "registries" : "Debian packages",
    leftOut,
    steps,
    states,
    seconds: secondsSince(startedMs),
  };
  return { kind: "ran", report } as const;
}
