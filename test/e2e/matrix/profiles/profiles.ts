import { wordOf } from "../chain/evm.ts";
import { type ChainProfile, profilesOf } from "./chain-profile.ts";
import { CHAINS } from "./chains.ts";
import { PROVIDER_FAULTS } from "./provider-faults.ts";
import * as quirks from "./quirks.ts";

const GWEI = 10n ** 9n;
const { listing, together } = quirks;

/** What single providers, or rare chains, are known to do. Only the matrix plays these. */
const ODDITIES = profilesOf({
  "lying-fees": {
    summary: "The first endpoint of three quotes 20,000 gwei",
    endpoints: [{ quirk: quirks.quotingFees(20_000n * GWEI) }, {}, {}],
  },
  "lying-base-fee": {
    summary: "The first endpoint of three shows a base fee of 20,000 gwei in its headers",
    endpoints: [{ quirk: quirks.showingBaseFee(20_000n * GWEI) }, {}, {}],
  },
  // flashbots/rpc-endpoint#43.
  "wild-nonces": {
    summary: "The first endpoint of three adds a billion to each transaction count",
    endpoints: [{ quirk: quirks.overcounting(10n ** 9n + 1n) }, {}, {}],
  },
  "lying-nonces": {
    summary: "The first endpoint of three adds five to each transaction count",
    endpoints: [{ quirk: quirks.overcounting(5n) }, {}, {}],
  },
  "lying-estimates": {
    summary: "The first endpoint of three estimates eight times the gas",
    endpoints: [{ quirk: quirks.multiplyingEstimates(8n) }, {}, {}],
  },
  // besu-eth/besu, EthCall.java and BlockchainQueries.java.
  "silent-pruning": {
    summary: "Besu: the final block's state is gone, and no answer says so",
    finalized: { blocksBack: 40 },
    quirk: quirks.pruningSilently(32),
  },
  // cowprotocol/services#2413, NethermindEth/nethermind#3923.
  "least-tip": {
    ...CHAINS["gnosis"],
    summary: "Gnosis while the fee history shows far less than the least tip",
    marketTipWei: 400_000_000n,
    settings: { leastTipGwei: 1 },
  },
  // OpenZeppelin/openzeppelin-relayer#818.
  "strict-nonces": {
    summary: "No nonce is taken beyond that of the newest block",
    quirk: quirks.takingOnlyTheNextNonce,
    burst: 10,
  },
  // across-protocol/sdk#1530.
  "tight-rate-limit": {
    summary: "Ten requests a second, and 40 deposits at once",
    bearsOn: ["reading", "sending"],
    requestsPerSecond: 10,
    burst: 40,
  },
  "minute-limit": {
    summary: "Sixty requests a minute",
    bearsOn: [],
    quirk: quirks.limitingEachMinute(60),
    limitWindowMs: 60_000,
  },
  // omgnetwork/elixir-omg#814.
  "stalled-endpoint": {
    summary: "The first endpoint of three stays at a block, and goes on answering",
    bearsOn: ["reading", "sending"],
    endpoints: [{ quirk: quirks.stalling, isStalled: true }, {}, {}],
    quietBlocks: 40,
  },
  "cut-lists": {
    summary: "A list ends after 1,000 logs without an error. Logs of replaced blocks fill it",
    bearsOn: ["reading"],
    quirk: together(
      quirks.keepingRemovedLogs(219),
      listing((logs) => logs.slice(0, 1_000)),
    ),
  },
  "null-lists": {
    summary: "No logs are null, and not an empty list",
    bearsOn: ["reading"],
    quirk: listing((logs) => (logs.length === 0 ? null : logs)),
  },
  // across-protocol/relayer#916.
  "other-block-hashes": {
    summary: "The first endpoint of two lists logs with another blockHash",
    bearsOn: ["reading"],
    endpoints: [
      { quirk: listing((logs) => logs.map((log) => ({ ...log, blockHash: wordOf(7) }))) },
      {},
    ],
  },
  "other-log-indexes": {
    summary: "The first endpoint of two lists each log with the logIndex 0",
    bearsOn: ["reading"],
    endpoints: [{ quirk: listing((logs) => logs.map((log) => ({ ...log, logIndex: "0x0" }))) }, {}],
  },
  "narrow-ranges": {
    summary: "Ten blocks a request, and the last event is 3,000 blocks old",
    bearsOn: ["reading"],
    quirk: quirks.limitingRanges(10),
    quietBlocks: 3_000,
  },
  "dense-block": {
    summary: "One block has more logs than a list may have",
    bearsOn: ["reading"],
    quirk: quirks.limitingResults(3),
  },
  "null-rounds": {
    summary: "Filecoin: every fourth height has no block",
    bearsOn: ["reading"],
    nullRoundEvery: 4,
  },
  // avalanche-foundation/ACPs, ACP-194.
  "settled-blooms": {
    summary: "Avalanche: a header's bloom is that of an earlier block",
    bearsOn: ["reading"],
    quirk: quirks.settlingBlooms,
  },
  "settled-blooms-no-index": {
    summary: "The same, and each list of logs is empty, so that only receipts show an event",
    bearsOn: ["reading"],
    quirk: together(
      quirks.settlingBlooms,
      listing(() => []),
    ),
  },
  // NomicFoundation/hardhat#7622.
  nanoseconds: {
    summary: "Headers give their time in nanoseconds",
    bearsOn: ["reading"],
    quirk: quirks.timingInNanoseconds,
  },
  // maticnetwork/bor#1654.
  "state-sync": {
    summary: "Polygon's state sync: no header names the transaction, or has it in its bloom",
    bearsOn: ["reading"],
    quirk: quirks.hidingTransactions,
  },
  // geth keeps 2,350,000 blocks: ethereum/go-ethereum, eth/ethconfig.
  "forgotten-hashes": {
    summary: "Old transactions are not found by their hashes",
    bearsOn: ["reading"],
    quirk: quirks.forgettingHashes(24),
    quietBlocks: 24,
  },
});

/** Every profile. */
export const PROFILES: Readonly<Record<string, ChainProfile>> = {
  ...CHAINS,
  ...ODDITIES,
  ...PROVIDER_FAULTS,
};
