// A machine of one organisation: a directory of its own, on which the test types commands.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { appCommand } from "@quorate/dev/cluster";
import { type LoggedProcess, locateEtcd, spawnLogged } from "@quorate/dev/servers";
import { onTestFinished } from "vitest";
import { type Network, PROVIDERS } from "./network.ts";

/** Makes a folder with the programs `quorate` and `etcd`, for a machine's PATH. */
export async function installPrograms(folder: string): Promise<string> {
  const { etcd } = await locateEtcd();
  const programs = { etcd: [etcd], quorate: [process.execPath, ...appCommand("@quorate/cli")] };
  mkdirSync(folder);
  for (const [name, words] of Object.entries(programs)) {
    const script = `#!/bin/sh\nexec ${words.map((word) => `'${word}'`).join(" ")} "$@"\n`;
    writeFileSync(join(folder, name), script, { mode: 0o755 });
  }
  return folder;
}

export class Machine {
  readonly name: string;
  /** The command lines that were run or started here. */
  readonly typed: string[] = [];
  readonly running: LoggedProcess[] = [];
  readonly #directory: string;
  readonly #network: Network;
  readonly #env: NodeJS.ProcessEnv;

  constructor(name: string, parent: string, network: Network, programs: string) {
    this.name = name;
    this.#directory = join(parent, name);
    this.#network = network;
    const path = [programs, dirname(process.execPath), "/usr/bin", "/bin"];
    // Anvil has no TLS. The submitter and etcd are not listed, so they must have it.
    const plainHosts = { QUORATE_PLAIN_HOSTS: PROVIDERS.join() };
    this.#env = { PATH: path.join(delimiter), HOME: this.#directory, ...plainHosts };
    mkdirSync(this.#directory, { recursive: true });
  }

  at(...path: readonly string[]): string {
    return join(this.#directory, ...path);
  }

  /** Runs a command to its end. `output` has both of its streams, as a terminal shows them. */
  async run(line: string): Promise<{ readonly code: number | null; readonly output: string }> {
    const [command = "", ...args] = this.#wordsOf(line, "exec 2>&1;");
    const child = spawn(command, args, {
      cwd: this.#directory,
      env: this.#env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    const [output] = await Promise.all([text(child.stdout), once(child, "close")]);
    // From a checkout, the hints name the command by its npm script.
    return { code: child.exitCode, output: output.replaceAll("npm run -s quorate --", "quorate") };
  }

  /** Starts a server, which runs until the test ends. */
  async start(line: string): Promise<void> {
    const [command = "", ...args] = this.#wordsOf(line, "exec");
    const logFile = `${this.#directory}.log`;
    const place = { cwd: this.#directory, env: this.#env };
    // `quorate node` passes SIGTERM on to the node. SIGKILL would leave the node running.
    const ending = { orphanSignal: "TERM" } as const;
    const server = await spawnLogged({
      name: this.name,
      command,
      args,
      logFile,
      ...place,
      ...ending,
    });
    this.running.push(server);
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail") console.log(`${this.name}:\n${await server.logTail()}`);
      await server.stop();
    });
  }

  #wordsOf(line: string, prefix: string): readonly string[] {
    this.typed.push(line);
    const script = `${prefix} ${this.#network.adapt(line)}`;
    return [...this.#network.enter(this.name), "sh", "-c", script];
  }
}
