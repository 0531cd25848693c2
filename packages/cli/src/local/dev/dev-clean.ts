import { basename, join, resolve } from "node:path";
import { command, flagOr, toggle } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, exitCodeIf } from "../../shell/failure.ts";
import { DEV_DIRECTORY_DEFAULT } from "../../shell/options.ts";
import { isAlive } from "./process-ref.ts";
import { deleteRun } from "./run-files.ts";
import { forgetLastRun, mayOwnEther, runsIn } from "./runs.ts";
import { readState } from "./state.ts";
import { dirFlag } from "./summary.ts";

export const DIR = flagOr(DEV_DIRECTORY_DEFAULT, "--dir <dir>", "the directory given to `dev up`");

export const clean = command({
  about: "delete the clusters that `dev up` made, with their keys, data and chains",
  inputs: {
    dir: DIR,
    abandonEther: toggle(
      "--abandon-ether",
      "also delete the clusters of `dev up --rpc`, whose keys may own ether on that chain",
    ),
  },
  examples: ["quorate dev clean"],
  notes: `It deletes the files whose names dev up uses, and the data folders etcd, postgres, blocks, ledger
and votes.journal.documents with all their content. Other files stay. Exit code 1 if a cluster is kept.`,
  run: async ({ dir, abandonEther }, out) => {
    const directory = resolve(dir);
    const state = await readState(directory);
    // A killed supervisor may have left its processes running.
    const processes = state ? [state.supervisor, ...state.components.map((c) => c.process)] : [];
    if ((await Promise.all(processes.map(isAlive))).includes(true))
      throw new CliError(
        `nothing is deleted, because a cluster runs in ${directory}. Stop it with: ${COMMAND} dev down ${dirFlag(dir)}`.trimEnd(),
      );
    const runs = await runsIn(directory);
    const kept = abandonEther ? [] : runs.filter(mayOwnEther);
    const deleted = runs.filter((run) => !kept.includes(run));
    const last = join(directory, basename(state?.summary?.directory ?? ""));
    if (state !== null && !kept.includes(last)) await forgetLastRun(directory);
    for (const run of deleted) await deleteRun(run);
    out.answer({ directory, deleted, kept }, `clusters deleted in ${directory}: ${deleted.length}`);
    for (const run of kept)
      out.note(
        `${run} is kept: it ran on a chain of --rpc, where the keys in its cluster/*/evm.key may own ether. Move any ether that you need, then give --abandon-ether`,
      );
    return exitCodeIf(kept.length === 0);
  },
});
