import { type Charter, recordKeyOf } from "@quorate/core";
import type {
  AuditBatch,
  BanEntry,
  ChangeSet,
  GossipMessage,
  LogFields,
} from "@quorate/core/ports";
import type { GossipDelivery, MemoryAuditLog, MemorySubmissionStore } from "@quorate/testkit";
import { txIdOf } from "@quorate/testkit";
import { ProgressLaw } from "../../../kit/progress.ts";
import { describeChanges } from "./describe.ts";
import { AbortLaw } from "./laws/abort-law.ts";
import { ConflictLaw } from "./laws/conflict-law.ts";
import { historyLaw } from "./laws/history-law.ts";
import { type Accuse, type Finding, LAWS, Roll, TRUST_LAWS } from "./laws/law.ts";
import { ReceiptLaw } from "./laws/receipt-law.ts";
import { SubmissionLaw } from "./laws/submission-law.ts";
import { TallyLaw } from "./laws/tally-law.ts";
import { TrustLaw } from "./laws/trust-law.ts";
import type { Plan } from "./plan.ts";
import type { World } from "./world.ts";

/** Findings beyond so many say nothing new. */
const FINDINGS_MAX = 20;
const DESPITE_LOSS = new Set(["bug", "I1", "audit", "evidence", "rollback", "progress"]);

/** Sees everything durable and everything said in the moment in which it happens, and shows it to the laws. */
export class Witness {
  readonly findings: Finding[] = [];
  readonly tally: TallyLaw;
  readonly conflicts: ConflictLaw;
  readonly submissions: SubmissionLaw;
  readonly receipts = new ReceiptLaw();
  readonly progress = new ProgressLaw();
  readonly trust = new TrustLaw((law, text) => this.accuse(law, text));
  readonly #world: World;
  readonly #roll: Roll;
  readonly #aborts: AbortLaw;
  /** Answers RECORDED, by transaction and trustee. */
  readonly #promised = new Map<string, bigint>();
  /** A record does not list a banned trustee as absent, so that one seems to have voted. */
  readonly #everBanned = new Set<string>();
  #isForging = false;
  /** The transactions that the contract holds. */
  onChain: ReadonlyMap<string, bigint> = new Map();

  constructor(world: World) {
    this.#world = world;
    const { keys, plan } = world;
    const members = keys.nodes.map((node, i) => ({ ...node, isHonest: !world.isByzantine(i) }));
    const roll = new Roll(members, plan.policy === "strict-abort", plan.rulesVersion >= 3);
    this.#roll = roll;
    this.epochBegins(keys.set);
    const accuse: Accuse = (law, text) => this.accuse(law, text);
    this.tally = new TallyLaw(roll, accuse);
    this.#aborts = new AbortLaw(roll, this.tally, accuse);
    this.conflicts = new ConflictLaw(roll, this.tally);
    this.submissions = new SubmissionLaw(this.tally, accuse);
  }

  /** Another trustee set may be in force from now on. */
  epochBegins(charter: Charter): void {
    const { epoch, threshold, trustees, fingerprint } = charter;
    const nodeIds = new Set<string>(trustees.map(({ nodeId }) => nodeId));
    this.#roll.epochs.set(epoch, { charter: fingerprint, threshold, nodeIds });
    this.trust.inForce(charter);
  }

  /** A day has passed, so the previous charter has expired. */
  endGrace(): void {
    this.#roll.graceEndedFor = Math.max(...this.#roll.epochs.keys()) - 1;
    this.trust.endGrace();
  }

