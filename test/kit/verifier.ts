import { authorOf, sealedBytes, type WireMessage } from "./envelope.ts";
import {
  fromBase64,
  messageBy,
  messageOf,
  type RawProof,
  type RawVote,
  readFrame,
  readProofJson,
  readVote,
} from "./signed-bytes.ts";

/** A foreign frame names a charter, epoch or trustee that the cluster does not have. */
export type FrameTruth<Who> =
  | { readonly kind: "malformed" | "foreign" }
  | {
      readonly kind: "genuine" | "forged";
      readonly named: Who;
      readonly votes: readonly RawVote[];
    };

/** Says who really signed what, apart from the product's own checks. */
export abstract class Verifier<
  Who extends { readonly signer: { readonly publicKey: Uint8Array } },
> {
  /** The trustee that a vote names under the charter of its epoch. */
  protected abstract namedBy(vote: RawVote): Who | undefined;
  protected abstract hasSigned(who: Who, message: Uint8Array, signature: Uint8Array): boolean;
  abstract thresholdOf(epoch: number): number;

  /** Null unless the trustee that it names has signed it. */
  vote(proof: RawProof): (RawVote & { readonly by: Who }) | null {
    const vote = readVote(proof.leaf);
    const by = vote && this.namedBy(vote);
    const message = messageBy(proof);
    return by && message && this.hasSigned(by, message, proof.signature) ? { ...vote, by } : null;
  }

  frame(bytes: Uint8Array): FrameTruth<Who> {
    const frame = readFrame(bytes);
    const votes = frame?.leaves.map(readVote).filter((vote) => vote !== null) ?? [];
    const [first] = votes;
    if (!frame || !first || votes.length < frame.leaves.length) return { kind: "malformed" };
    if (votes.some((v) => v.nodeId !== first.nodeId || v.charter !== first.charter))
      return { kind: "malformed" };
    const named = this.namedBy(first);
    if (!named || votes.some(({ epoch }) => epoch !== first.epoch)) return { kind: "foreign" };
    const isSigned = this.hasSigned(named, messageOf(frame.leaves), frame.signature);
    return { kind: isSigned ? "genuine" : "forged", named, votes };
  }

  /** Whether a gossip message names this author, and has its signature. */
  hasSealed(who: Who, message: WireMessage): boolean {
    const isNamed = authorOf(who.signer).equals(message.from);
    return isNamed && this.hasSigned(who, sealedBytes(message), message.signature);
  }

  /** Why evidence, read as JSON, does not prove that the accused did it; null when it does. */
  whyUnproven(accused: Who, evidence: unknown): string | null {
    const json = Object(evidence);
    const said = (vote: unknown) => this.vote(readProofJson(vote));
    if (json.type === "DOUBLE_VOTING") {
      const [first, second] = [said(json.first), said(json.second)];
      if (first?.by !== accused || second?.by !== accused) return "a vote is not the peer's";
      if (first.txId !== second.txId) return "two transactions";
      return first.value === second.value ? "the same value twice" : null;
    }
    if (json.type === "MINORITY_VOTE") {
      const dissent = said(json.vote);
      if (dissent?.by !== accused) return "the vote is not the peer's";
      const majority = Array.from(json.majority ?? [], said);
      if (majority.some((one) => one?.txId !== dissent.txId))
        return "a majority vote is not signed";
      const voters = new Set(majority.map((one) => one?.by));
      if (voters.size < this.thresholdOf(Number(dissent.epoch))) return "no majority";
      const values = new Set(majority.map((one) => one?.value));
      return values.size === 1 && !values.has(dissent.value) ? null : "no dissent";
    }
    if (json.type !== "INVALID_SIGNATURE") return `no signature can prove ${json.type}`;
    const { from, data, seqno, signature, topic } = Object(json.envelope);
    const envelope = {
      from: fromBase64(from),
      data: fromBase64(data),
      seqno: fromBase64(seqno),
      signature: fromBase64(signature),
      topic: String(topic),
    };
    if (!this.hasSealed(accused, envelope)) return "the envelope is not the peer's";
    const { kind } = this.frame(envelope.data);
    return kind === "forged" ? null : `the frame is ${kind}`;
  }
}
