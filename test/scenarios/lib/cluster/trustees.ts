import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createCertificateSigner, recoverSigner } from "@quorate/chain-evm";
import {
  decide,
  type DecideContext,
  emptySnapshot,
  hexToBytes,
  signingDigest,
  type SigningDomain,
  type TxId,
  type VerifiedVote,
} from "@quorate/core";
import type { SignatureExchange, TallyStore, TxCommit } from "@quorate/ports";
import { createEtcdTallyStore } from "@quorate/store-etcd";
import { createLogger, systemClock } from "@quorate/telemetry";
import { nodeEd25519, nodeVoteSigner, type TestCluster, votes } from "@quorate/testkit";
import { recordedTally } from "../../../hooks/steps/recorded-ports.ts";
import { StepFile } from "../../../hooks/steps/step-file.ts";
import type { Cluster } from "./cluster.ts";

/** What the trustees decided: the truth that the chain is held against. */
export interface Decided {
  readonly txId: string;
  readonly value: bigint;
}

/** Transactions in one signed frame and one commit, as a node under load has them. */
const CHUNK = 50;
const TRIES_MAX = 20;

/** Every trustee's vote on each transaction, as the others get them. */
export function votesOn(
  cluster: TestCluster,
  transactions: readonly Decided[],
): ReadonlyMap<TxId, readonly VerifiedVote[]> {
  const issuedAtMs = Date.now();
  const byTx = new Map<TxId, VerifiedVote[]>();
  for (let at = 0; at < transactions.length; at += CHUNK)
    for (const index of cluster.nodes.keys()) {
      const specs = transactions.slice(at, at + CHUNK).map((one) => ({ ...one, issuedAtMs }));
      for (const vote of votes(cluster, index, specs)) {
        const { txId } = vote.vote;
        const others = byTx.get(txId);
        if (others === undefined) byTx.set(txId, [vote]);
        else others.push(vote);
      }
    }
  return byTx;
}

/** All trustees of the first charter with their keys, out of their directories. */
export function membersOf({ set, directory }: Cluster): TestCluster["nodes"] {
  return set.trustees.map((trustee) => {
    const { nodeId, peerId } = trustee;
    const keyIn = (file: string): string =>
      readFileSync(join(directory, nodeId, file), "utf8").trim();
    const seed = hexToBytes(keyIn("node.key"));
    const certifier = createCertificateSigner({ privateKey: keyIn("evm.key") });
    return { nodeId, peerId, seed, signer: nodeVoteSigner(seed), certifier, trustee };
  });
}

/** What `decide` is told where all trustees agree. */
export const agreeing = ({ set, verify }: Pick<TestCluster, "set" | "verify">): DecideContext => ({
  set,
  bans: new Map(),
  verify,
});

/** The product's own client of a cluster's keys in etcd. */
export function tallyStore(hosts: readonly string[], clusterId: Cluster["clusterId"]) {
  return createEtcdTallyStore(
    { hosts, clusterId, requestTimeoutMs: 10_000, dialTimeoutMs: 10_000 },
    { clock: systemClock(), logger: quiet() },
  );
}

const quiet = () => createLogger({ level: "error", pretty: false, destination: "stderr" });

const SIGN_EVERY_MS = 50;

/** Signs whatever the submitter asks for, until aborted: what is decided here was decided by all. */
async function signAll(
  store: SignatureExchange,
  nodes: readonly Pick<TestCluster["nodes"][number], "certifier">[],
  domain: SigningDomain,
  signal: AbortSignal,
): Promise<void> {
  const clock = systemClock();
  while (!signal.aborted)
    try {
      for (const { id, signatures } of await store.asked({ signal }))
        for (const { certifier } of nodes)
          if (!signatures.has(certifier.address))
            await store.answer(id, certifier.address, certifier.sign(signingDigest(id, domain)), {
              signal,
            });
      await clock.sleep(SIGN_EVERY_MS, { signal });
    } catch {
      // etcd is away for a while in some scenarios, and at the end for good.
      await clock.sleep(SIGN_EVERY_MS, { signal }).catch(() => {});
    }
}

/**
 * All trustees of a cluster whose nodes do not run: they sign with their own keys, and what their nodes would commit is
 * committed here by the same rules. For whoever wants decided values and not the way to them.
 */
export class Trustees {
  readonly decided: Decided[] = [];
  readonly #cluster: TestCluster;
  readonly #store: TallyStore;
  readonly #epochVersion: bigint;
  readonly stop: () => Promise<void>;

  private constructor(
    cluster: TestCluster,
    store: TallyStore,
    epochVersion: bigint,
    stop: () => Promise<void>,
  ) {
    this.#cluster = cluster;
    this.#store = store;
    this.#epochVersion = epochVersion;
    this.stop = stop;
  }

  static async of(cluster: Cluster): Promise<Trustees> {
    const { clusterId, set, stepsDirectory: directory } = cluster;
    const nodes = membersOf(cluster);
    const verify: TestCluster["verify"] = (...signed) => nodeEd25519.verify(...signed);
    const store = tallyStore(cluster.places.etcd, clusterId);
    await store.start();
    const recorded = { program: "trustees", name: clusterId, clusterId } as const;
    const steps = directory === null ? null : new StepFile(directory, recorded);
    const { chainId, contractAddress: contract } = cluster.place.chain;
    const leaving = new AbortController();
    const recording = steps === null ? store : recordedTally(store, steps);
    const signing = signAll(recording, nodes, { chainId, contract }, leaving.signal);
    return new Trustees(
      { set, nodes, verify, recover: recoverSigner },
      recording,
      (await store.readConfig()).epochVersion,
      async () => {
        leaving.abort();
        await signing;
        await store.stop();
        steps?.close();
      },
    );
  }

  /** All vote for each; resolves when it is committed as THRESHOLD_REACHED. */
  async decide(transactions: readonly Decided[]): Promise<void> {
    const context = agreeing(this.#cluster);
    for (let at = 0; at < transactions.length; at += CHUNK) {
      const some = transactions.slice(at, at + CHUNK);
      const commits = [...votesOn(this.#cluster, some)].map(([txId, cast]) => {
        const input = { votes: cast, nowMs: Date.now(), deadlinePassed: false };
        const { writes } = decide(emptySnapshot(txId), input, context);
        if (writes?.status !== "THRESHOLD_REACHED") throw new Error(`${txId} is not decided`);
        return { version: 0n, writes };
      });
      await this.#commit(commits);
      this.decided.push(...some);
    }
  }

  async #commit(commits: readonly TxCommit[]): Promise<void> {
    for (let tries = 1; ; tries++)
      try {
        const outcomes = await this.#store.commit(commits, this.#epochVersion);
        // A conflict can only be the same commit of a try before, whose answer was lost.
        const lost = outcomes.filter(({ kind }) => kind !== "committed").length;
        if (lost > 0 && tries === 1) throw new Error(`${lost} decisions met a conflict`);
        return;
      } catch (error) {
        const again = error instanceof Error && Reflect.get(error, "retryable") === true;
        if (!again || tries === TRIES_MAX) throw error;
      }
  }
}
