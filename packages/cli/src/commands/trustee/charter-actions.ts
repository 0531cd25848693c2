import { recoverSigner } from "@quorate/chain-evm";
import {
  type ChangeTerms,
  type Charter,
  type CharterChange,
  checkProposal,
  LIMITS,
  type NodeId,
  progressOf,
  renewCharter,
} from "@quorate/core";
import { drainTrustee } from "@quorate/engine";
import { systemClock } from "@quorate/telemetry";
import type { ClusterAccess } from "../../cluster-access.ts";
import { CliError, usageError } from "../../failure.ts";
import { changesOf, charterSummary, membersJson, renderMembers } from "../../render/charter.ts";
import { describeProgress, describeProposal, progressJson } from "../../render/proposal.ts";
import { jsonDocument, type Output } from "../../terminal.ts";
import {
  type ApproveOptions,
  offerProposal,
  reportSigned,
  showProposal,
  signProposal,
  warn,
} from "./approval.ts";

export interface ProposeOptions extends ApproveOptions {
  readonly threshold?: number | undefined;
  /** Days. */
  readonly validFor: number;
  readonly dryRun?: true | undefined;
}

const DAY_SECONDS = 86_400;
const VALID_DAYS_MAX = LIMITS.proposalSecondsMax / DAY_SECONDS;

export async function listTrustees(
  options: { readonly epochs?: true | undefined },
  terminal: Output,
  { store, config, bans }: ClusterAccess,
): Promise<void> {
  const presence = await store.readPresence();
  const members = { config, presence, bans };
  terminal.answer(
    membersJson(members, options),
    renderMembers(members, options, terminal.dataStyle),
  );
  warn(config.set, terminal);
}

/**
 * Puts a change before the trustees, and signs it where the configuration is a trustee's: who proposes also wants it.
 * @param edit makes the next charter from the one in force
 */
export async function proposeAction(
  edit: (current: Charter, terms: ChangeTerms) => CharterChange,
  options: ProposeOptions,
  terminal: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { threshold, validFor, dryRun } = options;
  if (!(validFor > 0 && validFor <= VALID_DAYS_MAX))
    throw usageError(`--valid-for must be up to ${VALID_DAYS_MAX} days`);
  const { set: current } = cluster.config;
  const validUntilSeconds = cluster.nowSeconds + Math.round(validFor * DAY_SECONDS);
  const next = edit(current, { validUntilSeconds, threshold });
  if (!next.ok)
    throw new CliError(`nothing is proposed to charter ${current.epoch}: ${next.error.join("; ")}`);
  const charter = next.value;
  showProposal(charter, terminal, cluster);
  if (dryRun)
    return terminal.answer(
      { proposed: false, ...charterSummary(charter) },
      "nothing is proposed: a dry run",
    );
  const proposal = { charter, signatures: new Map() };
  await offerProposal(proposal, options, terminal, cluster);
  const signed = await signProposal(proposal, options, terminal, cluster);
  reportSigned(signed, options, terminal, cluster);
}

/** Proposes the charter in force again: a ban for a minority vote ends with its charter. */
export async function liftAction(
  name: string,
  options: ProposeOptions,
  terminal: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const { trustees, epoch } = cluster.config.set;
  const trustee = trustees.find(({ nodeId, peerId }) => nodeId === name || peerId === name);
  if (trustee === undefined) throw new CliError(`${name} is no trustee of charter ${epoch}`);
  const ban = cluster.bans.get(trustee.peerId);
  if (ban === undefined) throw new CliError(`${name} is not banned`);
  if (ban.grade === "PROOF")
    throw new CliError(
      `the key of ${name} is banned for ever (${ban.reason}): remove the trustee, and add it again with new keys`,
    );
  return await proposeAction(renewCharter, options, terminal, cluster);
}

/** All that is proposed, for what it is. */
export async function proposalsAction(
  terminal: Output,
  { store, chain, config, bans, nowSeconds }: ClusterAccess,
): Promise<void> {
  const { set: current } = config;
  const proposals = (await store.readProposals()).map(({ charter, signatures }) => ({
    charter,
    fits: checkProposal(charter, current, nowSeconds),
    progress: progressOf(charter, signatures, current, chain.domain, recoverSigner),
  }));
  const open = proposals.filter(({ fits }) => fits.ok).length;
  if (terminal.json)
    return terminal.data(
      jsonDocument({
        epoch: current.epoch,
        proposals: proposals.map(({ charter, fits, progress }) => ({
          ...charterSummary(charter),
          changes: changesOf(current, charter),
          ...progressJson(charter, progress),
          problem: fits.ok ? null : fits.error,
          rivals: fits.ok ? open - 1 : 0,
        })),
      }),
    );
  if (proposals.length === 0) terminal.data(`nothing is proposed to charter ${current.epoch}`);
  for (const { charter, fits, progress } of proposals)
    terminal.data(
      fits.ok
        ? `${describeProposal(current, charter, bans)}\n${describeProgress(charter, progress)}\n`
        : `${describeProposal(current, charter, bans)}\n${terminal.dataStyle.bad(fits.error)}\n`,
    );
  if (open > 1)
    terminal.note(
      `${open} proposals are rivals: the contract takes the one that is complete first, and the others end with it`,
    );
}

/** Waits until no open transaction needs a trustee that has left. */
export async function drainAction(
  nodeId: NodeId,

  terminal: Output,
  { store, config }: ClusterAccess,
): Promise<void> {
  const { set: current, sets, signed } = config;
  if (current.byNodeId.has(nodeId))
    throw new CliError(`${nodeId} is a trustee: propose first to go on without it`);
  const left = signed.findLast(({ charter }) => charter.byNodeId.has(nodeId));
  const trustee = left?.charter.byNodeId.get(nodeId);
  if (trustee === undefined) throw new CliError(`${nodeId} never was a trustee`);
  await drainTrustee(trustee, {
    store,
    sets,
    clock: systemClock(),
    onProgress: (open) => {
      if (open > 0) terminal.note(`open transactions that need ${nodeId}: ${open}`);
    },
  });
  terminal.answer(
    { nodeId, drained: true },
    `nothing needs ${nodeId} any more: its node may be stopped`,
  );
}
