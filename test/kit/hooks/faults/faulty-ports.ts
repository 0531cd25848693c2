import {
  type AuditLog,
  type Chain,
  ChainError,
  type ChainSigner,
  SignerError,
  StoreError,
  type SubmissionStore,
  type TxCommit,
} from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import type { HistoryPorts, SubmitterPorts } from "@quorate/etcd-mode/submitter-program";
import type { NodePorts } from "@quorate/node";
import { wrapping } from "../wrapping.ts";
import { FaultLoss, type FaultPoint } from "./fault-point.ts";

/** The ports on the way from a decision to the chain. */
export type SendingPorts = Pick<SubmitterPorts, "store" | "submissions" | "chain" | "signer">;

type Operations<Port> = Partial<Record<keyof Port, string>>;

// Every durable write and every network call on the way from a decision to the chain. What is pure has no place to fail.
const SUBMISSION_OPERATIONS = {
  becomeLeader: "pg.become-leader",
  isLeader: "pg.is-leader",
  senderState: "pg.sender-state",
  enqueue: "pg.enqueue",
  peekQueued: "pg.peek-queued",
  certify: "pg.certify",
  peekCertified: "pg.peek-certified",
  uncertify: "pg.uncertify",
  assign: "pg.assign",
  reserve: "pg.reserve",
  addAttempt: "pg.add-attempt",
  gaps: "pg.gaps",
  liveSlots: "pg.live-slots",
  noteSent: "pg.note-sent",
  markIncluded: "pg.mark-included",
  markReorged: "pg.mark-reorged",
  markFinalized: "pg.mark-finalized",
  markAlreadyRecorded: "pg.mark-already-recorded",
  quarantine: "pg.quarantine",
  abort: "pg.abort",
  list: "pg.list",
  freeze: "pg.freeze",
  unconfirmed: "pg.unconfirmed",
  markConfirmed: "pg.mark-confirmed",
  counts: "pg.counts",
} as const satisfies Operations<SubmissionStore>;

const HEAD = "chain.head";

const CHAIN_OPERATIONS = {
  head: HEAD,
  finalizedHead: "chain.finalized-head",
  blockAt: "chain.block",
  transactionCount: "chain.count",
  nonceFloor: "chain.nonce-floor",
  balanceWei: "chain.balance",
  receipt: "chain.receipt",
  recordsOf: "chain.records",
  suggestFees: "chain.fees",
  simulateDelivery: "chain.simulate",
  emptyTransferGas: "chain.transfer-gas",
  send: "chain.send",
} as const satisfies Operations<Chain>;

const SIGNER_OPERATIONS = { sign: "signer.sign" } as const satisfies Operations<ChainSigner>;

const STORE_OPERATIONS = {
  read: "etcd.read",
  readConfig: "etcd.read-config",
  ask: "etcd.ask",
  asked: "etcd.asked",
  withdraw: "etcd.withdraw",
} as const satisfies Operations<SendingPorts["store"]>;

const CLAIM = "etcd.claim";
const CONFIRM = "etcd.confirm";

/** The names that `CHAOS_FAULT_POINT` may give to a submitter. At `.before` a loss is the request's, at `.after` the answer's. */
export const FAULT_POINTS: readonly string[] = [
  CLAIM,
  CONFIRM,
  ...[STORE_OPERATIONS, SUBMISSION_OPERATIONS, CHAIN_OPERATIONS, SIGNER_OPERATIONS].flatMap(
    (table) => Object.values(table),
  ),
].flatMap((name) => [`${name}.before`, `${name}.after`]);

/**
 * The same ports, with a fault point before and after each call that writes or goes over a network. A loss there is what
 * the caller would see of it: the effect of a lost answer stands, and nobody was told.
 */
