import { readFileSync } from "node:fs";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../..");
/** Everything fetched or computed that can be had again. */
export const CACHE = join(ROOT, ".cache");
export const ETCD_CACHE_BIN = join(CACHE, "etcd", "usr", "bin");
export const PROMETHEUS_CACHE_BIN = join(CACHE, "prometheus", "usr", "bin");
/** Each program's entry module. */
export const MAINS = {
  node: join(ROOT, "packages/node/src/main.ts"),
  submitter: join(ROOT, "packages/etcd-mode/src/submitter-program/main.ts"),
  cli: join(ROOT, "packages/cli/src/main.ts"),
};

/** The exact pnpm this project is locked with. */
export function pinnedPnpm() {
  const { packageManager } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const version = /^pnpm@([0-9.]+)/.exec(packageManager)?.[1];
  if (version === undefined) throw new Error(`package.json pins no pnpm: ${packageManager}`);
  return version;
}
