import { type FeeOffer, highestOffer } from "@quorate/core";
import type {
  Chain,
  ChainSigner,
  Delivery,
  SignedTransaction,
  Slot,
  UnsignedTransaction,
} from "@quorate/ports";
import type { Options } from "../../shared/uses.ts";

/** What is signed for a nonce, with what it offers. */
export type SignedOffer = SignedTransaction & FeeOffer;

/** What was signed for a nonce so far. */
export interface Offered extends FeeOffer {
  /** Of the first transaction; 0 when none can be read. */
  readonly gasLimit: bigint;
}

/** Signs what a nonce may hold: its batch, or nothing at all. */
export class SlotSigning {
  readonly #chain: Pick<Chain, "chainId" | "contractAddress" | "encodeDelivery">;
  readonly #signer: ChainSigner;

  constructor(
    chain: Pick<Chain, "chainId" | "contractAddress" | "encodeDelivery">,
    signer: ChainSigner,
  ) {
    this.#chain = chain;
    this.#signer = signer;
  }

  /** The batch, for ORIGINAL and BUMP. */
  batch(
    nonce: bigint,
    delivery: Delivery,
    gasLimit: bigint,
    fees: FeeOffer,
    options?: Options,
  ): Promise<SignedOffer> {
    const { contractAddress } = this.#chain;
    const data = this.#chain.encodeDelivery(delivery);
    return this.#sign({ nonce, to: contractAddress, data, gasLimit, fees }, options);
  }

  /** A transfer of nothing to the sender itself, for CANCEL and GAPFILL. */
  empty(nonce: bigint, gasLimit: bigint, fees: FeeOffer, options?: Options): Promise<SignedOffer> {
    return this.#sign({ nonce, to: this.#signer.address, data: "0x", gasLimit, fees }, options);
  }

  /**
   * The highest fees that were signed for a nonce. They are read from the signed bytes: the columns beside them would let
   * who writes to the database set the price of a replacement.
   */
  async offered({ nonce, attempts }: Pick<Slot, "nonce" | "attempts">): Promise<Offered> {
    const { chainId } = this.#chain;
    const signed = await Promise.all(attempts.map(({ raw }) => this.#signer.termsOf(raw)));
    const own = signed.flatMap((terms) =>
      terms?.chainId === chainId && terms.nonce === nonce ? [terms] : [],
    );
    const fees = highestOffer(own.map((terms) => terms.fees));
    return { ...fees, gasLimit: own[0]?.gasLimit ?? 0n };
  }

  async #sign(
    transaction: Omit<UnsignedTransaction, "chainId" | "valueWei">,
    options?: Options,
  ): Promise<SignedOffer> {
    const { chainId } = this.#chain;
    const signed = await this.#signer.sign({ chainId, valueWei: 0n, ...transaction }, options);
    return { ...signed, ...transaction.fees };
  }
}
