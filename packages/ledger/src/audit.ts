import {
  type Bytes32,
  bytesToHex,
  type Charter,
  equalBytes,
  type FramePart,
  isGenuinePart,
  isRecord,
  newerCharterError,
  ok,
  parseJson,
  sha256,
  type TxId,
  toBase64,
} from "@quorate/core";
import type { AbortOptions, ContractEvents, LedgerFiles } from "@quorate/core/ports";
import { auditChain, RecentRecordError, UnacceptedGapError } from "./audit-chain.ts";
import {
  type AnchorEntry,
  type AuditIndex,
  type AuditProgress,
  type CountedVote,
  createMemoryAuditIndex,
} from "./audit-index.ts";
import { beginsWith } from "./copy.ts";
import { MANIFEST, manifestEntry, manifestOf, originOf, policyOf } from "./documents.ts";
import { textOf } from "./entry.ts";
import { type Crypto, Fold, type Invariant } from "./fold.ts";
import { applyOutcomes, type Outcome } from "./outcomes.ts";
import { readManifest } from "./read-manifest.ts";
import { Remarks } from "./remarks.ts";
import {
  headIn,
  LedgerError,
  type ReadEntry,
  readText,
  replayIn,
  restoreFold,
  type Shard,
  shardsOf,
} from "./shard.ts";
import { verifyCheckpoint } from "./tlog/checkpoint.ts";
import type { Policy } from "./tlog/policy.ts";
import { type Period, periodsOfGaps } from "./unexplained/gaps.ts";

export interface AuditOptions extends AbortOptions {
  /**
   * The keys that the auditor trusts. The checkpoint must satisfy this policy in addition to the
   * ledger's own charter.
   */
  readonly policy?: Policy | undefined;
  /** The first charter's fingerprint, from a source that the auditor trusts. */
  readonly charter?: Bytes32 | undefined;
  /** A copy that has passed an audit before. The ledger must extend it. */
  readonly since?: LedgerFiles | undefined;
  readonly chain?: ContractEvents | undefined;
  /**
   * True if the ledger's files are an old copy, in which case the contract may hold newer
   * checkpoints.
   */
  readonly isCopy?: boolean | undefined;
  /**
   * Contract records after this block need no decision in the ledger yet. Default: the newest block
   * when the audit begins.
   */
  readonly recordsThrough?: bigint | undefined;
  /** Gaps, as YEAR/ENTRY, that the auditor accepts as the cause of records without a decision. */
  readonly acceptedGaps?: readonly string[] | undefined;
  readonly onProgress?: (entries: number, total: number) => void;
}

/** The first error that an audit found. It is not signed, because an auditor has no key. */
export interface Finding {
  /** Hash of the entry as it was served. Null if the entry could not be read. */
  readonly eventHash: string | null;
  readonly reason: string;
  readonly context: {
    readonly sessionId: string | null;
    readonly attemptedSequence: number | null;
    readonly violatedInvariant: Invariant;
  };
}

export interface AuditReport {
  /** UNFINISHED means that the audit could not complete. The ledger may be valid or invalid. */
  readonly verdict: "PASS" | "FAIL" | "UNFINISHED";
  readonly problem: string | null;
  readonly receipt: Finding | null;
  readonly checkpoint: { year: number; size: number; root: string; timeMs: number } | null;
  /** The first charter's fingerprint. */
  readonly charter: Bytes32 | null;
  /** The number of replayed entries of each type. */
  readonly entries: Readonly<Record<string, number>>;
  /** The number of ids that the replayed entries decide or abort. */
  readonly ids: number;
  /**
   * How many of the entries an earlier audit had already replayed. Set only if this audit resumed
   * from it.
   */
  readonly resumedAfter?: number;
  /**
   * The `recordsThrough` to pass to a retry, in decimal. Set only if the verdict is UNFINISHED
   * because a recent record has no decision yet.
   */
  readonly retryThrough?: string;
  /** Set only if the verdict is UNFINISHED because these gaps are not among `acceptedGaps`. */
  readonly unacceptedGaps?: readonly string[];
  /**
   * Irregularities that the ledger itself declares, such as gaps, and anything that this audit
   * could not verify.
   */
  readonly remarks: readonly string[];
}

