import type { Route } from "@quorate/chain-evm";
import { isPrunedHistory } from "@quorate/chain-evm/internal";
import {
  type AgreedSource,
  type Claim,
  describeDoubt,
  Doubt,
  type Evidence,
  evidenceOn,
  type FinalTransaction,
  withIds,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import type { ChainFollower } from "./chain-follower.ts";

export interface WitnessDependencies {
  readonly route: Route;
  readonly firstSourceBlock: number;
  readonly endBlock?: number | undefined;
  readonly source: AgreedSource;
  /** It reads from `firstSourceBlock` on. */
  readonly follower: ChainFollower;
}

/** One round of questions to the source. */
export interface Examination<C extends Claim> {
  readonly examined: readonly { readonly claim: C; readonly evidence: Evidence }[];
  /** A quorum has named its final block, or none was asked. */
  readonly isSourceUp: boolean;
  /** So many requests never had their turn in this process that no quorum may have been asked. */
  readonly wasCrowdedOut: boolean;
}

/** A transaction, or the evidence on each claim that names it. */
type Finding = FinalTransaction | Evidence;

/**
 * Finds what the source says of claims. For a transaction that the follower has not found, it asks
 * for the receipts itself. So only an absence waits for the follower.
 */
export class SourceWitness {
  readonly #deps: WitnessDependencies;

  constructor(dependencies: WitnessDependencies) {
    this.#deps = dependencies;
  }

  /** Whether the blocks that the follower has read verify the claim. It sends no request. */
  hasVerified(claim: Claim): boolean {
    const { follower, firstSourceBlock, endBlock } = this.#deps;
    const found = follower.found(claim.transactionHash);
    if (found === null) return false;
    return evidenceOn(claim, found, firstSourceBlock, endBlock).kind === "verified";
  }

  /** Each claim with its evidence. An outage is evidence of the kind `unknown`. */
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

  /** @throws Doubt */
  async #find(
    transactionHash: Hex,
    finalBlock: () => Promise<number>,
    signal: AbortSignal,
  ): Promise<Finding> {
    const { follower, firstSourceBlock } = this.#deps;
    // These three are read before the first wait, in which a lead may turn into a found transaction.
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
      // The endpoints need not keep earlier blocks, so one of them could name such a block for ever.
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
    return { kind: "unknown", why: "no quorum has its receipt in a final block" };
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
            // The thief picks the hash. A true deposit is safe: its absence waits for the follower.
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

  /** Null if this final block lacks the transaction. */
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
   * Whether the headers of a quorum lack the transaction. One endpoint's receipt holds up a vote,
   * but must not hold up a pause: thieves may own that endpoint.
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
