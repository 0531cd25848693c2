import {
  changesOf,
  type ChangeTerms,
  type Charter,
  type CharterChange,
  checkProposal,
  isoTime,
  LIMITS,
  type NodeId,
  progressOf,
  quorumOf,
  renewCharter,
} from "@quorate/core";
import { drainTrustee, isIndexFilled } from "@quorate/engine";
import { recoverSigner } from "@quorate/evm";
import { systemClock } from "@quorate/platform/telemetry";
import { boundsText, charterSummary, sizeOf } from "../../client/render/charter.ts";
import { paintTrustee } from "../../client/render/status.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { CliError, usageError } from "../../shell/failure.ts";
import { fields, table } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { refuseUnsafeCharter } from "../create/unsafe-threshold.ts";
import {
  type ApproveOptions,
  confirmSigning,
  offerProposal,
  showProposal,
  signProposal,
} from "./approval.ts";
import { warnOfGuards, warnOfLeavers } from "./leaving-guardians.ts";
import { showOpenIds } from "./open-ids.ts";
import { describeProgress, describeProposal, progressJson } from "./render-proposal.ts";
import { checkRulesSwitch } from "./rules-switch.ts";

export interface ProposeOptions extends ApproveOptions {
  readonly threshold?: number | undefined;
  /** Days until the proposal expires. */
  readonly validFor: number;
  readonly dryRun?: true | undefined;
}

/** The default number of days until a proposal expires. */
export const PROPOSAL_DAYS = 7;
const DAY_SECONDS = 86_400;
const VALID_DAYS_MAX = LIMITS.proposalSecondsMax / DAY_SECONDS;

/** Prints the trustees of the charter in force, and which of them the store lists as online. */
export async function listTrustees(
  { epochs }: { readonly epochs?: true | undefined },
  out: Output,
  { store, config: { set, signed }, bans }: Pick<ClusterAccess, "store" | "config" | "bans">,
): Promise<void> {
  const online = new Map((await store.readPresence()).map((p) => [p.peerId, p]));
  const trustees = set.trustees.map(({ nodeId, peerId, evmAddress }) => ({
    nodeId,
    peerId,
    evmAddress,
    online: online.has(peerId),
    banned: bans.has(peerId),
    banReason: bans.get(peerId)?.reason ?? null,
    version: online.get(peerId)?.version ?? null,
  }));
  const observers = [...online.values()]
    .filter(({ peerId }) => !set.byPeerId.has(peerId))
    .map(({ nodeId, peerId, addresses, version, startedAtMs }) => ({
      nodeId,
      peerId,
      addresses,
      version,
      since: isoTime(startedAtMs),
    }));
  const history = signed.map(({ charter }, i) => ({
    epoch: charter.epoch,
    fingerprint: charter.fingerprint,
    threshold: charter.threshold,
    trustees: charter.trustees.length,
    changes: changesOf(signed[i - 1]?.charter ?? charter, charter),
  }));
  const style = out.dataStyle;
  const states = trustees.map((t) => [t.nodeId, paintTrustee(t, style), t.evmAddress, t.peerId]);
  const changes = history.map((h) => [
    String(h.epoch),
    `${h.threshold} of ${h.trustees}`,
    h.changes.join(", ") || "-",
  ]);
  const parts = [
    fields([
      ["cluster", `${style.bold(set.clusterId)}, epoch ${set.epoch}`],
      ["charter", set.fingerprint],
      ["threshold", `${sizeOf(set)}; a change needs ${quorumOf(set)}`],
      ["tolerates", boundsText(set)],
    ]),
    table(["TRUSTEE", "STATE", "EVM ADDRESS", "PEER"], states, style.dim),
    ...(epochs ? [table(["EPOCH", "THRESHOLD", "CHANGES"], changes, style.dim)] : []),
  ];
  out.answer(
    { ...charterSummary(set), trustees, observers, epochs: epochs && history },
    parts.join("\n\n"),
  );
}

/**
 * Proposes a new charter. With a trustee's configuration it also signs, since proposing implies
 * approval.
 * @param edit makes the next charter from the one in force
 */
export async function proposeAction(
  edit: (current: Charter, terms: ChangeTerms) => CharterChange,
  options: ProposeOptions,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { threshold, validFor, dryRun } = options;
  if (!(validFor > 0 && validFor <= VALID_DAYS_MAX))
    throw usageError(`--valid-for must be up to ${VALID_DAYS_MAX} days`);
  const { set: current } = cluster.config;
  const validUntilSeconds = cluster.nowSeconds + Math.round(validFor * DAY_SECONDS);
  const next = edit(current, { validUntilSeconds, threshold });
  if (!next.ok)
    throw new CliError(
      `no change is proposed to charter ${current.epoch}: ${next.error.join("; ")}`,
    );
  const charter = next.value;
  showProposal(charter, out, cluster);
  refuseUnsafeCharter(options, charter, current);
  await warnOfLeavers(charter, out, cluster);
  await checkRulesSwitch(charter, options.without ?? [], out, cluster);
  const risk = await showOpenIds(charter, out, cluster);
  if (risk !== null && (dryRun || options.yes)) out.warn(risk);
  if (dryRun)
    return out.answer(
      { proposed: false, ...charterSummary(charter) },
      "nothing is proposed: a dry run",
    );
  if (risk !== null && options.yes !== true) await confirmSigning([risk], out);
  const proposal = { charter, signatures: new Map() };
  await offerProposal(proposal, options, out, cluster);
  await signProposal(proposal, options, out, cluster);
}

