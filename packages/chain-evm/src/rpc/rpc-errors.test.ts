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

// [client, what it says, what that means]
const SAID: readonly (readonly [string, string, SendErrorClass])[] = [
  ["geth", "already known", "already-known"],
  ["geth", "nonce too low: next nonce 5, tx nonce 4", "nonce-too-low"],
  ["geth", "nonce too low: address 0x1234, tx: 0 state: 1", "nonce-too-low"],
  ["geth", "replacement transaction underpriced: new tx gas fee cap 1 <= 2 queued", "underpriced"],
  ["geth", "transaction underpriced: gas tip cap 0, minimum needed 1", "tip-too-low"],
  [
    "geth",
    "max fee per gas less than block base fee: address 0x12, maxFeePerGas: 1, baseFee: 7",
    "fee-too-low",
  ],
  [
    "geth",
    "insufficient funds for gas * price + value: balance 0, tx cost 21000, overshot 21000",
    "insufficient-funds",
  ],
  ["geth", "intrinsic gas too low: gas 100, minimum needed 21000", "gas-too-low"],
  ["geth", "exceeds block gas limit", "gas-too-high"],
  ["geth", "tx fee (1.50 ether) exceeds the configured cap (1.00 ether)", "cost-capped"],
  ["geth", "invalid sender", "rejected"],
  ["geth", "invalid chain id for signer: have 1 want 5", "rejected"],
  ["geth", "txpool is full", "rejected"],
  ["reth", "already known", "already-known"],
  ["reth", "nonce too low: next nonce 2, tx nonce 1", "nonce-too-low"],
  ["reth", "replacement transaction underpriced", "underpriced"],
  ["reth", "insufficient funds for gas * price + value: have 1 want 2", "insufficient-funds"],
  ["reth", "transaction type not supported", "rejected"],
  ["nethermind", "AlreadyKnown", "already-known"],
  ["nethermind", "OldNonce, Current nonce: 5, nonce of rejected tx: 4", "nonce-too-low"],
  ["nethermind", "ReplacementNotAllowed", "underpriced"],
  ["nethermind", "FeeTooLow, MaxFeePerGas too low. MaxFeePerGas: 1", "fee-too-low"],
  ["nethermind", "FeeTooLowToCompete", "tip-too-low"],
  ["nethermind", "InsufficientFunds, Balance is zero", "insufficient-funds"],
  ["nethermind", "NonceGap, Future nonce", "rejected"],
  ["nethermind", "GasLimitExceeded, Gas limit: 1", "gas-too-high"],
  ["erigon", "existing tx with same hash", "already-known"],
  ["erigon", "nonce too low", "nonce-too-low"],
  ["erigon", "could not replace existing tx", "underpriced"],
  ["erigon", "underpriced", "tip-too-low"],
  ["erigon", "fee too low", "tip-too-low"],
  ["erigon", "insufficient funds for gas * price + value", "insufficient-funds"],
  ["besu", "Known transaction", "already-known"],
  ["besu", "Nonce too low", "nonce-too-low"],
  ["besu", "Replacement transaction underpriced", "underpriced"],
  ["besu", "Gas price below current base fee", "fee-too-low"],
  ["besu", "Gas price below configured minimum gas price", "tip-too-low"],
  ["besu", "Upfront cost exceeds account balance", "insufficient-funds"],
  ["besu", "Intrinsic gas exceeds gas limit", "gas-too-low"],
  ["besu", "Wrong chainId", "rejected"],
  ["anvil", "transaction already imported", "already-known"],
  ["anvil", "nonce too low", "nonce-too-low"],
  ["anvil", "replacement transaction underpriced", "underpriced"],
  ["anvil", "max fee per gas less than block base fee", "fee-too-low"],
  ["anvil", "Insufficient funds for gas * price + value", "insufficient-funds"],
  ["anvil", "intrinsic gas too low", "gas-too-low"],
  ["geth", "transaction gas price below minimum: gas tip cap 0, minimum needed 1", "tip-too-low"],
  ["geth", "account limit exceeded: pooled 64 txs", "rejected"],
  ["geth", "transaction gas limit too high (cap: 16777216, tx: 20000000)", "gas-too-high"],
  ["geth", "max priority fee per gas higher than max fee per gas", "rejected"],
  ["geth", "authority nonce too low", "rejected"],
  ["geth", "authority already reserved", "rejected"],
  ["geth", "in-flight transaction limit reached for delegated accounts", "rejected"],
  ["geth", "future transaction tries to replace pending", "rejected"],
  ["geth", "sender not an eoa", "rejected"],
  ["geth", "nonce has max value", "rejected"],
  ["reth", "transaction underpriced", "tip-too-low"],
  ["reth", "transaction priority fee below minimum required priority fee 10", "tip-too-low"],
  ["reth", "exceeds max transaction gas limit", "gas-too-high"],
  ["reth", "tx fee (15 wei) exceeds the configured cap (10 wei)", "cost-capped"],
  ["reth", "oversized data: transaction size 200000, limit 131072", "rejected"],
  ["reth", "address already reserved", "rejected"],
  ["reth", "intrinsic gas too high", "gas-too-high"],
  ["reth", "invalid chain ID", "rejected"],
  ["reth", "sender is not an EOA", "rejected"],
  ["reth 0.x", "[0x12]: insufficient gas price to replace existing transaction.", "underpriced"],
  ["nethermind of 2026", "already known", "already-known"],
  ["nethermind of 2026", "nonce too low", "nonce-too-low"],
  ["nethermind of 2026", "replacement transaction underpriced", "underpriced"],
  ["nethermind of 2026", "transaction underpriced", "tip-too-low"],
  ["nethermind of 2026", "insufficient funds for gas * price + value", "insufficient-funds"],
  ["nethermind of 2026", "gas limit reached", "gas-too-high"],
  ["nethermind of 2026", "nonce too high", "rejected"],
  ["nethermind of 2026", "nonce too far in future", "rejected"],
  ["nethermind of 2026", "failed to recover sender", "rejected"],
  ["nethermind of 2026", "pending transaction type conflict", "rejected"],
  ["nethermind of 2026", "unsupported transaction type", "rejected"],
  ["nethermind of 2026", "transaction too large", "rejected"],
  ["nethermind of 2026", "delegation nonce gap", "rejected"],
  ["nethermind of 2026", "node is syncing", "rejected"],
  ["erigon", "already known", "already-known"],
  ["erigon", "existing txn with same hash", "already-known"],
  ["erigon", "replacement transaction underpriced", "underpriced"],
  ["erigon", "replaced by transaction with higher tip", "underpriced"],
  ["erigon", "insufficient funds", "insufficient-funds"],
  ["erigon", "IntrinsicGas", "gas-too-low"],
  ["erigon", "gas limit is too high", "gas-too-high"],
  ["erigon", "pending sub-pool is full", "rejected"],
  ["erigon", "baseFee sub-pool is full", "rejected"],
  ["erigon", "spammer", "rejected"],
  ["erigon", "fork supporting this transaction type is not activated yet", "rejected"],
  ["erigon", "EIP-7702 transaction with authority already reserved", "rejected"],
  ["besu", "Nonce too high", "rejected"],
  ["besu", "Transaction nonce is too distant from current sender nonce", "rejected"],
  ["besu", "An invalid transaction with a lower nonce exists", "rejected"],
  ["besu", "Transaction gas limit exceeds block gas limit", "gas-too-high"],
  ["besu", "Transaction gas limit cap exceeded", "gas-too-high"],
  ["besu", "Transaction fee cap exceeded", "cost-capped"],
  ["besu", "Max priority fee per gas exceeds max fee per gas", "rejected"],
  ["besu", "Sender account not authorized to send transactions", "rejected"],
  ["besu", "Initial sync is still in progress", "rejected"],
  ["besu", "Invalid signature", "rejected"],
  ["besu", "Invalid transaction type", "rejected"],
  ["besu", "ChainId not supported", "rejected"],
  [
    "besu",
    "Transaction pool not enabled. (Either txpool explicitly disabled, or node not yet in sync).",
    "rejected",
  ],
  // A blob's price is none of ours.
  ["besu", "blob gas price below current blob base fee", "unknown"],
  ["besu", "Unknown internal error", "unknown"],
  ["anvil", "Nonce too high", "rejected"],
  ["anvil", "Tx: [0x12] already Imported", "already-known"],
  ["anvil", "Tx: [0x12] insufficient gas price to replace existing transaction", "underpriced"],
  ["anvil", "invalid chain id for signer", "rejected"],
  ["anvil", "Incompatible EIP-155 transaction, signed for another chain", "rejected"],
  ["anvil", "intrinsic gas too high -- tx.gas_limit > env.block.gas_limit", "gas-too-high"],
  ["anvil", "max priority fee per gas higher than max fee per gas", "rejected"],
  [
    "anvil",
    "Transaction gas limit is greater than the block gas limit, gas_limit: 9, cap: 8",
    "gas-too-high",
  ],
  ["nethermind", "FeeTooLow, EffectivePriorityFeePerGas too low 5 < 10, BaseFee: 7", "tip-too-low"],
  [
    "bor",
    "transaction gas price below minimum: gas tip cap 1500000000, minimum needed 25000000000",
    "tip-too-low",
  ],
  ["bor", "INTERNAL_ERROR: could not replace existing tx", "underpriced"],
  [
    "nitro",
    "max fee per gas less than block base fee: address 0x12, maxFeePerGas: 1",
    "fee-too-low",
  ],
  ["nitro", "intrinsic gas too low", "gas-too-low"],
  ["nitro", "sequencer pending tx pool full, please try again", "rejected"],
  ["op-geth", "insufficient funds for gas * price + value + l1 cost", "insufficient-funds"],
  ["op sequencer", "sender is over rate limit", "unreachable"],
  ["coreth", "nonce too low: address 0x12 current nonce (7) > tx nonce (6)", "nonce-too-low"],
  ["frontier", "submit transaction to pool failed: Pool(AlreadyImported)", "already-known"],
  ["frontier", "submit transaction to pool failed: Pool(Stale)", "nonce-too-low"],
  ["frontier", "gas price less than block base fee", "fee-too-low"],
  ["celo", "gasprice is less than gas price minimum floor", "fee-too-low"],
  ["metis", "gas price too low: 1 wei, use at least tx.gasPrice = 2 wei", "tip-too-low"],
  [
    "zksync",
    "known transaction. transaction with hash 0x12 is already in the system",
    "already-known",
  ],
  ["zksync", "Not enough gas for transaction validation", "gas-too-low"],
  ["hedera", "Gas price '10' is below configured minimum gas price '71'", "tip-too-low"],
  ["hedera", "Transaction gas limit '9' exceeds block gas limit '8'", "gas-too-high"],
  [
    "hedera",
    "Transaction gas limit provided '9' is insufficient of intrinsic gas required '10'",
    "gas-too-low",
  ],
  ["monad", "Gas limit too low", "gas-too-low"],
  ["monad", "Signer had insufficient balance", "insufficient-funds"],
  ["sei", "tx already exists in cache", "already-known"],
  ["cosmos chains", "insufficient fees; got: 1aevmos required: 2aevmos", "tip-too-low"],
  [
    "parity",
    "Transaction gas is too low. There is not enough gas to cover minimal cost of the transaction",
    "gas-too-low",
  ],
  ["parity", "Transaction cost exceeds current gas limit. Limit: 1, got: 2.", "gas-too-high"],
  [
    "parity",
    "Transaction gas price supplied is too low. There is another transaction with same nonce in the queue.",
    "underpriced",
  ],
  ["a gateway", "Too Many Requests", "unreachable"],
  ["a client of tomorrow", "the moon is in the wrong phase", "unknown"],
  ["any", "", "unknown"],
];

