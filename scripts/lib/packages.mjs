import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { mustRun } from "./exec.mjs";
import { CACHE, ROOT } from "./paths.mjs";
import { installEnv } from "./pnpm.mjs";

const STAMP = join(CACHE, "installed.sha256");
const MODULES = join(ROOT, "node_modules");

/** Whether node_modules is what the lock file and the manifests ask for. */
export function packagesAreCurrent() {
  return isLinkedByPnpm() && existsSync(STAMP) && readFileSync(STAMP, "utf8") === installHash();
}

/** `npm install` removes the packages that pnpm has linked, but leaves pnpm's record of them. */
function isLinkedByPnpm() {
  return [".modules.yaml", "rolldown"].every((name) => existsSync(join(MODULES, name)));
}

/** Installs exactly what the lock file names. */
export async function installPackages(pnpm) {
  rmSync(STAMP, { force: true });
  if (!isLinkedByPnpm()) rmSync(MODULES, { recursive: true, force: true });
  // --prod=false: an inherited production setting must not leave out the tools.
  const args = [...pnpm.prefix, "install", "--frozen-lockfile", "--prod=false"];
  await mustRun(pnpm.command, args, { env: installEnv });
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(STAMP, installHash());
}

function installHash() {
  const hash = createHash("sha256");
  hash.update(`${process.platform} ${process.arch}\n`);
  const packages = readdirSync(join(ROOT, "packages")).toSorted();
  const manifests = packages.map((name) => join("packages", name, "package.json"));
  for (const file of ["pnpm-lock.yaml", "pnpm-workspace.yaml", "package.json", ...manifests]) {
    if (!existsSync(join(ROOT, file))) continue;
    const content = readFileSync(join(ROOT, file));
    hash.update(`${file} ${content.length}\n`).update(content);
  }
  return hash.digest("hex");
}
