import { createHash } from "node:crypto";
import {
  copyFileSync,
  globSync,
  mkdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { VERSION } from "@quorate/platform/settings";
import { must } from "../../../../deploy/compose/program.ts";
import { layOutApp } from "../../../../deploy/helm/kubelet.ts";
import { COMMAND_MS } from "../programs.ts";

export const REPOSITORY = "localhost/quorate";
export const IMAGE = `${REPOSITORY}:${VERSION}`;
/** A second tag of the same image, for an upgrade. */
export const NEXT_TAG = "next";

/** What deploy/entrypoint.sh and the chart's volume.sh call. */
const TOOLS =
  "sh cat cut dirname flock grep gzip mkdir mv od readlink rm sed sha256sum sleep sync tar tr";
const CONFIG = {
  User: "1000:1000",
  WorkingDir: "/data",
  Env: ["PATH=/usr/local/bin:/usr/bin", "NODE_ENV=production"],
  // The chart gives each container its command, so only a pod's pause container runs this one.
  Entrypoint: ["sh", "-c", "sleep infinity & wait"],
};

/**
 * Writes a stand-in for the image of deploy/Dockerfile, which needs no registry: this checkout's
 * bundles, this Node, and this machine's shell tools.
 * @returns an archive in the format of `docker save`
 */
export async function buildImage(directory: string): Promise<string> {
  const at = (name: string): string => join(directory, name);
  const tar = (...words: string[]): Promise<string> =>
    must("tar", words, { timeoutMs: COMMAND_MS });
  await layOutRoot(at("root"));
  await tar("-cf", at("layer.tar"), "-C", at("root"), ".");
  const layer = createHash("sha256").update(readFileSync(at("layer.tar")));
  const config = {
    architecture: process.arch === "x64" ? "amd64" : process.arch,
    os: "linux",
    config: CONFIG,
    rootfs: { type: "layers", diff_ids: [`sha256:${layer.digest("hex")}`] },
  };
  const RepoTags = [IMAGE, `${REPOSITORY}:${NEXT_TAG}`];
  const manifest = [{ Config: "config.json", RepoTags, Layers: ["layer.tar"] }];
  writeFileSync(at("config.json"), JSON.stringify(config));
  writeFileSync(at("manifest.json"), JSON.stringify(manifest));
  await tar("-cf", at("image.tar"), "-C", directory, "manifest.json", "config.json", "layer.tar");
  return at("image.tar");
}

async function layOutRoot(root: string): Promise<void> {
  const at = (path: string): string => join(root, path);
  const copy = (from: string, to = from): void => {
    mkdirSync(dirname(at(to)), { recursive: true });
    copyFileSync(from, at(to));
  };
  for (const folder of ["usr/local/bin", "etc", "data", "tmp"])
    mkdirSync(at(folder), { recursive: true });
  layOutApp(at("app"));
  const tools = TOOLS.split(" ").map((name) => `/usr/bin/${name}`);
  for (const tool of tools) copy(tool);
  copy(process.execPath, "usr/bin/node");
  const addons = globSync(at(`app/dist/*linux-${process.arch}.node`));
  const linked = await must("ldd", [...tools, process.execPath, ...addons]);
  for (const library of new Set(linked.match(/\/\S+(?= \(0x)/g))) copy(library);
  symlinkSync("usr/bin", at("bin"));
  symlinkSync("/app/deploy/entrypoint.sh", at("usr/local/bin/quorate"));
  writeFileSync(at("etc/passwd"), "node:x:1000:1000::/home/node:/bin/sh\n");
}
