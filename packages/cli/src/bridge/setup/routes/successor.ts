import { isRecord } from "@quorate/core";
import type { BridgeProblem } from "@quorate/platform/settings";
import type { Output } from "../../../shell/terminal.ts";
import {
  type BridgeFile,
  readBridgeFile,
  refusal,
  type Tree,
  withGroups,
} from "../../bridge-file.ts";

const sourceIn = ({ source }: Tree): Tree => (isRecord(source) ? source : {});

/** Reads a bridge file, and starts its route at the block after the old file's end. @throws CliError */
export function readSuccessor(path: string | undefined, oldPath: string, out: Output): BridgeFile {
  const old = readBridgeFile(oldPath);
  const { endBlock } = old.bridge.source;
  if (old.bridge.deployment === undefined)
    throw refusal(old, [
      { path: "deployment", message: "is missing: give --succeeds the file that was published" },
    ]);
  if (endBlock === undefined) {
    const message =
      "is missing, so both consumers would pay each new deposit. Agree with all trustees on a future block, write it here, and have them repeat configure";
    throw refusal(old, [{ path: "source.endBlock", message }]);
  }
  const startBlock = endBlock + 1;
  const file = readBridgeFile(path, (tree) => ({
    ...tree,
    source: { startBlock, ...sourceIn(tree) },
  }));
  const problems = [...contradictions(file, old, endBlock)];
  if (problems.length > 0) throw refusal(file, problems);
  out.note(
    `source.startBlock is ${startBlock}, because ${old.path} ends at block ${endBlock}. Confirm that status shows this end for every trustee`,
  );
  return withGroups(file, { source: { ...sourceIn(file.tree), startBlock } });
}

function* contradictions(
  file: BridgeFile,
  old: BridgeFile,
  endBlock: number,
): Iterable<BridgeProblem> {
  const { name, source, deployment } = file.bridge;
  const differing = (["chainId", "address", "event"] as const).filter((key) =>
    key === "event" ? file.topic !== old.topic : source[key] !== old.bridge.source[key],
  );
  for (const key of differing)
    yield {
      path: `source.${key}`,
      message: `is ${source[key]}, but ${old.bridge.source[key]} in ${old.path}, so that file's later deposits would stay unpaid. For another source, leave out --succeeds`,
    };
  if (name === old.bridge.name)
    yield { path: "name", message: `is ${name} in ${old.path} too, and each route needs its own` };
  if (deployment?.address === old.bridge.deployment?.address)
    yield {
      path: "deployment",
      message: `is the same as in ${old.path}: remove it from the new file`,
    };
  if (source.startBlock > endBlock + 1)
    yield {
      path: "source.startBlock",
      message: `is ${source.startBlock}, but ${old.path} ends at block ${endBlock}, so the deposits between would never be paid. Write ${endBlock + 1}, or leave out --succeeds`,
    };
  if ((source.endBlock ?? Infinity) <= endBlock)
    yield {
      path: "source.endBlock",
      message: `is ${source.endBlock}, but the successor starts at block ${endBlock + 1}, and would pay nothing. Remove it from the new file`,
    };
}
