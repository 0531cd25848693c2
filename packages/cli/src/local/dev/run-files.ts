// Tells the files of a run that `dev up` and its processes write from those of the user.

import { readdir, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";

const PROCESS = String.raw`(?:trustee-\d+|submitter(?:-\d+)?)`;
/** The suffixes of a draft, of a replaced file, and of SQLite's own files. */
const COMPANION = String.raw`(?:\.new|\.old)?(?:-wal|-shm|-journal)?`;

/** The paths of the folders that may also hold the user's files. */
const SHARED_FOLDER = new RegExp(`^(?:servers|cluster|cluster/${PROCESS})$`);

const OF_A_PROCESS = [
  String.raw`(?:node|submitter|card|tokens|charter|charters)\.json|charters\.json\.etcd`,
  String.raw`(?:node|evm|submitter|anchor|ledger)\.key|(?:vote|read|operate|submitter)\.token`,
  String.raw`votes\.journal(?:\.documents|\.feed|\.lost|\.questions(?:\.synced)?|\.records|\.spent)?|outcomes\.journal(?:\.index)?`,
  String.raw`accusations\.journal(?:\.bans)?|(?:keys|journals)\.unused|rpc-headers(?:\.txt)?`,
  "blocks|ledger",
];

/** The paths that `dev up` writes. A folder among them is a database's, with all its content. */
const OWN_PATH = new RegExp(
  `^(?:${[
    String.raw`chain\.json`,
    String.raw`servers/(?:etcd|postgres|(?:anvil|postgres)\.log|anvil-\d+\.json)`,
    String.raw`cluster/(?:\.gitignore|charter\.json|${PROCESS}\.log)`,
    `cluster/${PROCESS}/(?:${OF_A_PROCESS.join("|")})`,
  ].join("|")})${COMPANION}$`,
);

/**
 * What `dev up` has written into a run, relative to it. A folder that holds nothing else is listed
 * after its content, and so is the run itself, as "".
 */
export async function ownPathsOf(run: string, folder = ""): Promise<string[]> {
  const entries = await readdir(join(run, folder), { withFileTypes: true });
  const own: string[] = [];
  for (const entry of entries) {
    const path = join(folder, entry.name);
    if (OWN_PATH.test(path)) own.push(path);
    else if (entry.isDirectory() && SHARED_FOLDER.test(path))
      own.push(...(await ownPathsOf(run, path)));
  }
  const isAllOwn = entries.every(({ name }) => own.includes(join(folder, name)));
  return isAllOwn ? [...own, folder] : own;
}

/** Deletes what `dev up` has written into the run. A folder stays if it holds anything else. */
export async function deleteRun(run: string): Promise<void> {
  for (const path of await ownPathsOf(run))
    if (OWN_PATH.test(path)) await rm(join(run, path), { recursive: true, force: true });
    else await rmdir(join(run, path));
}