/**
 * Lifts a ban by proposing the current charter again. A ban for a minority vote lasts only as long
 * as its charter.
 */
export async function liftAction(
  name: string,
  options: ProposeOptions,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { trustees, epoch } = cluster.config.set;
  const trustee = trustees.find(({ nodeId, peerId }) => nodeId === name || peerId === name);
  if (trustee === undefined) throw new CliError(`${name} is not a trustee of charter ${epoch}`);
  const ban = cluster.bans.get(trustee.peerId);
  if (ban === undefined) throw new CliError(`${name} is not banned`);
  if (ban.grade === "PROOF")
    throw new CliError(
      `the key of ${name} is banned for ever (${ban.reason}): give it new keys with ${COMMAND} trustee replace`,
    );
  return await proposeAction(renewCharter, options, out, cluster);
}

/** Prints every stored proposal, with its approvals, or the reason why it can't come into force. */
export async function proposalsAction(
  out: Output,
  { store, chain, config, bans, nowSeconds }: ClusterAccess,
): Promise<void> {
  const { set: current } = config;
  const proposals = (await store.readProposals()).map(({ charter, signatures }) => ({
    charter,
    fits: checkProposal(charter, current, nowSeconds),
    progress: progressOf(charter, signatures, current, chain.domain, recoverSigner),
  }));
  const open = proposals.filter(({ fits }) => fits.ok).length;
  const documents = proposals.map(({ charter, fits, progress }) => ({
    ...charterSummary(charter),
    changes: changesOf(current, charter),
    ...progressJson(charter, progress),
    problem: fits.ok ? null : fits.error,
    rivals: fits.ok ? open - 1 : 0,
  }));
  const texts = proposals.map(({ charter, fits, progress }) => {
    const state = fits.ok ? describeProgress(charter, progress) : out.dataStyle.bad(fits.error);
    return `${describeProposal(current, charter, bans)}\n${state}\n`;
  });
  const text = texts.join("\n") || `no change is proposed to charter ${current.epoch}`;
  out.answer({ epoch: current.epoch, proposals: documents }, text);
  for (const { charter, fits, progress } of proposals)
    if (fits.ok && progress.complete !== null)
      out.warn(
        `a proposal has all its approvals, and is not in force yet. To send it: ${COMMAND} approve ${charter.fingerprint}`,
      );
  if (open > 1 && !out.json)
    out.note(
      `${open} proposals compete: the contract accepts the first that has all its approvals, and the others become invalid`,
    );
}

/** Waits until no open id needs a departed trustee, or a trustee's replaced keys. */
export async function drainAction(
  nodeId: NodeId,
  out: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { store, config, log } = cluster;
  const { set: current, sets, signed } = config;
  const successor = current.byNodeId.get(nodeId);
  const trustee = signed
    .flatMap(({ charter }) => charter.byNodeId.get(nodeId) ?? [])
    .findLast(
      ({ peerId, evmAddress }) =>
        peerId !== successor?.peerId || evmAddress !== successor.evmAddress,
    );
  if (trustee === undefined && successor !== undefined)
    throw new CliError(`${nodeId} is still a trustee: first propose to remove it`);
  if (trustee === undefined) throw new CliError(`${nodeId} never was a trustee`);
  // If only the EVM key changed, the same node keeps running, and must sign with the old key until
  // the earlier results are delivered.
  const keepsNode = trustee.peerId === successor?.peerId;
  const formerKeys = `the former ${keepsNode ? "EVM key" : "keys"} of ${nodeId}`;
  const leaver = successor === undefined ? nodeId : formerKeys;
  const ownSets = [...sets].filter(
    ([, { byPeerId }]) =>
      !keepsNode || byPeerId.get(trustee.peerId)?.evmAddress !== successor?.evmAddress,
  );
  await drainTrustee(trustee, {
    store,
    sets: new Map(ownSets),
    isIndexFilled: isIndexFilled(config),
    awaitsDelivery: keepsNode || log !== undefined,
    clock: systemClock(),
    onProgress: (open) => {
      if (open > 0) out.note(`open transactions that need ${leaver}: ${open}`);
    },
  });
  const advice = keepsNode
    ? "give its node the new key in evmKeyFile or evmSigner, and restart it"
    : `${successor ? "their" : "its"} node may be stopped`;
  out.answer({ nodeId, drained: true }, `nothing needs ${leaver} any more: ${advice}`);
  await warnOfGuards([nodeId], out, cluster, { haveLeft: true });
}
