import type { PeerId } from "@quorate/core";
import type { BanEntry, Change, GossipMessage, GossipVerdict } from "@quorate/core/ports";
import {
  fromBase64,
  type RawProof,
  type RawVote,
  rawProofOf,
  readVote,
} from "../../kit/signed-bytes.ts";
import { Verifier } from "../../kit/verifier.ts";
import { charterOf, epochOf, honestValue, ownerOf, type Person, THRESHOLD } from "./people.ts";

/** A law that does not hold; what is thrown, so that the input at hand is the one that is reported. */
export class Broken extends Error {
  readonly law: string;

  constructor(law: string, detail: string) {
    super(`${law}: ${detail}`);
    this.law = law;
  }
}

export function must(condition: boolean, law: string, detail: string): asserts condition {
  if (!condition) throw new Broken(law, detail);
}

export type Counts = Record<string, number>;

export function add(counts: Counts, name: string, count = 1): void {
  counts[name] = (counts[name] ?? 0) + count;
}

const VERDICTS: readonly unknown[] = ["ACCEPT", "DUPLICATE", "IGNORE", "REJECT"];
const SIGNATURES_MAX = 512;
const signatures = new Map<string, Buffer>();

/** The fuzzer's own idea of who did what, held against all that the node does. Knows the keys, believes nothing else. */
export class Oracle extends Verifier<Person> {
  /** The newest epoch that there is. */
  epochsMade = 1;
  refusals = 0;
  receipts = 0;
  /** Refused messages by reason, as the receipts say, and bans by reason. */
  readonly reasons: Counts = {};
  readonly bans: Counts = {};
  readonly banned = new Set<PeerId>();
  /** The last epoch of each peer's ban. One for a minority vote ends with that vote's charter (R7). */
  readonly #bannedThrough = new Map<PeerId, number>();

  protected namedBy({ epoch, charter, nodeId }: RawVote): Person | undefined {
    const isKnown = epoch <= this.epochsMade && charter === charterOf(Number(epoch));
    return isKnown ? epochOf(Number(epoch)).byName.get(nodeId) : undefined;
  }

  /** Ed25519 has one signature for each key and message, and only the fuzzer has the keys. */
  protected hasSigned(by: Person, message: Uint8Array, signature: Uint8Array): boolean {
    const key = `${by.peerId} ${Buffer.from(message).toString("latin1")}`;
    if (signatures.size >= SIGNATURES_MAX) signatures.clear();
    const own = signatures.get(key) ?? Buffer.from(by.signer.sign(message));
    signatures.set(key, own);
    return own.equals(signature);
  }

  thresholdOf(): number {
    return THRESHOLD;
  }

  override vote(proof: RawProof) {
    const vote = super.vote(proof);
    // The fuzzer signs with an honest key only what an honest trustee says.
    const isHonest = vote?.by.kind !== "honest" || vote.value === honestValue(vote.txId);
    must(isHonest, "an honest trustee says one thing", `${vote?.nodeId} on ${vote?.txId}`);
    return vote;
  }

  verdict(verdict: GossipVerdict, { author, data }: GossipMessage): void {
    must(VERDICTS.includes(verdict), "a verdict is one of four", String(verdict));
    if (verdict !== "ACCEPT") return;
    const truth = this.frame(data);
    must(truth.kind === "genuine", "only genuine votes are let in", `the frame is ${truth.kind}`);
    const isBanned = (this.#bannedThrough.get(author) ?? 0) >= this.epochsMade;
    must(!isBanned, "a banned author is not heard", author);
    must(ownerOf(author)?.kind !== "outsider", "an outsider is not heard", author);
  }

  /** A message that came through the router. */
  envelope({ author, forwarder, envelope }: GossipMessage): void {
    // The connection authenticates a peer's own message.
    if (author === forwarder) return;
    const owner = ownerOf(author);
    const genuine =
      owner !== null && this.hasSealed(owner, { ...envelope, seqno: envelope.sequenceNumber });
    must(genuine, "the author of a forwarded message has signed it", author);
  }

  /** A stored vote that core calls verified. */
  proof(proof: RawProof): void {
    const place = `place ${proof.index} of ${proof.size}`;
    must(this.vote(proof) !== null, "a verified vote was signed by its trustee", place);
  }

  change(change: Change): void {
    if (change.kind === "receipts")
      for (const { count, reason } of change.receipts) {
        this.receipts += count;
        add(this.reasons, reason, count);
      }
    else if (change.kind === "vote") this.#vote(change);
    else if (change.kind === "ban") {
      must(change.ban !== null, "a ban stands", `that of ${change.peerId} was taken back`);
      this.#ban(change.ban);
    } else if (change.kind === "violation") this.#blame(change.violation);
    else must(change.kind !== "unreadable", "all that is stored is readable", change.kind);
  }

  #vote({ txId, vote, peerId }: Extract<Change, { kind: "vote" }>): void {
    const law = "a recorded vote was signed by its trustee";
    const signed = this.vote(rawProofOf(vote.proof));
    must(signed !== null, law, `one in the name of ${vote.vote.nodeId} was not`);
    must(signed.by.peerId === peerId, law, `it is by ${signed.by.peerId}, not ${peerId}`);
    must(signed.txId === txId, law, `it was for ${signed.txId}, not ${txId}`);
    const { value, nodeId, charter } = vote.vote;
    const same = signed.value === value && signed.nodeId === nodeId && signed.charter === charter;
    must(same, law, "what was recorded is not what was signed");
  }

  #ban(ban: BanEntry): void {
    const { peerId, evidence } = ban;
    const vote =
      evidence.type === "MINORITY_VOTE" ? readVote(fromBase64(evidence.vote.leaf)) : null;
    const through = Number(vote?.epoch ?? Number.POSITIVE_INFINITY);
    this.#bannedThrough.set(peerId, Math.max(through, this.#bannedThrough.get(peerId) ?? 0));
    this.banned.add(peerId);
    add(this.bans, ban.reason);
    this.#blame({ ...ban, type: ban.reason });
  }

  /** Whoever is blamed must have done it, by the evidence and by what the fuzzer knows. */
  #blame(blamed: Pick<BanEntry, "peerId" | "nodeId" | "evidence"> & { type: string }): void {
    const { peerId, type, evidence } = blamed;
    const owner = ownerOf(peerId);
    const who = `${owner?.kind ?? "nobody's key"} ${blamed.nodeId ?? ""} for ${type}`;
    must(owner !== null && owner.kind !== "outsider", "only trustees are blamed", who);
    must(owner.kind !== "honest", "no honest trustee is blamed", who);
    const why = evidence.type === type ? this.whyUnproven(owner, evidence) : "other evidence";
    must(why === null, "whoever is blamed has done it", `${who}: ${why}`);
  }
}
