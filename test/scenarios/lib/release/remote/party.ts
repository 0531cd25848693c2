import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cleanEnvironment } from "@quorate/dev/cluster";
import { type LoggedProcess, spawnLogged, waitReady } from "@quorate/dev/servers";
import { commandLine, type Release } from "../../../../upgrade/lib/releases.ts";
import type { ScenarioContext } from "../../scenario.ts";

const READY = { timeoutMs: 120_000, pollMs: 1_000 };

/** An organisation that runs one process, a node or the submitter, from a folder of its own. */
export class Party {
  readonly name: string;
  readonly directory: string;
  readonly configFile: string;
  /** The variables of its process and of its commands. */
  readonly env: Record<string, string> = {};
  readonly #context: ScenarioContext;
  readonly #app: "@quorate/node" | "@quorate/submitter";
  readonly #wrapper: readonly string[];
  #process: LoggedProcess | null = null;

  /** @param wrapper the words that run a program on its machine */
  constructor(
    context: ScenarioContext,
    name: string,
    directory: string,
    wrapper: readonly string[] = [],
  ) {
    const kind = name === "submitter" ? "submitter" : "node";
    this.name = name;
    this.directory = directory;
    this.configFile = join(directory, `${kind}.json`);
    this.#context = context;
    this.#app = `@quorate/${kind}`;
    this.#wrapper = wrapper;
    context.atEnd(async () => await this.#process?.stop());
  }

  cli(release: Release): ReturnType<typeof commandLine> {
    return commandLine(release, this.directory, { command: this.#wrapper, env: this.env });
  }

  async readConfig() {
    return JSON.parse(await readFile(this.configFile, "utf8"));
  }

  /** Changes a section of the configuration. An undefined setting is removed. */
  async configure(section: string, change: Readonly<Record<string, unknown>>): Promise<void> {
    const config = await this.readConfig();
    config[section] = { ...config[section], ...change };
    await writeFile(this.configFile, JSON.stringify(config, null, 2));
  }

  /** Stops the process if it runs, starts a release on its files, and waits until it is ready. */
  async restart(release: Release): Promise<void> {
    const { name, configFile } = this;
    const { say, signal, directory } = this.#context;
    say(`${name}: start ${release.version}`);
    await this.#process?.stop();
    const program = [process.execPath, ...release.programOf(this.#app), "--config", configFile];
    const [command, ...args] = [...this.#wrapper, ...program];
    const env = { ...cleanEnvironment(), ...this.env };
    const logFile = join(directory, `${name}.log`);
    this.#process = await spawnLogged({ name, command, args, env, logFile });
    const isReady = async () =>
      (await this.cli(release).attempt("healthcheck", "--ready", "--config", configFile)).code ===
      0;
    await waitReady(this.#process, isReady, { ...READY, name, signal });
  }
}
