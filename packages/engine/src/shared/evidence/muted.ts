import {
  type Charter,
  countVotes,
  type EvidenceGrade,
  excludedBy,
  excludesFromLoneIds,
  hasClock,
  LIMITS,
  type NodeId,
  type PeerId,
  type SignedVote,
  type TxId,
  type TxSnapshot,
  validVotes,
  withExcluded,
  withoutExcluded,
} from "@quorate/core";
import type { BanEntry, ChangeSet } from "@quorate/core/ports";
import { LRUCache } from "lru-cache";
import type { TallyView } from "../tally/tally-view.ts";
import type { Uses } from "../uses.ts";
import { epochOfBan, everyCharter, isLifted, violationBehind } from "./verify-violation.ts";

interface MutedDependencies extends Uses<"verify" | "config"> {
  readonly view: Pick<TallyView, "recent" | "record" | "snapshot">;
}

/** A ban whose evidence has been verified, and the state of the tally when this process saw it. */
interface ProvenBan {
  readonly ban: BanEntry;
  /** The last epoch in which the ban applies. Infinity for a permanent ban. */
  readonly lastEpoch: number;
  /** The ids that existed before the ban. */
  readonly before: ReadonlySet<TxId>;
  /** Those of them that were still lone. */
  readonly lone: ReadonlySet<TxId>;
}

/**
 * Sets aside the votes and violations that a banned trustee writes into etcd on ids opened after
 * its ban. "After" follows the order of this process's own change stream, because the offender can
 * forge stored times and records. Ids that existed at start-up count as opened before the ban.
 *
 * Under rules version 3 it also covers the ids that were lone at the ban, and outlasts the ban (rule
 * 7). Nodes write such exclusions into the id's record, so that a process that starts later knows
 * them. A recorded exclusion counts only with the ban's verified evidence, or a forger could silence
 * any trustee.
 */
export class Muted {
  readonly #deps: MutedDependencies;
  /**
   * Bans by peer and grade. The first entry of an epoch is kept, so rewriting a ban does not move it
   * to a later point.
   */
  readonly #bans = new Map<string, ProvenBan>();
  /** Bans whose evidence did not verify. They are checked again under the next charter. */
  readonly #unproven = new LRUCache<PeerId, BanEntry>({ max: LIMITS.trusteesMax });
  #epoch = 0;
  #inherited = new Set<TxId>();

  constructor(dependencies: MutedDependencies) {
    this.#deps = dependencies;
  }

  /**
   * @param bans the bans that were read before the view was filled
   * @param inherited ids that existed at start-up but are not in the view
   */
  load(bans: ReadonlyMap<PeerId, BanEntry>, inherited: Iterable<TxId> = []): void {
    this.#inherited = new Set(inherited);
    for (const ban of bans.values()) this.#take(ban);
  }

  /** Adds more ids that existed at start-up, as the background scan of the store finds them. */
  inherit(txIds: Iterable<TxId>): void {
    for (const txId of txIds) this.#inherited.add(txId);
  }

