import { isRecord } from "@quorate/core";
import type { Problem } from "./problem.ts";
import { meaningOf } from "./settings-of.ts";

const IN_CHARTER = "the charter sets this rule for all trustees: see quorate trustee rules";
const NO_SILENCE_BAN = "silence no longer bans a trustee";

/**
 * Keys that have no effect, each with the reason. Releases up to 0.6.0 ran on files that have them,
 * so such a file must still open. No flag or variable can set them.
 */
export const RETIRED_KEYS: Readonly<Record<string, string>> = {
  "protocol.policy": IN_CHARTER,
  "protocol.settleMs": IN_CHARTER,
  "protocol.deadlineMs": IN_CHARTER,
  "protocol.profile": NO_SILENCE_BAN,
  "protocol.silenceStreakMax": NO_SILENCE_BAN,
  "network.bootstrap": "nodes find each other in etcd, or by consensus.peers",
  "steps.directory": "processes no longer record traces",
  "chain.deployedAtBlock": "the submitter no longer imports the contract's events",
  "sender.resendHeads": "transactions are now resent after a set time: see sender.resendMs",
  historyThread: "history always runs in a second thread",
  "ledger.port":
    "only api.port serves the ledger: each node needs the URL of the API in its ledger.sources",
};

/**
 * Takes the retired keys out of a configuration file, and rewrites the old form of `chain.finality`.
 * @param tree the file's content, which is changed in place
 * @returns a warning for each key that was taken out
 */
export function dropRetiredKeys(tree: Record<string, unknown>, fileName: string): Problem[] {
  const warnings: Problem[] = [];
  for (const [path, why] of Object.entries(RETIRED_KEYS))
    if (meaningOf({ kind: "text" }, takeOut(tree, path)) !== undefined)
      warnings.push({ path, source: fileName, message: `is ignored, because ${why}` });
  // Delete these groups only if they are now empty. One with an unknown key stays, so that the
  // schema refuses it.
  for (const name of ["protocol", "steps"]) {
    const group = tree[name];
    if (isRecord(group) && Object.keys(group).length === 0) delete tree[name];
  }
  const chain = tree["chain"];
  if (isRecord(chain) && isRecord(chain["finality"]))
    chain["finality"] = depthOf(chain["finality"]);
  return warnings;
}

function takeOut(tree: Record<string, unknown>, path: string): unknown {
  const [key = "", name] = path.split(".").reverse();
  const group = name === undefined ? tree : tree[name];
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
