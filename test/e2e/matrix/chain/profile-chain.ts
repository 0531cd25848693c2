import { prng } from "@quorate/testkit";
import { expect } from "vitest";
import type { ChainProfile } from "../profiles/chain-profile.ts";
import { gasUsedBy, profileEndpoint } from "../profiles/profile-endpoint.ts";
import type { VirtualWorld } from "../virtual-world.ts";
import { OWNER, PAUPER, PAYER } from "./bridge.ts";
import { type Call, MemoryNode, type Mined } from "./memory-node.ts";
import { readTransaction, type Transaction } from "./transaction.ts";

/** A profile's times are scaled down for real processes. Virtual time is free, so they grow again. */
const SLOWER = 8;
/** A pause takes more than this, so an account with this much gas can pay for none. */
const PAUPER_GAS = 21_000n;
/** The dearest offer, in terms of an honest price. Raising a refused offer may overshoot. */
const OFFER_RATIO_MAX = 3n;

/** A node in memory with a profile's prices and pace, and that profile's endpoints before it. */
export class ProfileChain {
  readonly node: MemoryNode;
  readonly rpcUrls: string[] = [];
  readonly #name: string;
  readonly #profile: ChainProfile;
  /** Each transaction that a user has signed, whatever became of it. */
  readonly #offers = new Set<Transaction>();

  constructor(name: string, chainId: number, profile: ChainProfile) {
    const { baseFeeWei, leastTipWei, dataFeeWei = 0n, fundsWei = 10n ** 21n } = profile;
    this.#name = name;
    this.#profile = profile;
    this.node = new MemoryNode(
      { ...profile, chainId },
      {
        [OWNER.address]: 10n ** 24n,
        [PAYER.address]: fundsWei,
        [PAUPER.address]: PAUPER_GAS * (baseFeeWei + leastTipWei) + dataFeeWei / 2n,
      },
    );
  }

  get blockMs(): number {
    return SLOWER * this.#profile.blockMs;
  }

  get blocksToFinality(): number {
    const { finalized, settings, blockMs } = this.#profile;
    if (finalized === null) return settings?.finality ?? 0;
    return "ageMs" in finalized ? Math.ceil(finalized.ageMs / blockMs) : finalized.blocksBack;
  }

  /** The endpoints as settings. A profile's sole endpoint is trusted. */
  get endpointSettings(): { rpcUrls: string[]; quorum?: number } {
    const { rpcUrls } = this;
    return rpcUrls.length === 1 ? { rpcUrls, quorum: 1 } : { rpcUrls };
  }

  /** The hosts of the endpoints that have stalled. */
  get stalledHosts(): string[] {
    return this.rpcUrls
      .filter((_, place) => this.#profile.endpoints?.[place]?.isStalled)
      .map((url) => new URL(url).host);
  }

  /** The mined transactions of users. */
  get paidFor(): Mined[] {
    return this.node.transactions.filter(({ from }) => from !== OWNER.address);
  }

  openEndpoints(world: VirtualWorld): void {
    const random = prng(1);
    const behind = {
      // In virtual time, turns would give each step of a repeated round the same node.
      drawNode: (count: number) => random.below(count),
      head: (ageMs = 0) => BigInt(this.node.headAged(SLOWER * ageMs)),
      ask: async (method: string, ...params: unknown[]) => this.node.answer(method, params),
    };
    for (const [place, differences] of (this.#profile.endpoints ?? [{}]).entries()) {
      const { reply } = profileEndpoint({ ...this.#profile, ...differences }, behind);
      const server = (body: string) => {
        if (body.includes("eth_sendRawTransaction"))
          this.#offers.add(readTransaction(JSON.parse(body).params[0]));
        return reply(body);
      };
      this.rpcUrls.push(world.serve(`${this.#name}-${place + 1}`, server));
    }
  }

  keepMining(): void {
    setInterval(() => {
      if (!this.#profile.onDemand || this.node.hasPending) this.node.mine();
    }, this.blockMs);
  }

  /** The owner's calls, in one block. Each must succeed. */
  transact(...calls: readonly Call[]): Mined[] {
    const hashes = calls.map((call) => this.node.submit({ ...call, from: OWNER.address }));
    const mined = this.node.mine().filter(({ hash }) => hashes.includes(hash));
    expect(mined.filter(({ isOk }) => isOk)).toHaveLength(calls.length);
    return mined;
  }

  /** No user has offered far more than an honest price, skipped a nonce, or paid for a failure. */
  expectNoWaste(): void {
    const { baseFeeWei, marketTipWei, leastTipWei } = this.#profile;
    const honestWei = baseFeeWei + (marketTipWei > leastTipWei ? marketTipWei : leastTipWei);
    const prices = [...this.#offers].map(({ tip, maxFee }) =>
      baseFeeWei + tip < maxFee ? baseFeeWei + tip : maxFee,
    );
    const dear = prices.filter((wei) => wei > OFFER_RATIO_MAX * honestWei);
    expect(dear, `offers far above the honest ${honestWei} wei`).toEqual([]);
    const usedNonces = new Set([...this.#offers].map(({ from, nonce }) => `${from} ${nonce}`));
    const afterGaps = [...this.#offers].filter(
      ({ from, nonce }) => nonce > 0 && !usedNonces.has(`${from} ${nonce - 1}`),
    );
    expect(afterGaps.length, "transactions that skipped a nonce").toBe(0);
    const empty = this.paidFor.filter(({ from, to }) => to === from);
    expect(empty.length, "empty transfers").toBe(0);
    const failed = this.paidFor.filter(
      (one) => !one.isOk || gasUsedBy(one, this.#profile) > one.gas,
    );
    expect(failed.length, "transactions that reverted or lacked gas").toBe(0);
  }
}