describe("text of a refused send", () => {
  test.each(SAID)("%s: %j means %s", (_client, text, meaning) => {
    expect(classifySendError(text.toLowerCase())).toBe(meaning);
    // Some gateways put a word before it.
    if (!/^[A-Z][a-z]+[A-Z]/.test(text) && meaning !== "unknown") {
      expect(classifySendError(`err: ${text}`.toLowerCase())).toBe(meaning);
      expect(classifySendError(`internal error\n${text}\nsee data`.toLowerCase())).toBe(meaning);
    }
  });

  test("of every client is covered in each class it has words for", () => {
    for (const client of ["geth", "reth", "nethermind", "erigon", "besu", "anvil"]) {
      const classes = SAID.filter(([of]) => of.startsWith(client)).map(([, , meaning]) => meaning);
      for (const meaning of [
        "already-known",
        "nonce-too-low",
        "underpriced",
        "insufficient-funds",
        "rejected",
      ] as const)
        expect(classes, `${client}: ${meaning}`).toContain(meaning);
    }
  });

  test("known bytes are never taken for a used nonce, nor the other way round", () => {
    const known = SAID.filter(([, , meaning]) => meaning === "already-known");
    const used = SAID.filter(([, , meaning]) => meaning === "nonce-too-low");
    expect(known.length).toBeGreaterThan(4);
    expect(used.length).toBeGreaterThan(4);
    for (const [, text] of known) expect(text).not.toMatch(/nonce/i);
    for (const [, text] of used) expect(text).not.toMatch(/known|imported|same hash/i);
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
