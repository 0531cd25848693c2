import { join } from "node:path";

import { fetchFromDebian } from "../../packages/dev/src/servers/fetch/debian.ts";
import { capture, mustRun } from "./exec.mjs";
import { SetupError } from "./log.mjs";
import { CACHE } from "./paths.mjs";

/** Resolves to the command for nginx: the system's, or else Debian's, unpacked into the project's cache. */
export async function findNginx() {
  if ((await capture("nginx", ["-v"])).code === 0) return "nginx";
  const directory = join(CACHE, "nginx");
  const nginx = { name: "nginx", packages: ["nginx"], directory, verify };
  try {
    await verify(directory).catch(() => fetchFromDebian(nginx));
  } catch (error) {
    throw new SetupError(`nginx could not be fetched (${error.message}). Put it on PATH.`);
  }
  return programIn(directory);
}

const programIn = (root) => join(root, "usr", "sbin", "nginx");

const verify = (root) => mustRun(programIn(root), ["-v"]);
