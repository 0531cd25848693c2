import { checkFollows } from "../chain/certificate.ts";
import { type Charter, quorumOf } from "../charter/charter.ts";
import type { SignedCharter } from "../charter/charter-file.ts";
import type { Bytes32, EvmAddress, NodeId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import { orderSignatures, type Recover, type Signature } from "../signature.ts";
import { type SigningDomain, signingDigest } from "../typed-data.ts";
import { isoTime } from "../vote/vote-json.ts";

/** How far a proposed charter has come among the trustees of the one in force. */
export interface ProposalProgress {
  /** Whose signatures are good. */
  readonly approved: readonly NodeId[];
  readonly missing: readonly NodeId[];
  /** How many must sign. */
  readonly needed: number;
  /** The good ones, as a charter's file holds them. */
  readonly signatures: readonly Signature[];
  /** The charter as the contract takes it, once enough have signed. */
  readonly complete: SignedCharter | null;
}

/** Counts the signatures that are good and leaves out all others: who reaches the store can put anything there. */
export function progressOf(
  proposed: Charter,
  signatures: ReadonlyMap<EvmAddress, Signature>,
  current: Charter,
  domain: SigningDomain,
  recover: Recover,
): ProposalProgress {
  const digest = signingDigest(proposed.fingerprint, domain);
  const good = new Map(
    [...signatures].filter(
      ([signer, signature]) =>
        current.signers.includes(signer) && recover(digest, signature) === signer,
    ),
  );
  const needed = quorumOf(current);
  const ordered = orderSignatures(good);
  const names = (signed: boolean): readonly NodeId[] =>
    current.trustees.filter((t) => good.has(t.evmAddress) === signed).map((t) => t.nodeId);
  return {
    approved: names(true),
    missing: names(false),
    needed,
    signatures: ordered,
    complete: good.size >= needed ? { charter: proposed, signatures: ordered } : null,
  };
}

/** Whether a trustee may approve it now. @param nowSeconds by block time, since the Unix epoch */
export function checkProposal(
  proposed: Charter,
  current: Charter,
  nowSeconds: number,
): Result<unknown, string> {
  const follows = checkFollows(current, proposed);
  if (!follows.ok) return follows;
  const { epoch, fingerprint, validUntilSeconds } = proposed;
  const isOver = validUntilSeconds < nowSeconds;
  if (!isOver && validUntilSeconds <= nowSeconds + LIMITS.proposalSecondsMax) return ok(undefined);
  return err(
    `charter ${epoch} (${fingerprint}) could come into force until ${isoTime(validUntilSeconds * 1_000)}, which is ${isOver ? "over" : "more than a year from now"}: propose it again`,
  );
}

/** How a proposal lies in the store: nothing of it is checked. */
interface OpenProposal {
  readonly charter: Charter;
  readonly signatures: ReadonlyMap<EvmAddress, Signature>;
}

/**
 * Which proposals leave when there are too many. First those that can't come into force or that no trustee has signed; then,
 * of the trustee that alone stands behind the most, all but its oldest. So no trustee keeps another from proposing.
 * @param open oldest first
 * @param nowSeconds by block time, since the Unix epoch
 * @returns none when each is of a trustee that has no other, or has been signed by two
 */
export function proposalsToDrop(
  open: readonly OpenProposal[],
  current: Charter,
  nowSeconds: number,
  domain: SigningDomain,
  recover: Recover,
): readonly Bytes32[] {
  const worthless: Bytes32[] = [];
  const alone = new Map<NodeId, Bytes32[]>();
  for (const { charter, signatures } of open) {
    const fits = checkProposal(charter, current, nowSeconds).ok;
    const { approved } = progressOf(charter, signatures, current, domain, recover);
    const [proposer, second] = approved;
    if (!fits || proposer === undefined) worthless.push(charter.fingerprint);
    else if (second === undefined)
      alone.set(proposer, [...(alone.get(proposer) ?? []), charter.fingerprint]);
  }
  if (worthless.length > 0) return worthless;
  const [most = []] = [...alone.values()].sort((a, b) => b.length - a.length);
  return most.slice(1);
}
