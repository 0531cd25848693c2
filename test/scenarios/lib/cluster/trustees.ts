import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type DecideContext,
  decide,
  emptySnapshot,
  hexToBytes,
  signingDigest,
  type TxId,
  toBase64,
  type VerifiedVote,
} from "@quorate/core";
import type { TxCommit } from "@quorate/core/ports";
import { createEtcdTallyStore } from "@quorate/etcd-mode/etcd-store";
import { createCertificateSigner, recoverSigner } from "@quorate/evm";
import { cosignerKey, parseRequest, rollCallBytes } from "@quorate/ledger";
import { cosignNote, formatNote, type Note, parseNote } from "@quorate/ledger/tlog";
import { createLogger, systemClock } from "@quorate/platform/telemetry";
import { nodeVerify, nodeVoteSigner, type TestCluster, votes } from "@quorate/testkit";
import { recordedTally } from "../../../kit/hooks/steps/recorded-ports.ts";
import { StepFile } from "../../../kit/hooks/steps/step-file.ts";
import type { Cluster } from "./cluster.ts";

/** What the trustees decided: the truth that the chain is held against. */
export interface Decided {
  readonly txId: string;
  readonly value: bigint;
}

/** Transactions in one signed frame and one commit, as a node under load has them. */
const CHUNK = 50;
const TRIES_MAX = 20;
const SIGN_EVERY_MS = 50;

export const chunksOf = <T>(all: readonly T[], size: number): readonly (readonly T[])[] =>
  Array.from({ length: Math.ceil(all.length / size) }, (_, i) =>
    all.slice(i * size, (i + 1) * size),
  );

/** Every trustee's vote on each transaction, as the others get them. */
export function votesOn(
  cluster: TestCluster,
  transactions: readonly Decided[],
): ReadonlyMap<TxId, readonly VerifiedVote[]> {
  const issuedAtMs = Date.now();
  const cast = chunksOf(transactions, CHUNK).flatMap((some) => {
    const specs = some.map((one) => ({ ...one, issuedAtMs }));
    return cluster.nodes.flatMap((_, index) => votes(cluster, index, specs));
  });
  return Map.groupBy(cast, ({ vote }) => vote.txId);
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
    {
      clock: systemClock(),
      logger: createLogger({ level: "error", pretty: false, destination: "stderr" }),
    },
  );
}

export type Trustees = Awaited<ReturnType<typeof standInForTrustees>>;

/**
 * All trustees of a cluster whose nodes do not run: they sign with their own keys, and what their nodes would commit is
 * committed here by the same rules. For whoever wants decided values and not the way to them.
 */
export async function standInForTrustees(cluster: Cluster) {
  const { clusterId, set, stepsDirectory: directory } = cluster;
  const verify: TestCluster["verify"] = (...signed) => nodeVerify(...signed);
  const members = { set, nodes: membersOf(cluster), verify, recover: recoverSigner };
  const bare = tallyStore(cluster.places.etcd, clusterId);
  await bare.start();
  const recorded = { program: "trustees", name: clusterId, clusterId } as const;
  const steps = directory === null ? null : new StepFile(directory, recorded);
  const store = steps === null ? bare : recordedTally(bare, steps);
  const { epochVersion } = await bare.readConfig();
  const { chainId, contractAddress: contract } = cluster.place.chain;
  const leaving = new AbortController();
  const { signal } = leaving;

  /** Signs whatever the submitter asks for: what is decided here was decided by all. */
  async function signAsked(): Promise<void> {
    for (const { id, signatures } of await store.asked({ signal }))
      for (const { certifier } of members.nodes) {
        if (signatures.has(certifier.address)) continue;
        const signature = certifier.sign(signingDigest(id, { chainId, contract }));
        await store.answer(id, certifier.address, signature, { signal });
      }
  }
  let [answered, cosigned]: (string | null)[] = [];
  /** Cosigns without verifying. The harness audits the ledger at the end. */
  async function cosignAsked(): Promise<void> {
    const text = await bare.readRequest({ signal });
    const request = parseRequest(text ?? "");
    if (!request.ok || text === answered) return;
    const { rollCall: word } = request.value;
    cosigned = request.value.checkpoint ?? cosigned;
    const note = parseNote(cosigned ?? "");
    for (const { nodeId, signer, trustee } of members.nodes) {
      const sign = (message: Uint8Array) => signer.sign(message);
      const cosign = ({ text, signatures }: Note): string => {
        const own = cosignNote(
          text,
          cosignerKey(trustee, set),
          sign,
          Math.floor(Date.now() / 1_000),
        );
        return formatNote({ text, signatures: [...signatures, own] });
      };
      const checkpoint = note.ok ? cosign(note.value) : null;
      const rollCall = word && toBase64(sign(rollCallBytes(word, checkpoint)));
      const reply = { checkpoint, certified: null, anchor: null, rollCall };
      await bare.reply(nodeId, JSON.stringify(reply), { signal });
    }
    answered = text;
  }
  const signing = (async () => {
    while (!signal.aborted) {
      // etcd is away for a while in some scenarios, and at the end for good.
      await signAsked().catch(() => {});
      if (cluster.hasLedger) await cosignAsked().catch(() => {});
      await sleep(SIGN_EVERY_MS);
    }
  })();

  async function commit(commits: readonly TxCommit[], tries = 1): Promise<void> {
    try {
      const outcomes = await store.commit(commits, epochVersion);
      // A conflict can only be the same commit of a try before, whose answer was lost.
      const lost = outcomes.filter(({ kind }) => kind !== "committed").length;
      if (lost > 0 && tries === 1) throw new Error(`${lost} decisions met a conflict`);
    } catch (error) {
      if (Object(error).retryable !== true || tries === TRIES_MAX) throw error;
      await commit(commits, tries + 1);
    }
  }

  const decided: Decided[] = [];
  return {
    decided,
    /** All vote for each; resolves when it is committed as THRESHOLD_REACHED. */
    async decide(transactions: readonly Decided[]): Promise<void> {
      for (const some of chunksOf(transactions, CHUNK)) {
        const commits = [...votesOn(members, some)].map(([txId, cast]) => {
          const input = { votes: cast, nowMs: Date.now(), deadlinePassed: false };
          const { writes } = decide(emptySnapshot(txId), input, agreeing(members));
          if (writes?.status !== "THRESHOLD_REACHED") throw new Error(`${txId} is not decided`);
          return { version: 0n, writes };
        });
        await commit(commits);
        decided.push(...some);
      }
    },
    async stop(): Promise<void> {
      leaving.abort();
      await signing;
      await bare.stop();
      steps?.close();
    },
  };
}
