import { profilesOf } from "./chain-profile.ts";

/** Kinds of chain and node. `npm run scenarios -- profiles` plays these with real processes too. */
export const CHAINS = profilesOf({
  // EIP-8037 and EIP-8038: a new slot costs 97,920 state gas and 12,100 more, where it cost 22,100 before.
  amsterdam: {
    summary:
      "Ethereum after Amsterdam: 113,000 gas a result, and one endpoint of three with old prices",
    blockMs: 500,
    slotGas: 97_920n + 12_100n - 22_100n,
    endpoints: [{ underestimates: true }, {}, {}],
  },
  // Gas holds a part for the data on the chain below; 2^50 gas a block; tips are ignored; no blocks without transactions:
  // docs.arbitrum.io, gas and fees, block numbers and time. Later nonces are refused after a second: docs.arbitrum.io, nonce
  // management. Final with the chain below: docs.arbitrum.io, finality and reorgs.
  arbitrum: {
    summary:
      "Arbitrum: 21,000 gas are not enough, blocks only for transactions, no pool for later nonces",
    bearsOn: ["reading", "sending"],
    short: true,
    blockMs: 250,
    onDemand: true,
    finalized: { ageMs: 4_000 },
    gasLimit: 2n ** 50n,
    dataGas: 3_700n,
    keepsLaterNonces: false,
    baseFeeWei: 20_000_000n,
    marketTipWei: 0n,
    leastTipWei: 0n,
    blockBelow: 25_000_000n,
    blockFields: { l1BlockNumber: "0x17d7840", sendCount: "0x2a" },
    receiptFields: { gasUsedForL1: "0xe74", l1BlockNumber: "0x17d7840" },
  },
  // Final when accepted, never replaced: gitlab.com/thorchain/thornode!2325. Least base
  // fee: avalanche-foundation/ACPs, ACP-125.
  avalanche: {
    summary: "Avalanche C-Chain: blocks only for transactions, final at once",
    blockMs: 250,
    onDemand: true,
    finalized: { blocksBack: 0 },
    reorgDepth: 0,
    marketTipWei: 1n,
  },
  // No base fee, and tips in blocks that are lower than what nodes take: hyperlane-xyz/hyperlane-monorepo#3462. The refusal:
  // bnb-chain/bsc#2778.
  bsc: {
    summary: "BNB Smart Chain: base fee 0, a tip of 0.05 gwei at least",
    blockMs: 200,
    finalized: { blocksBack: 2 },
    baseFeeWei: 0n,
    marketTipWei: 10_000_000n,
    leastTipWei: 50_000_000n,
    words: {
      tipTooLow: (tip, least) => ({
        message: `transaction underpriced: gas tip cap ${tip}, minimum needed ${least}`,
      }),
    },
  },
  // besu.hyperledger.org, "Configure free gas networks". No block is called final there: ethereum/execution-apis#879.
  "consortium-free-gas": {
    summary: "Besu with free gas: fees of 0, accounts that hold nothing, no finalized block",
    blockMs: 500,
    finalized: null,
    baseFeeWei: 0n,
    marketTipWei: 0n,
    leastTipWei: 0n,
    fundsWei: 0n,
    words: {
      alreadyKnown: () => ({ message: "Known transaction" }),
      noFinalBlock: () => ({ code: -39_001, message: "Unknown block" }),
    },
    settings: { finality: 2 },
  },
  // QBFT without empty blocks: Consensys/quorum#1433, besu-eth/besu#6965. A block is final when it is made, and none is called so.
  // Null for tips in the fee history: evmos/ethermint#970.
  "consortium-on-demand": {
    summary:
      "QBFT without empty blocks: nothing moves until a transaction comes, no finalized block",
    blockMs: 300,
    onDemand: true,
    finalized: null,
    reorgDepth: 0,
    baseFeeWei: 7n,
    marketTipWei: 0n,
    leastTipWei: 0n,
    feeHistory: (history) => ({ ...history, reward: Array(10).fill([null]) }),
    words: { noFinalBlock: () => null },
    settings: { finality: 0 },
  },
  // Two epochs of 32 slots: ethereum/consensus-specs, phase0. The rest are geth's defaults: ethereum/go-ethereum, eth/ethconfig and
  // core/txpool/legacypool.
  ethereum: {
    summary:
      "Ethereum by geth: final two epochs back, at most 1 ether a transaction, 10 % more to replace",
    blockMs: 500,
  },
  // geth's --rpc.txfeecap, 1 ether by default: geth.ethereum.org, command-line options. At 200 gwei 200 results cost more. The run has
  // 40 at once and dear gas, so the cap is a tenth.
  "fee-cap": {
    summary: "geth in a dear market: a full batch costs more than the endpoint lets through",
    feeCapWei: 100_000_000_000_000_000n,
    baseFeeWei: 60_000_000_000n,
    marketTipWei: 1_000_000_000n,
  },
  // Epochs of 16 slots: docs.gnosischain.com, mainnet. Nethermind's least price of 1 gwei, and how it says so:
  // NethermindEth/nethermind#3651.
  gnosis: {
    summary:
      "Gnosis by Nethermind: a tip of 1 gwei at least, refused by one word that says nothing",
    blockMs: 300,
    finalized: { blocksBack: 10 },
    baseFeeWei: 70_000_000n,
    marketTipWei: 900_000_000n,
    leastTipWei: 1_000_000_000n,
    words: {
      tipTooLow: () => ({ code: -32_010, message: "Filtered" }),
      alreadyKnown: () => ({ code: -32_010, message: "AlreadyKnown" }),
    },
  },
  // Heads that go back: ethereum/go-ethereum#27353. Receipts while a
  // node builds its index: #29956.
  "load-balanced": {
    summary: "Nodes behind one URL: heads that go back, receipts that some do not have yet",
    bearsOn: ["reading", "sending"],
    short: true,
    nodes: [{}, { behind: 1 }, { indexing: true }, { behind: 3 }],
  },
  // Least base fee: docs.base.org, configuration changelog. Final 20 to 30 minutes later, with the block below that holds its data:
  // docs.optimism.io, transaction finality. State of 128 blocks: docs.chainstack.com, "missing trie node". Fields of a receipt:
  // ethereum-optimism/op-geth, core/types.
  "op-stack": {
    summary: "OP Mainnet, Base: fees of thousandths of a gwei, final long after its state is gone",
    blockMs: 125,
    finalized: { blocksBack: 40 },
    statesKept: 32,
    baseFeeWei: 5_000_000n,
    marketTipWei: 1_000_000n,
    dataFeeWei: 100_000_000_000_000n,
    receiptFields: { l1Fee: "0x5af3107a4000", l1GasPrice: "0x3b9aca00", l1GasUsed: "0x640" },
  },
  // 25 gwei at least, by all nodes: 0xPolygon PIP-35, erigontech/erigon#11294. The nodes' own suggestion is lower, and the refusal
  // does not say what is wanted: 0xPolygon/launch#62.
  polygon: {
    summary: "Polygon PoS: a tip of 25 gwei at least, though fee history and suggestion say 1.5",
    blockMs: 250,
    finalized: { blocksBack: 4 },
    baseFeeWei: 30_000_000_000n,
    marketTipWei: 1_500_000_000n,
    leastTipWei: 25_000_000_000n,
    words: { tipTooLow: () => ({ message: "transaction underpriced" }) },
  },
  // geth.ethereum.org, archive mode; docs.chainstack.com, "missing trie node".
  "pruned-node": {
    summary: "A full node without old state, after somebody else used the submitter's key",
    blockMs: 125,
    finalized: { blocksBack: 40 },
    statesKept: 32,
    keyUsedElsewhere: true,
  },
  // 429: alchemy.com/docs, throughput; docs.metamask.io, avoid rate limiting.
  "rate-limited": {
    summary: "A provider's free plan: 429 in three forms",
    requestsPerSecond: 25,
    words: {
      busy: [
        { status: 429 },
        { status: 429, code: 429, message: "exceeded its compute units per second capacity" },
        { code: -32_005, message: "project ID request rate exceeded" },
      ],
    },
  },
  // 4,700,000 gas (0x47b760) in the genesis files that geth's puppeth and Besu's IBFT tutorial write: too little for 200 results. The
  // run has 40 at once, so the blocks have a fifth. No block is called final, in the words of ethereum/execution-apis#879.
  "small-blocks": {
    summary: "A private network: blocks too small for a full batch, no finalized block",
    finalized: null,
    gasLimit: 940_000n,
    marketTipWei: 1n,
    settings: { finality: 3 },
  },
});
