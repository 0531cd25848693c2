import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Charter,
  charterDocument,
  charterToJson,
  checkProposal,
  type EvmAddress,
  type ProposalProgress,
  parseBytes32,
  progressOf,
  proposalsToDrop,
  type Signature,
  type SignedCharter,
  type SigningDomain,
  signingDigest,
} from "@quorate/core";
import { ChainError, type CharterProposal, StoreError, signDocument } from "@quorate/core/ports";
import { createCertificateSigner, loadKeyFile, recoverSigner, type TrusteeKey } from "@quorate/evm";
import { saveFile, loadCharter } from "@quorate/platform/files";
import { charterSummary, warningsOf } from "../../client/render/charter.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { offerToCancel, requireConsent } from "../../shell/consent.ts";
import { CliError, must, usageError } from "../../shell/failure.ts";
import { jsonDocument, type Output } from "../../shell/terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { refuseUnsafeCharter, type ThresholdChoice } from "../create/unsafe-threshold.ts";
import { warnOfLeavers } from "./leaving-guardians.ts";
import { checkLogSize, checkPendingCharters, checkRestart, whyHeldBack } from "./log-checks.ts";
import { showOpenIds } from "./open-ids.ts";
import { describeProgress, describeProposal, progressJson } from "./render-proposal.ts";
import { checkRulesSwitch } from "./rules-switch.ts";

/**
 * Polling for other trustees' approvals in BFT mode. Nodes gossip them every 2 s, and this waits 3
 * s.
 */
const GOSSIP = { looks: 7, pauseMs: 500 } as const;
/**
 * Polling for another trustee's pending transaction with the same charter. This waits about two
 * Ethereum blocks.
 */
const POOL = { looks: 50, pauseMs: 500 } as const;

const FILE_RISK = "the file's author chose this charter, so check the changes above";

export interface ApproveOptions extends ThresholdChoice {
  /** File with the key that pays for the call that puts the charter in force. */
  readonly payWith?: string | undefined;
  /** File to which the charter and its signatures are written, for passing to other trustees. */
  readonly out?: string | undefined;
  /** The processes to leave out of the check that all processes support a new rules version. */
  readonly without?: readonly string[] | undefined;
  /** Sign without asking, also if the charter endangers open ids. */
  readonly yes?: true | undefined;
}

/**
 * Signs a proposal with this trustee's key, and puts it in force once enough trustees have signed.
 * It can safely be repeated.
 * @param named the proposal's hash, or files signed by other trustees. With files, a faulty etcd
 * can't keep the signatures from being combined
 */
export async function approveAction(
  named: readonly string[],
  options: ApproveOptions,
  terminal: Output,
  cluster: ClusterAccess,
): Promise<void> {
  const [hash = ""] = named;
  const isHash = named.length === 1 && hash.startsWith("0x");
  const proposal = isHash
    ? await findProposal(hash, cluster)
    : await joinApprovals(named, cluster.chain.domain);
  checkOpen(proposal.charter, cluster);
  showProposal(proposal.charter, terminal, cluster);
  refuseUnsafeCharter(options, proposal.charter, cluster.config.set);
  await warnOfLeavers(proposal.charter, terminal, cluster);
  await checkRulesSwitch(proposal.charter, options.without ?? [], terminal, cluster);
  const risk = await showOpenIds(proposal.charter, terminal, cluster);
  // A hash says what is signed. A file's name does not.
  const risks = [...(isHash ? [] : [FILE_RISK]), ...(risk === null ? [] : [risk])];
  if (options.yes !== true) await confirmSigning(risks, terminal);
  else if (risk !== null) terminal.warn(risk);
  if (!isHash) await offerProposal(proposal, options, terminal, cluster);
  await signProposal(proposal, options, terminal, cluster);
}

/**
 * Asks before a charter is signed, if there is any risk. Otherwise a script goes on, and a person
 * may still cancel.
 * @throws CliError
 */
export async function confirmSigning(risks: readonly string[], terminal: Output): Promise<void> {
  const question = "Sign it? A signature can't be taken back.";
  const undone = "nothing is signed";
  if (risks.length === 0) return await offerToCancel(question, undone, terminal);
  await requireConsent({ risk: risks.join(". Also, "), question, undone, flag: "--yes" }, terminal);
}