/**
 * Maximum time from a result's votes until it is final or aborted. A replaced charter stays valid
 * for one day, and then the submitter aborts its remaining results.
 */
export const FINALITY_MS = 2 * 86_400_000;
/**
 * Tolerated difference between the trustees' clocks and the chain's clock. It applies when the time
 * of a gap in the ledger is compared with a contract record's time.
 */
const CLOCKS_APART_MS = 900_000;

/** Replays a ledger from its first entry, and trusts none of its files. Rejects only when aborted. */
export async function audit(files: LedgerFiles, options: AuditOptions, crypto: Crypto) {
  const outcomes = new Map<TxId, Outcome>();
  const index = { ...createMemoryAuditIndex(), outcomes };
  const { report } = await auditWithIndex(files, index, options, crypto);
  return { report, outcomes };
}

/**
 * Like `audit`, but with the caller's index, which may be on disk. Resumes from the index's
 * progress.
 * @returns the report, and the progress to store with the tables. The progress is null unless the
 * ledger passed, and the changes to the tables must then be discarded
 */
export async function auditWithIndex(
  files: LedgerFiles,
  index: AuditIndex,
  options: AuditOptions,
  crypto: Crypto,
): Promise<{ readonly report: AuditReport; readonly progress: AuditProgress | null }> {
  const run = new Audit(files, index, options, crypto);
  const stop = await run.all().then(
    () => null,
    (thrown: unknown) => (thrown instanceof Error ? thrown : new Error(String(thrown))),
  );
  const error = (stop instanceof LedgerError ? await run.newerFormatAt(stop) : null) ?? stop;
  options.signal?.throwIfAborted();
  const failure = error instanceof LedgerError ? error : null;
  const report: AuditReport = {
    verdict: error === null ? "PASS" : failure === null ? "UNFINISHED" : "FAIL",
    problem: error?.message ?? null,
    receipt: failure && (await run.receiptOf(failure)),
    checkpoint: run.checkpoint,
    charter: run.fold.isEmpty ? null : run.fold.state.shard.charter,
    entries: run.entries,
    ids: index.outcomes.size,
    ...(run.resumedAfter > 0 && { resumedAfter: run.resumedAfter }),
    ...(error instanceof RecentRecordError && { retryThrough: String(error.throughBlock) }),
    ...(error instanceof UnacceptedGapError && { unacceptedGaps: error.gaps }),
    remarks: [...run.remarks.kinds.keys()],
  };
  return { report, progress: error === null ? run.progress : null };
}

type At = NonNullable<LedgerError["at"]>;

class Audit {
  readonly fold: Fold;
  readonly entries: Record<string, number> = {};
  readonly remarks = new Remarks();
  progress: AuditProgress | null = null;
  resumedAfter = 0;
  checkpoint: AuditReport["checkpoint"] = null;
  readonly #files: LedgerFiles;
  readonly #options: AuditOptions;
  #shards: readonly Shard[] = [];
  readonly #index: AuditIndex;
  #anchors: AnchorEntry[] = [];
  #placedResults = 0;

  constructor(files: LedgerFiles, index: AuditIndex, options: AuditOptions, crypto: Crypto) {
    this.#index = index;
    this.#files = files;
    this.#options = options;
    this.fold = new Fold(crypto);
  }

