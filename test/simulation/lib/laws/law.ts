import { simEd25519 } from "@quorate/testkit";
import type { RawVote } from "../../../lib/signed-bytes.ts";
import { Verifier } from "../../../lib/verifier.ts";

/** The laws, by the numbers of DESIGN's invariants where it has one. */
export type LawName =
  | "I1 one effect"
  | "I2 no effect without votes"
  | "I3 no submission after an abort"
  | "I4 conflicts end in a proof"
  | "I5 no ban without evidence"
  | "I6 honest trustees are never proven guilty"
  | "I7 counts are votes"
  | "I8 no accepted vote is lost"
  | "I9 refusals have receipts"
  | "I10 history is the fold of what happened"
  | "I11 nothing is visible before it is committed"
  | "votes are genuine"
  | "the state machine"
  | "dissent is not forgotten"
  | "what is sent was stored"
  | "one live nonce"
  | "fenced leaders change nothing"
  | "everything settles"
  | "a calm world confirms everything"
  | "no assertion fails"
  | (typeof TRUST_LAWS)[number];

/** I12: what one party alone can't do. These hold under an etcd that lies, too. */
export const TRUST_LAWS = [
  "the contract holds what trustees voted",
  "no honest trustee is banned",
  "one outcome a transaction",
  "what is said for good is true",
  "charters are the contract's",
] as const;

export interface Finding {
  readonly law: LawName;
  readonly text: string;
  readonly atMs: number;
}

export type Accuse = (law: LawName, text: string) => void;

export interface Member {
  readonly nodeId: string;
  readonly peerId: string;
  readonly signer: { readonly publicKey: Uint8Array };
  readonly isHonest: boolean;
}

/** Who is who, as the laws need it: not the product's own types. */
export class Roll extends Verifier<Member> {
  /** Each epoch's charter by its fingerprint. It grows. */
  readonly epochs = new Map<number, { charter: string; threshold: number; nodeIds: Set<string> }>();
  readonly strictAbort: boolean;
  readonly #members: readonly Member[];

  constructor(members: readonly Member[], strictAbort: boolean) {
    super();
    this.#members = members;
    this.strictAbort = strictAbort;
  }

  /** @param id a node id or a peer id */
  member(id: string): Member | undefined {
    return this.#members.find(({ nodeId, peerId }) => nodeId === id || peerId === id);
  }

  nameOf(peerId: string): string {
    return this.member(peerId)?.nodeId ?? peerId;
  }

  thresholdOf(epoch: number): number {
    return this.epochs.get(epoch)?.threshold ?? Number.POSITIVE_INFINITY;
  }

  protected namedBy({ epoch, charter, nodeId }: RawVote): Member | undefined {
    const known = this.epochs.get(Number(epoch));
    return known?.charter === charter && known.nodeIds.has(nodeId)
      ? this.member(nodeId)
      : undefined;
  }

  protected hasSigned({ signer }: Member, message: Uint8Array, signature: Uint8Array): boolean {
    return simEd25519.verify(signer.publicKey, message, signature);
  }
}