/** @throws CliError if no open proposal has this hash, or it can no longer come into force */
export async function findProposal(hash: string, cluster: ClusterAccess): Promise<CharterProposal> {
  const parsed = parseBytes32(hash);
  if (!parsed.ok) throw usageError(`name the proposal by its full hash: ${COMMAND} proposals`);
  const fingerprint = parsed.value;
  const proposals = await cluster.store.readProposals();
  const found = proposals.find(({ charter }) => charter.fingerprint === fingerprint);
  const old = cluster.config.signed.find(({ charter }) => charter.fingerprint === fingerprint);
  const charter = (found ?? old)?.charter;
  if (charter !== undefined) checkOpen(charter, cluster);
  if (found !== undefined) return found;
  throw new CliError(`no open proposal has the hash ${fingerprint}; see ${COMMAND} proposals`);
}

/** @throws CliError if the charter is already in force, or can no longer come into force */
function checkOpen(charter: Charter, { config, nowSeconds }: ClusterAccess): void {
  const { epoch, fingerprint } = charter;
  if (config.signed.some((one) => one.charter.fingerprint === fingerprint))
    throw new CliError(`charter ${epoch} (${fingerprint}) came into force already`);
  must(checkProposal(charter, config.set, nowSeconds));
}

/**
 * Checks a proposed charter, and prints its changes and warnings before anyone signs it.
 * @throws CliError
 */
export function showProposal(charter: Charter, terminal: Output, cluster: ClusterAccess): void {
  const { config, bans } = cluster;
  checkLogSize(charter, cluster);
  checkPendingCharters(charter, cluster);
  (terminal.json ? terminal.note : terminal.data)(describeProposal(config.set, charter, bans));
  for (const { loud, text } of warningsOf(charter, config.set))
    if (loud) terminal.note(terminal.style.bad(`WARNING: ${text}`));
    else terminal.warn(text);
  checkRestart(charter, terminal, cluster);
}

/**
 * Stores a proposal and its signatures where all trustees can find them.
 * @throws CliError if the store refuses, and there is no `--out` file to pass on instead
 */
export async function offerProposal(
  { charter, signatures }: CharterProposal,
  { out }: ApproveOptions,
  terminal: Output,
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
    const text = `the proposal could not be stored: ${error.message}`;
    if (out === undefined)
      throw new CliError(`${text}. Use --out FILE to pass it to the other trustees as a file`, {
        cause: error,
      });
    terminal.warn(`${text}. Pass ${out} to the other trustees`);
  }
}

/**
 * Signs a proposal with the configured trustee's key, sends it to the contract once enough trustees
 * have signed, and prints the next step.
 * @returns whether the charter is now in force
 */
export async function signProposal(
  { charter, signatures }: CharterProposal,
  options: ApproveOptions,
  terminal: Output,
  cluster: ClusterAccess,
): Promise<boolean> {
  const { payWith, out } = options;
  const { chain, config } = cluster;
  const all = new Map(signatures);
  const key = cluster.openOwnKey();
  const signer = key?.certifier ?? null;
  if (signer !== null && config.set.signers.includes(signer.address)) {
    const signature = await signDocument(signer, charterDocument(charter), chain.domain);
    all.set(signer.address, signature);
    const own = { charter, signatures: new Map([[signer.address, signature]]) };
    await offerProposal(own, options, terminal, cluster);
  } else
    terminal.note(
      `not signed: this configuration holds no key of a trustee of charter ${config.set.epoch}`,
    );
  const progress = await countApprovals({ charter, signatures: all }, cluster);
  const file = jsonDocument(charterToJson({ charter, signatures: progress.signatures }));
  if (out !== undefined) await saveFile(out, `${file}\n`);
  const payer = payWith ?? key;
  const heldBack = progress.complete && whyHeldBack(charter, terminal, cluster);
  const approve = `${COMMAND} approve ${out ?? charter.fingerprint}`;
  const ready = heldBack === null ? progress.complete : null;
  const cannotPay = ready === null ? null : await whyCannotPay(payer, cluster);
  if (cannotPay !== null)
    terminal.warn(`charter ${charter.epoch} is NOT in force: enough have signed, but ${cannotPay}`);
  const block =
    ready === null || payer === null || cannotPay !== null
      ? null
      : await putInForce(ready, payer, cluster).catch((error: unknown) => {
          if (error instanceof ChainError)
            terminal.warn(
              `enough have signed, but the call that puts charter ${charter.epoch} in force has failed. Once the cause is fixed, repeat it, if necessary with another account: ${approve} --pay-with FILE`,
            );
          throw error;
        });
  const summary = { ...charterSummary(charter), ...progressJson(charter, progress) };
  const text = describeProgress(charter, progress);
  terminal.answer(
    { proposed: true, inForce: block !== null, ...(heldBack && { heldBack }), ...summary },
    text,
  );
  if (terminal.json) return block !== null;
  if (block !== null)
    terminal.data(
      `in force since block ${block}: every node applies it once that block is final, within a minute`,
    );
  else if (heldBack !== null)
    terminal.note(
      `\nEnough have signed, but ${heldBack}.\nStart those nodes. Once ${COMMAND} log status shows them ready, put it in force:\n  ${approve}`,
    );
  else if (progress.complete === null)
    terminal.note(`\nNext, each of the others from its own directory:\n  ${approve}`);
  else
    terminal.note(
      `\nThe charter is not in force until a funded account pays for the call:\n  ${approve} --pay-with FILE`,
    );
  return block !== null;
}

