import type {
  AbortRequests,
  SignatureAnswers,
  TallyRetirement,
  TallyStore,
} from "@quorate/core/ports";
import {
  type ConnectedMode,
  type ModeHost,
  type ModeOptions,
  type OrderingMode,
  overriding,
  withVerifiedViolations,
} from "@quorate/engine";
import type { LedgerError } from "@quorate/ledger";
import { AbortDeadlines } from "./abort-deadlines.ts";
import { ClaimedIds } from "./claimed-ids.ts";
import { EtcdOrdering } from "./etcd-ordering.ts";
import { type JointDependencies, JointSignatures } from "./joint-signatures.ts";
import type { PipelineOptions } from "./pipeline/vote-pipeline-options.ts";
import { RetiredIds } from "./retirement/retired-ids.ts";
import type { SpentPorts } from "./retirement/spent-keys.ts";
import { RollbackDetector } from "./rollback-detector.ts";
import { Witness, type WitnessPorts } from "./witness.ts";

type Batching = Omit<PipelineOptions, "nodeId">;

/**
 * Defaults for batching votes. The pipeline lengthens the waits under load. Up to `batchMax` ids
 * share one etcd Txn, which is limited to 128 operations.
 */
export const BATCHING: Batching = {
  windowMs: 4,
  staggerMs: 150,
  batchMax: 100,
  batchesInFlightMax: 4,
};

/** etcd, as a node uses it. */
export type NodeStore = TallyStore &
  SignatureAnswers &
  Pick<AbortRequests, "requestAborts"> &
  Pick<TallyRetirement, "listDecided" | "readRetiredThrough"> & {
    /** Lists the running submitters, leading or standing by. */
    readSubmitters(): Promise<readonly unknown[]>;
  };

export interface EtcdPorts {
  readonly store: NodeStore;
  /** If omitted, this trustee does not cosign the submitter's ledger. */
  readonly ledger?: WitnessPorts | undefined;
  readonly spent: SpentPorts;
  /** Carries signatures to the node that writes them. */
  readonly link: JointDependencies["link"];
}

export interface EtcdMode extends OrderingMode {
  /** Call when the HTTP API has found this node's copy of the ledger damaged. */
  noteLedgerDamage(error: LedgerError): void;
}

/**
 * etcd mode, as a node sees it. The submitter, which is another process, asks for signatures and
 * sends the results.
 *
 *     vote → pipeline → retired → etcd → the node's watch → claimed, abortDeadlines, witness
 */
export function wireEtcd(ports: EtcdPorts, batching: Batching = BATCHING): EtcdMode {
  const { store: etcd, spent, ledger, link } = ports;
  const hasSubmitter = async (): Promise<boolean> => (await etcd.readSubmitters()).length > 0;
  const listDecided: NodeStore["listDecided"] = (page, call) => etcd.listDecided(page, call);
  let witness: Witness | undefined;
  return {
    store: etcd,
    load: (call) => etcd.start(call),
    connect,
    close: (call) => etcd.stop(call),
    noteLedgerDamage: (error) => witness?.noteDamage(error),
  };

  function connect({ clusterId, nodeId, chain }: ModeOptions, node: ModeHost): ConnectedMode {
    const verified = withVerifiedViolations(etcd, node.config, node.verify);
    const retired = new RetiredIds({ ...chain, clusterId }, { ...node, ...spent, store: verified });
    const store = overriding(verified, { read: retired.read, commit: retired.commit });
    const rollbacks = new RollbackDetector({
      ...node,
      ...spent,
      store: etcd,
      hasSubmitter,
      onRollback: () => {
        retired.noteRollback();
        node.onRollback();
      },
    });
    const ordering = new EtcdOrdering(
      { nodeId, ...batching },
      { ...node, store, metrics: node.nodeMetrics },
    );
    const claimed = new ClaimedIds(node.view);
    const abortDeadlines = new AbortDeadlines({ ...node, store, journal: node.outcomes });
    const commits = overriding(etcd, { watch: ordering.watchStore });
    const replies = ledger?.exchange;
    const joint = new JointSignatures(nodeId, { ...node, link, store: etcd, replies });
    if (ledger !== undefined) {
      const exchange = overriding(ledger.exchange, { reply: joint.reply });
      witness = new Witness(nodeId, { ...node, ...ledger, exchange, store: commits });
    }

    const { events } = node;
    events.opening.add((call) => retired.open(call));
    events.opening.add((call) => rollbacks.open(call));
    events.closing.add(() => retired.close());
    events.closing.add(() => joint.stop());
    events.applied.add((set) => joint.onChanges(set));
    events.applied.add((set) => claimed.onChanges(set));
    events.applied.add((set) => retired.onChanges(set));
    events.touched.add((txIds) => abortDeadlines.onView(txIds));
    // The witness compares the submitter's ledger with what was committed, forged or not.
    events.handled.add((set) => witness?.onChanges(set));
    events.found.add((page) => claimed.onListed(page));
    events.found.add((page) => abortDeadlines.onListed(page));
    events.reloading.add((call) => retired.onGap(call));
    events.emptied.add(() => claimed.onGap());
    events.reloaded.add((revision) => witness?.onGap(revision));
    events.polled.add((outcome) => retired.keys.onPoll(outcome));
    events.omitted.add((records) => retired.keys.addOmitted(records));

    return {
      recorder: ordering.wire(node.orderingHost, node.recorderHooks),
      mayVote: () => ordering.mayVote,
      screen: (votes) => retired.screen(votes),
      // etcd drops a lone id without a trace.
      expiredVoteOn: () => undefined,
      store,
      feed: ordering,
      repairs: store,
      decisions: {
        isOwnTally: false,
        listDecided,
        // etcd has no index of aborts.
        listAborted: listDecided,
        isBehind: () => false,
        readRetiredThrough: (call) => etcd.readRetiredThrough(call),
        readLineage: async (call) => (await etcd.lineage(call)).id,
        rollbacks,
      },
      inbox: overriding(store, { answer: joint.answer }),
      requestAborts: (txIds, call) => etcd.requestAborts(nodeId, txIds, call),
      awaitedDeadlineMs: (txId) => abortDeadlines.awaitedMs(txId),
      hasSubmitter,
      undeliveredResults: () => claimed.size,
      payer: () => null,
      spentValue: (txId) => retired.spentValue(txId),
      lookUpRetired: (txId, call) => retired.lookUp(txId, call),
      finalEvents: retired.keys.events,
      sinks: [retired.keys.sink],
      tasks: {
        "spent keys": retired,
        rollbacks,
        "aborts' deadlines": abortDeadlines,
        ...(witness && { ledger: witness }),
        etcd: ordering,
      },
      checks: () => [
        ...ordering.checks(),
        ...(witness ? [witness.check()] : []),
        ...retired.checks(),
        ...rollbacks.checks(),
      ],
    };
  }
}
