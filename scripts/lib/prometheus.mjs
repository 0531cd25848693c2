import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

import { fetchFromDebian } from "../../packages/dev/src/servers/fetch/debian.ts";
import { mustRun } from "./exec.mjs";
import { SetupError } from "./log.mjs";
import { CACHE, PROMETHEUS_CACHE_BIN } from "./paths.mjs";

// amtool checks Alertmanager's configuration and comes with it.
const PACKAGES = ["prometheus", "prometheus-alertmanager"];
const PROGRAMS = ["prometheus", "promtool"];

/** Whether Prometheus and its promtool are here: on PATH or in the project's cache. */
function prometheusIsPresent() {
  const directories = [PROMETHEUS_CACHE_BIN, ...(process.env.PATH ?? "").split(delimiter)];
  return PROGRAMS.every((program) =>
    directories.some((directory) => directory !== "" && existsSync(join(directory, program))),
  );
}

/** Unpacks Debian's Prometheus and Alertmanager into the project's cache, unless they are here. */
export async function ensurePrometheus(options) {
  if (prometheusIsPresent()) return;
  const prometheus = {
    name: "Prometheus",
    packages: PACKAGES,
    directory: join(CACHE, "prometheus"),
    verify: (root) => mustRun(join(root, "usr", "bin", "promtool"), ["--version"]),
  };
  await fetchFromDebian(prometheus, options).catch((error) => {
    throw new SetupError(
      [
        `Prometheus could not be fetched (${error.message}).`,
        "Install it (Debian, Ubuntu: sudo apt-get install -y prometheus; macOS: brew install prometheus)",
        "so that prometheus and promtool are on PATH, and run this again.",
      ].join("\n"),
    );
  });
}
