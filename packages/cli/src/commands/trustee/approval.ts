import { createCertificateSigner, loadKeyFile, recoverSigner } from "@quorate/chain-evm";
import {
  type Charter,
  checkProposal,
  type EvmAddress,
  type ProposalProgress,
  parseBytes32,
  progressOf,
  proposalsToDrop,
  type SignedCharter,
  signingDigest,
} from "@quorate/core";
import { ChainError, type CharterProposal, StoreError } from "@quorate/ports";
import type { ClusterAccess, ConfigOption } from "../../cluster-access.ts";
import { COMMAND } from "../../command-name.ts";
import { CliError, EXIT, usageError } from "../../failure.ts";
import { charterSummary, warningsOf } from "../../render/charter.ts";
import { describeProgress, describeProposal, progressJson } from "../../render/proposal.ts";
import { jsonDocument, type Terminal } from "../../terminal.ts";
import { joinApprovals, writeApprovals } from "./approval-file.ts";

export interface ApproveOptions extends ConfigOption {
  /** File with the key that pays for the call that puts the charter in force. */
  readonly payWith?: string;
  /** File for the charter with its signatures, to be handed on. */
  readonly out?: string;
  readonly json?: true;
}

/**
 * Signs a proposal with this trustee's key, and puts it in force when enough have. May be given again.
 * @param named the proposal's hash, or files that trustees have handed on: then etcd can't keep them apart
 */
export async function approveAction(
  named: readonly string[],
  options: ApproveOptions,
  terminal: Terminal,
  cluster: ClusterAccess,
): Promise<number> {
  const [hash = ""] = named;
  const isHash = named.length === 1 && hash.startsWith("0x");
  const proposal = isHash
    ? await findProposal(hash, cluster)
    : await joinedProposal(named, cluster);
  showProposal(proposal.charter, options, terminal, cluster);
  if (!(await terminal.confirm("Sign it? A signature can't be taken back.")))
    throw new CliError("nothing is signed");
  if (!isHash) await offerProposal(proposal, options, terminal, cluster);
  const signed = await signProposal(proposal, options, terminal, cluster);
  reportSigned(signed, options, terminal, cluster);
  return EXIT.ok;
}

/** @throws CliError when nobody proposes it, or it can't come into force any more */
export async function findProposal(hash: string, cluster: ClusterAccess): Promise<CharterProposal> {
  const parsed = parseBytes32(hash);
  if (!parsed.ok) throw usageError(`name the proposal by its whole hash: ${COMMAND} proposals`);
  const fingerprint = parsed.value;
  const proposals = await cluster.store.readProposals();
  const found = proposals.find(({ charter }) => charter.fingerprint === fingerprint);
  const old = cluster.config.signed.find(({ charter }) => charter.fingerprint === fingerprint);
  const charter = (found ?? old)?.charter;
  if (charter !== undefined) checkOpen(charter, cluster);
  if (found !== undefined) return found;
  throw new CliError(`nobody proposes ${fingerprint} now; see ${COMMAND} proposals`);
}

async function joinedProposal(
  files: readonly string[],
  cluster: ClusterAccess,
): Promise<CharterProposal> {
  const proposal = await joinApprovals(files, cluster.chain.domain);
  checkOpen(proposal.charter, cluster);
  return proposal;
}

/** @throws CliError when it can't come into force any more */
function checkOpen(
  charter: Charter,
  { config, nowSeconds }: Pick<ClusterAccess, "config" | "nowSeconds">,
): void {
  const { epoch, fingerprint } = charter;
  if (config.signed.some((one) => one.charter.fingerprint === fingerprint))
    throw new CliError(`charter ${epoch} (${fingerprint}) came into force already`);
  const fits = checkProposal(charter, config.set, nowSeconds);
  if (!fits.ok) throw new CliError(fits.error);
}

/** Says what a charter changes and what speaks against it, before anybody signs it. */
export function showProposal(
  charter: Charter,
  { json }: Pick<ApproveOptions, "json">,
  terminal: Terminal,
  { config, bans }: Pick<ClusterAccess, "config" | "bans">,
): void {
  const text = describeProposal(config.set, charter, bans);
  if (json === true) terminal.note(text);
  else terminal.data(text);
  warn(charter, terminal, config.set);
}

/** @param before the charter that it would follow */
export function warn(charter: Charter, terminal: Terminal, before?: Charter): void {
  for (const { loud, text } of warningsOf(charter, before))
    terminal.note(
      loud ? terminal.style.bad(`WARNING: ${text}`) : terminal.style.warn(`warning: ${text}`),
    );
}

