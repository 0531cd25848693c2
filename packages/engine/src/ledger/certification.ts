import {
  anchorIdOf,
  bytes32Of,
  type Charter,
  type EvmAddress,
  fromBase64,
  type NodeId,
  orderSignatures,
  quorumOf,
  type Signature,
  signingDigest,
} from "@quorate/core";
import {
  cosignerKey,
  headIn,
  isLonger,
  type LedgerCopy,
  originOf,
  type Reply,
  type Request,
  rollCallBytes,
  type ShardHead,
} from "@quorate/ledger";
import type { Anchor, Chain, CheckpointExchange, LedgerStore, VoteSigner } from "@quorate/ports";
import {
  formatNote,
  type Note,
  type NoteSignature,
  parseNote,
  signersOf,
  signNote,
} from "@quorate/tlog";
import type { Options, Uses } from "../dependencies/uses.ts";

export interface CertificationDependencies extends Uses<"clock" | "verify" | "recover"> {
  readonly files: LedgerStore;
  readonly exchange: CheckpointExchange;
  /** The log's key. It signs nothing else. */
  readonly logSigner: VoteSigner;
  readonly chain: Pick<Chain, "domain">;
}

type RoundDependencies = Omit<CertificationDependencies, "files" | "exchange">;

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

  /** Signs the stored entries. None may wait to be stored. */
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

  /** A reply is a claim. Only signatures by the trustee that it names count. */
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

  /** The note, once q trustees have cosigned it. */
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
    return `${this.#cosignatures.size} of ${needed} needed trustees have cosigned, and not ${missing.join(", ")}`;
  }
}

/**
 * Asks the trustees what they have cosigned. A writer appends nothing before q have answered:
 * its database may be a restored one, and it must not begin a second history.
 */
export class RollCall {
  readonly #word: string;
  readonly #deps: CertificationDependencies;
  readonly #answers = new Map<NodeId, string | null>();
  /** What each trustee serves as certified. None is verified. */
  readonly certified: (string | null)[] = [];

  constructor(word: string, dependencies: CertificationDependencies) {
    this.#word = word;
    this.#deps = dependencies;
  }

  ask(options: Options): Promise<void> {
    const rest = { checkpoint: null, certified: null, gap: 0, anchor: false };
    const request: Request = { rollCall: this.#word, ...rest };
    return this.#deps.exchange.request(JSON.stringify(request), options);
  }

  take(nodeId: NodeId, { rollCall, checkpoint, certified }: Reply, charter: Charter): void {
    const key = charter.byNodeId.get(nodeId)?.publicKey;
    const signature = fromBase64(rollCall ?? "");
    if (key === undefined || signature?.length !== 64 || this.#answers.has(nodeId)) return;
    if (!this.#deps.verify(key, rollCallBytes(this.#word, checkpoint), signature)) return;
    this.#answers.set(nodeId, checkpoint);
    this.certified.push(certified);
  }

  get answered(): number {
    return this.#answers.size;
  }

  /**
   * The heads that are longer than the writer's own, the most named first: one trustee may hold an
   * abandoned history. Each is signed by the log's key, or named by several, without whom no quorum
   * is left. The log's key may be a new one.
   * @param prefix of this cluster's origins
   */
  longerThan(own: ShardHead | null, charter: Charter, prefix: string) {
    const [{ logSigner, verify }, n] = [this.#deps, charter.trustees.length];
    const notes = [...this.#answers.values()].flatMap((text) => {
      const [note, head] = [parseNote(text ?? ""), headIn(text ?? "")];
      return note.ok && head !== null && isLonger(head, own) ? [{ ...note.value, head }] : [];
    });
    const alike = (note: Note): number => notes.filter(({ text }) => text === note.text).length;
    const isGenuine = (note: Note): boolean => {
      const key = { type: "log", name: origin(note), publicKey: logSigner.publicKey } as const;
      const signers = /^[!-*,-~]+$/.test(key.name) ? signersOf(note, [key], verify) : null;
      const isBinding = alike(note) > Math.max(Math.min(1, n - 1), n - quorumOf(charter));
      return isBinding || (signers?.ok === true && signers.value.length > 0);
    };
    const genuine = notes.filter((note) => origin(note).startsWith(prefix) && isGenuine(note));
    const unheard = n - this.answered;
    return genuine
      .toSorted(
        (a, b) => alike(b) - alike(a) || b.head.year - a.head.year || b.head.size - a.head.size,
      )
      .map(({ head }) => {
        const reached = genuine.filter((other) => !isLonger(head, other.head)).length;
        return { head, mayBeCertified: reached + unheard >= quorumOf(charter) };
      });
  }
}

const origin = ({ text }: Note): string => text.slice(0, text.indexOf("\n"));
