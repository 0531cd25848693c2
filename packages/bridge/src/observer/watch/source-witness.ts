import type { Hex } from "@quorate/core/ports";
import { isPrunedHistory } from "@quorate/evm";
import type { Route } from "../../chain/consumer/ids.ts";
import { Doubt } from "../../deposits/errors.ts";
import { type Evidence, evidenceOn } from "../../deposits/rules/judge.ts";
import { withIds } from "../../deposits/rules/route.ts";
import type { Claim, FinalTransaction } from "../../deposits/rules/verdict.ts";
import { type AgreedSource, describeDoubt } from "../../deposits/source/agreed-source.ts";
import type { ChainFollower } from "./chain-follower.ts";

export interface WitnessDependencies {
  readonly route: Route;
  readonly firstSourceBlock: number;
  readonly endBlock?: number | undefined;
  readonly source: AgreedSource;
  /** The source chain's scanner, which reads from `firstSourceBlock` on. */
  readonly follower: ChainFollower;
}

/** The result of checking one round's payments and holds against the source. */
export interface Examination<C extends Claim> {
  readonly examined: readonly { readonly claim: C; readonly evidence: Evidence }[];
  /** True if a quorum reported its final block, or if no request was needed. */
  readonly isSourceUp: boolean;
  /**
   * Whether this process's rate limits blocked requests to enough endpoints that a quorum may not
   * have been asked.
   */
  readonly wasCrowdedOut: boolean;
}

/**
 * The result of looking up a source transaction: its final logs, or else evidence that applies to
 * all payments and holds that refer to it.
 */
type Finding = FinalTransaction | Evidence;

/**
 * Checks claims (the guard's payments and holds) against the source chain. If the follower has not
 * found a transaction, this class requests its receipts directly. Only proving that a transaction
 * is absent has to wait for the follower.
 */
export class SourceWitness {
  readonly #deps: WitnessDependencies;

