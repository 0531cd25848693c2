import { type FeeOffer, highestOffer } from "@quorate/core";
import type {
  Chain,
  ChainSigner,
  Delivery,
  SignedTransaction,
  Slot,
  UnsignedTransaction,
} from "@quorate/core/ports";
import type { Options } from "../../shared/uses.ts";

/** A signed transaction with the fees that it offers. */
export type SignedOffer = SignedTransaction & FeeOffer;

/** The highest fees signed for a nonce so far, and the original gas limit. */
export interface Offered extends FeeOffer {
  /** The gas limit of the first transaction, or 0 if none can be decoded. */
  readonly gasLimit: bigint;
}

/** Signs the transaction for a nonce: its batch, or an empty transfer. */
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

  /** Signs the batch's transaction, for ORIGINAL and BUMP attempts. */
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

  /** Signs a zero-value transfer to the sender itself, for CANCEL and GAPFILL attempts. */
  empty(nonce: bigint, gasLimit: bigint, fees: FeeOffer, options?: Options): Promise<SignedOffer> {
    return this.#sign({ nonce, to: this.#signer.address, data: "0x", gasLimit, fees }, options);
  }

  /**
   * Returns the highest fees signed for a nonce. They are decoded from the signed bytes, because
   * trusting the fee columns would let any writer of the database set a replacement's price.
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