  /** Call with each revision, after it has been applied to the view. */
  onChanges({ changes }: ChangeSet): void {
    const { epoch } = this.#deps.config().set;
    if (epoch !== this.#epoch) {
      this.#epoch = epoch;
      for (const ban of Array.from(this.#unproven.values())) this.#take(ban);
    }
    for (const change of changes)
      if (change.kind === "ban" && change.ban !== null) this.#take(change.ban);
  }

  /**
   * Returns the trustees whose votes this id sets aside. Each is listed under every name it has had,
   * except names that belong to another key in `charter`.
   */
  on(txId: TxId, charter: Charter): ReadonlyMap<NodeId, EvidenceGrade> {
    const muted = new Map<NodeId, EvidenceGrade>();
    const config = this.#deps.config();
    for (const proven of this.#bans.values()) {
      if (!this.#covers(proven, txId, charter)) continue;
      const { ban } = proven;
      for (const signed of config.signed) {
        const name = signed.charter.byPeerId.get(ban.peerId)?.nodeId;
        if (name === undefined || muted.get(name) === "PROOF") continue;
        const bearer = charter.byNodeId.get(name)?.peerId ?? ban.peerId;
        if (bearer === ban.peerId) muted.set(name, ban.grade);
      }
    }
    return muted;
  }

  #covers({ ban, lastEpoch, before, lone }: ProvenBan, txId: TxId, charter: Charter): boolean {
    const { view, config } = this.#deps;
    const isLater = !before.has(txId) && !this.#inherited.has(txId);
    if (!excludesFromLoneIds(charter)) return isLater && !isLifted(ban, config());
    if (lastEpoch < charter.epoch && isLifted(ban, config())) return false;
    const name = charter.byPeerId.get(ban.peerId)?.nodeId;
    const isRecorded = name !== undefined && excludedBy(view.record(txId), charter).includes(name);
    return isLater || lone.has(txId) || isRecorded;
  }

  /**
   * Corrects the trustees that the id's record excludes. It keeps only those with a proven ban, in
   * force or ended, and adds all such trustees while the id is lone.
   */
  verifyExclusions(snapshot: TxSnapshot, charter: Charter): TxSnapshot {
    if (!excludesFromLoneIds(charter)) return snapshot;
    if (this.#bans.size === 0) return withExcluded(snapshot, charter, []);
    const proven = [...this.#bans.values()].filter(({ lastEpoch }) => lastEpoch >= charter.epoch);
    const banned = charter.trustees
      .filter(({ peerId }) => proven.some(({ ban }) => ban.peerId === peerId))
      .map(({ nodeId }) => nodeId);
    const recorded = banned.filter((name) => excludedBy(snapshot.record, charter).includes(name));
    const verified = withExcluded(snapshot, charter, recorded);
    if (recorded.length === banned.length) return verified;
    const isTimed = hasClock(withoutExcluded(verified, charter), charter, this.#deps.verify);
    return isTimed ? verified : withExcluded(snapshot, charter, banned);
  }

  /**
   * Returns the snapshot without the votes and violations that do not count. Under rules version 3
   * its record lists their trustees as excluded.
   * @param coming votes that are about to be recorded
   */
  sift(snapshot: TxSnapshot, charter: Charter, coming: readonly SignedVote[] = []): TxSnapshot {
    const verified = withoutExcluded(this.verifyExclusions(snapshot, charter), charter);
    const muted = this.on(snapshot.txId, charter);
    if (muted.size === 0) return verified;
    const heard = this.#without(muted, verified, charter, coming);
    const recorded = excludedBy(heard.record, charter);
    // A trustee that is recorded as absent was expected at the deadline. Excluding it now would
    // contradict the evidence of its silence.
    const isSetAside = (name: NodeId): boolean =>
      muted.has(name) && !heard.votes.has(name) && heard.record?.absent?.includes(name) !== true;
    const excluded = charter.trustees
      .map(({ nodeId }) => nodeId)
      .filter((name) => recorded.includes(name) || isSetAside(name));
    return withExcluded(heard, charter, excluded);
  }

  /**
   * Removes the votes and violations of these trustees. A vote is kept if its value reaches the
   * threshold, because a node that had yet to see the ban may have counted it. Before rules version
   * 3, a double vote is kept if its trustee is banned only for a minority vote. `INVALID_SIGNATURE`
   * and `SILENT_FAILURE` violations are always kept.
   */
  #without(
    muted: ReadonlyMap<NodeId, EvidenceGrade>,
    snapshot: TxSnapshot,
    charter: Charter,
    coming: readonly SignedVote[],
  ): TxSnapshot {
    const { txId } = snapshot;
    const hasSpoken = (name: NodeId): boolean =>
      snapshot.votes.has(name) || snapshot.violations.has(name);
    if (![...muted.keys()].some(hasSpoken)) return snapshot;
    const isDouble = (name: NodeId): boolean =>
      snapshot.violations.get(name)?.has("DOUBLE_VOTING") === true;
    const all = new Map(snapshot.votes);
    for (const one of coming)
      if (!all.has(one.vote.nodeId) && !muted.has(one.vote.nodeId)) all.set(one.vote.nodeId, one);
    const valid = validVotes({ txId, votes: all }, charter, this.#deps.verify).filter(
      ({ vote }) => !isDouble(vote.nodeId),
    );
    const others = valid.filter(({ vote }) => !muted.has(vote.nodeId));
    const [winner] =
      [...countVotes(others), ...countVotes(valid)].find(([, n]) => n >= charter.threshold) ?? [];
    const votes = new Map(snapshot.votes);
    const violations = new Map(snapshot.violations);
    for (const [name, grade] of muted) {
      if (!valid.some(({ vote }) => vote.nodeId === name && vote.value === winner))
        votes.delete(name);
      const keepsDouble = grade === "OPINION" && !excludesFromLoneIds(charter);
      const types = [...(violations.get(name) ?? [])].filter((type) =>
        type === "DOUBLE_VOTING" ? keepsDouble : type !== "MINORITY_VOTE",
      );
      if (types.length > 0) violations.set(name, new Set(types));
      else violations.delete(name);
    }
    return { ...snapshot, votes, violations };
  }

  #take(ban: BanEntry): void {
    const { view, config, verify } = this.#deps;
    const key = `${ban.peerId}/${ban.grade}`;
    const known = this.#bans.get(key);
    if (known !== undefined && !isLifted(known.ban, config())) return;
    const offence = violationBehind(ban, everyCharter(config()), verify);
    if (offence === null) return void this.#unproven.set(ban.peerId, ban);
    const lastEpoch = epochOfBan(ban) ?? Number.POSITIVE_INFINITY;
    if (known !== undefined && known.lastEpoch >= lastEpoch) return;
    const before = new Set(view.recent()).add(offence.txId);
    const mayExclude = excludesFromLoneIds(config().set);
    const lone = new Set(mayExclude ? before.values().filter((txId) => this.#isLone(txId)) : []);
    this.#bans.set(key, { ban, lastEpoch, before, lone });
  }

  /**
   * Whether the view shows that the id's deadline has not started. It verifies the votes under their
   * own charters, because the offender can forge both votes and records.
   */
  #isLone(txId: TxId): boolean {
    const { view, config, verify } = this.#deps;
    const stored = view.snapshot(txId);
    if (stored === null || stored.version === 0n) return false;
    const { snapshot } = stored;
    const epochs = new Set(snapshot.votes.values().map(({ vote }) => vote.epoch));
    return !epochs.values().some((epoch) => {
      const charter = config().sets.get(epoch);
      return charter !== undefined && hasClock(this.sift(snapshot, charter), charter, verify);
    });
  }
}
