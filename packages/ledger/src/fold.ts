import {
  allFitValueBits,
  assert,
  assertNever,
  type Charter,
  charterToJson,
  checkSuccessor,
  type Epoch,
  equalBytes,
  err,
  type FramePart,
  fieldsOfPart,
  framePartsOf,
  isGenuinePart,
  ok,
  type PeerId,
  parseEpoch,
  type Recover,
  type Result,
  type TxId,
  utf8,
  type Value,
  type Verify,
  valueBitsOf,
  votesOfPart,
} from "@quorate/core";
import type { LedgerPosition } from "@quorate/core/ports";
import {
  type Claim,
  type ClaimOf,
  type Decision,
  type Entry,
  isBefore,
  type Place,
  parseEntry,
  positionAfter,
} from "./entry.ts";
import {
  type BanFact,
  type Fact,
  type Judged,
  judgeBan,
  judgeDecision,
  judgeViolation,
  type Known,
  type VoteFact,
} from "./rules.ts";
import { ENTRY_BYTES_MAX } from "./tlog/tiles.ts";

/**
 * How many recent votes and decisions are kept in memory for checking new entries. Any other entry
 * counts as one. This bounds memory, and how much a restart reads. If a decision needs older votes,
 * the ledger's writer inserts them again.
 */
export const WINDOW = 32_768;

export interface Crypto {
  readonly verify: Verify;
  readonly recover: Recover;
}

/**
 * The name of a violated invariant, as listed in docs/operate/ledger.md#audit. RULES covers the
 * remaining checks, such as those of signatures, decisions, bans and the manifest.
 */
export type Invariant = "S1" | "S2" | "S3" | "L1" | "L2" | "RULES";

export interface Divergence {
  readonly invariant: Invariant;
  readonly message: string;
}

export interface Admitted {
  readonly bytes: Uint8Array;
  readonly claim: Claim;
}

type Kept<T extends Claim["type"]> = ClaimOf<T> & { readonly seq: number };

/** The state derived from one shard's entries. */
class State {
  readonly shard: ClaimOf<"shard">;
  readonly charters = new Map<Epoch, Charter>();
  readonly charterSeqs: number[] = [];
  readonly bans = new Map<PeerId, BanFact>();
  writer: Kept<"writer"> | null = null;
  gap: (Kept<"gap"> & LedgerPosition) | null = null;
  anchor: Kept<"anchor"> | null = null;
  readonly facts = new Map<TxId, Fact[]>();
  /**
   * The ids that each recent entry added `facts` about, by entry index. It is used to evict those
   * facts when the entry gets too old.
   */
  readonly window = new Map<number, readonly TxId[]>();
  weight = 0;
  /** The index of the oldest entry in the window. */
  oldest = 0;
  evidence = "";

  constructor(shard: ClaimOf<"shard">) {
    this.shard = shard;
  }
}

/**
 * The ledger's state machine: it checks each candidate entry against the rules, and accumulates the
 * state of the accepted entries. Pure and synchronous.
 *
 * The writer and the trustees pass in every candidate, and store only the accepted ones. An auditor
 * passes in every stored entry, and all must be accepted. So forged keys in etcd never reach the
 * ledger, and can't make an audit fail.
 */
export class Fold {
  /** The number of entries in the current shard. */
  size = 0;
  /**
   * The earliest commit position that the next entry may have. A `gap` entry is exempt, because it
   * resets the position.
   */
  cursor: LedgerPosition = { revision: 1, step: 0 };
  #state: State | null = null;
  readonly crypto: Crypto;

  constructor(crypto: Crypto) {
    this.crypto = crypto;
  }

  get isEmpty(): boolean {
    return this.#state === null;
  }

