import { type Charter, excludedBy, type TxId, type TxSnapshot, type Value } from "@quorate/core";
import type { TrusteeNode } from "@quorate/engine";
import { type SimProcess, txIdOf, valueOf } from "@quorate/testkit";
import { readFrame, readVote } from "./signed-bytes.ts";

// The law of progress, which the simulators of both ordering modes and of questions share.

export const PROGRESS_LAW = "every id that is not lone gets a result or a final abort";

/** A result's way to a final block, or a few deadlines and a node's retries, take less than this. */
const TIMEOUT_MS = 120_000;
const POLL_MS = 1_000;

/** A running node of an honest trustee. */
export interface Trustee {
  readonly name: string;
  readonly node: TrusteeNode;
  readonly process: SimProcess;
}

/** A simulated cluster whose faults have ended. */
export interface CalmCluster {
  /** The charter that the contract has in force. */
  readonly charter: Charter;
  /** Those of that charter. */
  trustees(): readonly Trustee[];
  pass(ms: number): Promise<unknown>;
  /** Lets the previous charter expire. */
  skipDay(): Promise<void>;
  /** Ends the wait, because another law is broken. */
  isBroken(): boolean;
}

/** What a node answers about an id. Only `open` and `expiry` are asked about again. */
type Answer =
  { readonly kind: "final" | "lone" } | { readonly kind: "open" | "expiry"; readonly text: string };

/**
 * Once the faults have ended, each honest trustee's node must tell its client a final outcome for
 * every id that is not lone. An id may first wait for the previous charter to expire.
 *
 * The tally does not decide alone what is lone, since it may be refusing votes. An id is lone only
 * if too few trustees have signed a vote on it. If the tally lacks such votes, their clients repeat them.
 */
export class ProgressLaw {
  /** Each id's published votes, by trustee. */
  readonly #votes = new Map<TxId, Map<string, Value>>();

  /** Call with each frame that an honest trustee publishes. */
  noteFrame(frame: Uint8Array): void {
    for (const leaf of readFrame(frame).leaves) {
      const { txId, nodeId, value } = readVote(leaf)!;
      this.#votes.getOrInsert(txIdOf(txId), new Map()).set(nodeId, valueOf(value));
    }
  }

  /** Lets time pass until the law holds. @returns the first answer that breaks it, or null */
  async whyBroken(cluster: CalmCluster): Promise<string | null> {
    const answers = new Map<string, Answer>();
    let waiting = await this.#poll(cluster, answers, ["open"]);
    if (waiting === null && answers.values().some(({ kind }) => kind === "expiry")) {
      await cluster.skipDay();
      waiting = await this.#poll(cluster, answers, ["open", "expiry"]);
    }
    return waiting;
  }

  /**
   * Asks each node about each id until no answer is of these kinds.
   * @param answers the newest ones, by trustee and id
   * @returns one that remains after the timeout, or null
   */
  async #poll(
    cluster: CalmCluster,
    answers: Map<string, Answer>,
    kinds: readonly Answer["kind"][],
  ): Promise<string | null> {
    for (let waitedMs = 0; !cluster.isBroken(); waitedMs += POLL_MS) {
      let waiting: string | null = null;
      for (const trustee of cluster.trustees())
        for (const txId of this.#votes.keys()) {
          const key = `${txId} at ${trustee.name}`;
          const answer = answers.get(key) ?? { kind: "open", text: "is not answered" };
          if (!("text" in answer) || !kinds.includes(answer.kind)) continue;
          if (trustee.node.results.standingOf({ txId, status: null, claim: null }).final) {
            answers.set(key, { kind: "final" });
            continue;
          }
          waiting ??= `${key} ${answer.text}`;
          trustee.process.enter(() => {
            this.#ask(cluster, trustee, txId).then(
              (next) => answers.set(key, next),
              (error: unknown) =>
                answers.set(key, { kind: "open", text: `fails: ${String(error)}` }),
            );
          });
        }
      if (waiting === null || waitedMs >= TIMEOUT_MS) return waiting;
      await cluster.pass(POLL_MS);
    }
    return null;
  }

  /** Does what the API does when a client asks for the id. */
  async #ask(cluster: CalmCluster, trustee: Trustee, txId: TxId): Promise<Answer> {
    const { node } = trustee;
    const { snapshot } = await node.store.read(txId);
    const isAborted = snapshot.status === "ABORTED_BYZANTINE";
    if (isAborted) node.requestAbortCertificate(txId);
    const isClaimed = snapshot.claim !== null || snapshot.decision?.kind === "SUBMIT";
    if (isClaimed || (isAborted && node.results.wasEverRecorded(txId)))
      await node.lookAtContract(txId, { signal: AbortSignal.abort() });
    const { status, final, pendingAbort } = node.results.standingOf(snapshot);
    if (final) return { kind: "final" };
    // Only the feed still has a result whose id etcd has retired, or lost in a rollback.
    const isForgotten = !isClaimed && snapshot.votes.size === 0;
    if (isForgotten && node.outcomeFeed.hasResult(txId)) return { kind: "final" };
    if (pendingAbort !== undefined) {
      const { signed, waitsFor } = pendingAbort;
      const kind = signed && waitsFor === "charter" ? "expiry" : "open";
      return { kind, text: `has an abort that waits for the ${waitsFor}` };
    }
    const hasDeadline = typeof snapshot.record?.deadlineAtMs === "number";
    const isLone = (status === null || status === "COLLECTING") && !hasDeadline;
    if (isLone) return this.#repeatVote(cluster, trustee, snapshot);
    return { kind: "open", text: `is ${status}` };
  }

  /** For an id that the tally calls lone. */
  #repeatVote(cluster: CalmCluster, { name, node }: Trustee, snapshot: TxSnapshot): Answer {
    const { txId, record } = snapshot;
    const { epoch, threshold, trustees } = cluster.charter;
    const votes = this.#votes.get(txId)!;
    const excluded = excludedBy(record, cluster.charter);
    const voters = trustees.filter(
      ({ nodeId, peerId }) =>
        votes.has(nodeId) && !node.view.bans.has(peerId) && !excluded.includes(nodeId),
    );
    const votersForDeadline = Math.min(threshold, Math.max(2, trustees.length - threshold + 1));
    if (voters.length < votersForDeadline) return { kind: "lone" };
    const value = votes.get(name);
    if (value !== undefined) node.cast(txId, value).catch(() => {});
    // The previous charter keeps its ids, and may have other trustees or another threshold.
    const kind = record?.epoch === epoch - 1 ? "expiry" : "open";
    return { kind, text: `is lone, although ${voters.length} trustees have voted` };
  }
}
