import { existsSync } from "node:fs";
import { mkdir, readFile, rm } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { spawnLogged, waitUntil } from "@quorate/dev/servers";
import { makeContainerGroup } from "./cgroup.ts";
import { must, type ProgramOptions, run } from "./program.ts";

export type Engine = Awaited<ReturnType<typeof openEngine>>;

interface EngineRequest {
  /** Where an engine that is started here keeps everything. */
  readonly directory: string;
  /** Whether missing programs may be installed, by root on Debian. */
  readonly install: boolean;
  readonly note: (line: string) => void;
  readonly signal: AbortSignal;
}

const PACKAGES = "docker.io docker-compose debootstrap iptables ca-certificates curl";
const INSTALL_MS = 300_000;
const START_MS = 60_000;
/** The first client that needs a plug-in of its own for what the Dockerfile uses. */
const BUILDX_SINCE = 23;

/** The engine that runs on this machine, else one that is started here for root alone, else why there is none. */
export async function findEngine(request: EngineRequest): Promise<Engine | string> {
  const { install, note, signal } = request;
  const clients = await findClients(signal);
  const isFit = typeof clients !== "string";
  if (isFit && (await answers(clients, process.env, signal)))
    return await openEngine(clients, process.env);
  if (process.platform !== "linux" || process.getuid?.() !== 0)
    return "no container engine answers (docker info), and only root on Linux can start one here";
  if (isFit && (await works("dockerd", ["--version"], signal)))
    return await startEngine(clients, request);
  const reason = isFit ? "dockerd is not installed" : clients;
  if (!existsSync("/etc/debian_version")) return `${reason}, and this is no Debian`;
  if (!install) return `${reason}: apt-get install ${PACKAGES}`;
  note(`${reason}: apt-get install ${PACKAGES}`);
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  for (const words of ["update", `install -y --no-install-recommends ${PACKAGES}`]) {
    const args = ["-o", "DPkg::Lock::Timeout=120", ...words.split(" ")];
    const { code, stdout, stderr } = await run("apt-get", args, {
      env,
      signal,
      timeoutMs: INSTALL_MS,
    });
    const last = `${stdout}${stderr}`.trim().split("\n").at(-1);
    if (code !== 0) return `${reason}, and it can't be installed: ${last}`;
  }
  // Its package may have started it.
  return await findEngine({ ...request, install: false });
}

/** `compose` is the program that TEST_COMPOSE names, `docker compose` or `docker-compose`. */
type Clients = { readonly docker: string; readonly compose: readonly [string, ...string[]] };

/** A docker command that can build what the Dockerfile asks for and a compose, or what is missing. */
async function findClients(signal: AbortSignal): Promise<Clients | string> {
  let reason = "docker is not installed";
  for (const docker of ["docker", "/usr/bin/docker"]) {
    const version = await run(docker, ["version", "--format", "{{.Client.Version}}"], { signal });
    const major = Number(/^(\d+)\./m.exec(version.stdout)?.[1] ?? Number.NaN);
    if (Number.isNaN(major)) continue;
    if (major >= BUILDX_SINCE && !(await works(docker, ["buildx", "version"], signal))) {
      reason = `docker ${major} has no buildx, which it needs for build secrets`;
      continue;
    }
    const chosen = process.env["TEST_COMPOSE"];
    if (chosen) return { docker, compose: [chosen] };
    if (await works(docker, ["compose", "version"], signal))
      return { docker, compose: [docker, "compose"] };
    if (await works("docker-compose", ["--version"], signal))
      return { docker, compose: ["docker-compose"] };
    reason = "neither docker compose nor docker-compose is installed";
  }
  return reason;
}

const works = async (command: string, args: readonly string[], signal: AbortSignal) =>
  (await run(command, args, { signal })).code === 0;

