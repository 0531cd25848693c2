import { simVerify } from "@quorate/testkit";
import { CHAIN_LAWS } from "../../../../kit/chain-troubles.ts";
import { FEED_LAW } from "@quorate/testkit/cluster";
import { OVERLOAD_LAWS } from "../../../../kit/overload.ts";
import { PROGRESS_LAW } from "../../../../kit/progress.ts";
import type { RawVote } from "../../../../kit/signed-bytes.ts";
import { Verifier } from "../../../../kit/verifier.ts";

/** I12: what one party alone can't do. These hold under an etcd that lies, too. */
export const TRUST_LAWS = {
  voted: "the contract holds what trustees voted",
  honest: "no honest trustee is banned",
  outcome: "one outcome a transaction",
  truth: "what is said for good is true",
  charters: "charters are the contract's",
  retired: "results leave etcd, and their ids stay used",
} as const;

/** The laws, by the numbers of the invariants where they have one. */
export const LAWS = {
  I1: "I1 one effect",
  I2: "I2 no effect without votes",
  I3: "I3 no submission after an abort",
  I4: "I4 conflicts end in a proof",
  I5: "I5 no ban without evidence",
  I6: "I6 honest trustees are never proven guilty",
  I7: "I7 counts are votes",
  I8: "I8 no accepted vote is lost",
  I10: "I10 history is the fold of what happened",
  I11: "I11 nothing is visible before it is committed",
  genuine: "votes are genuine",
  moves: "the state machine",
  dissent: "dissent is not forgotten",
  early: "an abort waits for votes that could give a result",
  stored: "what is sent was stored",
  journal: "a whole journal is not taken for lost",
  nonce: "one live nonce",
  fenced: "fenced leaders change nothing",
  settles: "everything settles",
  progress: PROGRESS_LAW,
  calm: "a calm world confirms everything",
  rollback: "a rollback is noticed, and history goes on",
  feed: FEED_LAW,
  audit: "the audit passes",
  evidence: "evidence exports",
  bug: "no assertion fails",
  ...TRUST_LAWS,
  ...OVERLOAD_LAWS,
  ...CHAIN_LAWS,
} as const;

export type LawName = (typeof LAWS)[keyof typeof LAWS];

export interface Finding {
  readonly law: LawName;
  readonly text: string;
  readonly atMs: number;
}

export type Accuse = (law: keyof typeof LAWS, text: string) => void;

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
  /** The newest epoch whose successor has been in force for a day. */
  graceEndedFor = 0;
  readonly strictAbort: boolean;
  /** Whether a trustee that is banned while an id is lone is excluded from it. */
  readonly excludes: boolean;
  readonly #members: readonly Member[];

  constructor(members: readonly Member[], strictAbort: boolean, excludes: boolean) {
    super();
    this.#members = members;
    this.strictAbort = strictAbort;
    this.excludes = excludes;
  }

  /** @param id a node id or a peer id */
  member(id: string): Member | undefined {
    return this.#members.find(({ nodeId, peerId }) => nodeId === id || peerId === id);
  }

  nameOf(peerId: string): string {
    return this.member(peerId)?.nodeId ?? peerId;
  }

  /** Whether the contract has stopped accepting the epoch's charter. */
  hasExpired(epoch: number): boolean {
    return epoch <= this.graceEndedFor || this.epochs.has(epoch + 2);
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
    return simVerify(signer.publicKey, message, signature);
  }
}
