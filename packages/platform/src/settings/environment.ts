import type { Problem } from "./problem.ts";
import { bareText } from "./shell.ts";

const PREFIX = "QUORATE_";

/**
 * QUORATE_ variables that are not settings. The command line, the recipes, tests, start scripts and
 * the compose file use them.
 */
const OTHER_VARIABLES: readonly string[] = [
  "QUORATE_ANVIL",
  "QUORATE_CLUSTER_DIR",
  "QUORATE_CONFIG",
  "QUORATE_ETCD",
  "QUORATE_ETCDCTL",
  "QUORATE_FEED_NODE",
  "QUORATE_FEED_TOKEN_FILE",
  "QUORATE_GID",
  "QUORATE_IMAGE",
  "QUORATE_NODE",
  "QUORATE_PG_BIN",
  "QUORATE_PLAIN_HOSTS",
  "QUORATE_PROPERTY_RUNS",
  "QUORATE_PROPERTY_SEED",
  "QUORATE_RPC",
  "QUORATE_SUBMITTER",
  "QUORATE_SUBMITTER_ADDRESS",
  "QUORATE_TOKEN_FILE",
  "QUORATE_UID",
];

// Kubernetes and Docker links inject variables named after a service into neighbouring containers.
// Those are not typos.
const SERVICE_LINK = /_SERVICE_(?:HOST|PORT(?:_\w+)?)$|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_\w+)?$/;
const SERVICE_ADDRESS = /^(?:tcp|udp|sctp):\/\//;

/** The environment variable of a setting: `etcd.hosts` is QUORATE_ETCD_HOSTS. */
export function envNameOf(path: string): string {
  return `${PREFIX}${path
    .replace(/([a-z])([A-Z])/g, "$1_$2")
    .replaceAll(".", "_")
    .toUpperCase()}`;
}

/**
 * Finds QUORATE_ variables that no program of this release knows. They are usually typos, which
 * would silently leave a setting unset. Variables of the other Quorate programs are allowed,
 * because they may share an environment.
 * @param paths the settings of every program
 */
export function unknownVariables(
  env: Readonly<Record<string, string | undefined>>,
  paths: () => readonly string[],
): readonly Problem[] {
  if (!Object.keys(env).some((name) => name.startsWith(PREFIX))) return [];
  const known = [...new Set([...paths().map(envNameOf), ...OTHER_VARIABLES])];
  return Object.entries(env).flatMap(([name, text = ""]) => {
    if (!name.startsWith(PREFIX) || known.includes(name) || bareText(text) === "") return [];
    if (SERVICE_LINK.test(name) || SERVICE_ADDRESS.test(text)) return [];
    const message = `is not a setting of any program of this release${didYouMean(name, known)}`;
    return [{ path: name, source: "the environment", message }];
  });
}

// A suggested name may differ from the typed one by at most one edit per four letters. A more
// distant suggestion would mislead.
const LETTERS_A_SLIP = 4;

/** Returns `; did you mean X?`, or an empty string if no name is similar. */
export function didYouMean(name: string, names: readonly string[]): string {
  const slipsMax = Math.ceil(name.replace(PREFIX, "").length / LETTERS_A_SLIP);
  const near = names
    .map((each) => ({ each, slips: slipsBetween(name, each) }))
    .filter(({ slips }) => slips <= slipsMax)
    .toSorted((a, b) => a.slips - b.slips)[0];
  return near === undefined ? "" : `; did you mean ${near.each}?`;
}

/** The Levenshtein distance between two strings. */
function slipsBetween(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, at) => at);
  for (const [i, letter] of from.split("").entries()) {
    const next = [i + 1];
    for (const [j, other] of to.split("").entries())
      next.push(
        Math.min(
          (next[j] ?? 0) + 1,
          (row[j + 1] ?? 0) + 1,
          (row[j] ?? 0) + (letter === other ? 0 : 1),
        ),
      );
    row = next;
  }
  return row.at(-1) ?? 0;
}
