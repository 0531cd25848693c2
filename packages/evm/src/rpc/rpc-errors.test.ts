import { describe, expect, test } from "vitest";

import {
  classifySendError,
  isBlockMissing,
  isGasCapped,
  isMethodMissing,
  isPruned,
  isRevert,
  leastTipNamed,
  type SendErrorClass,
} from "./rpc-errors.ts";

// What clients say, by what it means.
const SAID: Readonly<Record<SendErrorClass, readonly string[]>> = {
  "already-known": [
    "already known", // geth, reth, nethermind of 2026, erigon
    "AlreadyKnown", // nethermind
    "existing tx with same hash", // erigon
    "Known transaction", // besu
    "transaction already imported", // anvil
    "existing txn with same hash", // erigon
    "Tx: [0x12] already Imported", // anvil
    "submit transaction to pool failed: Pool(AlreadyImported)", // frontier
    "known transaction. transaction with hash 0x12 is already in the system", // zksync
    "tx already exists in cache", // sei
  ],
  "nonce-too-low": [
    "nonce too low: next nonce 5, tx nonce 4", // geth
    "nonce too low: address 0x1234, tx: 0 state: 1", // geth
    "nonce too low: next nonce 2, tx nonce 1", // reth
    "OldNonce, Current nonce: 5, nonce of rejected tx: 4", // nethermind
    "nonce too low", // erigon, anvil, nethermind of 2026
    "Nonce too low", // besu
    "nonce too low: address 0x12 current nonce (7) > tx nonce (6)", // coreth
    "submit transaction to pool failed: Pool(Stale)", // frontier
  ],
  underpriced: [
    "replacement transaction underpriced: new tx gas fee cap 1 <= 2 queued", // geth
    "replacement transaction underpriced", // reth, anvil, nethermind of 2026, erigon
    "ReplacementNotAllowed", // nethermind
    "could not replace existing tx", // erigon
    "Replacement transaction underpriced", // besu
    "[0x12]: insufficient gas price to replace existing transaction.", // reth 0.x
    "replaced by transaction with higher tip", // erigon
    "Tx: [0x12] insufficient gas price to replace existing transaction", // anvil
    "INTERNAL_ERROR: could not replace existing tx", // bor
    "Transaction gas price supplied is too low. There is another transaction with same nonce in the queue.", // parity
  ],
  "tip-too-low": [
    "transaction underpriced: gas tip cap 0, minimum needed 1", // geth
    "FeeTooLowToCompete", // nethermind
    "underpriced", // erigon
    "fee too low", // erigon
    "Gas price below configured minimum gas price", // besu
    "transaction gas price below minimum: gas tip cap 0, minimum needed 1", // geth
    "transaction underpriced", // reth, nethermind of 2026
    "transaction priority fee below minimum required priority fee 10", // reth
    "FeeTooLow, EffectivePriorityFeePerGas too low 5 < 10, BaseFee: 7", // nethermind
    "transaction gas price below minimum: gas tip cap 1500000000, minimum needed 25000000000", // bor
    "gas price too low: 1 wei, use at least tx.gasPrice = 2 wei", // metis
    "Gas price '10' is below configured minimum gas price '71'", // hedera
    "insufficient fees; got: 1aevmos required: 2aevmos", // cosmos chains
  ],
  "fee-too-low": [
    "max fee per gas less than block base fee: address 0x12, maxFeePerGas: 1, baseFee: 7", // geth
    "FeeTooLow, MaxFeePerGas too low. MaxFeePerGas: 1", // nethermind
    "Gas price below current base fee", // besu
    "max fee per gas less than block base fee", // anvil
    "max fee per gas less than block base fee: address 0x12, maxFeePerGas: 1", // nitro
    "gas price less than block base fee", // frontier
    "gasprice is less than gas price minimum floor", // celo
  ],
  "insufficient-funds": [
    "insufficient funds for gas * price + value: balance 0, tx cost 21000, overshot 21000", // geth
    "insufficient funds for gas * price + value: have 1 want 2", // reth
    "InsufficientFunds, Balance is zero", // nethermind
    "insufficient funds for gas * price + value", // erigon, nethermind of 2026
    "Upfront cost exceeds account balance", // besu
    "Insufficient funds for gas * price + value", // anvil
    "insufficient funds", // erigon
    "insufficient funds for gas * price + value + l1 cost", // op-geth
    "Signer had insufficient balance", // monad
  ],
  "gas-too-low": [
    "intrinsic gas too low: gas 100, minimum needed 21000", // geth
    "Intrinsic gas exceeds gas limit", // besu
    "intrinsic gas too low", // anvil, nitro
    "IntrinsicGas", // erigon
    "insufficient gas for floor data gas cost: gas 30000, minimum needed 40000", // geth
    "Not enough gas for transaction validation", // zksync
    "Transaction gas limit provided '9' is insufficient of intrinsic gas required '10'", // hedera
    "Gas limit too low", // monad
    "Transaction gas is too low. There is not enough gas to cover minimal cost of the transaction", // parity
  ],
  "gas-too-high": [
    "exceeds block gas limit", // geth
    "GasLimitExceeded, Gas limit: 1", // nethermind
    "transaction invalid, TxGasLimitCapExceeded: Gas limit 20000000 exceeded cap of 16777216.", // nethermind
    "TxGasLimitCapExceeded: Gas limit 20000000 exceeed cap of 16777216.", // nethermind
    "transaction gas limit too high (cap: 16777216, tx: 20000000)", // geth
    "exceeds max transaction gas limit", // reth
    "intrinsic gas too high", // reth
    "gas limit reached", // nethermind of 2026
    "gas limit is too high", // erigon
    "Transaction gas limit exceeds block gas limit", // besu
    "Transaction gas limit cap exceeded", // besu
    "intrinsic gas too high -- tx.gas_limit > env.block.gas_limit", // anvil
    "Transaction gas limit is greater than the block gas limit, gas_limit: 9, cap: 8", // anvil
    "Transaction gas limit '9' exceeds block gas limit '8'", // hedera
    "Transaction cost exceeds current gas limit. Limit: 1, got: 2.", // parity
  ],
  "cost-capped": [
    "tx fee (1.50 ether) exceeds the configured cap (1.00 ether)", // geth
    "tx fee (15 wei) exceeds the configured cap (10 wei)", // reth
    "Transaction fee cap exceeded", // besu
  ],
  rejected: [
    "invalid sender", // geth
    "invalid chain id for signer: have 1 want 5", // geth
    "txpool is full", // geth
    "transaction type not supported", // reth
    "NonceGap, Future nonce", // nethermind
    "Wrong chainId", // besu
    "account limit exceeded: pooled 64 txs", // geth
    "max priority fee per gas higher than max fee per gas", // geth, anvil
    "authority nonce too low", // geth
    "authority already reserved", // geth
    "in-flight transaction limit reached for delegated accounts", // geth
    "future transaction tries to replace pending", // geth
    "sender not an eoa", // geth
    "nonce has max value", // geth
    "oversized data: transaction size 200000, limit 131072", // reth
    "address already reserved", // reth
    "invalid chain ID", // reth
    "sender is not an EOA", // reth
    "nonce too high", // nethermind of 2026
    "nonce too far in future", // nethermind of 2026
    "failed to recover sender", // nethermind of 2026
    "pending transaction type conflict", // nethermind of 2026
    "unsupported transaction type", // nethermind of 2026
    "transaction too large", // nethermind of 2026
    "delegation nonce gap", // nethermind of 2026
    "node is syncing", // nethermind of 2026
    "pending sub-pool is full", // erigon
    "baseFee sub-pool is full", // erigon
    "spammer", // erigon
    "fork supporting this transaction type is not activated yet", // erigon
    "EIP-7702 transaction with authority already reserved", // erigon
    "Nonce too high", // besu, anvil
    "Transaction nonce is too distant from current sender nonce", // besu
    "An invalid transaction with a lower nonce exists", // besu
    "Max priority fee per gas exceeds max fee per gas", // besu
    "Sender account not authorized to send transactions", // besu
    "Initial sync is still in progress", // besu
    "Invalid signature", // besu
    "Invalid transaction type", // besu
    "ChainId not supported", // besu
    "Transaction pool not enabled. (Either txpool explicitly disabled, or node not yet in sync).", // besu
    "invalid chain id for signer", // anvil
    "Incompatible EIP-155 transaction, signed for another chain", // anvil
    "sequencer pending tx pool full, please try again", // nitro
  ],
  unknown: [
    "blob gas price below current blob base fee", // besu; a blob's price is none of ours
    "Unknown internal error", // besu
    "the moon is in the wrong phase", // a client of tomorrow
    "", // any
  ],
  unreachable: [
    "sender is over rate limit", // op sequencer
    "Too Many Requests", // a gateway
  ],
};