async function answers({ docker }: Clients, env: NodeJS.ProcessEnv, signal: AbortSignal) {
  const format = ["info", "--format", "{{.ServerVersion}}"];
  const { code, stdout } = await run(docker, format, { env, signal, timeoutMs: 15_000 });
  return code === 0 && /\d/.test(stdout);
}

/** @param stop ends an engine that was started here, with all that it held */
async function openEngine(
  { docker, compose }: Clients,
  base: NodeJS.ProcessEnv,
  stop?: () => Promise<void>,
) {
  const env: NodeJS.ProcessEnv = { ...base, DOCKER_BUILDKIT: "1", COMPOSE_DOCKER_CLI_BUILD: "1" };
  const version = await must(docker, ["version", "--format", "{{.Server.Version}}"], { env });
  const [program, ...words] = compose;
  const composeVersion = await must(program, [...words, "version", "--short"], { env });
  const whose = stop === undefined ? "that runs here" : "started for this run";
  return {
    description: `Docker ${version.trim()} ${whose}, compose ${composeVersion.trim()}`,
    startedHere: stop !== undefined,
    /** With an environment that names the engine. @throws Error with its last lines */
    docker: (args: readonly string[], options?: ProgramOptions) =>
      must(docker, args, { ...options, env }),
    dockerProgram: docker,
    compose,
    env,
    stop: async () => await stop?.(),
  };
}

/**
 * An engine with its own socket and its own data, which changes nothing of this machine: no bridge of its own, no
 * packet filter rules, no forwarding. Ports are published by a proxy, and builds use the machine's network.
 * Where another engine has closed the way between bridges, ours has to open its own: then it does write rules.
 */
async function startEngine(clients: Clients, request: EngineRequest): Promise<Engine | string> {
  const { directory, signal } = request;
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const socket = `unix://${join(directory, "docker.sock")}`;
  const logFile = join(directory, "dockerd.log");
  const group = basename(resolve(directory, ".."));
  const removeGroup = makeContainerGroup(group);
  const paths = {
    "--host": socket,
    "--pidfile": join(directory, "dockerd.pid"),
    "--data-root": join(directory, "data"),
    "--exec-root": join(directory, "exec"),
    "--bridge": "none",
    "--cgroup-parent": `/${group}`,
  };
  const forward = await run("iptables", ["-S", "FORWARD"], { signal });
  const isClosed = forward.stdout.includes("-P FORWARD DROP");
  const rules = isClosed
    ? []
    : ["--iptables=false", "--ip6tables=false", "--ip-forward=false", "--ip-masq=false"];
  const daemon = ["dockerd", ...Object.entries(paths).flat(), ...rules];
  const running = await spawnLogged({
    name: "dockerd",
    // It ends with us, however we end.
    command: "setpriv",
    args: ["--pdeathsig", "TERM", ...daemon],
    logFile,
  });
  const env = { ...process.env, DOCKER_HOST: socket };
  const stop = async (): Promise<void> => {
    await running.stop();
    // What an engine that had to be killed leaves behind.
    const mounts = (await readFile("/proc/self/mounts", "utf8")).split("\n");
    for (const path of mounts.map((line) => line.split(" ")[1] ?? "").toReversed())
      if (path.startsWith(`${directory}/`)) await run("umount", ["--lazy", path]);
    await rm(directory, { recursive: true, force: true });
    removeGroup();
  };
  try {
    await waitUntil(async () => running.exit() !== null || (await answers(clients, env, signal)), {
      timeoutMs: START_MS,
      what: "dockerd to answer",
      pollMs: 200,
      signal,
    });
    if (running.exit() !== null) throw new Error("dockerd ended");
  } catch (error) {
    const lines = (await readFile(logFile, "utf8").catch(() => "")).trim().split("\n");
    const why = lines.findLast((line) => /level=(error|fatal)|failed to start/.test(line));
    await stop();
    signal.throwIfAborted();
    return `dockerd does not run here (${String(error)}): ${why ?? lines.at(-1)}`;
  }
  return await openEngine(clients, env, stop);
}
