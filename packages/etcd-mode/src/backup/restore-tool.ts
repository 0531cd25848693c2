import { execFile } from "node:child_process";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";

const VERSION_TIMEOUT_MS = 30_000;

/**
 * Finds the program that restores a snapshot: `QUORATE_ETCDCTL`, else an `etcdutl`, else an `etcdctl`
 * that still has the command. etcd 3.5 added `etcdutl`, and 3.6 removed `etcdctl snapshot restore`.
 * @param etcd the server's program, if this machine has one. Its directory is searched before PATH.
 * @returns null when there is none
 */
export async function findRestoreTool(
  env: NodeJS.ProcessEnv,
  etcd: string | null,
): Promise<string | null> {
  const directories = (env["PATH"] ?? "").split(delimiter).filter((directory) => directory !== "");
  if (etcd !== null) directories.unshift(dirname(etcd));
  const chosen = env["QUORATE_ETCDCTL"];
  if (chosen) {
    // Return the chosen tool even if it does not run, so that the restore reports why.
    if ((await inspect(chosen, env)) !== "too new") return chosen;
    if (chosen.includes("/")) directories.unshift(dirname(chosen));
  }
  for (const name of ["etcdutl", "etcdctl"])
    for (const directory of directories) {
      const tool = join(directory, name);
      if ((await inspect(tool, env)) === "restores") return tool;
    }
  return null;
}

async function inspect(
  tool: string,
  { PATH }: NodeJS.ProcessEnv,
): Promise<"restores" | "too new" | "does not run"> {
  const options = { env: { PATH, ETCDCTL_API: "3" }, timeout: VERSION_TIMEOUT_MS };
  const answer = await promisify(execFile)(tool, ["version"], options).catch(() => null);
  if (answer === null) return "does not run";
  const version = /^etcdctl version: (\S+)/m.exec(answer.stdout)?.[1];
  return version === undefined || /^3\.[0-5]\./.test(version) ? "restores" : "too new";
}
