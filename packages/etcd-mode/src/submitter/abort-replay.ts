import { type Bytes32, batchIdOf, type Certificate, signingDigest, type TxId } from "@quorate/core";
import {
  type AbortRequests,
  type Chain,
  type SignatureExchange,
  StoreError,
  type SubmissionStore,
} from "@quorate/core/ports";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options, SubmitterUses } from "@quorate/engine";

export interface AbortReplayDependencies
  extends SubmitterUses<"clock" | "logger" | "problems" | "recover" | "charters"> {
  readonly exchange: SignatureExchange & Pick<AbortRequests, "takeAbortRequests">;
  readonly chain: Pick<Chain, "domain">;
  readonly submissions: Pick<SubmissionStore, "certificateOf">;
}

/** The interval between rounds, in ms. A replayed batch stays in etcd for one round. */
const ROUND_MS = 2_000;
/**
 * Maximum ids served per round, because any trustee can send requests and every node verifies each
 * certificate.
 */
const IDS_MAX = 16;

/**
 * Serves nodes' requests for abort certificates that they missed (see `MissedAborts`), by
 * publishing the stored certificates in etcd again. The nodes verify them as usual.
 */
export class AbortReplay implements Running {
  readonly #deps: AbortReplayDependencies;
  /** Batches to withdraw. After a crash the next leader's certifier finds and withdraws them. */
  readonly #shown = new Set<Bytes32>();

  constructor(dependencies: AbortReplayDependencies) {
    this.#deps = dependencies;
  }

  run(options: Options): Promise<void> {
    const plan = {
      name: "replaying abort certificates",
      everyMs: (): number => ROUND_MS,
      work: (call: Options): Promise<void> => this.#serve(call),
      advisory: true,
    };
    return new Job(plan, this.#deps).run(options);
  }

  async #serve(options: Options): Promise<void> {
    const { exchange } = this.#deps;
    if (this.#shown.size > 0) await exchange.withdraw([...this.#shown], options);
    this.#shown.clear();
    const wanted = new Set(inTurns(await exchange.takeAbortRequests(options)).slice(0, IDS_MAX));
    for (const txId of wanted) {
      const certificate = await this.#certificateOf(txId, options);
      if (certificate?.batch.kind !== "aborts") continue;
      for (const covered of certificate.batch.txIds) wanted.delete(covered);
      await this.#show(certificate, options);
    }
  }

  /** Returns null for a damaged row, so that it does not block the other ids. */
  async #certificateOf(txId: TxId, options: Options): Promise<Certificate | null> {
    try {
      return await this.#deps.submissions.certificateOf(txId, options);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== "CORRUPT") throw error;
      this.#deps.logger.error("a certificate in PostgreSQL can't be read", { txId, error });
      return null;
    }
  }

  async #show(stored: Certificate, options: Options): Promise<void> {
    const { charters, exchange, chain, recover } = this.#deps;
    const counting = charters.counting();
    const [current] = counting;
    if (current === undefined) return;
    // Signatures under an expired charter prove nothing, so ask the current trustees to sign the
    // same ids again.
    const { batch, signatures } = counting.some((one) => one.fingerprint === stored.batch.charter)
      ? stored
      : { batch: { ...stored.batch, charter: current.fingerprint }, signatures: [] };
    const id = batchIdOf(batch, current.clusterId);
    this.#shown.add(id);
    await exchange.ask(batch, options);
    for (const signature of signatures) {
      const signer = recover(signingDigest(id, chain.domain), signature);
      if (signer !== null) await exchange.answer(id, signer, signature, options);
    }
  }
}

/**
 * Interleaves the requests round-robin: the first id of every request, then the second of each, and
 * so on.
 */
function inTurns(requests: readonly (readonly TxId[])[]): readonly TxId[] {
  return requests
    .flatMap((txIds) => txIds.map((txId, turn) => ({ txId, turn })))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ txId }) => txId);
}
