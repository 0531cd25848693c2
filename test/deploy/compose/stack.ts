import { appendFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { waitUntil } from "@quorate/dev/servers";
import { parse } from "yaml";
import { type ContainerState, describeState, isWell, parseInspect } from "./container-state.ts";
import type { Engine } from "./engine.ts";
import { must, ROOT, run } from "./program.ts";

interface StackRequest {
  readonly engine: Engine;
  readonly project: string;
  /** In the top of the checkout. */
  readonly composeFile: string;
  readonly clusterDirectory: string;
  /** Images, ports and intervals, by the variables of docker-compose.yml. */
  readonly variables: Readonly<Record<string, string>>;
  readonly leftOut: readonly string[];
  /** Each state that a container is seen to take. */
  readonly onState: (service: string, state: string) => void;
  readonly signal: AbortSignal;
}

export type Stack = ReturnType<typeof openStack>;

/** A machine that does something else besides: the slowest way to a state seen was a third of it. */
const STATE_MS = 180_000;
const COMMAND_MS = 90_000;
const UP_MS = 300_000;

/** docker-compose.yml, running as one project. */
export function openStack(request: StackRequest) {
  const { engine, project, clusterDirectory, variables, leftOut, onState, signal } = request;
  const env = { ...engine.env, ...variables };
  const options = { env, signal, timeoutMs: COMMAND_MS };
  const [program, ...first] = engine.compose;
  const file = join(ROOT, request.composeFile);
  const override = join(clusterDirectory, "compose.override.json");
  const envFile = join(clusterDirectory, "compose.env");
  const files = [`--file=${file}`, `--file=${override}`, `--env-file=${envFile}`];
  const ours = [...first, "-p", project, ...files, "--profile=anvil"];
  const compose = (args: readonly string[], timeoutMs = COMMAND_MS): Promise<string> =>
    must(program, [...ours, ...args], { ...options, cwd: ROOT, timeoutMs });
  const list = async (words: string, asked = {}): Promise<readonly string[]> => {
    const label = ["--filter", `label=com.docker.compose.project=${project}`];
    return (await engine.docker([...words.split(" "), ...label], asked)).match(/\S+/g) ?? [];
  };
  const seen = new Map<string, ContainerState>();

  async function states(): Promise<readonly ContainerState[]> {
    const ids = await list("ps -aq", { signal });
    if (ids.length === 0) return [];
    const found = parseInspect(await engine.docker(["inspect", ...ids], { signal }));
    for (const state of found) {
      const [before, text] = [seen.get(state.service), describeState(state)];
      seen.set(state.service, state);
      if (before === undefined || describeState(before) !== text) onState(state.service, text);
    }
    return found;
  }

  async function stateOf(service: string): Promise<ContainerState> {
    const found = (await states()).find((state) => state.service === service);
    if (found === undefined) throw new Error(`${service} has no container`);
    return found;
  }

  const wait = (what: string, holds: () => Promise<boolean>): Promise<void> =>
    waitUntil(holds, { timeoutMs: STATE_MS, what, pollMs: 500, signal });

  // The engine's own command: compose 1.29 takes a second to begin with, and this is asked often.
  const inside = async (service: string, words: readonly string[]) => {
    const { id } = seen.get(service) ?? (await stateOf(service));
    return ["exec", "-i", id, ...words];
  };

  const host = engine.env["DOCKER_HOST"];

  return {
    /** What a person types for `docker compose` on this stack. */
    command: [...(host ? [`DOCKER_HOST=${host}`] : []), program, ...ours].join(" "),
    states,
    stateOf,
    compose,
    /** A line of the docs that begins with `docker compose --env-file FILE`, on this stack. */
    async type(line: string, cwd: string): Promise<void> {
      const typed = line.replace(/^docker compose --env-file \S+/, '"$@"');
      await must("bash", ["-c", typed, "bash", program, ...ours], { ...options, cwd });
    },
    /** A command in a service's container, as its user. Its failure is a value. */
    exec: async (service: string, words: readonly string[]) =>
      await run(engine.dockerProgram, await inside(service, words), options),
    /** The same, and it has to work. */
    mustExec: async (service: string, words: readonly string[], input = "") =>
      await must(engine.dockerProgram, await inside(service, words), { ...options, input }),
    async up(): Promise<void> {
      const whole = parse(await readFile(file, "utf8"), { merge: true });
      // Naming a service would start it, whatever its profile.
      const services = Object.keys(whole.services).filter(
        (name) =>
          !leftOut.includes(name) && (whole.services[name].profiles?.includes("anvil") ?? true),
      );
      // No container asks anybody beyond this machine: a name that nobody here has is answered at once.
      const alone = services
        .filter((service) => whole.services[service].network_mode !== "none")
        .map((service) => [service, { dns: ["127.0.0.1"] }]);
      await writeFile(override, JSON.stringify({ services: Object.fromEntries(alone) }));
      // For `command`.
      const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`);
      await appendFile(envFile, lines.join(""));
      await compose(["up", "-d", ...services], UP_MS);
    },
    async until<Key extends keyof ContainerState>(
      service: string,
      key: Key,
      value: ContainerState[Key] & (string | number),
    ) {
      await wait(
        `${service} to have ${key} ${value}`,
        async () => (await stateOf(service))[key] === value,
      );
      return await stateOf(service);
    },
    async untilWell(): Promise<readonly ContainerState[]> {
      await wait("every container to be well", async () => (await states()).every(isWell));
      return await states();
    },
    async engineDoes(verb: "kill" | "start", service: string): Promise<void> {
      await engine.docker([verb, (await stateOf(service)).id], { signal });
      await states();
    },
    /** The last lines of what is not well, for a person to look at. */
    async complaints(): Promise<string> {
      let text = "";
      for (const state of (await states()).filter((one) => !isWell(one))) {
        const log = await run(engine.dockerProgram, ["logs", "--tail", "15", state.id], { env });
        text += `--- ${state.service}: ${describeState(state)}\n${log.stdout}${log.stderr}\n`;
      }
      return text;
    },
    /** Removes everything that the project made, also when the run was interrupted. @returns what is still there */
    async down(): Promise<readonly string[]> {
      const words = [...ours, "down", "-v", "--remove-orphans", "-t", "5"];
      const { code, stderr } = await run(program, words, { cwd: ROOT, env, timeoutMs: UP_MS });
      const left = code === 0 ? [] : [`compose down: ${stderr.trim()}`];
      const kinds = { container: "ps -aq", volume: "volume ls -q", network: "network ls -q" };
      for (const [kind, listing] of Object.entries(kinds))
        for (const name of await list(listing)) left.push(`${kind} ${name}`);
      return left;
    },
  };
}