export function withFaultPoints(ports: SendingPorts, fault: FaultPoint): SendingPorts {
  const store = around(ports.store, STORE_OPERATIONS, fault, storeLoss);
  const chain = around(ports.chain, CHAIN_OPERATIONS, fault, chainLoss);
  return {
    store: overriding(store, {
      commit: (commits, epochVersion, options) => {
        const commit = () =>
          passing(commitName(commits), fault, storeLoss, () =>
            ports.store.commit(commits, epochVersion, options),
          );
        // An idle submitter claims and asks in one Txn.
        return options?.ask ? passing(STORE_OPERATIONS.ask, fault, storeLoss, commit) : commit();
      },
    }),
    submissions: around(ports.submissions, SUBMISSION_OPERATIONS, fault, storeLoss),
    chain: overriding(chain, {
      // Heads come by themselves. One that is lost is never heard of, or only when it was acted on; the next one comes.
      watchHeads: (onHead, options) =>
        ports.chain.watchHeads(
          (head) =>
            passing(HEAD, fault, chainLoss, async () => await onHead(head)).catch(
              (error: unknown) => {
                if (!isLoss(error)) throw error;
              },
            ),
          options,
        ),
      // A send never rejects for what an endpoint does; a loss is one more thing it says.
      send: async (raw, options) => {
        try {
          return await chain.send(raw, options);
        } catch (error) {
          if (!isLoss(error)) throw error;
          return { kind: "unreachable", detail: error.message };
        }
      },
    }),
    signer: around(ports.signer, SIGNER_OPERATIONS, fault, signerLoss),
  };
}

export const PROJECTOR_POINTS = ["projector.append.before", "projector.append.after"] as const;

/** The same history, with PROJECTOR_POINTS around each write of the projector. */
export function withProjectorFaultPoints(audit: AuditLog, fault: FaultPoint): AuditLog {
  return around(audit, { append: "projector.append" }, fault, storeLoss);
}

const LEDGER_OPERATIONS = ["refill", "request", "publish", "anchor"] as const;
/** With PROJECTOR_POINTS these lie around everything that the ledger's writer changes outside its process. */
export const LEDGER_POINTS = LEDGER_OPERATIONS.flatMap((name) => [
  `ledger.${name}.before`,
  `ledger.${name}.after`,
]);

export function withLedgerFaultPoints(
  ledger: HistoryPorts["ledger"],
  fault: FaultPoint,
): HistoryPorts["ledger"] {
  if (ledger === undefined) return undefined;
  const { files, exchange, sendAnchor } = ledger;
  return {
    ...ledger,
    files: around(files, { append: "ledger.refill", put: "ledger.publish" }, fault, storeLoss),
    exchange: around(exchange, { request: "ledger.request" }, fault, storeLoss),
    sendAnchor:
      sendAnchor &&
      ((...args) => passing("ledger.anchor", fault, chainLoss, () => sendAnchor(...args))),
  };
}

export const NODE_POINTS = [
  "commit.before",
  "commit.after",
  "accusation.journaled",
  "accusation.recorded",
] as const;

/** The same ports, with NODE_POINTS around a commit and after each durable step of an accusation. */
export function withNodeFaultPoints(
  { store, accusations }: NodePorts,
  fault: FaultPoint,
): NodePorts {
  return {
    store: overriding(around(store, { commit: "commit" }, fault, storeLoss), {
      recordViolation: async (entry, options) => {
        const fresh = await store.recordViolation(entry, options);
        fault("accusation.recorded");
        return fresh;
      },
    }),
    accusations: overriding(accusations, {
      append: (accusation) => {
        try {
          accusations.append(accusation);
        } finally {
          // A node goes on when its disk refuses, and can die there too.
          fault("accusation.journaled");
        }
      },
    }),
  };
}

const isLoss = (error: unknown): error is ChainError =>
  error instanceof ChainError && error.cause instanceof FaultLoss;

function commitName(commits: readonly TxCommit[]): string {
  return commits.some(({ writes }) => writes.status === "CONFIRMED") ? CONFIRM : CLAIM;
}

const storeLoss = (cause: FaultLoss): Error =>
  new StoreError("UNAVAILABLE", cause.message, { retryable: true, cause });
const chainLoss = (cause: FaultLoss): Error =>
  new ChainError("RPC_UNREACHABLE", cause.message, { retryable: true, cause });
const signerLoss = (cause: FaultLoss): Error =>
  new SignerError("TIMEOUT", cause.message, { cause });

async function passing<T>(
  name: string,
  fault: FaultPoint,
  lossOf: (cause: FaultLoss) => Error,
  call: () => Promise<T>,
): Promise<T> {
  const pass = (point: string): void => {
    try {
      fault(point);
    } catch (error) {
      throw error instanceof FaultLoss ? lossOf(error) : error;
    }
  };
  pass(`${name}.before`);
  const result = await call();
  pass(`${name}.after`);
  return result;
}

function around<Port extends object>(
  port: Port,
  names: Operations<Port>,
  fault: FaultPoint,
  lossOf: (cause: FaultLoss) => Error,
): Port {
  return wrapping(port, names as Record<string, string>, (call, name) => {
    return (...args) => passing(name, fault, lossOf, async () => await call(...args));
  });
}
