import {
  anchorIdOf,
  bytes32Of,
  type Charter,
  type EvmAddress,
  type NodeId,
  orderSignatures,
  quorumOf,
  type Recover,
  type Signature,
  signingDigest,
  type Verify,
} from "@quorate/core";
import type { Anchor, Chain, Clock, VoteSigner } from "@quorate/core/ports";
import type { LedgerCopy } from "../copy.ts";
import { cosignerKey, originOf } from "../documents.ts";
import type { Reply, Request } from "../messages.ts";
import type { ShardHead } from "../shard.ts";
import { formatNote, type NoteSignature, parseNote, signersOf, signNote } from "../tlog/note.ts";

export interface RoundDependencies {
  readonly clock: Clock;
  readonly verify: Verify;
  readonly recover: Recover;
  /** The ledger writer's key for signing checkpoints. It must not be used for anything else. */
  readonly logSigner: VoteSigner;
  readonly chain: Pick<Chain, "domain">;
}

export interface SignedAnchor extends Anchor {
  readonly charter: Charter;
  readonly signatures: readonly Signature[];
}

/** One checkpoint that waits for cosignatures. */
export class Round {
  readonly head: ShardHead;
  readonly beganMs: number;
  readonly #deps: RoundDependencies;
  readonly #charter: Charter;
  readonly #text: string;
  readonly #own: NoteSignature;
  readonly #gap: number;
  readonly #anchor: Anchor | null;
  readonly #cosignatures = new Map<NodeId, NoteSignature>();
  readonly #anchorSignatures = new Map<EvmAddress, Signature>();

  /** Signs a checkpoint of the stored entries. The caller must have flushed all waiting entries. */
  constructor(copy: LedgerCopy, wantsAnchor: boolean, dependencies: RoundDependencies) {
    const { head, fold } = copy;
    const { logSigner, clock } = dependencies;
    if (head === null || fold.charter === null) throw new Error("the ledger has no charter yet");
    const { shard, gap } = fold.state;
    const key = { type: "log", name: originOf(shard), publicKey: logSigner.publicKey } as const;
    this.head = head;
    this.beganMs = clock.monotonicMs();
    this.#deps = dependencies;
    this.#charter = fold.charter;
    this.#text = copy.checkpoint();
    this.#own = signNote(this.#text, key, (message) => logSigner.sign(message));
    this.#gap = gap?.seq ?? 0;
    this.#anchor = wantsAnchor
      ? { size: shard.before + head.size, root: bytes32Of(head.root) }
      : null;
  }

  request(certified: string | null): Request {
    const checkpoint = formatNote({ text: this.#text, signatures: [this.#own] });
    return { rollCall: null, checkpoint, certified, gap: this.#gap, anchor: this.#anchor !== null };
  }

  /**
   * Collects the signatures in a reply. Replies are untrusted, so only valid signatures by trustee
   * `nodeId` are kept.
   */
  take(nodeId: NodeId, reply: Reply): void {
    const { verify, recover, chain } = this.#deps;
    const trustee = this.#charter.byNodeId.get(nodeId);
    const note = parseNote(reply.checkpoint ?? "");
    const signature = note.ok && note.value.text === this.#text && note.value.signatures.at(-1);
    const isDone = this.#anchor === null ? this.#cosignatures.has(nodeId) : this.anchor !== null;
    if (trustee === undefined || !signature || isDone) return;
    const alone = { text: this.#text, signatures: [signature] };
    const signers = signersOf(alone, [cosignerKey(trustee, this.#charter)], verify);
    if (!signers.ok || signers.value.length === 0) return;
    this.#cosignatures.set(nodeId, signature);
    if (this.#anchor === null || reply.anchor === null) return;
    const id = anchorIdOf(this.#charter.fingerprint, this.#anchor.size, this.#anchor.root);
    if (recover(signingDigest(id, chain.domain), reply.anchor) === trustee.evmAddress)
      this.#anchorSignatures.set(trustee.evmAddress, reply.anchor);
  }

  /** The signed checkpoint, or null until a quorum of trustees has cosigned it. */
  get certified(): string | null {
    if (this.#cosignatures.size < quorumOf(this.#charter)) return null;
    return formatNote({
      text: this.#text,
      signatures: [this.#own, ...this.#cosignatures.values()],
    });
  }

  get anchor(): SignedAnchor | null {
    const charter = this.#charter;
    if (this.#anchor === null || this.#anchorSignatures.size < quorumOf(charter)) return null;
    return { ...this.#anchor, charter, signatures: orderSignatures(this.#anchorSignatures) };
  }

  get progress(): string {
    const needed = quorumOf(this.#charter);
    const names = this.#charter.trustees.map(({ nodeId }) => nodeId);
    const missing = names.filter((name) => !this.#cosignatures.has(name)).slice(0, 5);
    return `${this.#cosignatures.size} of ${needed} needed trustees have cosigned; missing: ${missing.join(", ")}`;
  }
}
