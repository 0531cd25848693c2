import { isRecord } from "@quorate/core";
import { envNameOf } from "../environment.ts";
import type { Problem } from "../problem.ts";
import { meaningOf } from "../settings-of.ts";

const IN_CHARTER = "the charter sets this rule for all trustees: see quorate trustee rules";
const NO_SILENCE_BAN = "silence no longer bans a trustee";

/** Settings of the pre-charter release that are accepted and have no effect, each with the reason. */
export const IGNORED_SETTINGS: Readonly<Record<string, string>> = {
  "protocol.policy": IN_CHARTER,
  "protocol.settleMs": IN_CHARTER,
  "protocol.deadlineMs": IN_CHARTER,
  "protocol.profile": NO_SILENCE_BAN,
  "protocol.silenceStreakMax": NO_SILENCE_BAN,
  "network.bootstrap": "nodes find each other in etcd, or by consensus.peers",
  "steps.directory": "processes no longer record traces",
  "chain.deployedAtBlock": "the submitter no longer imports the contract's events",
  "sender.resendHeads": "transactions are now resent after a set time: see sender.resendMs",
};

/** The sources of settings that override the configuration file. */
interface Overrides {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly flags: Readonly<Record<string, string | undefined>>;
  readonly set: readonly string[];
}

/**
 * Takes the ignored settings out of a configuration, and rewrites the old form of `chain.finality`.
 * @param tree the file's content, which is changed in place
 * @returns the remaining overrides, and a warning for each setting that was taken out
 */
export function withoutPrecharterSettings(
  tree: Record<string, unknown>,
  fileName: string,
  given: Overrides,
): Pick<Overrides, "env" | "set"> & { readonly warnings: readonly Problem[] } {
  const env = { ...given.env };
  let set = given.set;
  const warnings: Problem[] = [];
  for (const [path, why] of Object.entries(IGNORED_SETTINGS)) {
    const variable = envNameOf(path);
    const isOwnPair = (pair: string): boolean => pair.startsWith(`${path}=`);
    const values = new Map([
      ["--set", set.find(isOwnPair)],
      ["--bootstrap", path === "network.bootstrap" ? given.flags["bootstrap"] : undefined],
      [variable, env[variable]],
      [fileName, takeOut(tree, path)],
    ]);
    for (const [source, value] of values)
      if (meaningOf({ kind: "text" }, value) !== undefined)
        warnings.push({ path, source, message: `is ignored, because ${why}` });
    delete env[variable];
    set = set.filter((pair) => !isOwnPair(pair));
  }
  // Delete these groups only if they are now empty. One with an unknown key stays, so that the
  // schema refuses it.
  for (const name of ["protocol", "steps"]) {
    const group = tree[name];
    if (isRecord(group) && Object.keys(group).length === 0) delete tree[name];
  }
  const chain = tree["chain"];
  if (isRecord(chain) && isRecord(chain["finality"]))
    chain["finality"] = depthOf(chain["finality"]);
  return { env, set, warnings };
}

function takeOut(tree: Record<string, unknown>, path: string): unknown {
  const [name = "", key = ""] = path.split(".");
  const group = tree[name];
  if (!isRecord(group)) return undefined;
  const value = group[key];
  delete group[key];
  return value;
}

/**
 * Converts the old object form of `chain.finality`. A malformed object is left for the schema to
 * refuse, because guessing could weaken finality.
 */
function depthOf(finality: Record<string, unknown>): unknown {
  const { kind, blocks, ...others } = finality;
  if (Object.keys(others).length > 0) return finality;
  if (kind === "confirmations" && typeof blocks === "number") return blocks;
  const isTag = kind === "finalized" || kind === "safe";
  return isTag && blocks === undefined ? kind : finality;
}
