// Checks the sending side of a LayerZero path. The DVN can attest a packet only if its source-chain
// contract (`QuorateDvnSource`, the "source half") was assigned a job for it.

import type { Hex } from "@quorate/core/ports";
import type { MessagePath } from "../views.ts";
import { defaultLibraryWarning, type Finding, findingsOn } from "./findings.ts";
import { readDvnConfig } from "./layerzero.ts";
import type { ViewReader } from "./reader.ts";

/** A `QuorateDvnSource`. */
export interface SourceHalf {
  readonly address: Hex;
  readonly path: MessagePath;
  readonly library: Hex;
}

const NO_JOB =
  "so the adapter can never attest its packets. Once the adapter is required, one such packet blocks the channel";

export async function judgeSendConfig(
  reader: ViewReader,
  endpoint: Hex,
  half: SourceHalf,
): Promise<readonly Finding[]> {
  const { sender, destination } = half.path;
  const jobs = await judgeJobs(reader, endpoint, half);
  const view = "isDefaultSendLibrary(address,uint32)";
  const isDefault = (await reader.word(endpoint, view, sender, destination)) === 1n;
  return isDefault ? [jobs, defaultLibraryWarning("send")] : [jobs];
}

async function judgeJobs(reader: ViewReader, endpoint: Hex, half: SourceHalf): Promise<Finding> {
  const { ok, fail, unknown } = findingsOn("installation.jobs");
  const { sender, destination } = half.path;
  const view = "getSendLibrary(address,uint32)";
  const library = await reader.address(endpoint, view, sender, destination);
  if (library === null) return unknown("the endpoint names no send library");
  if (library !== half.library)
    return fail(
      `${sender} sends through the library ${library}, but the source half serves ${half.library}, ${NO_JOB}`,
      "restore that library with the endpoint's setSendLibrary",
    );
  const config = await readDvnConfig(reader, library, sender, destination);
  if (config === null) return unknown(`${library} does not show its list of DVNs`);
  const dvns = [...config.required, ...config.optional];
  if (!dvns.includes(half.address))
    return fail(
      `the send configuration of ${sender} lacks the source half ${half.address}, ${NO_JOB}`,
      "add it to requiredDVNs with the endpoint's setConfig",
    );
  for (const dvn of dvns)
    if (!(await reader.hasCode(dvn)))
      return fail(
        `the send configuration lists ${dvn}, which has no code on the sending chain, so each send reverts`,
        "list each DVN by its address on the sending chain, with the endpoint's setConfig",
      );
  const allowed = (await reader.word(half.address, "confirmationsMax()")) ?? 0n;
  if (config.confirmations > allowed)
    return fail(
      `the send configuration asks for ${config.confirmations} confirmations, but the source half allows ${allowed}, so each send reverts`,
      "lower the confirmations with the endpoint's setConfig",
    );
  return ok(`the send configuration of ${sender} lists the source half`);
}
