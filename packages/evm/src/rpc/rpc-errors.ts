import type { SendOutcome } from "@quorate/core/ports";

// Classifies endpoints' error texts. JSON-RPC defines no codes for these cases (geth uses -32000
// for all of them, Anvil -32003), so only the text tells them apart. The patterns match
// `RpcFailure.words`, which is lower case with one line per string.
//
// A classification only affects when to retry, what to try next, and what to tell the operator.
// Whether a nonce is used, a transaction is mined or a value is recorded is always read from
// counts, receipts and the contract at specific blocks. So a new, reworded or false error text
// costs only time. An unrecognized text is "unknown", which is handled as if the transaction may
// have arrived.
//
// The texts come from the clients' source code, or from reports of providers' answers (2026).

/** The classes that an endpoint's refusal of a raw transaction can fall into. */
export type SendErrorClass = Exclude<SendOutcome["kind"], "accepted">;

type Rule = readonly [kind: Exclude<SendErrorClass, "unknown">, ...patterns: RegExp[]];

// The rules are tried in order, so a specific text must precede a general one: "replacement
// transaction underpriced" also contains "transaction underpriced". Each pattern's comment names
// the clients that use it.
const SEND_RULES: readonly Rule[] = [
  [
    "already-known",
    /\balready ?known\b/, // geth, reth, erigon, nethermind, gnosis
    /\balready ?imported\b/, // anvil, openethereum, frontier
    /\bknown transaction\b/, // besu, old geth, klaytn, zksync
    /existing txn? with same hash/, // erigon
    /already (?:exists )?in (?:the )?(?:cache|mempool|system)/, // cosmos chains
  ],
  // EIP-7702 errors concern an authority's nonce, not the sender's, so match them before "nonce too
  // low".
  ["rejected", /authority nonce|(?:address|authority) already reserved|delegat(?:ed|ion)/], // geth, reth, erigon, nethermind
  [
    "nonce-too-low",
    /\bnonce(?: is)? too low\b/, // geth, reth, erigon, besu, nethermind, anvil
    /^oldnonce\b/m, // old nethermind
    /pool\(stale\)/, // frontier
    /transaction already finalized|nonce has already been used/, // harmony
  ],
  [
    "underpriced",
    /replacement (?:transaction|fee) (?:underpriced|too low)/, // geth, reth, erigon, besu, nethermind, anvil
    /insufficient gas price to replace/, // anvil, old reth
    /could not replace existing tx|replaced by transaction with higher tip/, // erigon
    /^replacementnotallowed\b|^ownnoncealreadyused\b/m, // old nethermind
    /another (?:transaction|tx) (?:with|which has the) same nonce/, // parity, klaytn
  ],
  [
    "fee-too-low",
    /max ?fee ?per ?gas (?:too low|less than block base fee|below)/, // geth, reth, erigon, anvil, nitro, zksync, nethermind
    /(?<!blob )gas ?price (?:below current base fee|(?:is )?less than (?:block base fee|gas price minimum))/, // besu, frontier, celo
  ],
  [
    "tip-too-low",
    /(?<!blob )gas price(?: '?\d+'?)?(?: is)? below (?:configured )?minimum/, // geth, besu, hedera
    /priority ?fee(?: ?per ?gas)? (?:is )?(?:below|too low|less than)/, // reth
    /\btransaction underpriced\b|^underpriced\b|: underpriced\b/m, // geth, erigon
    /\bfee too low\b|^feetoolow/m, // erigon, old nethermind
    /gas price(?: is)? too low|unacceptable gas price/, // parity, metis, zksync
    /insufficient fees?\b|gas tip .*too low/, // cosmos chains
  ],
  [
    "insufficient-funds",
    /insufficient ?(?:funds|balance)|not enough funds/, // all but besu
    /upfront cost exceeds account balance/, // besu
    /insufficient_payer_balance|would cause overdraft/, // hedera, old geth
  ],
  [
    "cost-capped",
    /exceeds (?:the )?configured cap/, // geth, reth, erigon
    /fee cap exceeded/, // besu
  ],
  ["gas-too-high", /intrinsic gas too high/], // reth, anvil
  ["gas-too-low", /intrinsic ?gas\b|insufficient gas for floor data gas/], // geth, reth, erigon, anvil, besu, nitro, hedera
  [
    "gas-too-high",
    /(?:exceeds|exceeded|greater than|beyond|above) (?:the )?(?:current |max(?:imum)? )?(?:block |transaction |tx )?gas limit/, // geth, reth, besu, anvil, hedera, parity, cosmos chains
    /\b(?:gaslimit|txgaslimitcap)exceeded\b|gas limit (?:is )?too high|gas limit (?:reached|cap exceeded)|gas is beyond limit/, // nethermind, erigon, geth, besu, parity
  ],
  [
    "gas-too-low",
    /gas limit (?:is )?too low|transaction gas is too low|not enough gas for transaction|failed to pay the fee to the operator/, // monad, parity, zksync
  ],
  [
    "rejected",
    /not authorized to send/, // besu
    /priority fee per gas (?:higher than|exceeds) max fee/, // geth, reth, anvil, besu, zksync
    /nonce too high|^noncegap\b|nonce (?:is )?too (?:distant|far)|nonce has max value/m, // geth, reth, nethermind, besu
    /lower nonce exists|future transaction tries to replace pending/, // besu, geth
    /invalid (?:sender|chain ?id|signature|transaction signature)|failed to recover sender|transaction invalid/, // geth, reth, erigon, besu, nethermind
    /(?:wrong|incorrect) chain ?id|chain ?id (?:does(?: not|n't) match|not supported)|signed for another chain/, // besu, anvil
    /pool (?:is )?full|queue full|pool not enabled|account limit exceeded|\bspammer\b|too many transactions in the queue/, // geth, reth, besu, erigon, nitro, parity, cosmos chains
    /node is syncing|sync is still in progress/, // nethermind, besu
    /(?:transaction type|type) (?:is )?not (?:supported|activated)|invalid transaction type|unsupported transaction type|type conflict|oversized data|transaction too large|cost overflow/, // geth, reth, erigon, besu, nethermind
    /sender (?:is )?not an eoa/, // geth, reth, nethermind, anvil
  ],
];

/** Which class an endpoint's refusal of a raw transaction falls into; text never seen before is "unknown". */
export function classifySendError(words: string): SendErrorClass {
  const kind = SEND_RULES.find(([, ...patterns]) => patterns.some((p) => p.test(words)))?.[0];
  return kind ?? (isRateLimited(words) ? "unreachable" : "unknown");
}

// Matches a minimum tip in an error text. A number is ignored if a unit other than wei or gwei is
// attached to it without a space, because it is the whole transaction's fee.
const LEAST_TIP =
  /(?:minimum|minimal|at least|higher than|<)\D{0,40}(\d{1,30}(?:\.\d{1,9})?)(?:\s?(gwei)\b|\s?wei\b|(?![\da-z.]))/g;

/**
 * The minimum tip that an error text states, in wei per gas, or null. The largest match is taken,
 * because the text may also contain the lower tip that was offered.
 */
export function leastTipNamed(words: string): bigint | null {
  let least: bigint | null = null;
  for (const [, amount = "", unit] of words.matchAll(LEAST_TIP)) {
    const inGwei = unit !== undefined || amount.includes(".");
    const wei = inGwei ? BigInt(Math.ceil(Number(amount) * 1e9)) : BigInt(amount);
    if (least === null || wei > least) least = wei;
  }
  return least;
}

const REVERT_CODE = 3;

/** Whether a failed eth_call or eth_estimateGas means that the contract reverted. */
export function isRevert(code: number | null, words: string): boolean {
  return code === REVERT_CODE || /\brevert(?:ed)?\b|vm execution error/.test(words);
}

/** Whether a failed eth_estimateGas means that a block or the endpoint allows less gas than the call needs. */
export function isGasCapped(words: string): boolean {
  return (
    /gas required exceeds|\bout of gas\b|\boutofgas\b/.test(words) ||
    classifySendError(words) === "gas-too-high"
  );
}

/**
 * Whether an error says that the endpoint has pruned an old block or its state. Only an archive
 * node keeps them for ever.
 */
export function isPruned(words: string): boolean {
  return /missing trie node|\bprun(?:ed|ing)\b|\barchiv(?:e|al)\b|historical state|first available state|\bstate\b.{0,100}\b(?:not available|unavailable|not found|discarded|purged)|no state (?:available|found|data)|lowest height is|metadata is not found/.test(
    words,
  );
}

/** Whether an error gives only JSON-RPC's standard text for a failure of the server. */
export function isInternalError(words: string): boolean {
  return /^internal error$/m.test(words);
}

/** Whether an endpoint says that it has no such block (yet), rather than that something failed or was dropped. */
export function isBlockMissing(words: string): boolean {
  return (
    !isPruned(words) &&
    /(?:unknown|no such|could not find|unsupported) block|(?:block|header)\b.{0,80}\b(?:not found|not available|out of range|doesn't exist|does not exist)|(?:above|beyond|after) (?:the )?(?:current )?(?:latest|head|last accepted)|unfinalized data/.test(
      words,
    )
  );
}

/** Whether an endpoint can't tell yet whether there is such a transaction: geth says so for hours after a sync. */
export function isIndexing(words: string): boolean {
  return /indexing is in progress/.test(words);
}

/**
 * Whether an error says that the transaction is unknown. Some endpoints return such an error
 * instead of null.
 */
export function isTransactionMissing(words: string): boolean {
  return /^not found$|unknown transaction|\b(?:transaction|tx|receipt)\b.{0,80}\bnot found/m.test(
    words,
  );
}

/** Whether an answer is too large for the endpoint to send, or for `readBounded` to read. */
export function isOversized(words: string): boolean {
  return /too (?:big|large)|response size|size limit|longer than \d+ bytes/.test(words);
}

/** Whether a server refuses the request's Host header, as Web3Signer and Besu do by default. */
export function isHostRefused(words: string): boolean {
  return /host not authori[sz]ed/.test(words);
}

const METHOD_MISSING_CODE = -32_601;

/** Whether an endpoint lacks the method, or has disabled it for this user. */
export function isMethodMissing(code: number | null, words: string): boolean {
  return (
    code === METHOD_MISSING_CODE ||
    /\bmethod\b.{0,80}\b(?:not found|does not exist|not (?:supported|available|allowed|whitelisted)|disabled)|unsupported method/.test(
      words,
    )
  );
}

/**
 * Whether an error is about a rate limit, a quota or authorization. The request may succeed later
 * or at another endpoint.
 */
export function isRateLimited(words: string): boolean {
  return /too many requests|rate ?limit|rate exceeded|request limit|requests? (?:per|limited)|quota|capacity|compute units|credits|unauthori[sz]ed|forbidden|api key/.test(
    words,
  );
}

/**
 * Whether an error is a rate limit that slowing down would avoid. Reverts and errors about block
 * ranges or senders are excluded, because they may use the same words.
 */
export function isThrottling(failure: {
  readonly httpStatus: number | null;
  readonly rpcCode: number | null;
  readonly words: string;
}): boolean {
  const { httpStatus, rpcCode, words } = failure;
  if (isRevert(rpcCode, words) || /\b(?:range|results|blocks|sender)\b/.test(words)) return false;
  return (
    httpStatus === 429 ||
    rpcCode === 429 ||
    /too many requests|rate ?limit|rate exceeded|request limit|requests? limited|per second/.test(
      words,
    )
  );
}
