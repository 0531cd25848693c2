import {
  bytes32Of,
  hash,
  parseBytes32,
  type ResultItem,
  LIMITS,
  type PeerId,
  type SigningDomain,
  toBase64,
  utf8,
} from "@quorate/core";
import {
  banClaims,
  charterClaims,
  type Claim,
  claimsOf,
  cosignCheckpoint,
  headIn,
  type HealthDependencies,
  type Place,
  isLonger,
  LedgerCopy,
  LedgerHealth,
  originOf,
  readText,
  Round,
  Shard,
  shardClaim,
  type ShardHead,
  voteClaims,
} from "@quorate/ledger";
import type { Anchor, VoteSigner } from "@quorate/ports";
import { formatCheckpoint, formatNote } from "@quorate/tlog";
import type { LogStore, Tell } from "../log-store.ts";
import type { Executed, TallyDependencies } from "./tally.ts";

export interface LogLedgerDependencies extends HealthDependencies, TallyDependencies {
  readonly self: PeerId;
  readonly store: Pick<LogStore, "state" | "tally">;
  readonly signer: VoteSigner;
  readonly signerOf: (seed: Uint8Array) => VoteSigner;
  readonly domain: SigningDomain;
  readonly tell: Tell;
}

/** A checkpoint without a quorum by then is a failure, and gives way to a longer one. In ms. */
const ROUND_MS = 5_000;

/**
 * The ledger without a writer. Its entries follow from the final blocks alone, with heights as revisions.
 * So all trustees have the same tree, and each collects cosignatures for its own checkpoint.
 */
export class LogLedger {
  readonly health: LedgerHealth;
  readonly #deps: LogLedgerDependencies;
  #copy: LedgerCopy;
  /** The format wants a log's key. Anybody can derive this one, so only the cosignatures prove anything. */
  readonly #logSigner: VoteSigner;
  /** Each trustee's newest request that is not answered. */
  readonly #asked = new Map<PeerId, ShardHead>();
  #round: Round | null = null;

  private constructor(copy: LedgerCopy, dependencies: LogLedgerDependencies) {
    this.#deps = dependencies;
    this.#copy = copy;
    this.health = new LedgerHealth(dependencies);
    const first = dependencies.store.tally.head.charters[0]?.charter.fingerprint;
    this.#logSigner = dependencies.signerOf(hash(utf8(`quorate/log-key/v1 ${first}`)));
  }

  static async load(dependencies: LogLedgerDependencies): Promise<LogLedger> {
    const copy = await LedgerCopy.load(dependencies.store.state.ledger, dependencies);
    return new LogLedger(copy, dependencies);
  }

  /** A snapshot has replaced the ledger's files. */
  async reload(): Promise<void> {
    this.#copy = await LedgerCopy.load(this.#deps.store.state.ledger, this.#deps);
    this.#round = null;
  }

  get isFull(): boolean {
    return this.#copy.isFull;
  }

  /** @returns the new entries */
  apply({ height: revision, timeMs, changes, confirmed, anchored }: Executed): Uint8Array[] {
    const copy = this.#copy;
    const { store, verify } = this.#deps;
    let step = 0;
    const entries: Uint8Array[] = [];
    const offer = (claim: Claim, at: Place): void => {
      const admitted = copy.offer(claim, at);
      if (admitted.ok) entries.push(admitted.value.bytes);
    };
    const place = (claim: Claim): void => offer(claim, { revision, step, placed: true });
    if (copy.fold.isEmpty || new Date(timeMs).getUTCFullYear() > copy.fold.state.shard.year)
      this.#beginShard(timeMs, place);
    for (const claim of claimsOf(changes, verify)) {
      // The fold may have forgotten the votes of a slow id.
      for (const one of claim.type === "decisions" ? claim.decisions : [])
        if (!copy.fold.judgeDecision(one).ok)
          voteClaims([...store.tally.tx(one.txId).snapshot.votes.values()], verify).forEach(place);
      offer(claim, { revision, step: step++, placed: false });
    }
    this.#placeFinals(confirmed, place);
    if (anchored !== null) place({ type: "anchor", ...anchored, timeMs });
    this.#placeCharters(place);
    return entries;
  }

  /** One entry for each chain transaction. Under rules version 1 none is named. */
  #placeFinals(confirmed: readonly ResultItem[], place: (claim: Claim) => void): void {
    const bySubmission = Map.groupBy(confirmed, ({ txId }) => {
      const named = parseBytes32(this.#deps.store.tally.tx(txId).snapshot.record?.chain?.txHash);
      return named.ok ? named.value : null;
    });
    for (const [submission, all] of bySubmission)
      for (let at = 0; at < all.length; at += LIMITS.chainBatchMax)
        place({ type: "final", submission, results: all.slice(at, at + LIMITS.chainBatchMax) });
  }

