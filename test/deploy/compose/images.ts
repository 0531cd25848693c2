import { existsSync } from "node:fs";
import { copyFile, cp, rename } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { locateEtcd } from "@quorate/dev/servers";
import type { Engine } from "./engine.ts";
import { must, ROOT, run } from "./program.ts";

interface ImageRequest {
  readonly engine: Engine;
  /** For what is made on the way; whoever asks removes it. */
  readonly directory: string;
  /** Names of this run's images, without tag. */
  readonly prefix: string;
  /** Official images, pulled when the stack is started, instead of stand-ins. */
  readonly pull: boolean;
  readonly note: (line: string) => void;
  readonly signal: AbortSignal;
}

const SUITE = "bookworm";
const SERVERS = ["etcd", "postgres", "prometheus", "alertmanager", "nginx"] as const;
export const BUILD_MS = 600_000;

/**
 * Builds our images, and stand-ins for the others unless those are to be pulled.
 * @returns their names, by the variables that docker-compose.yml has for them, with their bases
 */
export async function buildImages(request: ImageRequest): Promise<Record<string, string>> {
  const { prefix, pull, engine, directory, note, signal } = request;
  const images: Record<string, string> = {};
  const build = async (target: string, tag: string, words: readonly string[], context: string) => {
    const [name, startedMs] = [`${prefix}-${target}:${tag}`, performance.now()];
    const args = ["build", "--network", "host", ...words, "--target", target, "-t", name, context];
    await engine.docker(args, { cwd: ROOT, signal, timeoutMs: BUILD_MS });
    images[`${target.toUpperCase()}_IMAGE`] = name;
    const bytes = Number(await engine.docker(["image", "inspect", "--format", "{{.Size}}", name]));
    note(
      `built: ${target}, ${Math.round(bytes / 1e6)} MB, ${Math.round((performance.now() - startedMs) / 1_000)} s`,
    );
  };
  const [debian, context] = [`${prefix}-debian:${SUITE}`, join(directory, "standins")];
  const standIn = (target: string) =>
    build(target, SUITE, ["--build-arg", `BASE=${debian}`], context);
  if (!pull) {
    await importDebian(request, debian);
    images["DEBIAN_IMAGE"] = debian;
    await makeContext(context, signal);
    await standIn("node");
  }
  const words = ["-f", "deploy/Dockerfile", ...(await buildFlags(images, signal))];
  const ours = build("quorate", "test", words, ".").then(() => build("anvil", "test", words, "."));
  const servers = async (): Promise<void> => {
    for (const name of pull ? [] : SERVERS) await standIn(name);
  };
  // Both end before either's failure is told: nothing may still be building when the engine is stopped.
  for (const end of await Promise.allSettled([ours, servers()]))
    if (end.status === "rejected") throw end.reason;
  return images;
}

/** What deploy/Dockerfile needs on this machine: the stand-in for its base, if there is one, and npm's settings. */
export async function buildFlags(images: Readonly<Record<string, string>>, signal: AbortSignal) {
  const node = images["NODE_IMAGE"];
  const base = node === undefined ? [] : ["--build-arg", `NODE_IMAGE=${node}`];
  return [...base, ...(await npmSecrets(signal))];
}

async function importDebian({ engine, directory, signal }: ImageRequest, name: string) {
  const rootfs = join(directory, "debian");
  // The mirror that this machine's own apt uses, if any.
  const targets = ["indextargets", "--format", "$(REPO_URI) $(RELEASE)", "Created-By: Packages"];
  const lines = (await run("apt-get", targets, { signal })).stdout.split("\n");
  const mirror = lines.find((line) => line.endsWith(` ${SUITE}`))?.split(" ", 1) ?? [];
  const made = ["--variant=minbase", SUITE, rootfs, ...mirror];
  await must("debootstrap", made, { signal, timeoutMs: BUILD_MS });
  // What a container does not read, and devices that the engine makes itself.
  const skipped = ["dev", "var/cache/apt", "usr/share/doc", "usr/share/man", "usr/share/locale"];
  const tar = `${rootfs}.tar`;
  const words = [...skipped.map((path) => `--exclude=./${path}`), "-C", rootfs, "-cf", tar, "."];
  await must("tar", words, { signal });
  await engine.docker(["import", tar, name], { signal, timeoutMs: BUILD_MS });
}

/** The stand-ins' files, with this machine's etcd, the Node that runs this and npm from its package. */
async function makeContext(context: string, signal: AbortSignal): Promise<void> {
  await cp(join(import.meta.dirname, "standins"), context, { recursive: true });
  await copyFile(process.execPath, join(context, "node"));
  const { etcd, etcdctl } = await locateEtcd();
  if (etcdctl === null) throw new Error(`there is no etcdctl beside ${etcd}, nor on PATH`);
  await copyFile(etcd, join(context, "etcd"));
  await copyFile(etcdctl, join(context, "etcdctl"));
  const version = (await must("npm", ["--version"], { signal })).trim();
  const pack = ["pack", "--silent", "--pack-destination", context, `npm@${version}`];
  await must("npm", pack, { cwd: context, signal, timeoutMs: BUILD_MS });
  await rename(join(context, `npm-${version}.tgz`), join(context, "npm.tgz"));
}

/** This machine's own settings for npm, which the build may need to reach a registry at all. */
async function npmSecrets(signal: AbortSignal): Promise<readonly string[]> {
  const asked = await run("npm", ["config", "get", "cafile"], { signal });
  const named = [process.env["NODE_EXTRA_CA_CERTS"], asked.stdout.trim()];
  const ca = named.find((file) => file !== undefined && file !== "" && existsSync(file));
  const npmrc = process.env["NPM_CONFIG_USERCONFIG"] ?? join(homedir(), ".npmrc");
  return [
    ...(ca === undefined ? [] : ["--secret", `id=ca,src=${ca}`]),
    ...(existsSync(npmrc) ? ["--secret", `id=npmrc,src=${npmrc}`] : []),
  ];
}