/**
 * Puts a proposal with its signatures into etcd, where all find it.
 * @throws CliError when etcd does not take it and no file is written that could be handed on instead
 */
export async function offerProposal(
  { charter, signatures }: CharterProposal,
  { out }: Pick<ApproveOptions, "out">,
  terminal: Terminal,
  { store, chain, config, nowSeconds }: ClusterAccess,
): Promise<void> {
  try {
    await store.propose(charter, {
      makeRoom: (open) =>
        proposalsToDrop(open, config.set, nowSeconds, chain.domain, recoverSigner),
    });
    for (const [signer, signature] of signatures)
      await store.approve(charter.fingerprint, signer, signature);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const text = `etcd does not take the proposal: ${error.message}`;
    if (out === undefined)
      throw new CliError(`${text}. With --out FILE it can be handed on`, { cause: error });
    terminal.note(terminal.style.warn(`warning: ${text}. Hand on ${out}`));
  }
}

/** What a trustee's signature has led to. */
export interface SignedProposal {
  readonly charter: Charter;
  readonly progress: ProposalProgress;
  /** False when the key is no trustee's. */
  readonly signed: boolean;
  /** In which the contract took the charter; null when it has not yet. */
  readonly block: bigint | null;
}

/** Signs with the key of the cluster's configuration, and brings the charter to the contract when enough have signed. */
export async function signProposal(
  { charter, signatures }: CharterProposal,
  options: Pick<ApproveOptions, "payWith" | "out">,
  terminal: Terminal,
  cluster: ClusterAccess,
): Promise<SignedProposal> {
  const { payWith, out } = options;
  const { chain, config, evmKeyFile } = cluster;
  const { set: current } = config;
  const signer =
    evmKeyFile === null
      ? null
      : createCertificateSigner({ privateKey: await loadKeyFile(evmKeyFile) });
  const all = new Map(signatures);
  const isTrustee = signer !== null && current.signers.includes(signer.address);
  if (isTrustee) {
    const signature = signer.sign(signingDigest(charter.fingerprint, chain.domain));
    all.set(signer.address, signature);
    const own = { charter, signatures: new Map([[signer.address, signature]]) };
    await offerProposal(own, options, terminal, cluster);
  }
  const progress = progressOf(charter, all, current, chain.domain, recoverSigner);
  if (out !== undefined) await writeApprovals(out, { charter, signatures: progress.signatures });
  const payer = payWith ?? evmKeyFile;
  const block =
    progress.complete === null || payer === null
      ? null
      : await putInForce(progress.complete, payer, signer?.address ?? null, cluster);
  return { charter, progress, signed: isTrustee, block };
}

/** @returns the block in which the contract took it; null when the trustee's own account can't pay */
async function putInForce(
  next: SignedCharter,
  payer: string,
  own: EvmAddress | null,
  { chain, config, evmKeyFile, send }: ClusterAccess,
): Promise<bigint | null> {
  if (payer === evmKeyFile && own !== null && (await chain.balanceWei(own)) === 0n) return null;
  try {
    return (await send(chain.encodeAdvance(config.set, next), payer)).blockNumber;
  } catch (cause) {
    if (!(cause instanceof ChainError) || cause.code !== "REVERTED") throw cause;
    throw new CliError(
      `the contract refuses charter ${next.charter.epoch} (${next.charter.fingerprint}): another one was first, or its time is over. See ${COMMAND} proposals`,
      { cause },
    );
  }
}

/** Says how far the proposal has come, and what is next. */
export function reportSigned(
  { charter, progress, signed, block }: SignedProposal,
  { json, out }: Pick<ApproveOptions, "json" | "out">,
  terminal: Terminal,
  { config, evmKeyFile }: Pick<ClusterAccess, "config" | "evmKeyFile">,
): void {
  const { set: current } = config;
  if (!signed)
    terminal.note(
      `not signed: ${evmKeyFile ?? "this configuration"} holds no key of a trustee of charter ${current.epoch}`,
    );
  if (json === true) {
    const inForce = block !== null;
    const how = progressJson(charter, progress);
    terminal.data(jsonDocument({ proposed: true, inForce, ...charterSummary(charter), ...how }));
    return;
  }
  terminal.data(describeProgress(charter, progress));
  const approve = `${COMMAND} approve ${out ?? charter.fingerprint}`;
  if (block !== null)
    terminal.data(
      `in force since block ${block}: every node goes by it once that block is final, within a minute`,
    );
  else if (progress.complete === null)
    terminal.note(`\nNext, each of the others from its own directory:\n  ${approve}`);
  else
    terminal.note(
      `\nEnough have signed. To put it in force, name a key with money:\n  ${approve} --pay-with FILE`,
    );
}