  /** The shard's last anchor, or else its beginning. Null while the ledger is empty. */
  get anchored(): { readonly size: number; readonly timeMs: number } | null {
    const { fold } = this.#copy;
    if (fold.isEmpty) return null;
    const { anchor, shard } = fold.state;
    return anchor ?? { size: shard.before, timeMs: shard.timeMs };
  }

  /** The checkpoint that this node serves, as the contract would hold it. Null while this shard has none. */
  async certifiedAnchor(): Promise<Anchor | null> {
    const head = headIn((await readText(this.#deps.store.state.ledger, "checkpoint", {})) ?? "");
    const { fold } = this.#copy;
    if (fold.isEmpty || head?.year !== fold.state.shard.year) return null;
    return { size: fold.state.shard.before + head.size, root: bytes32Of(head.root) };
  }

  /** "unknown" if the anchor lies outside the stored entries of the present shard. */
  async compare(anchor: Anchor): Promise<"included" | "different" | "unknown"> {
    const { head, fold } = this.#copy;
    if (head === null || head.year !== fold.state.shard.year) return "unknown";
    const size = anchor.size - fold.state.shard.before;
    if (size < 1 || size > head.size) return "unknown";
    const root = await new Shard(this.#deps.store.state.ledger, head, {}).rootAt(size);
    return bytes32Of(root) === anchor.root ? "included" : "different";
  }

  #beginShard(timeMs: number, place: (claim: Claim) => void): void {
    const { store, domain, verify } = this.#deps;
    this.save();
    const { head } = this.#copy;
    const { charters, bans } = store.tally.head;
    const first = charters[0]?.charter ?? store.tally.charter;
    place(shardClaim(this.#copy, { first, domain, lineage: "trustees", timeMs }));
    place({ type: "writer", key: toBase64(this.#logSigner.publicKey) });
    this.#placeCharters(place);
    if (head !== null) banClaims(bans, verify).forEach(place);
  }

  #placeCharters(place: (claim: Claim) => void): void {
    const { charters } = this.#deps.store.tally.head;
    charterClaims(this.#copy, charters).forEach(place);
  }

  /** Into the state's open transaction. */
  save(): void {
    if (this.#copy.waiting === 0) return;
    const { append, stored } = this.#copy.stage();
    this.#deps.store.state.appendLedger(append);
    stored();
  }

  /** Asks for cosignatures, and gives those that are due. Call it after `save`, and every few seconds. */
  async certify(): Promise<void> {
    const copy = this.#copy;
    const { clock, self, tell, domain } = this.#deps;
    const round = this.#round;
    const isLate = round?.certified === null && clock.monotonicMs() - round.beganMs > ROUND_MS;
    if (isLate) this.health.fail(round.progress);
    const isFree = round === null || round.certified !== null || isLate;
    const parts = { ...this.#deps, logSigner: this.#logSigner, chain: { domain } };
    if (isFree && copy.head !== null && isLonger(copy.head, round?.head ?? null))
      this.#round = new Round(copy, false, parts);
    if (this.#round?.certified === null) {
      tell(null, { kind: "checkpoint", note: this.#round.request(null).checkpoint });
      this.#asked.set(self, this.#round.head);
    }
    for (const peer of Array.from(this.#asked.keys())) await this.#cosign(peer);
  }

  async onCheckpoint(from: PeerId, note: string): Promise<void> {
    const head = headIn(note);
    if (head !== null) this.#asked.set(from, head);
    await this.#cosign(from);
  }

  async #cosign(peer: PeerId): Promise<void> {
    const { self, signer, clock, tell } = this.#deps;
    const copy = this.#copy;
    const head = this.#asked.get(peer);
    if (head === undefined || isLonger(head, copy.head)) return;
    this.#asked.delete(peer);
    const { charter } = copy.fold;
    const { shard } = copy.fold.state;
    const own = charter?.byPeerId.get(self);
    if (!charter || !own || !(await copy.includes(head))) return;
    const text = formatCheckpoint({ ...head, origin: originOf({ ...shard, year: head.year }) });
    const signature = cosignCheckpoint(text, own, charter, { signer, clock });
    const note = formatNote({ text, signatures: [signature] });
    if (peer === self) await this.onCosignature(self, note);
    else tell(peer, { kind: "cosignature", note });
  }

  async onCosignature(from: PeerId, checkpoint: string): Promise<void> {
    const round = this.#round;
    const trustee = this.#copy.fold.charter?.byPeerId.get(from);
    if (round?.certified !== null || trustee === undefined) return;
    round.take(trustee.nodeId, { checkpoint, certified: null, anchor: null, rollCall: null });
    if (round.certified === null) return;
    await this.#copy.publish(round.certified);
    this.health.succeed();
  }
}
