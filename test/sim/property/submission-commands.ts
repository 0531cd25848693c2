import { type Bytes32, parseEvmAddress, unwrap } from "@quorate/core";
import type { Sender, SenderLease, Slot } from "@quorate/core/ports";
import { type SubmissionStoreWorld, submissionRows, txIdOf } from "@quorate/testkit";
import * as fc from "fast-check";

const {
  attempt,
  certifiedAborts,
  certifiedBatch,
  GAS_LIMIT,
  hexOf,
  inclusion,
  itemOf,
  SENDER,
  submission,
} = submissionRows;

export const TXS = ["tx-a", "tx-b", "tx-c"].map(txIdOf);
/** Two accounts on one chain share a queue. */
export const SENDERS = {
  ann: SENDER,
  bob: { ...SENDER, address: unwrap(parseEvmAddress(`0x${"b2".repeat(20)}`)) },
};

export type Database = Pick<SubmissionStoreWorld, "store" | "archive" | "operatorLog">;

/** What a command is about, chosen by what the model holds before it. */
export interface Subject {
  readonly lease: SenderLease;
  readonly nonce: bigint;
  /** The nonce's slot when it was last seen alive. */
  readonly slot: Slot | undefined;
  readonly batch: Bytes32;
}

export interface Command {
  readonly sender: Sender;
  /** The lease was taken so many leaders ago. */
  readonly age: number;
  /** Which of the nonces or batches that matter now. */
  readonly pick: number;
  readonly run: (database: Database, subject: Subject) => Promise<unknown>;
  /** For the report of a failure. */
  toString(): string;
}

const of = fc.constantFrom;
const tx = of(...TXS);
const txs = fc.uniqueArray(tx, { minLength: 1 });
const item = fc.tuple(tx, of(7n, 7n, 7n, 7n, 7n, 8n));
const items = fc.uniqueArray(item, { selector: ([txId]) => txId, minLength: 1, maxLength: 3 });
const anybody = fc.record({
  sender: of("ann", "ann", "ann", "ann", "ann", "bob"),
  age: of(0, 0, 0, 0, 0, 0, 0, 0, 0, 1),
  pick: fc.nat(7),
});
type Who = { readonly sender: keyof typeof SENDERS; readonly age: number; readonly pick: number };
type Item = readonly [tx: string, value: bigint];

/** A kind of command: `with` makes one, and `arbitrary` draws one. */
function kind<Input>(
  name: string,
  weight: number,
  inputs: fc.Arbitrary<Input>,
  call: (on: Database & Subject, input: Input) => Promise<unknown>,
) {
  const make = (who: Who, input: Input): Command => ({
    ...who,
    sender: SENDERS[who.sender],
    run: (database, subject) => call({ ...database, ...subject }, input),
    toString: () => `${name} ${fc.stringify([who, input])}`,
  });
  return {
    with: make,
    weight,
    arbitrary: fc.tuple(anybody, inputs).map((drawn) => make(...drawn)),
  };
}

/** One of the slot's own attempts, or a transaction that nobody signed. */
function hashOf(slot: Slot | undefined, pick: number) {
  return slot?.attempts[pick % slot.attempts.length]?.hash ?? hexOf("a stranger's transaction");
}

const lead = kind("lead", 2, fc.bigInt(0n, 6n), ({ store, lease }, floor) =>
  store.becomeLeader(lease, floor),
);
// Also the same id more than once, with either value.
const enqueue = kind<readonly Item[]>(
  "enqueue",
  5,
  fc.array(item, { minLength: 1, maxLength: 3 }),
  ({ store }, all) =>
    store.enqueue(
      all.map((each) => submission(...each)),
      SENDER,
    ),
);
const certify = kind<readonly Item[]>("certify", 6, items, ({ store, lease }, all) =>
  store.certify(lease, certifiedBatch(all.map((each) => itemOf(submission(...each)))).certificate),
);
const take = kind(
  "take",
  8,
  fc.tuple(of("assign", "assign", "reserve"), of(1, 8, 8, 8)),
  ({ store, lease, batch }, [how, windowMax]) => {
    const sign = async (nonce: bigint) => attempt("ORIGINAL", `${lease.address} ${nonce} ${batch}`);
    const request = { batch, windowMax, gasLimit: GAS_LIMIT, sign };
    return store[how](lease, request);
  },
);