describe.each(Object.entries(SAID))("a refused send is %s", (meaning, texts) => {
  test.each(texts)("by the text %j", (text) => {
    expect(classifySendError(text.toLowerCase())).toBe(meaning);
    // Some gateways put a word before it.
    if (!/^[A-Z][a-z]+[A-Z]/.test(text) && meaning !== "unknown") {
      expect(classifySendError(`err: ${text}`.toLowerCase())).toBe(meaning);
      expect(classifySendError(`internal error\n${text}\nsee data`.toLowerCase())).toBe(meaning);
    }
  });
});

test.each([
  [
    "transaction gas price below minimum: gas tip cap 0, minimum needed 25000000000",
    25_000_000_000n,
  ],
  ["transaction priority fee below minimum required priority fee 10", 10n],
  ["feetoolow, effectivepriorityfeepergas too low 5 < 10, basefee: 7", 10n],
  ["gas price '10' is below configured minimum gas price '720000000000'", 720_000_000_000n],
  ["gas price too low: 1 wei, use at least tx.gasprice = 2 wei", 2n],
  ["it does not satisfy your node's minimal gas price (minimal: 1000, got: 1)", 1_000n],
  ["tip must be at least 30 gwei", 30_000_000_000n],
  ["tip must be at least 1.5 gwei", 1_500_000_000n],
  ["transaction underpriced", null],
  // Of the whole transaction, not of one gas.
  ["provided fee < minimum global fee (5aevmos < 10000000000aevmos)", null],
])("the least tip that %j names is %s", (words, wei) => {
  expect(leastTipNamed(words)).toBe(wei);
});