  accuse(id: keyof typeof LAWS, text: string): void {
    // Whoever holds all of etcd may stop everything, and write there what he likes.
    if (this.#world.plan.storeLies && !(id in TRUST_LAWS)) return;
    // The other laws take etcd for a store that forgets nothing.
    const { mishaps, rollbacks } = this.#world.plan;
    if ((mishaps || rollbacks) && !(id in TRUST_LAWS) && !DESPITE_LOSS.has(id)) return;
    const law = LAWS[id];
    this.#world.trace.note(`VIOLATION ${law}: ${text}`);
    if (this.findings.length < FINDINGS_MAX)
      this.findings.push({ law, text, atMs: this.#world.clock.monotonicMs() });
  }

  /** Whatever is published meanwhile is the intruder's work. */
  forging(work: () => void): void {
    this.#isForging = true;
    work();
    this.#isForging = false;
  }

  published(set: ChangeSet): void {
    const world = this.#world;
    const text = describeChanges(set, (peer) => world.nameOf(peer));
    world.trace.note(`etcd ${set.revision} ${this.#isForging ? "FORGED " : ""}${text}`);
    this.tally.published(set, this.#isForging);
    for (const change of set.changes) {
      if (change.kind === "batch" && change.batch !== null)
        this.trust.asked(change.id, change.batch);
      if (change.kind === "vote")
        this.conflicts.recorded(change.txId, change.vote.vote.nodeId, change.vote.vote.value);
      if (change.kind === "vote") this.#aborts.voted(change.txId, world.clock.monotonicMs());
      if (change.kind === "ban" && change.ban !== null) this.#everBanned.add(change.ban.peerId);
      if (change.kind === "ban" && change.ban !== null && !this.#isForging)
        this.#banned(change.ban, "etcd");
      if (change.kind === "receipts") this.receipts.published(change.receipts);
      if (change.kind === "archived") this.#forgetPromises(change.txId);
    }
  }

  get #seats(): World["nodes"] {
    return this.#world.nodes.flatMap((seat) => [seat, ...seat.doubles]);
  }

  /** A bad day's ids are in no plan. */
  get #knownIds(): ReadonlySet<string> {
    const planned = this.#world.plan.transactions.map(({ txId }) => txId);
    return new Set([...planned, ...this.tally.transactions.keys()]);
  }

  /** The one exception: its client had it vote against another honest trustee, and it lost. */
  #banned({ peerId, reason }: BanEntry, where: string): void {
    const seat = this.#seats.find(({ identity }) => identity.peerId === peerId);
    if (seat === undefined) return;
    const dissents = [...this.#knownIds].some((txId) => {
      const valuesOf = (seats: World["nodes"]) =>
        new Set(seats.flatMap(({ disk }) => disk.votes.get(txIdOf(txId))?.value ?? []));
      return valuesOf([seat, ...seat.doubles]).size > 0 && valuesOf(this.#seats).size > 1;
    });
    if (reason !== "MINORITY_VOTE" || !dissents)
      this.accuse("honest", `${where} bans ${seat.name} for ${reason}`);
  }

  /** A node takes its journal for an older copy, and will do so for ever. */
  notedGaps({ identity, name }: World["nodes"][number]): void {
    const hasDouble = this.#seats.filter((seat) => seat.name === name).length > 1;
    // A forged record can say that it has voted.
    const isForged = this.tally.transactions.values().some(({ isTampered }) => isTampered);
    if (hasDouble || isForged || this.#everBanned.has(identity.peerId)) return;
    this.accuse("journal", `${name} notes gaps, though its journal has all its votes`);
  }

  /** What an honest process said to a message. */
  judged({ from, to, verdict }: GossipDelivery, message: GossipMessage): void {
    const world = this.#world;
    const place = world.placeOf(to);
    if (world.isByzantine(place)) return;
    const processName = world.processAt(place);
    world.trace.note(
      `gossip ${world.nameOf(message.author)} via ${world.nameOf(from)} to ${world.nameOf(to)}: ${verdict}, ${message.data.length} B`,
    );
    if (processName === null) return;
    this.receipts.judged(processName, message.data, verdict, this.tally);
    if (verdict === "ACCEPT") this.conflicts.accepted(processName, message.data);
    else if (verdict === "REJECT")
      this.conflicts.rejected(processName, message.author, message.data);
  }

  /** A trustee's own node answered its operator. */
  answered(nodeId: string, txId: string, value: bigint, kind: string): void {
    this.#world.trace.note(`${nodeId} answers ${kind} to ${txId}=${value}`);
    if (kind !== "RECORDED") return;
    const tx = this.tally.transactions.get(txId);
    const recorded = tx?.votes.get(nodeId);
    if (recorded !== value && tx?.isArchived !== true)
      this.accuse(
        "I11",
        `${nodeId} said RECORDED of ${txId}=${value}, and etcd has ${recorded ?? "nothing"}`,
      );
    this.#promised.set(`${txId} ${nodeId}`, value);
  }

  #forgetPromises(txId: string): void {
    for (const key of this.#promised.keys())
      if (key.startsWith(`${txId} `)) this.#promised.delete(key);
  }

  /** What a process logged. Of a bug it tells by an assertion that did not hold, or by what no server's failure explains. */
  logged(processName: string, level: string, message: string, { error, reason }: LogFields): void {
    const why = typeof reason === "string" ? `: ${reason}` : "";
    const cause = error instanceof Error ? `: ${error.name}: ${error.message}` : why;
    this.#world.trace.note(`${processName} logs ${level} ${message}${cause}`);
    if (message.startsWith("etcd went back") && !this.#world.plan.rollbacks)
      this.accuse("bug", `${processName} reports a rollback that did not happen`);
    if (error instanceof Error && BUGS.test(error.name))
      this.accuse("bug", `${processName}: ${message}${cause}`);
  }

  sent(raw: Uint8Array): void {
    this.#world.trace.note(`chain gets ${raw.length} B`);
    this.submissions.sent(raw);
  }

  watchingSubmissions(store: MemorySubmissionStore): MemorySubmissionStore {
    return watching(store, (operation, args, result) => {
      if (!QUIET.test(operation))
        this.#world.trace.note(`postgres ${operation} ${outcomeOf(result)}`);
      this.submissions.committed(operation, args, result);
      if (operation !== "abort") return;
      const { clock, plan } = this.#world;
      for (const txId of (result as { aborted?: readonly string[] }).aborted ?? [])
        this.#aborts.stored(txId, clock.monotonicMs(), plan.deadlineMs);
    });
  }

  watchingAudit(audit: MemoryAuditLog): MemoryAuditLog {
    const appended = historyLaw((law, text) => this.accuse(law, text));
    return watching(audit, (operation, [, batch], result) => {
      if (operation !== "append") return;
      this.#world.trace.note(`history append ${outcomeOf(result)}`);
      if (result === "appended") appended(batch as AuditBatch, this.#world.tally.revision);
    });
  }

  /** All canonical events of the contract, whenever there is a new block. */
  async lookAtChain(): Promise<void> {
    const { chain, plan, keys } = this.#world;
    const recorded = await chain.recordedEvents(0n, chain.tip.number);
    const txIds = [...plan.transactions.map(({ txId }) => txId), ...this.tally.transactions.keys()];
    const keyOf = (txId: string): string => recordKeyOf(keys.set.clusterId, txIdOf(txId));
    const named = new Map(txIds.map((txId) => [keyOf(txId), txId]));
    const all = recorded.map(({ key, value }) => ({ txId: named.get(key) ?? null, value }));
    this.onChain = new Map(all.flatMap(({ txId, value }) => (txId ? [[txId, value]] : [])));
    const byzantine = keys.nodes.filter((_, i) => this.#world.isByzantine(i));
    this.trust.onChain(this.onChain, (txId, value) => {
      const honest = this.#seats.filter(
        ({ disk }) => disk.votes.get(txIdOf(txId))?.value === value,
      );
      return new Set([...honest.map(({ name }) => name), ...byzantine.map((n) => n.nodeId)]);
    });
    const refused = chain.duplicates().map((key) => named.get(key) ?? key);
    this.submissions.onChain(all, refused);
  }

  /** What the trustees' nodes say now is held against the contract. */
  lookAtTrustees(): void {
    const { nodes, plan } = this.#world;
    const trustees = nodes.flatMap(({ now }) => now ?? []);
    for (const { service: node, name } of nodes)
      for (const ban of node?.view.banRecords.values() ?? []) this.#banned(ban, name);
    const aborted = [...this.tally.transactions].filter(([, tx]) => tx.decision?.kind === "ABORT");
    const txIds = [...plan.transactions.map(({ txId }) => txId), ...aborted.map(([txId]) => txId)];
    this.trust.look(trustees, [...new Set(txIds)]);
  }

  /** What was promised and is not there. */
  atEnd(): void {
    const { plan } = this.#world;
    if (plan.faults.length === 0 && plan.byzantine.length === 0) this.#atEndOfCalm(plan);
    for (const [key, value] of this.#promised) {
      const [txId = "", nodeId = ""] = key.split(" ");
      const { votes, expiredVotes } = this.tally.fold(txId);
      if ((votes.get(nodeId) ?? expiredVotes.get(nodeId)) !== value)
        this.accuse("I8", `${nodeId}'s vote on ${txId} is gone`);
    }
  }

  /** Nothing failed and nobody lied: whatever enough trustees agreed on in time is on the chain. */
  #atEndOfCalm(plan: Plan): void {
    // Who was in the minority of a disputed transaction is out, and no vote of its is missed.
    if (this.tally.bans.size > 0) return;
    for (const { txId, value, atMs } of plan.transactions) {
      const casts = plan.casts.filter((cast) => cast.txId === txId);
      const agree = casts.filter((cast) => cast.value === value);
      const inTime = casts.every((cast) => cast.atMs - atMs < plan.deadlineMs / 2);
      if (agree.length < casts.length || casts.length < plan.threshold || !inTime) continue;
      const status = this.tally.transactions.get(txId)?.status;
      if (status !== "CONFIRMED") this.accuse("calm", `${txId} is ${status ?? "unknown"}`);
    }
  }
}

/** Names of errors that only a mistake in the program makes. */
const BUGS = /^(Assertion|Type|Range|Reference|Syntax)Error$/;

/** Calls that would only fill the trace. */
const QUIET =
  /^(isLeader|senderState|peek.+|abortedAmong|gaps|liveSlots|unconfirmed|counts|list|get|detail|noteSent|reopened|lastFinalNonce)$/;

function outcomeOf(result: unknown): string {
  if (typeof result === "string") return result;
  const kind: unknown = Reflect.get(Object(result), "kind");
  return typeof kind === "string" ? kind : "";
}

/** The same tables, with every call that came through told of. */
function watching<Port extends object>(
  port: Port,
  told: (operation: string, args: readonly unknown[], result: unknown) => void,
): Port {
  return new Proxy(port, {
    get: (target, property) => {
      const member: unknown = Reflect.get(target, property, target);
      if (typeof member !== "function") return member;
      return (...args: readonly unknown[]) => {
        const result: unknown = Reflect.apply(member, target, args);
        if (!(result instanceof Promise)) return result;
        return result.then((value: unknown) => {
          told(String(property), args, value);
          return value;
        });
      };
    },
  });
}
