import {
  type AttemptKind,
  type Batch,
  bytesToHex,
  certificateIdOf,
  hash,
  type Ban as StoredBan,
} from "@quorate/core";
import type {
  BanEntry,
  Chain,
  SenderLease,
  SignatureExchange,
  Slot,
  StandaloneViolation,
  SubmissionStore,
  TallyMaintenance,
  TallyStore,
  TxCommit,
} from "@quorate/core/ports";

/** How one method of a port is recorded: a write by `steps`, a read by `saw`. */
export interface Recipe<Args extends readonly unknown[] = unknown[], Result = unknown> {
  /** On record before the call. */
  readonly steps?: (...args: Args) => readonly object[];
  /**
   * For each step: false if it changed nothing, or else what the reply adds to it. By default only
   * the results false and "fenced" changed nothing.
   */
  readonly replies?: (result: Result) => readonly (object | boolean)[];
  /** What later steps rest on, and what others did. */
  readonly saw?: (result: Result, ...args: Args) => readonly object[];
}

type Recipes<Port> = {
  readonly [Method in keyof Port]?: Port[Method] extends (
    ...args: infer Args
  ) => Promise<infer Result>
    ? Recipe<Args, Result>
    : never;
};

// Revisions, leases and nonces become numbers. Values need all 64 bits, and become text.

export const TALLY = {
  commit: {
    steps: (commits, epochVersion) => commits.map((commit) => commitOf(commit, epochVersion)),
    replies: (all) =>
      all.map((one) => one.kind === "committed" && { revision: Number(one.revision) }),
  },
  recordViolation: {
    steps: (entry) => [{ violation: violationOf(entry.violation), ban: banOf(entry.ban) }],
  },
  restoreBan: { steps: (entry) => [{ ban: banOf(entry.ban) }] },
  answer: { steps: (batch: string, signer: string) => [{ batch, signer }] },
  drop: { steps: (txId) => [{ txId }] },
  purge: { steps: (requests) => requests.map(({ txId }) => ({ txId })) },
  asked: { saw: (asked) => asked.map(({ id, batch }) => batchOf(id, batch)) },
  readBans: {
    saw: ({ revision, bans }) => [
      { revision: Number(revision), bans: [...bans.values()].map(banOf) },
    ],
  },
  readConfig: {
    saw: ({ epochVersion, set }) => [
      {
        epoch: set.epoch,
        epochVersion: Number(epochVersion),
        charter: set.fingerprint,
        threshold: set.threshold,
        rules: set.rules,
        trustees: set.trustees.map(({ nodeId, peerId, evmAddress }) => ({
          nodeId,
          peerId,
          evmAddress,
        })),
      },
    ],
  },
} satisfies Recipes<TallyStore & SignatureExchange & TallyMaintenance>;

/** Every write that moves a submission, a nonce or the lead. */
export const SUBMISSIONS = {
  becomeLeader: { steps: () => [{}], replies: (lease) => [under(lease)] },
  enqueue: {
    steps: (all) =>
      all.map(({ txId, value, decisionRevision }) => ({
        txId,
        value: String(value),
        decisionRevision: Number(decisionRevision),
      })),
    replies: (all) => all.map(({ kind }) => ({ as: kind })),
  },
  certify: {
    steps: (lease, certificate) => [
      { ...under(lease), ...batchOf(certificateIdOf(certificate), certificate.batch) },
    ],
  },
  uncertify: { steps: (lease, batch: string) => [{ ...under(lease), batch }] },
  assign: {
    steps: (lease, { batch }) => [{ ...under(lease), batch }],
    replies: (outcome) => [outcome.kind === "assigned" && slotOf(outcome.slot)],
  },
  reserve: {
    steps: (lease, { batch }) => [{ ...under(lease), batch }],
    replies: (outcome) => [outcome.kind === "reserved" && slotOf(outcome.slot)],
  },
  addAttempt: {
    steps: (lease, nonce, attempt) => [{ ...at(lease, nonce), attempts: [attemptOf(attempt)] }],
  },
  markIncluded: {
    steps: (lease, nonce, { hash, blockHash }) => [{ ...at(lease, nonce), hash, blockHash }],
  },
  markReorged: { steps: (lease, nonce) => [at(lease, nonce)] },
  markFinalized: {
    steps: (lease, nonce, { state, items }) => [
      { ...at(lease, nonce), state, items: items.map(({ txId, outcome }) => ({ txId, outcome })) },
    ],
  },
  markAlreadyRecorded: { steps: (lease, txId) => [{ ...under(lease), txId }] },
  quarantine: { steps: (lease, txId) => [{ ...under(lease), txId }] },
  release: { steps: (txId) => [{ txId }], replies: (outcome) => [outcome === "released"] },
  abort: {
    steps: (lease, txIds) => (txIds.length === 0 ? [] : [under(lease)]),
    replies: (outcome) => [outcome.kind === "done" && { txIds: outcome.aborted }],
  },
  markConfirmed: { steps: (txIds) => (txIds.length === 0 ? [] : [{ txIds }]) },
  liveSlots: {
    saw: (slots) =>
      slots.flatMap(({ attempts }) => attempts.map(({ raw }) => ({ bytes: digestOf(raw) }))),
  },
} satisfies Recipes<SubmissionStore>;

