/** N − c + 1: so many trustees have a member in every quorum. */
const blockingOf = ({ trustees: { length } }) =>
  length - Math.ceil((length + Math.floor((length - 1) / 3) + 1) / 2) + 1;

/** Such an id has no settle window (R5). Evidence later in its block may have changed the record. */
function wasUnanimous(tally, { record, votes, claim }) {
  const { trustees } = tally.head.charters[record.epoch - 1].charter;
  const expected = trustees.filter(({ nodeId }) => !record.excluded.includes(nodeId));
  return (
    record.unanimous || expected.every(({ nodeId }) => votes.get(nodeId)?.vote.value === claim)
  );
}

/**
 * The law that heard dissent precedes a claim, and a heard vote precedes the abort at its deadline.
 * A vote is heard if N − c + 1 honest trustees took it before the clock ran out, and have not crashed since.
 */
export class HeardVotes {
  readonly #world;
  /** By id: each vote that a process took, with the time. */
  readonly #taken = new Map();
  /** By clock and id: when the first node executed the block that started it, and under which charter. */
  readonly #starts = new Map();
  /** A ban refuses its trustee's waiting votes, and they don't return when it ends. */
  readonly #banned = new Set();

  constructor(world) {
    this.#world = world;
  }

  note(now, { vote, peerId }) {
    const taken = { now, vote, peerId, atMs: this.#world.clock.monotonicMs() };
    this.#taken.set(vote.txId, [...(this.#taken.get(vote.txId) ?? []), taken]);
  }

  /** The log has lost blocks, and with them votes that no node holds any more. */
  forget() {
    this.#taken.clear();
  }

  /** The votes of an expired lone id were ordered, and are owed no second time. */
  forgetOrdered(now, { changes }) {
    for (const { kind, txId } of changes) {
      if (kind !== "archived") continue;
      const others = this.#taken.get(txId)?.filter((taken) => taken.now !== now);
      this.#taken.set(txId, others);
    }
  }

  /** Call it once for each block. */
  judge(tally, changes) {
    for (const { kind, peerId } of changes) if (kind === "ban") this.#banned.add(peerId);
    const start = { atMs: this.#world.clock.monotonicMs(), committee: tally.charter };
    for (const { kind, txId, decision } of changes) {
      if (kind === "status")
        for (const [clock, height] of Object.entries(tally.tx(txId).clocks))
          if (height === tally.head.height) this.#starts.set(`${clock} ${txId}`, start);
      if (kind !== "decision") continue;
      const { snapshot } = tally.tx(txId);
      if (decision?.kind === "SUBMIT" && !wasUnanimous(tally, snapshot))
        this.#judgeEnd(tally, snapshot, "settle");
      else if (decision?.reason === "SILENT_FAILURE") this.#judgeEnd(tally, snapshot, "deadline");
    }
  }

  #judgeEnd(tally, { txId, record, votes, claim }, clock) {
    const { laws, clock: time } = this.#world;
    const { charter } = tally.head.charters[record.epoch - 1];
    const start = this.#starts.get(`${clock} ${txId}`);
    const endMs = (start?.atMs ?? Infinity) + charter.rules[`${clock}Ms`];
    this.#world.count("ended clocks");
    if (time.monotonicMs() < endMs)
      return laws.accuse("dissent", `the ${clock} clock of ${txId} ends early`);
    // A tiny day may have ended in the same block, and archived the votes.
    if (votes.size === 0) return;
    const missed = (this.#taken.get(txId) ?? []).filter(
      ({ now, vote, peerId, atMs }) =>
        now.process.isAlive &&
        atMs < endMs &&
        vote.charter === charter.fingerprint &&
        vote.value !== claim &&
        votes.get(vote.nodeId)?.vote.value !== vote.value &&
        !this.#banned.has(peerId),
    );
    for (const [text, same] of Map.groupBy(missed, ({ vote }) => `${vote.nodeId}=${vote.value}`)) {
      const holders = new Set(same.map(({ now }) => now.gossip.localPeerId));
      const blocks = (set) => holders.intersection(set.byPeerId).size >= blockingOf(set);
      if (blocks(start.committee) && blocks(tally.charter))
        laws.accuse("dissent", `the ${clock} clock of ${txId} ends without ${String(text)}`);
    }
  }
}
