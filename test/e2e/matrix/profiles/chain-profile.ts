/** How an endpoint says no. */
export interface Refusal {
  readonly message?: string;
  readonly code?: number;
  readonly data?: unknown;
  /** HTTP status, when it is not 200. Without a message the answer has no body. */
  readonly status?: number;
}

/** The chain behind an endpoint: Anvil, or the node in memory. */
export interface ChainBehind {
  /** The newest block that is so old. */
  readonly head: (ageMs?: number) => bigint;
  /** Which of so many nodes gets a request. By default they take turns. */
  readonly drawNode?: (count: number) => number;
  /** Rejects with a `refusal` where the chain says no. */
  readonly ask: (method: string, ...params: unknown[]) => Promise<unknown>;
}

/** What a user does with a chain. */
export type Task = "reading" | "sending";

/** Answers one JSON-RPC call, or rejects with a `refusal`. */
export type Answer = (method: string, params: unknown[]) => Promise<unknown>;

/** Makes an odd endpoint of an ordinary one. */
export type Quirk = (ordinary: Answer, chain: ChainBehind) => Answer;

/**
 * How one kind of chain or provider behaves. Fees and words are the real ones. Times
 * and depths are scaled down, so that finality takes seconds.
 */
export interface ChainProfile {
  /** For people: the chains or providers it stands for, and what is special about them. */
  readonly summary: string;
  /** Whether a short run plays it too. Default false. */
  readonly short?: boolean;
  readonly blockMs: number;
  /** No block is made while no transaction waits. */
  readonly onDemand?: boolean;
  /** What the tag `finalized` names: a block so far back, or one so old. Null: there is none. */
  readonly finalized: { readonly blocksBack: number } | { readonly ageMs: number } | null;
  readonly baseFeeWei: bigint;
  /** The tip of others, as fee history and eth_maxPriorityFeePerGas tell it. */
  readonly marketTipWei: bigint;
  /** The newest blocks that can still be replaced by others, as the run does. Default 2. */
  readonly reorgDepth?: number;
  /** A transaction that offers a lower tip is refused. */
  readonly leastTipWei: bigint;
  readonly gasLimit?: bigint;
  /** Gas that each transaction needs beyond Ethereum's, for its data on the chain below. */
  readonly dataGas?: bigint;
  /** Gas that a new storage slot costs beyond Anvil's price. Estimates and receipts include it. */
  readonly slotGas?: bigint;
  /** A user's endpoints, each with what differs there. Default: one. */
  readonly endpoints?: readonly Partial<ChainProfile>[];
  /** Whether estimates leave `slotGas` out. */
  readonly underestimates?: boolean;
  /** Most that gas limit × max fee may come to (geth's --rpc.txfeecap). Default 1 ether. */
  readonly feeCapWei?: bigint;
  /** Blocks whose state can be read. Default: all. */
  readonly statesKept?: number;
  /** Whether transactions wait for the ones before them. Default true. */
  readonly keepsLaterNonces?: boolean;
  /** Requests a second; beyond them it refuses in one of `words.busy`. */
  readonly requestsPerSecond?: number;
  /** Nodes behind one URL that take turns. Default: one that is up to date. */
  readonly nodes?: readonly Node[];
  /** Changes the answer of eth_feeHistory. */
  readonly feeHistory?: (history: Readonly<Record<string, unknown>>) => unknown;
  /** Fields that blocks and receipts have there besides Ethereum's. */
  readonly blockFields?: Readonly<Record<string, string>>;
  readonly receiptFields?: Readonly<Record<string, string>>;
  /** `block.number` inside the contract, where that is the number of the chain below. */
  readonly blockBelow?: bigint;
  /** Where it speaks otherwise than geth. */
  readonly words?: Partial<typeof GETH_WORDS>;
  /** Money of a paying account. Default 1,000 ether. */
  readonly fundsWei?: bigint;
  /** Somebody used the submitter's key while the submitter was away: the chain must be compared with the database. */
  readonly keyUsedElsewhere?: boolean;
  /** What an operator has to set there, as the section `chain` names it. */
  readonly settings?: { readonly finality?: number; readonly leastTipGwei?: number };
  /** Changes the endpoint's answers in any other way. */
  readonly quirk?: Quirk;

  // Only the matrix heeds the remaining fields.

  /** CI plays it against the users with one of these tasks. Default: sending. */
  readonly bearsOn: readonly Task[];
  /** Each transaction costs so much beside its gas, for its data on the chain below. */
  readonly dataFeeWei?: bigint;
  /** One height of so many has no block. */
  readonly nullRoundEvery?: number;
  /** The endpoint follows the chain no further, and goes on answering. */
  readonly isStalled?: boolean;
  /** Its rate limit forgets earlier requests after so many ms. */
  readonly limitWindowMs?: number;
  /** Deposits in the busiest block. Default 4. */
  readonly burst?: number;
  /** Empty blocks between the past's last transaction and a user's start. Default: until it is final. */
  readonly quietBlocks?: number;
}

/** What a profile has unless it says otherwise. */
const USUAL = {
  blockMs: 400,
  finalized: { blocksBack: 8 },
  baseFeeWei: 1_000_000_000n,
  marketTipWei: 100_000_000n,
  leastTipWei: 1n,
  bearsOn: ["sending"],
} as const;

export function profilesOf(
  differences: Readonly<Record<string, Partial<ChainProfile> & { readonly summary: string }>>,
): Readonly<Record<string, ChainProfile>> {
  return Object.fromEntries(
    Object.entries(differences).map(([name, profile]) => [name, { ...USUAL, ...profile }]),
  );
}

export interface Node {
  /** Blocks that it has not seen yet. */
  readonly behind?: number;
  /** It finds no receipt: its index is not built yet. */
  readonly indexing?: boolean;
}

const ether = (wei: bigint): string => (Number(wei) / 1e18).toFixed(2);
const says = (message: string): Refusal => ({ message });

// The refusals in the client's own words. ethereum/go-ethereum: core/txpool/errors.go, core/txpool/validation.go, core/error.go,
// internal/ethapi, trie/errors.go.
export const GETH_WORDS = {
  tipTooLow: (tip: bigint, least: bigint) =>
    says(`transaction gas price below minimum: gas tip cap ${tip}, minimum needed ${least}`),
  gasTooLow: (gas: bigint, needed: bigint) =>
    says(`intrinsic gas too low: gas ${gas}, minimum needed ${needed}`),
  aboveBlock: () => says("exceeds block gas limit"),
  aboveFeeCap: (wei: bigint, cap: bigint) =>
    says(`tx fee (${ether(wei)} ether) exceeds the configured cap (${ether(cap)} ether)`),
  replacement: () => says("replacement transaction underpriced"),
  nonceTooHigh: (nonce: number, next: number) =>
    says(`nonce too high: tx: ${nonce} state: ${next}`),
  alreadyKnown: () => says("already known"),
  noState: (block: bigint) => ({
    message: `missing trie node ${block.toString(16).padStart(64, "0")} (path ) state 0x${block.toString(16)} is not available`,
  }),
  noFinalBlock: (): Refusal | null => says("finalized block not found"),
  busy: [{ status: 429 }] as readonly Refusal[],
};
