import { readFrame, readVote } from "../../lib/signed-bytes.ts";
import { HeardVotes } from "./heard-votes.ts";

export const LAWS = {
  state: "equal state at each height",
  dissent: "heard dissent precedes a claim",
  ends: "every claim ends",
  synced: "nothing is sent before its journal is synced",
  honest: "an honest trustee never contradicts itself",
  contract: "the log follows the contract",
  bug: "nothing throws",
};

const sorted = (items) => Array.from(items, String).sort();

/** The same text for equal values, whatever the order of their fields and entries. */
function textOf(value) {
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(textOf).join()}]`;
  if (value instanceof Set) return `{${sorted(value).join()}}`;
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  const defined = entries.filter(([, one]) => one !== undefined);
  return `{${sorted(defined.map(([key, one]) => `${key}:${textOf(one)}`)).join()}}`;
}

const texts = new WeakMap();

/** The order of an id's votes is part of the state: evidence follows it. */
function textOfTx(tx) {
  if (!texts.has(tx)) {
    const votes = Array.from(
      tx.snapshot.votes.values(),
      ({ vote }) => `${vote.nodeId}=${vote.value}@${vote.issuedAtMs}`,
    );
    texts.set(tx, textOf({ ...tx, snapshot: { ...tx.snapshot, votes } }));
  }
  return texts.get(tx);
}

/** Sees all that the honest processes execute and send. It does not rely on the product's state hash. */
export class Laws {
  /** Each is "law: what happened". */
  readonly broken: string[] = [];
  /** Every id that a block has touched. */
  readonly txIds = new Set<string>();
  readonly #world;
  readonly #heard: HeardVotes;
  /** By height: the ids so far, and the state at the first node that got there. */
  readonly #states = new Map();
  readonly #ledgerRoots = new Map();
  readonly #signed = new Map();

  constructor(world) {
    this.#world = world;
    this.#heard = new HeardVotes(world);
  }

  accuse(law: keyof typeof LAWS, text: string) {
    this.broken.push(`${LAWS[law]}: ${text}`);
    this.#world.note(`BROKEN ${this.broken.at(-1)}`);
  }

  threw({ name, isHonest }, error) {
    if (isHonest) this.accuse("bug", `${name}: ${error?.stack ?? error}`);
  }

  /** A restarted log signs in another domain, so it may use a round again. */
  forgetStatements() {
    this.#signed.clear();
  }

  watch(seat, now) {
    const { tally, state } = now.log.store;
    after(tally, "execute", (executed) => this.#executed(seat, now, executed));
    if (!Object.hasOwn(state, "appendLedger"))
      after(state, "appendLedger", (_, { head }) => this.#appended(seat, head));
    after(now.gossip, "publish", (_, frame) => this.#published(seat, frame));
    let last = null;
    after(now.link, "send", (_, _to, data) => {
      if (data !== last) this.#sent(seat, Buffer.from(data).toString());
      last = data;
    });
    now.onWire.push((mempool) =>
      after(mempool, "offer", (isTaken, vote) => isTaken && this.#heard.note(now, vote)),
    );
  }

  /** Why the cluster is not at rest. Null if it is. */
  openWork() {
    const { members, charter } = this.#world;
    for (const { name, now } of members) {
      if (now?.log.hasDiverged) this.accuse("state", `${name} has diverged`);
      if (!now?.isUp || !now.log.mayVote) return `${name} may not vote`;
      const { tally } = now.log.store;
      if (this.#states.has(tally.head.height + 1)) return `${name} is behind`;
      if (tally.charter.epoch < charter.epoch) return `${name} lacks charter ${charter.epoch}`;
      if (now.node.pendingVotes > 0) return `${name} has pending votes`;
      if (now.mempool.hasWork()) return `${name} still asks for blocks`;
      for (const txId of this.txIds) {
        const { status, record } = tally.tx(txId).snapshot;
        const hasDeadline = status === "COLLECTING" && record.deadlineAtMs !== null;
        if (hasDeadline || status === "THRESHOLD_REACHED" || status === "SUBMITTED")
          return `${txId} is ${status} at ${name}`;
      }
    }
    return null;
  }

  /** Compares the databases, past their caches, with each other and with the contract. */
  async checkEnd() {
    const { members, chain } = this.#world;
    for (const seat of members) this.#compare(seat, seat.now.log.store.state);
    for (const txId of this.txIds) {
      const [record] = await chain.recordsOf([txId], "latest");
      const { claim } = members[0].tally.tx(txId).snapshot;
      if ((record?.value ?? null) !== claim)
        this.accuse("contract", `${txId} is claimed as ${claim}, and recorded as ${record?.value}`);
    }
  }

  #executed(seat, now, executed) {
    const { tally } = seat;
    if (!this.#states.has(executed.height)) this.#executedFirst(tally, executed);
    this.#heard.forgetOrdered(now, executed);
    this.#compare(seat, tally);
  }

  #executedFirst(tally, { height, changes, confirmed }) {
    const world = this.#world;
    const statuses = changes.filter(({ kind }) => kind === "status");
    const news = statuses.map(({ txId, status }) => `${txId} ${status}`).join(", ");
    world.note(`block ${height} ${tally.head.hash.slice(0, 8)} ${news}`);
    world.count("blocks");
    for (const { txId } of statuses) this.txIds.add(txId);
    this.#states.set(height, { txIds: [...this.txIds], lines: null });
    this.#heard.judge(tally, changes);
    for (const { kind, decision, ban } of changes) {
      if (kind === "decision" && decision)
        world.count(decision.kind === "SUBMIT" ? "claims" : "aborts");
      if (kind !== "ban" || !ban) continue;
      world.count("bans");
      world.note(`${ban.nodeId} is banned: ${ban.reason}`);
      if (ban.grade === "PROOF" && world.seatOf(ban.peerId).isHonest)
        this.accuse("honest", `${ban.nodeId} is banned with proof`);
    }
    if (tally.charter.epoch > world.charter.epoch)
      this.accuse("contract", `the log has charter ${tally.charter.epoch} before the contract`);
    for (const { txId, value } of confirmed)
      void world.chain.recordsOf([txId], "latest").then(([record]) => {
        if (record?.value !== value) this.accuse("contract", `${txId} is confirmed, and unpaid`);
      });
  }

  #compare({ name, tally }, source) {
    const { height, hash, charters, bans, lone, said } = tally.head;
    const first = this.#states.get(height);
    if (first === undefined) return;
    const banned = sorted(bans.values().map((ban) => `${ban.peerId} ${ban.grade}`));
    const head = textOf([hash, charters.length, banned, lone, said]);
    const lines = [head, ...first.txIds.map((txId) => textOfTx(source.tx(txId)))];
    first.lines ??= lines;
    const at = lines.findIndex((line, i) => line !== first.lines[i]);
    if (at >= 0)
      this.accuse("state", `at ${height} ${name} has ${lines[at]}, not ${first.lines[at]}`);
  }

  #appended({ name }, { year, size, root }) {
    if (!isSameAsBefore(this.#ledgerRoots, `${year} ${size}`, root))
      this.accuse("state", `${name} has another ledger of ${size} entries`);
  }

  #published({ name, disk }, frame) {
    for (const { txId, value } of readFrame(frame).leaves.map(readVote))
      if (disk.journals.votes.get(txId)?.value !== value)
        this.accuse("synced", `${name} publishes its vote on ${txId}`);
  }

  #sent({ name, disk }, json) {
    if (!/^\{"kind":"(statement|proposal)"/.test(json)) return;
    const { type, height, round, signature } = JSON.parse(json).statement;
    const what = `${name} sends a ${type} for round ${round} of block ${height}`;
    const { statements = [] } = disk.storage.blocks.durableJournal ?? {};
    if (!statements.some((one) => one.signature === signature)) this.accuse("synced", what);
    if (!isSameAsBefore(this.#signed, what, signature)) this.accuse("honest", `${what} twice`);
  }
}

function isSameAsBefore(seen, key, value) {
  if (!seen.has(key)) seen.set(key, value);
  return seen.get(key) === value;
}

/** Tells the listener of each call's result and arguments. */
export function after(target, method, listener) {
  const real = target[method].bind(target);
  target[method] = (...args) => {
    const result = real(...args);
    listener(result, ...args);
    return result;
  };
}