  constructor(dependencies: WitnessDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Whether the source blocks scanned so far contain the deposit behind a payment or hold. It sends
   * no request.
   */
  hasVerified(claim: Claim): boolean {
    const { follower, firstSourceBlock, endBlock } = this.#deps;
    const found = follower.found(claim.transactionHash);
    if (found === null) return false;
    return evidenceOn(claim, found, firstSourceBlock, endBlock).kind === "verified";
  }

  /**
   * Pairs each payment or hold with what the source shows about its deposit. An outage gives
   * evidence of the kind `unknown`.
   */
  async examine<C extends Claim>(
    claims: readonly C[],
    signal: AbortSignal,
  ): Promise<Examination<C>> {
    const { endpoints, quorum } = this.#deps.source.panel;
    const before = endpoints.map((endpoint) => endpoint.crowdedOut());
    let final: Promise<number> | undefined;
    const finalBlock = (): Promise<number> => (final ??= this.#deps.source.finalBlock(signal));
    const findings = new Map<Hex, Promise<Finding>>();
    const examineOne = async (claim: C): Promise<{ claim: C; evidence: Evidence }> => {
      const { transactionHash } = claim;
      const search =
        findings.get(transactionHash) ?? this.#find(transactionHash, finalBlock, signal);
      findings.set(transactionHash, search);
      try {
        const finding = await search;
        if ("kind" in finding) return { claim, evidence: finding };
        const { firstSourceBlock, endBlock } = this.#deps;
        return { claim, evidence: evidenceOn(claim, finding, firstSourceBlock, endBlock) };
      } catch (error) {
        if (!(error instanceof Doubt)) throw error;
        return { claim, evidence: { kind: "unknown", why: error.message } };
      }
    };
    const examined = await Promise.all(claims.map(examineOne));
    const asked = endpoints.filter((endpoint, place) => endpoint.crowdedOut() === before[place]);
    const isSourceUp = (await final?.catch(() => null)) !== null;
    return { examined, isSourceUp, wasCrowdedOut: asked.length < quorum };
  }

  /**
   * Looks up the hashes of a source transaction's final event logs. If they are not found, it
   * returns evidence of the kind `absent` or `unknown`.
   * @throws Doubt if the read is inconclusive
   */
  async #find(
    transactionHash: Hex,
    finalBlock: () => Promise<number>,
    signal: AbortSignal,
  ): Promise<Finding> {
    const { follower, firstSourceBlock } = this.#deps;
    // Read the follower's state before the first `await`. Otherwise a transaction could move from
    // its candidates to its verified set in between, and be missed in both.
    const { readUntilMs } = follower;
    const leads = follower.leadsOf(transactionHash);
    const found = follower.found(transactionHash);
    if (found !== null) return found;

    const final = await finalBlock();
    const receipts = await this.#blocksOfReceipts(transactionHash, signal);
    const named = new Set([...leads, ...receipts.filter((block) => block !== null)]);
    let doubt: string | null = null;
    for (const block of named) {
      if (block > final) continue;
      const inBlock = await this.#lookIn(block, transactionHash, signal);
      if (inBlock === null) continue;
      if ("logHashes" in inBlock) return inBlock;
      // Ignore inconclusive reads of blocks before `firstSourceBlock`. Endpoints may have pruned
      // those, so a faulty endpoint could block verification permanently by naming one.
      if (block >= firstSourceBlock) doubt = inBlock.doubt;
    }
    if (doubt !== null) return { kind: "unknown", why: doubt };
    if (leads.some((block) => block > final))
      return {
        kind: "unknown",
        why: "it is listed in a block that the endpoints have not reached",
      };
    const without = receipts.filter((block) => block === null).length;
    if (without >= this.#deps.source.panel.quorum) return { kind: "absent", readUntilMs };
    return { kind: "unknown", why: "no quorum of endpoints has its receipt in a final block" };
  }

  /** For each endpoint that answers, the block of its receipt, or null. @throws Doubt */
  async #blocksOfReceipts(hash: Hex, signal: AbortSignal): Promise<readonly (number | null)[]> {
    const { panel } = this.#deps.source;
    const answers = await panel.ask<number | null>(
      panel.endpoints,
      {
        put: async (endpoint, options) => {
          await endpoint.verify(options);
          try {
            return (await endpoint.receipt(hash, options))?.block ?? null;
          } catch (error) {
            // Treat pruned history as no receipt, because a thief chooses the hash. A genuine
            // deposit is safe, since absence is concluded only after the follower has read its
            // block.
            if (isPrunedHistory(error)) return null;
            throw error;
          }
        },
        isEnough: (sofar) => panel.agreeing(sofar).length > 0,
      },
      signal,
    );
    return answers.map(({ value }) => value);
  }

  /**
   * Reads a transaction's logs from a final block. Null if the block does not contain the
   * transaction.
   */
  async #lookIn(
    block: number,
    transactionHash: Hex,
    signal: AbortSignal,
  ): Promise<FinalTransaction | { readonly doubt: string } | null> {
    const { source, route } = this.#deps;
    const lead = { block, transactionHash, listings: {} };
    const rulings = await source.verify([lead], "all", signal);
    const verdict = rulings.find((ruling) => ruling.lead === lead)?.verdict;
    if (verdict?.kind === "included")
      return { block, logHashes: withIds(route, verdict.logs).map(({ hash }) => hash) };
    if (verdict?.kind !== "doubt" || (await this.#isLacking(block, transactionHash, signal)))
      return null;
    return { doubt: describeDoubt(lead, verdict.problem) };
  }

  /**
   * Whether a quorum's block headers show that the block lacks the transaction. One endpoint's
   * conflicting receipt may delay a vote, but must not delay a pause, because the thieves may own
   * that endpoint.
   */
  async #isLacking(block: number, hash: Hex, signal: AbortSignal): Promise<boolean> {
    const { source } = this.#deps;
    const { panel } = source;
    try {
      const answers = await panel.ask<boolean>(
        source.endpointsAt(block, "all"),
        {
          put: async (endpoint, options) =>
            (await endpoint.header(block, options)).transactions?.includes(hash) === false,
          isEnough: (sofar) => panel.agreeing(sofar).length > 0,
        },
        signal,
      );
      return panel.agreeing(answers)[0]?.value === true;
    } catch (error) {
      if (error instanceof Doubt) return false;
      throw error;
    }
  }
}
