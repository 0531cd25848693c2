import { LIMITS, signingDigest, type TxId } from "@quorate/core";
import type { Chain, ChainSigner, Clock, FinalityMode } from "@quorate/core/ports";
import type { IdlePace } from "@quorate/core/runtime";
import { TrustedCharters } from "@quorate/engine";
import { submitterInOneThread } from "@quorate/etcd-mode/submitter/testing";
import { StartUp } from "@quorate/platform/settings";
import {
  castVotes,
  createMemoryAuditLog,
  createMemorySubmissionStore,
  MemoryTallyStore,
  memoryCharterFile,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  nodeVerify,
  SharedTally,
  type TestCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";

const SETTINGS = {
  candidate: "submitter",
  leaseTtlSeconds: 10,
  claims: { windowMs: 10, batchMax: 100 },
  certifier: { batchWindowMs: 100 },
  batchMax: LIMITS.chainBatchMax,
  sender: {
    windowMax: LIMITS.nonceWindowDefault,
    resendMs: 15_000,
    bumpAfterMs: 60_000,
    cancelAfterMs: 900_000,
    feeCapWei: 500n * 10n ** 9n,
    requeuesMax: 5,
  },
};

/** A submitter's stores in memory, which outlive its processes, and the only trustee of its cluster. */
export class MemorySubmitter {
  readonly #cluster: TestCluster;
  readonly #signer: ChainSigner;
  readonly #clock: Clock;
  readonly #tally: SharedTally;
  readonly #trustee: MemoryTallyStore;
  readonly #submissions = createMemorySubmissionStore({ nowMs: () => this.#clock.nowMs() });
  readonly #file = memoryCharterFile();

  constructor(cluster: TestCluster, signer: ChainSigner, clock: Clock) {
    this.#cluster = cluster;
    this.#signer = signer;
    this.#clock = clock;
    this.#tally = new SharedTally({ clock });
    this.#trustee = new MemoryTallyStore(this.#tally, { clock });
  }

  async createCluster(): Promise<void> {
    await this.#trustee.initCluster(this.#cluster.set);
  }

  startProcess(chain: Chain, finality: FinalityMode, idlePace?: IdlePace) {
    const ended = new AbortController();
    const { signal } = ended;
    const { set, recover } = this.#cluster;
    const { clusterId } = set;
    const [clock, logger] = [this.#clock, memoryLogger()];
    const store = new MemoryTallyStore(this.#tally, { clock });
    const ports = { store, chain, recover, clock, logger, idlePace };
    const service = submitterInOneThread(
      { ...SETTINGS, finality, clusterId },
      {
        ...ports,
        election: store,
        submissions: this.#submissions,
        audit: createMemoryAuditLog(),
        charters: new TrustedCharters(
          { clusterId, first: set.fingerprint, finality },
          { ...ports, repairs: store, addressOf: () => chain.contractAddress, file: this.#file },
        ),
        signer: this.#signer,
        verify: nodeVerify,
        metrics: memoryMetrics(),
        onFatal: (error) => {
          throw error;
        },
      },
    );
    void this.#signAll(chain, signal);
    return {
      /** It waits for the chain, as the program does. */
      started: new StartUp({ clock, logger })
        .reach(() => chain.start({ signal }), { signal })
        .then(() => service.start()),
      /** What the submitter has against itself. */
      problems: (): readonly object[] => service.checks().filter(({ ok }) => !ok),
      stop: (): Promise<void> => {
        const stopped = service.stop();
        ended.abort();
        return stopped;
      },
    };
  }

  async decide(txId: TxId): Promise<void> {
    const nowMs = this.#clock.nowMs();
    const request = { txId, votes: [vote(this.#cluster, 0, txId, 7, nowMs)], nowMs };
    const { epochVersion } = await this.#trustee.readConfig();
    await castVotes(this.#trustee, this.#cluster.set, epochVersion, request);
  }

  /** How many of these ids are confirmed. */
  async confirmedOf(ids: readonly string[]): Promise<number> {
    const reads = await Promise.all(ids.map((id) => this.#trustee.read(txIdOf(id))));
    return reads.filter(({ snapshot }) => snapshot.status === "CONFIRMED").length;
  }

  async stop(): Promise<void> {
    await this.#trustee.stop();
  }

  /** The trustee signs each batch that it is asked for. */
  #signAll({ domain }: Chain, signal: AbortSignal): Promise<void> {
    const { certifier } = nodeAt(this.#cluster, 0);
    return this.#trustee.watch(
      0n,
      async ({ changes }) => {
        for (const change of changes) {
          if (change.kind !== "batch" || change.batch === null) continue;
          const signature = certifier.sign(signingDigest(change.id, domain));
          await this.#trustee.answer(change.id, certifier.address, signature);
        }
      },
      { signal },
    );
  }
}