/**
 * Counts the approvals, including those given since this command read the proposal. Otherwise two
 * trustees who give the last approvals simultaneously would each leave the sending to the other.
 */
async function countApprovals(
  { charter, signatures }: CharterProposal,
  { store, log, chain, config }: ClusterAccess,
): Promise<ProposalProgress> {
  const count = (all: CharterProposal["signatures"]): ProposalProgress =>
    progressOf(charter, all, config.set, chain.domain, recoverSigner);
  let progress = count(signatures);
  // With etcd one read is enough. In BFT mode approvals arrive by gossip, so poll, unless this is
  // the first approval.
  const looks = log === undefined || progress.approved.length < 2 ? 1 : GOSSIP.looks;
  for (let look = 0; look < looks && progress.complete === null; look++) {
    if (look > 0) await sleep(GOSSIP.pauseMs);
    const proposals = await store
      .readProposals()
      .catch((error: unknown) => (error instanceof StoreError ? [] : Promise.reject(error)));
    const stored = proposals.find((one) => one.charter.fingerprint === charter.fingerprint);
    progress = count(new Map([...(stored?.signatures ?? []), ...signatures]));
  }
  return progress;
}

export const signerOf = async (keyFile: string) =>
  createCertificateSigner({ privateKey: await loadKeyFile(keyFile) });

/** Null if there is an account to try. A key that `--pay-with` names is always tried. */
async function whyCannotPay(
  payer: TrusteeKey | string | null,
  { chain }: ClusterAccess,
): Promise<string | null> {
  if (payer === null) return "this configuration holds no key to pay for the call";
  if (typeof payer === "string") return null;
  const { address } = payer.certifier;
  if ((await chain.balanceWei(address)) > 0n) return null;
  return `your account ${address} has no funds to pay for the call`;
}

/** @returns the block in which the contract accepted the charter */
async function putInForce(
  next: SignedCharter,
  payer: TrusteeKey | string,
  { chain, config, send }: ClusterAccess,
): Promise<bigint> {
  try {
    return (await send(chain.encodeAdvance(config.set, next), payer)).blockNumber;
  } catch (cause) {
    if (!(cause instanceof ChainError) || cause.code !== "REVERTED") throw cause;
    // The call may have reverted because another trustee sent the same charter at the same time.
    const { epoch, fingerprint } = next.charter;
    let taken = await chain.charterAt(epoch, "latest");
    for (let look = 1; look < POOL.looks && taken === null; look++) {
      await sleep(POOL.pauseMs);
      taken = await chain.charterAt(epoch, "latest");
    }
    if (taken === fingerprint) return (await chain.head()).number;
    throw new CliError(
      `the contract refuses charter ${next.charter.epoch} (${next.charter.fingerprint}): another charter came into force first, this one has expired, or another trustee is sending it. See ${COMMAND} proposals`,
      { cause },
    );
  }
}

/** Merges proposal files from several trustees into one proposal with all their signatures. */
async function joinApprovals(
  files: readonly string[],
  domain: SigningDomain,
): Promise<CharterProposal> {
  const read = await Promise.all(files.map(readApprovals));
  const charter = read[0]?.charter;
  if (charter === undefined) throw usageError("name a proposal by its hash or by a file");
  const other = read.findIndex((one) => one.charter.fingerprint !== charter.fingerprint);
  if (other !== -1) throw usageError(`${files[0]} and ${files[other]} hold different charters`);
  const digest = signingDigest(charter.fingerprint, domain);
  const signatures = new Map<EvmAddress, Signature>();
  for (const signature of read.flatMap((one) => one.signatures)) {
    const signer = recoverSigner(digest, signature);
    if (signer !== null) signatures.set(signer, signature);
  }
  return { charter, signatures };
}

async function readApprovals(file: string): Promise<SignedCharter> {
  if (!existsSync(file))
    throw usageError(`${file} does not exist: name a proposal by its full hash or by a file`);
  const read = loadCharter(file, "proposal");
  if (read.ok) return read.value;
  throw new CliError(read.error);
}
