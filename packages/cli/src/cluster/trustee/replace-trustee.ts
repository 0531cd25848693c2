import {
  type ChangeTerms,
  type Charter,
  type CharterChange,
  err,
  makeCharter,
  type NodeId,
  renewCharter,
  type Trustee,
} from "@quorate/core";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError } from "../../shell/failure.ts";
import type { Output } from "../../shell/terminal.ts";
import { type ProposeOptions, proposeAction } from "./charter-actions.ts";

/**
 * Proposes one charter in which `successor` replaces a trustee, so that the number of trustees
 * never drops. The successor may have the same name.
 */
export async function replaceAction(
  nodeId: NodeId,
  successor: Trustee,
  options: ProposeOptions,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  if (cluster.bans.get(successor.peerId)?.grade === "PROOF")
    throw new CliError(
      `the card's vote key is banned for ever: make new keys with ${COMMAND} trustee create`,
    );
  const leaver = cluster.config.set.byNodeId.get(nodeId);
  if (leaver?.peerId === successor.peerId) out.warn(`the card keeps the vote key of ${nodeId}`);
  if (leaver?.evmAddress === successor.evmAddress)
    out.warn(`the card keeps the EVM key of ${nodeId}`);
  const edit = (current: Charter, terms: ChangeTerms): CharterChange =>
    replaceTrustee(current, nodeId, successor, terms);
  await proposeAction(edit, options, out, cluster);
  if (!out.json)
    out.note(
      `\nThe contract accepts the old keys for a day after the change. If they are stolen, end that grace period\nas soon as the change is in force:\n  ${COMMAND} trustee renew`,
    );
}

function replaceTrustee(
  current: Charter,
  nodeId: NodeId,
  successor: Trustee,
  terms: ChangeTerms,
): CharterChange {
  const leaver = current.byNodeId.get(nodeId);
  if (leaver === undefined) {
    const names = [...current.byNodeId.keys()].join(", ");
    return err([`${nodeId} is not a trustee of epoch ${current.epoch} (these are: ${names})`]);
  }
  if (leaver.peerId === successor.peerId && leaver.evmAddress === successor.evmAddress)
    return err([
      `the card has the present keys of ${nodeId}: make new ones with ${COMMAND} trustee create`,
    ]);
  const renewed = renewCharter(current, terms);
  if (!renewed.ok) return renewed;
  const trustees = current.trustees.map((one) => (one === leaver ? successor : one));
  return makeCharter({ ...renewed.value, trustees });
}
