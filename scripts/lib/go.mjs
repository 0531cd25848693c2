import { existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";

import { fetchFromDebian } from "../../packages/dev/src/servers/fetch/debian.ts";
import { mustRun } from "./exec.mjs";
import { SetupError } from "./log.mjs";
import { CACHE } from "./paths.mjs";

const PACKAGES = ["golang-go", "golang-golang-x-mod-dev"];

/**
 * Go with golang.org/x/mod: the system's, or else Debian's, unpacked into the project's cache.
 * Resolves to `{command, env}`. With that environment Go needs no network and no C compiler.
 */
export async function findGo() {
  const root = join(CACHE, "go");
  const go = { name: "Go", packages: PACKAGES, directory: root, verify };
  try {
    await verify(root).catch(() => fetchFromDebian(go));
  } catch (error) {
    throw new SetupError(
      `Go could not be fetched (${error.message}).\n` +
        "Put go on PATH, and the source of golang.org/x/mod into $GOPATH/src/golang.org/x/mod.",
    );
  }
  return goIn(root);
}

function goIn(root) {
  const lib = join(root, "usr", "lib");
  const unpacked = (existsSync(lib) ? readdirSync(lib) : [])
    .map((name) => join(lib, name, "bin", "go"))
    .find((file) => existsSync(file));
  const paths = [join(root, "usr", "share", "gocode"), "/usr/share/gocode", process.env.GOPATH];
  const env = {
    ...process.env,
    GO111MODULE: "off",
    CGO_ENABLED: "0",
    GOCACHE: join(CACHE, "go-build"),
    GOPATH: paths.filter(Boolean).join(delimiter),
  };
  if (unpacked !== undefined) delete env.GOROOT;
  return { command: unpacked ?? "go", env };
}

async function verify(root) {
  const { command, env } = goIn(root);
  await mustRun(command, ["list", "golang.org/x/mod/sumdb/tlog"], { env });
}
