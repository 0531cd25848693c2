import type { Ban, Batch, Bytes32, FinalDecision, TxRecord } from "@quorate/core";
import { overriding } from "@quorate/engine";
import type {
  BanEntry,
  ChangeSet,
  CommitOutcome,
  SignatureExchange,
  StandaloneViolation,
  TallyMaintenance,
  TallyStore,
  TxCommit,
} from "@quorate/ports";
import { recordedCall } from "./recorded-call.ts";
import type { StepLog } from "./step-log.ts";
import type {
  Step,
  StepBan,
  StepBatch,
  StepDecision,
  StepOutcome,
  StepRecord,
  StepViolation,
} from "./step.ts";

/** The tally with every write of this process on record, and what others did to bans, charters and batches as it was seen. */
export function recordedTally<Store extends TallyStore & SignatureExchange>(
  store: Store,
  log: StepLog,
): Store {
  let configSeen: bigint | null = null;
  const methods: Partial<TallyStore & SignatureExchange> = {
    answer: (batch, signer, signature, options) =>
      recordedCall(
        log,
        [{ op: "etcd.answer", batch, signer }],
        () => store.answer(batch, signer, signature, options),
        () => [done],
      ),
    asked: async (options) => {
      const asked = await store.asked(options);
      for (const { id, batch } of asked) log.saw({ what: "batch", batch: stepBatchOf(id, batch) });
      return asked;
    },
    commit: (commits, epochVersion, options) =>
      recordedCall(
        log,
        commits.map((commit) => commitStep(commit, epochVersion)),
        () => store.commit(commits, epochVersion, options),
        (outcomes) => outcomes.map(commitOutcome),
      ),
    recordViolation: (entry, options) =>
      recordedCall(
        log,
        [{ op: "etcd.violation", violation: violationOf(entry.violation), ban: banOf(entry.ban) }],
        () => store.recordViolation(entry, options),
        (written) => [written ? done : nothing("recorded already")],
      ),
    restoreBan: (entry, version, options) =>
      recordedCall(
        log,
        [{ op: "etcd.ban", ban: banOf(entry.ban) }],
        () => store.restoreBan(entry, version, options),
        (written) => [written ? done : nothing("changed since")],
      ),
    advanceCharter: (next, epochVersion, options) =>
      recordedCall(
        log,
        [{ op: "etcd.epoch", epoch: next.charter.epoch, epochVersion: epochVersion.toString() }],
        () => store.advanceCharter(next, epochVersion, options),
        (outcome) => [outcome === "changed" ? done : nothing(outcome)],
      ),
    readConfig: async (options) => {
      const config = await store.readConfig(options);
      // Read again at every change and every start; the same one is told once.
      if (config.epochVersion !== configSeen) {
        configSeen = config.epochVersion;
        log.saw({
          what: "config",
          epoch: config.set.epoch,
          epochVersion: config.epochVersion.toString(),
          charter: config.set.fingerprint,
          threshold: config.set.threshold,
          rules: config.set.rules,
          trustees: config.set.trustees.map(({ nodeId, peerId, evmAddress }) => ({
            nodeId,
            peerId,
            evmAddress,
          })),
        });
      }
      return config;
    },
    readBans: async (options) => {
      const read = await store.readBans(options);
      const bans = [...read.bans.values()].map(banOf);
      log.saw({ what: "banned", revision: read.revision.toString(), bans });
      return read;
    },
    watch: (after, onChanges, options) =>
      store.watch(
        after,
        (set) => {
          sawChanges(log, set);
          return onChanges(set);
        },
        options,
      ),
  };
  return overriding<TallyStore & SignatureExchange>(store, methods) as Store;
}

/** The collector's part of it: what is purged takes no votes any more. */
export function recordedMaintenance<Store extends TallyMaintenance>(
  store: Store,
  log: StepLog,
): Store {
  return overriding<TallyMaintenance>(store, {
    drop: (txId, version, options) =>
      recordedCall(
        log,
        [{ op: "etcd.purge", txId, level: "all" }],
        () => store.drop(txId, version, options),
        (isDropped) => [isDropped ? done : nothing("kept")],
      ),
    purge: (requests, options) =>
      recordedCall(
        log,
        requests.map(({ txId, level }): Step => ({ op: "etcd.purge", txId, level })),
        () => store.purge(requests, options),
        (outcomes) => outcomes.map((o) => (o === "purged" || o === "freed" ? done : nothing(o))),
      ),
  }) as Store;
}

export function stepBatchOf(id: Bytes32, batch: Batch): StepBatch {
  const items =
    batch.kind === "results"
      ? batch.items.map(({ txId, value }) => ({ txId, value: value.toString() }))
      : batch.txIds.map((txId) => ({ txId, value: null }));
  return { id, charter: batch.charter, items };
}

const done: StepOutcome = { kind: "done" };
const nothing = (why: string): StepOutcome => ({ kind: "nothing", why });

function sawChanges(log: StepLog, { revision, changes }: ChangeSet): void {
  for (const change of changes) {
    if (change.kind === "batch" && change.batch !== null)
      log.saw({ what: "batch", batch: stepBatchOf(change.id, change.batch) });
    if (change.kind === "ban")
      log.saw({
        what: "ban",
        revision: revision.toString(),
        peerId: change.peerId,
        ban: change.ban === null ? null : banOf(change.ban),
      });
  }
}

function commitStep({ version, writes }: TxCommit, epochVersion: bigint): Step {
  return {
    op: "etcd.commit",
    txId: writes.txId,
    epochVersion: epochVersion.toString(),
    version: version.toString(),
    votes: writes.newVotes.map(({ vote, peerId }) => ({
      nodeId: vote.nodeId,
      peerId,
      epoch: vote.epoch,
      value: vote.value.toString(),
    })),
    counts: [...writes.counts].map(([value, count]) => ({ value: value.toString(), count })),
    status: writes.status,
    record: writes.record === null ? null : recordOf(writes.record),
    decision: writes.decision === null ? null : decisionOf(writes.decision),
    violations: writes.violations.map(violationOf),
    bans: writes.bans.map(banOf),
  };
}

function commitOutcome(outcome: CommitOutcome): StepOutcome {
  return outcome.kind === "committed"
    ? { kind: "committed", revision: outcome.revision.toString() }
    : { kind: "conflict", version: outcome.fresh.version.toString() };
}

function recordOf(record: TxRecord): StepRecord {
  return {
    epoch: record.epoch,
    excluded: record.excluded,
    openedAtMs: record.openedAtMs,
    deadlineAtMs: record.deadlineAtMs,
    value: record.value?.toString() ?? null,
    unanimous: record.unanimous,
    reason: record.reason,
    offenders: record.offenders,
    absent: record.absent,
    txHash: record.chain?.txHash ?? null,
  };
}

function decisionOf(decision: FinalDecision): StepDecision {
  return decision.kind === "SUBMIT"
    ? { kind: "SUBMIT", value: decision.value.toString(), reason: null }
    : { kind: "ABORT", value: null, reason: decision.reason };
}

function violationOf(violation: StandaloneViolation["violation"]): StepViolation {
  const { txId, nodeId, peerId, type, grade } = violation;
  return { txId, nodeId, peerId, type, grade };
}

function banOf({ nodeId, peerId, reason, grade }: BanEntry | Ban): StepBan {
  return { nodeId, peerId, reason, grade };
}