describe("text of a failed read", () => {
  test("a revert is told by its code or by its words", () => {
    expect(isRevert(3, "")).toBe(true);
    expect(isRevert(-32_000, "execution reverted")).toBe(true);
    expect(isRevert(-32_000, "execution reverted: why")).toBe(true);
    expect(isRevert(-32_015, "vm execution error.")).toBe(true);
    expect(isRevert(-32_000, "insufficient funds for transfer")).toBe(false);
    expect(isRevert(-32_005, "limit exceeded")).toBe(false);
  });

  test.each([
    "unknown block",
    "header not found",
    "block not found",
    "finalized block not found",
    "block not found: 0x98c8e2a",
    "block is out of range",
    "block with such an id doesn't exist yet",
    "unsupported block number 528206457",
    "requested block is above the latest consensus block 0x6307b79",
    "request beyond head block: requested 9, head 8",
    "block range extends beyond current head block",
    "block range extends beyond current head block: requested 100, head 99",
    "requested block number after last accepted block",
    "cannot query unfinalized data",
  ])("%j means that there is no such block, not that one was dropped", (words) => {
    expect(isBlockMissing(words)).toBe(true);
    expect(isPruned(words)).toBe(false);
  });

  test.each([
    ["geth", "missing trie node 9a3d (path ) state 0x9a3d is not available, not found"],
    ["geth", "historical state 177d77af is not available"],
    ["geth", "pruned history unavailable"],
    ["geth", "metadata is not found"],
    ["reth", "state at block #123 is pruned"],
    ["erigon", "old data not available due to pruning: requested block 6134861"],
    ["nethermind", "no state available for block 49401469 (0x9429)"],
    ["besu", "world state unavailable"],
    ["gnosis", "unknown state. first available state is 1"],
    [
      "monad",
      "block requested not found. request might be querying historical state that is not available",
    ],
    ["cosmos chains", "version has either been pruned, or is for a future block"],
    ["near", "block 5 is not available, lowest height is 7"],
    ["publicnode", "archive requests require a personal token"],
    ["infura", "project id does not have access to archive state"],
    ["a plan", "access to archival, debug, or trace data is not included in your current plan"],
  ])("%s: %j means that it was dropped, not that it never was", (_who, words) => {
    expect(isPruned(words)).toBe(true);
    expect(isBlockMissing(words)).toBe(false);
  });

  test("neither is said by what fails for another reason", () => {
    for (const words of [
      "internal error",
      "execution reverted",
      "request timed out",
      "transaction indexing is in progress",
      "rate limit exceeded",
    ]) {
      expect(isPruned(words)).toBe(false);
      expect(isBlockMissing(words)).toBe(false);
    }
  });

  test("a missing method is told from a failure", () => {
    expect(isMethodMissing(-32_601, "")).toBe(true);
    for (const words of [
      "the method eth_maxpriorityfeepergas does not exist/is not available",
      "method not found",
      "unsupported method: eth_feehistory",
      "rpc method is not whitelisted",
    ])
      expect(isMethodMissing(-32_000, words)).toBe(true);
    expect(isMethodMissing(-32_000, "internal error")).toBe(false);
  });

  test("an estimate that needs more gas than is allowed is told from a revert", () => {
    for (const words of [
      "gas required exceeds allowance (4712388)",
      "gas required exceeds allowance or always failing transaction",
      "exceeds block gas limit",
      "out of gas",
      "err: out of gas (supplied gas 4712388)",
      "evm error outofgas",
      "transaction gas limit exceeds block gas limit",
    ])
      expect(isGasCapped(words)).toBe(true);
    for (const words of ["execution reverted", "insufficient funds for transfer", "intrinsic gas"])
      expect(isGasCapped(words)).toBe(false);
  });
});