export const CHAIN = {
  send: { steps: (raw) => [{ bytes: digestOf(raw) }] },
  receipt: {
    saw: (receipt, _, options) => {
      if (receipt === null) return [];
      const { hash, status, blockHash } = receipt;
      return [{ hash, status, blockHash, agreed: options?.agreed === true }];
    },
  },
  transactionCount: {
    saw: (count, _, block, options) =>
      typeof block === "bigint" && options?.agreed === true ? [{ count: Number(count) }] : [],
  },
} satisfies Recipes<Chain>;

type Table = typeof TALLY & typeof SUBMISSIONS & typeof CHAIN;
type Items<Of, Key extends string> =
  Of extends Record<Key, (...args: never) => readonly (infer Item)[]>
    ? [Exclude<Item, boolean>] extends [never]
      ? object
      : Exclude<Item, boolean>
    : object;

/** A step as the tables above record it. The fields of its reply are missing while it has none. */
export type Step =
  | {
      [Op in keyof Table]: { readonly op: Op } & Items<Table[Op], "steps"> &
        Items<Table[Op], "saw"> &
        Partial<Items<Table[Op], "replies">>;
    }[keyof Table]
  /** A ban as a revision left it, or null when it ended there. */
  | { op: "watch"; revision: number; peerId: string; ban: Ban | null };

export type Ban = ReturnType<typeof banOf>;

function commitOf({ version, writes }: TxCommit, epochVersion: bigint) {
  const { txId, status, record, decision } = writes;
  return {
    txId,
    epochVersion: Number(epochVersion),
    version: Number(version),
    votes: writes.newVotes.map(({ vote }) => ({ nodeId: vote.nodeId, value: String(vote.value) })),
    counts: [...writes.counts].map(([value, count]) => ({ value: String(value), count })),
    status,
    record: record && {
      epoch: record.epoch,
      excluded: record.excluded,
      value: record.value?.toString() ?? null,
      unanimous: record.unanimous,
      reason: record.reason,
      absent: record.absent,
    },
    claims: decision?.kind === "SUBMIT" ? String(decision.value) : null,
    aborts: decision?.kind === "ABORT" ? decision.reason : null,
    violations: writes.violations.map(violationOf),
    bans: writes.bans.map(banOf),
  };
}

function violationOf({ txId, nodeId, peerId, type, grade }: StandaloneViolation["violation"]) {
  return { txId, nodeId, peerId, type, grade };
}

export function banOf({ nodeId, peerId, reason, grade }: BanEntry | StoredBan) {
  return { nodeId, peerId, reason, grade };
}

/** An item without a value is an abort. */
export function batchOf(id: string, batch: Batch) {
  const items: { txId: string; value: string | null }[] =
    batch.kind === "results"
      ? batch.items.map(({ txId, value }) => ({ txId, value: String(value) }))
      : batch.txIds.map((txId) => ({ txId, value: null }));
  return { batch: id, charter: batch.charter, items };
}

type Signed = { kind: AttemptKind; hash: string; raw: Uint8Array };

/** A send names the bytes themselves, and not the hash that they should have. */
export function attemptOf({ kind, hash, raw }: Signed) {
  return { kind, hash, bytes: digestOf(raw) };
}

function slotOf({ nonce, items, attempts }: Slot) {
  const txIds: string[] = items.map(({ txId }) => txId);
  return { nonce: Number(nonce), txIds, attempts: attempts.map(attemptOf) };
}

const digestOf = (raw: Uint8Array): string => bytesToHex(hash(raw));
const under = ({ leaderEpoch }: SenderLease) => ({ lease: Number(leaderEpoch) });
const at = (lease: SenderLease, nonce: bigint) => ({ ...under(lease), nonce: Number(nonce) });
