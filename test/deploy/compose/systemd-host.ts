import { strict as assert } from "node:assert";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { BUILD_MS, buildFlags } from "./images.ts";
import { COMMAND_MS, nameOf, typist } from "./newcomer.ts";
import { must, ROOT, run } from "./program.ts";
import { type Line, systemdRecipe } from "./recipes.ts";
import type { Scene } from "./scenario.ts";

export const REPOSITORY = "/srv/quorate";
export const COMMIT = "git -c user.name=test -c user.email=test@example.org commit -qam release";
/** Docker mounts the container's own control groups read-only. */
const BOOT = `findmnt -Rlno TARGET /sys/fs/cgroup | xargs -n1 mount -o remount,bind,rw && exec /lib/systemd/systemd`;

/** Types "Install" into an image. Only a build reaches the package registries: the stack's networks may not. */
export async function installHost(scene: Scene): Promise<void> {
  const { engine, project, variables, signal } = scene;
  const context = join(dirname(scene.clusterDirectory), "systemd");
  await mkdir(join(context, "source"), { recursive: true });
  // The checkout as it is now, with what is not yet committed.
  const snapshot = `git init -q && git --work-tree="$0" add -A && git checkout -q . && ${COMMIT}`;
  await must("sh", ["-c", snapshot, ROOT], { cwd: join(context, "source"), signal });
  const secrets = `--mount=type=secret,id=ca --mount=type=secret,id=npmrc . ${REPOSITORY}/deploy/npm-secrets.sh`;
  const dockerfile = [
    "ARG NODE_IMAGE=node:26-trixie-slim",
    "FROM ${NODE_IMAGE}",
    "RUN apt-get update && apt-get install -y --no-install-recommends systemd git",
    `COPY source ${REPOSITORY}`,
    ...systemdRecipe("Install").map((line) => `RUN ${secrets}; ${line}`),
  ];
  const text = dockerfile.join("\n").replace("REPOSITORY", REPOSITORY).replace("RELEASE", "HEAD");
  await writeFile(join(context, "Dockerfile"), text);
  const names = ["--label", nameOf(project), "-t", `${nameOf(project)}:systemd`];
  const flags = ["--network", "host", ...(await buildFlags(variables, signal)), ...names];
  await engine.docker(["build", ...flags, context], { signal, timeoutMs: BUILD_MS });
}

/** A newcomer's machine: a container whose first process is systemd. Only the endpoint differs from the page. */
export function openHost(scene: Scene, which: "old" | "new") {
  const { engine, project, signal } = scene;
  const name = `${nameOf(project)}-${which}`;
  const docker = (...words: string[]) => engine.docker(words, { signal });
  const exports = systemdRecipe("Install").filter((line) => line.startsWith("export "));
  const attempt = (line: Line) => {
    const typed = line
      .replace(
        "https://one.example,https://two.example,https://three.example",
        "http://anvil:8545 --own-endpoint",
      )
      .replace("RELEASE", "origin/HEAD");
    const words = ["exec", "-w", "/root", name, "bash", "-c", [...exports, typed].join("\n")];
    return run(engine.dockerProgram, words, { env: engine.env, signal, timeoutMs: COMMAND_MS });
  };
  const type = typist(scene, attempt);
  const ask = async (line: Line): Promise<string> => {
    const { code, stdout, stderr } = await attempt(line);
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return stdout.trim();
  };
  async function boot(): Promise<void> {
    // Not privileged: systemd may mount, for the unit's sandbox. It gets no device and no kernel setting.
    const flags = `--name ${name} --cap-add SYS_ADMIN --security-opt apparmor=unconfined --cgroupns private
      --tmpfs /run -e container=docker --network ${project}_default --network-alias frida.example --dns 127.0.0.1`;
    await docker("create", ...flags.split(/\s+/), `${nameOf(project)}:systemd`, "sh", "-c", BOOT);
    await docker("network", "connect", `${project}_inner`, name);
    await docker("start", name);
    await type(["systemctl is-active multi-user.target # repeat until"]);
  }
  return {
    boot,
    type,
    ask,
    put: (file: string, as: string) => docker("cp", file, `${name}:/root/${as}`),
    get: (file: string, to: string) => docker("cp", `${name}:/root/${file}`, to),
    remove: () => docker("rm", "-f", name),
    readCard: () => ask("cat /var/lib/quorate/frida/card.json"),
    vote: (txId: string) => ask(`quorate vote ${txId} 42`),
  };
}