  async all(): Promise<void> {
    const [files, options] = [this.#files, this.#options];
    // Read the chain's head and the manifest before the checkpoint, so that the checkpoint covers
    // everything they refer to.
    const chainBefore = await options.chain?.look(options).catch((cause: Error) => {
      throw new Error(`the chain's endpoint fails: ${cause.message}`, { cause });
    });
    const manifest = await readManifest(files, options);
    const note = await readText(files, "checkpoint", options);
    if (note === null) throw new Error(`${files.name} has no certified checkpoint`);
    const head = headIn(note);
    if (head === null)
      throw new Error(`the file "checkpoint" of ${files.name} is not a ledger checkpoint`);
    this.#shards = await shardsOf(files, head, options);
    if (this.#index.progress !== null) await this.#resume(this.#index.progress);
    const verifiedAnchors = this.#anchors.length;
    const isManifestVerified = await this.#replay(manifest);
    this.progress = this.#progressAt(note);
    if (this.#placedResults > 0)
      this.remarks.add(
        `${this.#placedResults} results follow a gap: no trustee has verified their order`,
      );
    if (!isManifestVerified)
      this.remarks.add("the manifest was not verified: it is missing, or names no certified entry");
    const earlier = await this.#compare().catch(blameEarlierCopy);
    const known = earlier?.year === head.year ? earlier.size : 0;
    const timeMs = this.#verifySignatures(note, { year: head.year, entry: known });
    this.checkpoint = { year: head.year, size: head.size, root: toBase64(head.root), timeMs };
    this.#verifyFinality(timeMs);
    const ledger = {
      fold: this.fold,
      index: this.#index,
      anchors: this.#anchors,
      rootAt: (size: number) => this.#rootAt(size),
      certifiedMs: timeMs,
      excusedPeriods: () => this.#excusedPeriods(timeMs),
      isCopy: options.isCopy === true,
      remark: (text: string) => this.remarks.add(text, "the chain"),
      nameRecord: (text: string) => this.remarks.keep(text, "records"),
    };
    for (const { size, root, ...at } of this.#anchors.slice(verifiedAnchors))
      if ((await this.#rootAt(size)) !== root)
        throw new LedgerError({ invariant: "S1", message: "it anchors another history" }, at);
    const { chain } = options;
    const unread = "the chain was not read, so final results and anchors are the trustees' word";
    if (!chain || !chainBefore) return this.remarks.add(unread);
    const compare = () => auditChain(ledger, chain, chainBefore, options);
    // Providers sometimes omit events, so the audit fails only if an event is missing on a second
    // read too.
    const isLacking = (error: unknown) => error instanceof LedgerError && error.isDamage;
    await compare().catch((error: Error) => (isLacking(error) ? compare() : Promise.reject(error)));
  }

  /** Verifies that the ledger begins with the audited entries, and restores the state after them. */
  async #resume(progress: AuditProgress): Promise<void> {
    const old = headIn(progress.checkpoint);
    if (old === null) throw new Error("the audit's index names no checkpoint: delete the index");
    const shard = this.#shards.find(({ head }) => head.year === old.year);
    if (shard === undefined || !(await beginsWith(shard, old))) {
      // If the earlier copy is available, `#compare` throws an error that names the first entry
      // that differs.
      await this.#compare().catch(blameEarlierCopy);
      const message = `it does not extend the ${old.size} entries of shard ${old.year} that passed an earlier audit`;
      throw new LedgerError({ invariant: "S1", message }, null);
    }
    await restoreFold(this.fold, shard, { ...progress, size: old.size });
    this.#verifyFirstCharter({ year: old.year, entry: 0 });
    this.resumedAfter = this.fold.state.shard.before + old.size;
    Object.assign(this.entries, progress.entries);
    this.#anchors = [...progress.anchors];
    this.#placedResults = progress.placedResults;
    for (const [text, kind] of progress.remarks) this.remarks.add(text, kind);
  }

  #progressAt(checkpoint: string): AuditProgress {
    return {
      checkpoint,
      kept: this.fold.kept,
      oldest: this.fold.state.oldest,
      entries: this.entries,
      anchors: this.#anchors,
      placedResults: this.#placedResults,
      remarks: [...this.remarks.kinds],
    };
  }

  /**
   * Replays the entries that have not been replayed yet.
   * @returns whether the manifest was verified
   */
  async #replay(manifest: string | null): Promise<boolean> {
    const { fold } = this;
    const { outcomes, undecided } = this.#index;
    const named = parseJson(manifest ?? "", MANIFEST, ok);
    const stated = named.ok && isRecord(named.value) ? named.value : {};
    let isManifestVerified = false;
    const verifyManifest = (at: At): void => {
      if (stated["entry"] !== at.entry || stated["shard"] !== at.year) return;
      isManifestVerified = policyOf(fold) !== null && manifestOf(fold) === manifest;
      const message = "the manifest does not follow from the entries up to here";
      if (!isManifestVerified) throw new LedgerError({ invariant: "RULES", message }, at);
    };
    const tables = {
      all: outcomes,
      undecided: {
        add: (txId: TxId) => undecided.set(txId, true),
        delete: (txId: TxId) => undecided.delete(txId),
      },
    };
    const from = { year: fold.isEmpty ? 0 : fold.state.shard.year, entry: fold.size };
    if (!fold.isEmpty) verifyManifest({ year: from.year, entry: manifestEntry(fold) });
    const total = this.#shards.reduce((sum, { head }) => sum + head.size, 0);
    let done = this.resumedAfter;
    for (const shard of this.#shards.filter(({ head }) => head.year >= from.year))
      for await (const read of shard.entries(shard.head.year === from.year ? from.entry : 0)) {
        const at = { year: shard.head.year, entry: read.index };
        replayIn(
          shard,
          read,
          (entry, bytes) => fold.replay(entry, bytes) ?? applyOutcomes(tables, entry.claim, at),
        );
        this.#note(read, at);
        verifyManifest(at);
        this.#options.onProgress?.(++done, total);
      }
    for (const [txId] of undecided) {
      const message = `${txId} is final, and has no decision`;
      throw new LedgerError({ invariant: "RULES", message }, outcomes.get(txId) ?? null);
    }
    return isManifestVerified;
  }

  #note({ entry: { claim, json, placed } }: ReadEntry, at: At): void {
    const where = (): string => `entry ${at.entry} of shard ${at.year}`;
    this.entries[claim.type] = (this.entries[claim.type] ?? 0) + 1;
    if (claim.type === "votes") this.#count(claim.part);
    else if (claim.type === "early") this.#index.early.set(`${at.year}/${at.entry}`, claim.part);
    else if (claim.type === "charter") {
      if (this.#countEarly(claim.charter.charter))
        this.remarks.add(
          `${where()} is a charter that follows its votes: their violations and aborts may have no entry`,
          "charters",
        );
    } else if (claim.type === "decisions") {
      const fields = [json["decisions"]].flat().filter(isRecord);
      for (const [i, { txId, value }] of claim.decisions.entries()) {
        if (value === null) continue;
        const votes = this.#index.votes.get(txId) ?? [];
        this.#index.votes.delete(txId);
        if (placed) this.#placedResults++;
        // Start the result's waiting time no earlier than the shard's start, because a ledger that
        // was enabled on a running cluster begins with old votes.
        const votedMs = timeOf(votes.filter((vote) => vote.value === value));
        this.#index.decidedMs.set(txId, Math.max(votedMs, this.fold.state.shard.timeMs));
        if (fields[i]?.["disputed"] === true || votes.some((vote) => vote.value !== value))
          this.remarks.add(
            `${where()}: ${txId} has t votes, and was claimed despite dissent`,
            "dissent",
          );
      }
    } else if (claim.type === "final")
      for (const { txId } of claim.results) this.#index.decidedMs.delete(txId);
    else if (claim.type === "anchor")
      this.#anchors.push({ size: claim.size, root: claim.root, ...at });
    else if (claim.type === "gap") this.remarks.add(`${where()} is a gap: ${claim.reason}`, "gaps");
    else if (claim.type === "shard") this.#verifyFirstCharter(at);
  }

  #verifyFirstCharter(at: At): void {
    const { charter } = this.fold.state.shard;
    if (charter === (this.#options.charter ?? charter)) return;
    const message = `its first charter is ${charter}, and you trust another`;
    throw new LedgerError({ invariant: "RULES", message }, at);
  }

  /**
   * Verifies and counts the votes that appeared in the ledger before this charter did.
   * @returns whether any of them had a valid signature
   */
  #countEarly(charter: Charter): boolean {
    const { early } = this.#index;
    const judged: string[] = [];
    let hasCounted = false;
    for (const [key, part] of early) {
      if (part.votes[0].epoch <= charter.epoch) judged.push(key);
      if (!isGenuinePart(part, charter, this.fold.crypto.verify)) continue;
      this.#count(part);
      hasCounted = true;
    }
    for (const key of judged) early.delete(key);
    return hasCounted;
  }

  /**
   * Adds votes to the index, skipping duplicates. A vote can appear twice in the ledger if it is
   * resent after `Fold` has forgotten it.
   */
  #count({ votes }: FramePart): void {
    for (const vote of votes) {
      const { txId, nodeId, epoch, value } = vote;
      if ((this.#index.outcomes.get(txId)?.value ?? null) !== null) continue;
      const all = this.#index.votes.get(txId) ?? [];
      const own = all.filter((one) => one.nodeId === nodeId && one.epoch === epoch);
      if (own.length < 2 && own[0]?.value !== value) this.#index.votes.set(txId, [...all, vote]);
    }
  }

  /**
   * Verifies that the ledger extends the earlier copy, `since`.
   * @returns the copy's newest shard and its size, or null without a copy
   */
  async #compare(): Promise<{ readonly year: number; readonly size: number } | null> {
    const { since } = this.#options;
    if (since === undefined) return null;
    const old = headIn((await readText(since, "checkpoint", this.#options)) ?? "");
    if (old === null) throw new Error(`${since.name} has no checkpoint of a ledger`);
    for (const theirs of await shardsOf(since, old, this.#options)) {
      const { year, size } = theirs.head;
      const ours = this.#shards.find(({ head }) => head.year === year);
      const isSame = async (count: number): Promise<boolean> =>
        ours !== undefined &&
        count <= ours.head.size &&
        equalBytes(await ours.rootAt(count), await theirs.rootAt(count));
      if (await isSame(size)) continue;
      let [same, different] = [0, size];
      while (different - same > 1) {
        const middle = Math.floor((same + different) / 2);
        [same, different] = (await isSame(middle)) ? [middle, different] : [same, middle];
      }
      const message =
        same < (ours?.head.size ?? 0)
          ? `${since.name} has another entry here, so there are two histories`
          : `${since.name} has this entry, so the audited checkpoint is the older one`;
      throw new LedgerError({ invariant: "S1", message }, { year, entry: same });
    }
    return old;
  }

  /**
   * Verifies a checkpoint's signatures.
   * @returns the median of the cosigners' timestamps, in ms
   */
  #verifySignatures(note: string, at: LedgerError["at"]): number {
    const { policy } = this.#options;
    const origin = originOf(this.fold.state.shard);
    const verifyBy = (rules: Policy | null, whose: string) => {
      const verified = rules && verifyCheckpoint(note, rules, this.fold.crypto.verify);
      if (verified?.ok) return verified.value;
      const why = verified?.error.message ?? "the ledger names no writer or no charter";
      const message = `the checkpoint is not certified by ${whose}: ${why}`;
      throw new LedgerError({ invariant: "S2", message }, at);
    };
    const { signers } = verifyBy(policyOf(this.fold), "the ledger's charter");
    // The trust policy names the writer's key together with one year's log name (origin). The key
    // applies to every year, so substitute this shard's year.
    const logs = policy?.logs.map(({ key }) => ({
      key: { ...key, name: key.name.replace(/(?<=\/ledger\/)\d{4}$/, origin.slice(-4)) },
    }));
    if (policy && logs) verifyBy({ ...policy, logs }, "your policy");
    const times = signers.flatMap(({ timeSeconds }) => timeSeconds ?? []).map(Number);
    return 1_000 * medianOf(times);
  }

  #verifyFinality(certifiedMs: number): void {
    for (const [txId, votedMs] of this.#index.decidedMs) {
      const outcome = this.#index.outcomes.get(txId);
      if (outcome?.status !== "SUBMITTED" || certifiedMs - votedMs <= FINALITY_MS) continue;
      const message = `${txId} is neither final nor aborted two days after its votes`;
      throw new LedgerError({ invariant: "L1", message }, outcome);
    }
    for (const [txId, votes] of this.#index.votes)
      if (!this.#index.outcomes.get(txId) && certifiedMs - timeOf(votes, 2) > FINALITY_MS)
        this.remarks.add(`${txId} has no outcome two days after its votes`, "open ids");
  }

  /**
   * The periods in which a contract record may lack a decision, because the ledger declares missing
   * entries (a gap). Each extends `FINALITY_MS` past its gap, because a lost decision can reach the
   * chain that much later.
   */
  async #excusedPeriods(certifiedMs: number): Promise<readonly Period[]> {
    const gaps = "gap" in this.entries ? await periodsOfGaps(this.#shards, certifiedMs) : [];
    return gaps.map(({ gap, fromMs, untilMs }) => ({
      gap,
      fromMs: fromMs - CLOCKS_APART_MS,
      untilMs: untilMs + FINALITY_MS,
    }));
  }

  /**
   * The Merkle root that an on-chain checkpoint of `size` entries must have, where `size` counts
   * all shards. Null if the ledger is shorter.
   */
  async #rootAt(size: number): Promise<string | null> {
    let rest = size;
    for (const shard of this.#shards) {
      if (rest <= shard.head.size) return `0x${bytesToHex(await shard.rootAt(rest))}`;
      rest -= shard.head.size;
    }
    return null;
  }

  async #bytesAt(at: LedgerError["at"]): Promise<Uint8Array | undefined> {
    const shard = this.#shards.find(({ head }) => head.year === at?.year);
    if (at === null || shard === undefined || at.entry >= shard.head.size) return undefined;
    const [bytes] = await shard.bundleFrom(at.entry).catch(() => []);
    return bytes;
  }

  /**
   * Returns an error if the failing entry is a charter in a newer format. This release can't verify
   * such a charter, so the audit is UNFINISHED instead of failed.
   */
  async newerFormatAt({ at, invariant }: LedgerError): Promise<Error | null> {
    const bytes = invariant === "RULES" ? await this.#bytesAt(at) : undefined;
    if (at === null || bytes === undefined) return null;
    const json = parseJson(textOf(bytes), "the entry", ok);
    if (!json.ok || !isRecord(json.value) || json.value["type"] !== "charter") return null;
    const subject = `the charter in entry ${at.entry} of shard ${at.year}`;
    return newerCharterError(json.value["charter"], subject);
  }

  async receiptOf({ at, invariant, message }: LedgerError): Promise<Finding> {
    const bytes = await this.#bytesAt(at);
    return {
      eventHash: bytes === undefined ? null : `sha256:${bytesToHex(sha256(bytes))}`,
      reason: message,
      context: {
        sessionId: at && String(at.year),
        attemptedSequence: at?.entry ?? null,
        violatedInvariant: invariant,
      },
    };
  }
}

/**
 * Turns file damage into a plain error, which does not fail the audit. The ledger's own files
 * already match their checkpoint, so the damage must be in the earlier copy.
 */
function blameEarlierCopy(error: unknown): never {
  throw error instanceof LedgerError && error.isDamage ? new Error(error.message) : error;
}

const medianOf = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[Math.floor((numbers.length - 1) / 2)] ?? 0;

/**
 * The upper median of the trustees' vote times, so that a single trustee can't backdate the votes.
 * Infinity if fewer than `least` trustees voted.
 */
function timeOf(votes: readonly CountedVote[], least = 1): number {
  const negated = new Map(votes.map(({ nodeId, issuedAtMs }) => [nodeId, -issuedAtMs]));
  return negated.size < least ? Infinity : -medianOf([...negated.values()]);
}