  /** The current shard's state. Throws while the ledger has no entry. */
  get state(): Readonly<State> {
    assert(this.#state !== null, "the ledger has its first entry");
    return this.#state;
  }

  /** The newest charter, whose trustees certify the ledger. */
  get charter(): Charter | null {
    return [...(this.#state?.charters.values() ?? [])].at(-1) ?? null;
  }

  get lineage(): string {
    return (this.state.gap ?? this.state.shard).lineage;
  }

  /**
   * Indexes of the entries that never become obsolete with age, such as charters and bans. `resume`
   * needs them to restore the state.
   */
  get kept(): number[] {
    const { charterSeqs, bans, writer, gap, anchor } = this.state;
    const others = [...bans.values(), writer, gap, anchor].flatMap((one) => one?.seq ?? []);
    return [0, ...charterSeqs, ...others].sort((a, b) => a - b);
  }

  /**
   * Checks a candidate entry, and applies it if the rules accept it.
   * @returns the new entry and the part of the candidate that it records, or the reason for the
   * refusal. A refusal changes nothing
   */
  admit(offered: Claim, place: Place): Result<Admitted, string> {
    const claim = "part" in offered ? this.#newOf(offered.part, place.placed) : offered;
    if (claim === null) return err("the votes are recorded already");
    const refusal = this.#refusalOf(claim, place);
    if (refusal !== null) return err(refusal);
    if (claim.type !== "decisions") return this.#enter(claim, place, this.#judge(claim));
    // Judge each decision separately, so that a forged one can't keep the valid ones out.
    const [decisions, fields, txIds] = [[] as Decision[], [] as unknown[], new Set<TxId>()];
    let judged: Judged = err("it holds no decision");
    for (const one of claim.decisions) {
      judged = txIds.has(one.txId) ? err(`${one.txId} is named twice`) : this.judgeDecision(one);
      if (!judged.ok) continue;
      txIds.add(one.txId);
      decisions.push(one);
      fields.push(judged.value);
    }
    return this.#enter(
      { ...claim, decisions },
      place,
      fields.length > 0 ? ok({ decisions: fields }) : judged,
    );
  }

  judgeDecision(decision: Decision): Judged {
    return judgeDecision(decision, this.#known(decision.txId));
  }

  #enter(claim: Claim, place: Place, judged: Judged): Result<Admitted, string> {
    if (!judged.ok) return judged;
    const seq = claim.type === "shard" ? 0 : this.size;
    const { revision, step, placed } = place;
    const json = { seq, revision, step, placed, type: claim.type, ...judged.value };
    const bytes = utf8(JSON.stringify(json));
    if (bytes.length > ENTRY_BYTES_MAX) return err("the entry is too long");
    // Without this check, one trustee could get an entry certified that no reader can parse.
    if (UNVERIFIED.has(claim.type) && !parseEntry(bytes).ok) return err("the entry is unreadable");
    this.resume({ seq, revision, step, placed, claim, json });
    return ok({ bytes, claim });
  }

  lacksCharterOf({ votes: [vote] }: FramePart): boolean {
    return vote.epoch > (this.#state?.charters.size ?? 0);
  }

  /**
   * Verifies and applies the next stored entry. If it returns an error, this `Fold` must not be
   * used any more.
   */
  replay(entry: Entry, bytes: Uint8Array, keep?: (admitted: Admitted) => void): Divergence | null {
    const { seq, claim } = entry;
    const expected = claim.type === "shard" ? 0 : this.size;
    if (seq < expected) return { invariant: "S1", message: `it bears the used number ${seq}` };
    if (seq > expected)
      return { invariant: "S3", message: `it bears the number ${seq}, so entries are missing` };
    if (this.#isTooEarly(claim, entry)) return { invariant: "L2", message: TOO_EARLY };
    const own = this.admit(claim, entry);
    if (!own.ok) return { invariant: "RULES", message: own.error };
    if (!equalBytes(own.value.bytes, bytes))
      return { invariant: "RULES", message: this.#differenceOf(claim, own.value.claim) };
    keep?.({ bytes, claim: own.value.claim });
    return null;
  }

  /**
   * Applies an already verified entry without checking it again. To restore a fold, pass the `kept`
   * entries, then all entries from `state.oldest` on.
   */
  resume(entry: Entry): void {
    const { seq, claim, json } = entry;
    if (claim.type === "shard") this.#state = new State(claim);
    const state = this.#state;
    assert(state !== null, "a shard begins with its own entry");
    // Restoring the state skips old entries, so restart the window of recent entries here. The
    // `kept` entries before the skip added nothing that must be evicted later.
    if (seq !== this.size) {
      state.window.clear();
      [state.oldest, state.weight] = [seq, 0];
    }
    this.size = seq + 1;
    this.cursor = positionAfter(entry);
    state.evidence = claim.type === "evidence" ? claim.data : "";
    const txIds: TxId[] = [];
    const remember = (txId: TxId, fact: Fact): void => {
      const facts = state.facts.get(txId);
      if (facts === undefined) state.facts.set(txId, [fact]);
      else facts.push(fact);
      txIds.push(txId);
    };
    if ("part" in claim) {
      const [{ part }, [{ nodeId, epoch }]] = [claim, claim.part.votes];
      const trustee = state.charters.get(epoch)?.byNodeId.get(nodeId);
      assert(claim.type === "early" || trustee !== undefined, "a vote follows its charter");
      part.votes.forEach(({ txId, value }, at) => {
        if (trustee === undefined) remember(txId, { type: "early", seq, value, part, at });
        else remember(txId, { type: "vote", seq, value, part, at, trustee, epoch });
      });
    } else if (claim.type === "decisions")
      for (const { txId, value } of claim.decisions)
        remember(txId, { type: "decision", seq, value });
    else if (claim.type === "violation")
      remember(claim.txId, { type: "violation", seq, peerId: claim.peerId, kind: claim.kind });
    else if (claim.type === "ban") {
      const epoch = parseEpoch(json["epoch"]);
      state.bans.set(claim.peerId, { seq, epoch: epoch.ok ? epoch.value : null });
    } else if (claim.type === "charter") {
      state.charters.set(claim.charter.charter.epoch, claim.charter.charter);
      state.charterSeqs.push(seq);
    } else if (claim.type === "writer") state.writer = { ...claim, seq };
    else if (claim.type === "gap") state.gap = { ...claim, seq, ...this.cursor };
    else if (claim.type === "anchor") state.anchor = { ...claim, seq };
    state.window.set(seq, txIds);
    state.weight += Math.max(1, txIds.length);
    while (state.weight > WINDOW) forgetOldest(state);
  }

  /**
   * A candidate entry with the votes in `part` that are not in the ledger yet. Null if there are
   * none.
   */
  #newOf(part: FramePart, placed: boolean): Claim | null {
    // Record all votes of an unknown charter. Otherwise the writer could hide a vote by inserting
    // its charter late.
    if (!placed && this.lacksCharterOf(part)) return { type: "early", part };
    const [{ nodeId, epoch }] = part.votes;
    const trustee = this.#state?.charters.get(epoch)?.byNodeId.get(nodeId);
    const taken = new Map<TxId, readonly Value[]>();
    // This runs for each pair of votes on an id, so it compares objects and not their names.
    const isOwn = (fact: Fact): fact is VoteFact =>
      fact.type === "vote" && fact.trustee === trustee && fact.epoch === epoch;
    const isNew = part.votes.map(({ txId, value }) => {
      const facts = this.#state?.facts.get(txId);
      const own = facts?.some(isOwn) ? facts.filter(isOwn).map((fact) => fact.value) : NO_VALUES;
      const values = taken.get(txId) ?? own;
      // Two values already prove a double vote. A third is recorded only if the writer inserts it
      // because a decision needs it.
      if ((values.length > 1 && !placed) || values.includes(value)) return false;
      taken.set(txId, values.length === 0 ? [value] : [...values, value]);
      return true;
    });
    if (!isNew.includes(false)) return { type: "votes", part };
    const rest = isNew.includes(true) ? votesOfPart(part).filter((_, at) => isNew[at]) : [];
    const [smaller] = framePartsOf(rest, this.crypto.verify);
    return smaller === undefined ? null : { type: "votes", part: smaller };
  }

  #differenceOf(offered: Claim, admitted: Claim): string {
    const all = (claim: Claim) => (claim.type === "decisions" ? claim.decisions : []);
    const refused = all(offered).find((one) => !all(admitted).includes(one));
    const judged = refused && this.judgeDecision(refused);
    return `the rules lead to other fields than it has${judged?.ok === false ? `: ${judged.error}` : ""}`;
  }

  #isTooEarly(claim: Claim, place: Place): boolean {
    return claim.type !== "gap" && isBefore(place, this.cursor);
  }

  /**
   * Whether a candidate entry has a value wider than the charter allows. Only the types `early` and
   * `final` need the check, because the others take their values from verified votes.
   */
  #isTooWide(claim: Claim): boolean {
    if (claim.type !== "early" && claim.type !== "final") return false;
    const items = claim.type === "early" ? claim.part.votes : claim.results;
    const { charter } = this;
    return charter !== null && !allFitValueBits(items, valueBitsOf(charter));
  }

  /** Why this candidate entry is not allowed at this commit position, or null if it is allowed. */
  #refusalOf(claim: Claim, place: Place): string | null {
    const { placed, revision, step } = place;
    if (this.#isTooEarly(claim, place)) return TOO_EARLY;
    if (!placed && WRITERS_OWN.has(claim.type)) return "only the writer places such an entry";
    if (claim.type === "shard") return null;
    if (this.#state === null) return "a ledger begins with the entry of its shard";
    if (this.#isTooWide(claim)) return "it has a value that is wider than the cluster's 64 bits";
    // The writer may insert an entry that needs its commit as proof only at the position of the
    // last `gap` entry. Otherwise it could keep writing without advancing through etcd's revisions,
    // and so hide a later dissenting vote from the trustees.
    const { gap } = this.#state;
    const isAtGap = gap?.revision === revision && gap.step === step;
    const isMisplaced = placed && !isAtGap && needsItsCommit(claim);
    return isMisplaced ? "only after a gap does the writer place such an entry" : null;
  }

  #judge(claim: Exclude<Claim, { type: "decisions" }>): Judged {
    if (claim.type === "shard") return this.#judgeShard(claim);
    const { state } = this;
    switch (claim.type) {
      case "votes": {
        const set = state.charters.get(claim.part.votes[0].epoch);
        const isGenuine = set !== undefined && isGenuinePart(claim.part, set, this.crypto.verify);
        return isGenuine ? ok(fieldsOfPart(claim.part)) : err("no trustee has signed these votes");
      }
      case "early":
        return ok(fieldsOfPart(claim.part));
      case "violation":
        return judgeViolation(claim, this.#known(claim.txId), state.evidence);
      case "ban":
        return judgeBan(claim, this.#known(claim.txId));
      case "charter":
        return this.#judgeCharter(claim);
      case "writer":
        return claim.key === state.writer?.key ? err("it is the same key") : ok({ key: claim.key });
      case "gap":
        return ok({ lineage: claim.lineage, reason: claim.reason });
      case "evidence":
        return ok({ data: claim.data });
      case "receipts": {
        const { nodeId, runStartedAtMs, first, count, txIds, digest } = claim;
        return ok({ nodeId, runStartedAtMs, first, count, txIds, digest });
      }
      case "final": {
        const results = claim.results.map(({ txId, value }) => ({ txId, value: String(value) }));
        return ok({ submission: claim.submission, results });
      }
      case "anchor": {
        const { size, root, timeMs } = claim;
        const isNew =
          size > (state.anchor?.size ?? state.shard.before) &&
          size <= state.shard.before + this.size;
        return isNew
          ? ok({ size, root, timeMs })
          : err(
              "an anchor must cover more entries than the previous anchor, and must end within this shard",
            );
      }
      default:
        return assertNever(claim);
    }
  }

  #known(txId: TxId): Known {
    const { facts, charters, bans } = this.state;
    return { facts: facts.get(txId) ?? [], charters, bans, verify: this.crypto.verify };
  }

  #judgeShard(claim: ClaimOf<"shard">): Judged {
    const { year, clusterId, charter, chainId, contract, lineage, timeMs, before } = claim;
    const last = this.#state?.shard;
    const follows =
      last === undefined
        ? claim.previous === null && before === 0
        : year > last.year &&
          claim.previous?.year === last.year &&
          claim.previous.size === this.size &&
          before === last.before + this.size &&
          lineage === this.lineage &&
          SAME_FOR_EVER.every((field) => claim[field] === last[field]);
    if (!follows) return err("the shard does not follow the previous shard");
    const previous = claim.previous && {
      year: claim.previous.year,
      size: claim.previous.size,
      root: claim.previous.root,
    };
    return ok({ year, clusterId, charter, chainId, contract, lineage, timeMs, previous, before });
  }

  #judgeCharter({ charter: signed }: ClaimOf<"charter">): Judged {
    const { shard } = this.state;
    const { fingerprint, clusterId, chainId } = signed.charter;
    const current = this.charter;
    const checked = current && checkSuccessor(current, signed, shard, this.crypto.recover);
    if (checked?.ok === false) return checked;
    const isFirst =
      fingerprint === shard.charter && clusterId === shard.clusterId && chainId === shard.chainId;
    if (current === null && !isFirst)
      return err("the ledger entry's charter is not the cluster's first charter");
    return ok({ fingerprint, charter: charterToJson(signed) });
  }
}

const types = (...all: Claim["type"][]) => new Set(all);
const UNVERIFIED = types("early", "receipts", "evidence");
const WRITERS_OWN = types("shard", "writer", "charter", "gap", "final", "anchor");
/**
 * Whether a candidate entry needs the commit that it came from as proof, because signatures alone
 * can't show that it is true.
 */
const needsItsCommit = (claim: Claim): boolean =>
  claim.type === "decisions" ||
  claim.type === "receipts" ||
  (claim.type === "violation" && claim.kind === "SILENT_FAILURE");
const NO_VALUES: readonly Value[] = [];
const TOO_EARLY = "it was committed before the entry that it follows";
const SAME_FOR_EVER = ["clusterId", "charter", "chainId", "contract"] as const;

function forgetOldest(state: State): void {
  const txIds = state.window.get(state.oldest) ?? [];
  state.window.delete(state.oldest++);
  state.weight -= Math.max(1, txIds.length);
  for (const txId of txIds) {
    const facts = state.facts.get(txId);
    facts?.shift();
    if (facts?.length === 0) state.facts.delete(txId);
  }
}
