import { onCluster } from "../access/cluster-access.ts";
import { CONFIG } from "../../shell/config/process-config.ts";
import { command, group, repeated, toggle } from "../../shell/command.ts";
import { PROPOSING } from "../trustee/trustee.ts";
import { haltAction, restartAction, resumeAction, statusAction } from "./log-actions.ts";

const status = command({
  about: "each trustee's and learner's last block, and whether it can sign",
  inputs: { config: CONFIG },
  examples: ["quorate log status"],
  run: onCluster((_given, ...rest) => statusAction(...rest)),
});

const halt = command({
  about: "make this node sign no more blocks, so that the log can be restarted",
  inputs: { config: CONFIG, yes: toggle("-y, --yes", "halt even if the log needs no restart") },
  examples: ["quorate log halt"],
  notes: "Leave the node running. It signs again after the restart, or after `quorate log resume`.",
  run: onCluster((given, ...rest) => haltAction(given, ...rest)),
});

const resume = command({
  about: "undo `log halt`, when the trustees have abandoned the restart",
  inputs: {
    config: CONFIG,
    yes: toggle("-y, --yes", "resume even if a proposed restart may still come into force"),
  },
  examples: ["quorate log resume"],
  run: onCluster((given, ...rest) => resumeAction(given, ...rest)),
});

const restart = command({
  about: "propose a charter that restarts the log after too many nodes have lost their disks",
  inputs: {
    ...PROPOSING,
    without: repeated("--without <name>", "do not wait for this trustee; may be repeated"),
    acceptLoss: toggle("--accept-loss", "continue even if the newest final blocks may be lost"),
  },
  examples: ["quorate log restart --dry-run", "quorate log restart --without trustee-5"],
  notes: "First each trustee runs `quorate log halt`. Afterwards the others run `quorate approve`.",
  run: onCluster((given, ...rest) => restartAction(given, ...rest)),
});

export const COMMANDS = { log: group({ status, halt, restart, resume }) };