const endings = fc.record({
  state: of("FINALIZED_OK", "FINALIZED_REVERTED", "FINALIZED_FOREIGN", "FINALIZED_CANCEL"),
  outcomes: fc.array(of("finalized", "again", "again", "quarantine"), {
    minLength: 3,
    maxLength: 3,
  }),
  // It says nothing of the last item, or speaks of a stranger.
  mistake: of("none", "none", "none", "none", "forgets", "stranger"),
});
const finalize = kind(
  "finalize",
  5,
  endings,
  ({ store, lease, nonce, slot }, { state, outcomes, mistake }) => {
    const named = slot?.items.map(({ txId }) => txId) ?? [];
    if (mistake === "forgets") named.pop();
    if (mistake === "stranger") named.push(...TXS.filter((txId) => !named.includes(txId)));
    const items = named.map((txId, at) => {
      const outcome = outcomes[at] ?? "again";
      return { txId, outcome, txHash: outcome === "finalized" ? hexOf("mined", txId) : null };
    });
    const blockNumber = state === "FINALIZED_FOREIGN" ? null : 9n;
    return store.markFinalized(lease, nonce, { state, blockNumber, items, requeuesMax: 1 });
  },
);

const none = fc.constant(null);
const attempts = fc.tuple(
  of("ORIGINAL", "BUMP", "BUMP", "CANCEL", "GAPFILL"),
  of("v", "w", "x", "y", "z"),
);
const inclusions = fc.tuple(fc.nat(2), fc.bigInt(1n, 2n), of("success", "success", "reverted"));
const KINDS = [
  lead,
  enqueue,
  certify,
  take,
  finalize,
  kind("raise floor", 1, fc.bigInt(0n, 8n), ({ store, lease }, floor) =>
    store.raiseFloor(lease, floor),
  ),
  kind("certify aborts", 1, txs, ({ store, lease }, ids) =>
    store.certify(lease, certifiedAborts(...ids).certificate),
  ),
  kind("uncertify", 2, none, ({ store, lease, batch }) => store.uncertify(lease, batch)),
  kind("attempt", 4, attempts, ({ store, lease, nonce }, [as, name]) =>
    store.addAttempt(lease, nonce, attempt(as, lease.address + name)),
  ),
  kind("included", 6, inclusions, ({ store, lease, nonce, slot }, [pick, block, status]) =>
    store.markIncluded(lease, nonce, inclusion(hashOf(slot, pick), block, status)),
  ),
  kind("reorged", 2, none, ({ store, lease, nonce }) => store.markReorged(lease, nonce, "reorg")),
  kind("recorded", 1, tx, ({ store, lease }, txId) => store.markAlreadyRecorded(lease, txId, 8n)),
  kind("quarantine", 2, tx, ({ store, lease }, txId) => store.quarantine(lease, txId, "by order")),
  kind("abort", 1, txs, ({ store, lease }, ids) => store.abort(lease, ids, "by its votes")),
  kind("release", 4, tx, ({ store }, txId) => store.release(txId, "a person", "looked at it")),
  kind("freeze", 1, of("first", "second"), ({ store, lease }, why) => store.freeze(lease, why)),
  kind("unfreeze", 2, none, ({ store, lease }) => store.unfreeze(lease, "a person")),
  kind("confirm", 2, txs, ({ store }, ids) => store.markConfirmed(ids)),
  kind("sent", 1, fc.nat(2), ({ store, slot }, pick) =>
    store.noteSent(hashOf(slot, pick), "accepted"),
  ),
  kind("archive", 2, tx, async ({ store, archive }, txId) => {
    const row = await store.get(txId);
    if (row?.archivedAtMs === null && row.confirmedAtMs !== null) await archive(txId);
  }),
];

/** Most histories begin with a leader that has taken some nonces, for without that little else happens. */
const opening = fc
  .record({
    leaders: of<Who["sender"][]>(["ann"], ["bob", "ann"]),
    floor: fc.bigInt(0n, 3n),
    takes: fc.array(
      fc.tuple(
        of("assign", "assign", "reserve"),
        fc.uniqueArray(tx, { minLength: 1, maxLength: 2 }),
      ),
      { maxLength: 2 },
    ),
  })
  .map(({ leaders, floor, takes }) => {
    const ann = { sender: "ann", age: 0, pick: 0 } as const;
    const sevens = (ids: readonly string[]) => ids.map((txId): Item => [txId, 7n]);
    return [
      ...leaders.map((sender) => lead.with({ ...ann, sender }, floor)),
      enqueue.with(ann, sevens(TXS)),
      ...takes.flatMap(([how, ids], pick) => [
        certify.with(ann, sevens(ids)),
        take.with({ ...ann, pick }, [how, 8]),
      ]),
    ];
  });

const anyCommand = fc.oneof(...KINDS.map(({ weight, arbitrary }) => ({ weight, arbitrary })));
export const submissionCommands: fc.Arbitrary<readonly Command[]> = fc
  .tuple(
    fc.option(opening, { freq: 7 }),
    fc.array(anyCommand, { minLength: 1, maxLength: 24, size: "max" }),
  )
  .map(([first, rest]) => [...(first ?? []), ...rest]);
