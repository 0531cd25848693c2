import { strict as assert } from "node:assert";
import { chown, copyFile, mkdir, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { freePort } from "@quorate/dev/servers";
import type { Engine } from "./engine.ts";
import { buildFlags } from "./images.ts";
import { ROOT, run } from "./program.ts";
import { type Line, recipe } from "./recipes.ts";
import { type Scene, until } from "./scenario.ts";

/** What the other trustees see of a newcomer, in a container or under systemd. */
export interface Newcomer {
  readCard(): Promise<string>;
  vote(txId: string): Promise<unknown>;
}

/** Neither is the image's own user. */
export const USERS = { first: 4_242, second: 4_343 } as const;
export const IS_ROOT = process.getuid?.() === 0;
export const COMMAND_MS = 180_000;

/** The start of the names of the newcomer's containers and image. */
export const nameOf = (project: string): string => `${project}-frida`;

/**
 * A newcomer's machine: a directory, a user and a shell. Lines are typed as the page has them, except for:
 * - the endpoint, and names and ports that could be taken on this machine;
 * - `git`: the clone is a link to this checkout;
 * - `docker`: see the function in the script.
 */
export async function openMachine(scene: Scene, which: keyof typeof USERS) {
  const { engine, project, variables, signal } = scene;
  const [name, uid] = [nameOf(project), USERS[which]];
  const directory = join(dirname(scene.clusterDirectory), which);
  await mkdir(directory, { recursive: true });
  if (IS_ROOT) await chown(directory, uid, uid);
  const override = join(directory, "compose.override.yml");
  await copyFile(join(ROOT, "deploy", "trustee", "rehearsal.yml"), override);
  const ports = { gossip: await freePort({ signal }), api: await freePort({ signal }) };
  const replacements = {
    "https://one.example,https://two.example,https://three.example":
      "http://anvil:8545 --own-endpoint",
    "quorate:local": `${name}:local`,
    "quorate-node": name,
    "-p 4001:": `-p ${ports.gossip}:`,
    "127.0.0.1:7701:": `127.0.0.1:${ports.api}:`,
  };
  const env = {
    ...engine.env,
    HOME: directory,
    // Plug-ins and contexts stay those of the user who runs the test.
    ...(IS_ROOT ? {} : { HOME: process.env["HOME"] }),
    COMPOSE_PROJECT_NAME: `${name}-${which}`,
    CLUSTER_PROJECT: project,
    QUORATE_IMAGE: `${name}:local`,
    GOSSIP_PORT: String(ports.gossip),
    API_PORT: String(ports.api),
  };
  const quote = (words: readonly string[]): string =>
    words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(" ");
  const docker = `command ${quote([engine.dockerProgram])}`;
  const compose = `command ${quote(engine.compose)}`;
  const flags = quote(await buildFlags(variables, signal));
  const script = `
    git() { [ "$1" != clone ] || ln -s ${quote([ROOT])} "$3"; }
    docker() {
      case "$1 $2" in
        # There is no terminal.
        "compose exec" | "compose run") ${compose} "$2" -T "\${@:3}" ;;
        compose*) ${compose} "\${@:2}" ;;
        # Each build is another release, from the layers that the test has built.
        build*) ${docker} build --network host ${flags} --label ${name} --label "release=$$" "\${@:2}" ;;
        # What rehearsal.yml does for compose.
        "run -d") id=$(${docker} create --network ${project}_default --network-alias frida.example "\${@:3}") &&
          ${docker} network connect ${project}_inner "$id" && ${docker} start "$id" ;;
        *) ${docker} "$@" ;;
      esac
    }`;
  // Root types as another user, who keeps only the right to reach the engine's socket and the checkout.
  const caps = "--inh-caps=+dac_override --ambient-caps=+dac_override";
  const asUser = `setpriv --reuid=${uid} --regid=${uid} --clear-groups ${caps}`.split(" ");
  const [program, ...words] = [...(IS_ROOT ? asUser : []), "bash", "-c"];

  /** Its failure is a value. */
  const attempt = (line: Line) => {
    const typed = Object.entries(replacements).reduce(
      (text, [from, to]) => text.replaceAll(from, to),
      line,
    );
    const options = { cwd: directory, env, signal, timeoutMs: COMMAND_MS };
    return run(program, [...words, `${script}\n${typed}`], options);
  };

  const read = async (file: string) => await readFile(join(directory, "node", file), "utf8");
  /** As the newcomer's program does, through the published port. */
  async function vote(txId: string): Promise<void> {
    const token = (await read("vote.token")).trim();
    await createNodeClient({ url: `http://127.0.0.1:${ports.api}`, token }).vote(txId, "42");
  }

  const type = typist(scene, attempt);
  return { directory, ports, attempt, type, vote, readCard: () => read("card.json") };
}

/** Each line has to work: at once, or in the end where its comment says "repeat until". */
export function typist(scene: Scene, attempt: (line: Line) => ReturnType<typeof run>) {
  return async (lines: readonly Line[]): Promise<void> => {
    for (const line of lines) {
      let said = "";
      const works = async (): Promise<boolean> => {
        const { code, stdout, stderr } = await attempt(line);
        said = `${line}\nended with ${code}:\n${`${stdout}${stderr}`.slice(-3_000)}`;
        return code === 0;
      };
      if (!line.includes("# repeat until")) assert(await works(), said);
      else
        await until(scene, line, works).catch((cause: unknown) => {
          throw new Error(said, { cause });
        });
    }
  };
}

/** A recipe of two blocks. No block of the page may stay untyped. */
export function twoBlocks(heading: string): readonly [readonly Line[], readonly Line[]] {
  const [first, second, ...more] = recipe(heading);
  assert(first && second && more.length === 0, `"${heading}" must have two blocks`);
  return [first, second];
}

/** The ids of the newcomer's containers, running or not. */
export async function containersOf(engine: Engine, project: string): Promise<readonly string[]> {
  const ids = await engine.docker(["ps", "-aq", "--filter", `name=${nameOf(project)}`]);
  return ids.match(/\S+/g) ?? [];
}

/** Removes the newcomer's containers and images, also when the run was interrupted. @returns what went wrong */
export async function removeNewcomer(engine: Engine, project: string): Promise<readonly string[]> {
  try {
    for (const id of await containersOf(engine, project)) await engine.docker(["rm", "-f", id]);
    await engine.docker(["image", "prune", "-af", "--filter", `label=${nameOf(project)}`]);
    return [];
  } catch (error) {
    return [String(error)];
  }
}
