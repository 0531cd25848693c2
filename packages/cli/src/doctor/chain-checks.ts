import type { BlockRef, EndpointReport, Fees, FinalityMode } from "@quorate/ports";
import { check, type DoctorCheck, type Probe, verdicts } from "./check.ts";

// Thresholds are for a person's attention only: nothing is decided by them.
/** A head this old is no head: the slowest chain in use has a block every 12 s. */
const HEAD_AGE_WARN_MS = 120_000;
/** Finality of the slowest chain in use takes 13 to 19 minutes when all is well. */
const FINALITY_AGE_WARN_MS = 30 * 60_000;
/** Blocks by which endpoints that all follow the chain differ at one moment. */
const HEAD_LAG_WARN_BLOCKS = 5n;
/** A submitter waits for several calls at each head. */
const LATENCY_WARN_MS = 2_000;
/** Two and a half windows of eight: time enough to send money. */
const BATCHES_WARN = 20n;
/** Geth refuses what may cost more, unless it is told otherwise (--rpc.txfeecap). */
const COST_CAP_WEI = 10n ** 18n;
/** Providers count requests: so many looks at a head that has not changed are waste. */
const LOOKS_PER_BLOCK_WARN = 10;
const POLL_WARN_MS = 1_000;

/** Anvil's and Hardhat's, and the one of older tools. They end with their process: anything may count as final there, at any pace. */
export const DEVELOPMENT_CHAINS: readonly number[] = [31_337, 1_337];

/** One check an endpoint. @param nowMs the time by this machine's clock */
export function checkEndpoints(
  reports: readonly EndpointReport[],
  nowMs: number,
): readonly DoctorCheck[] {
  const highest = reports.reduce(
    (high, { head }) => (head && head.number > high ? head.number : high),
    0n,
  );
  return reports.map((report) => checkEndpoint(report, highest, nowMs));
}

function checkEndpoint(report: EndpointReport, highest: bigint, nowMs: number): DoctorCheck {
  const { endpoint, problem, head, finalized, latencyMs } = report;
  const name = `rpc ${endpoint}`;
  if (problem !== null || head === null)
    return check(
      name,
      "fail",
      problem ?? "it gave no head",
      "see chain.rpcUrls and chain.chainId; with one endpoint less, reads that decide for good need the others",
    );
  const headAgeMs = nowMs - Number(head.timestampSeconds) * 1_000;
  const words = [
    `head ${head.number}`,
    finalized === null ? "nothing final yet" : `final ${head.number - finalized.number} behind`,
    ...(latencyMs === null ? [] : [`${Math.round(latencyMs)} ms`]),
  ];
  const detail = words.join(", ");
  const warn = (why: string, advice: string): DoctorCheck =>
    check(name, "warn", `${detail}; ${why}`, advice);
  if (headAgeMs > HEAD_AGE_WARN_MS)
    return warn(
      `its head is ${Math.round(headAgeMs / 1_000)} s old`,
      "the endpoint has stopped following the chain, or this machine's clock is wrong; a chain that makes blocks only for transactions may rest so",
    );
  if (highest - head.number > HEAD_LAG_WARN_BLOCKS)
    return warn(`${highest - head.number} blocks behind another endpoint`, "let it catch up");
  if (
    finalized !== null &&
    nowMs - Number(finalized.timestampSeconds) * 1_000 > FINALITY_AGE_WARN_MS
  )
    return warn(
      "finality lags",
      "nothing is lost: results stay INCLUDED until the chain finalizes",
    );
  if (latencyMs !== null && latencyMs > LATENCY_WARN_MS)
    return warn("it is slow", "the submitter follows the chain only as fast as it is answered");
  return check(name, "ok", detail);
}

/** What each endpoint says is the block at one height that all of them have. */
export interface CommonHeight {
  readonly height: bigint;
  readonly hashes: readonly { readonly endpoint: string; readonly hash: string | null }[];
}

export function checkAgreement(common: Probe<CommonHeight>, endpoints: number): DoctorCheck {
  const { ok, fail, skip } = verdicts("agreement");
  if (endpoints === 1) return ok("one endpoint only: its word is taken for everything");
  if (!common.ok) return skip(common.problem);
  const { height, hashes } = common.value;
  const distinct = new Set(hashes.map(({ hash }) => hash));
  if (distinct.size === 1 && !distinct.has(null))
    return ok(`${hashes.length} endpoints hold the same block ${height}`);
  const said = hashes.map(({ endpoint, hash }) => `${endpoint}: ${hash?.slice(0, 12) ?? "none"}`);
  return fail(
    `the endpoints differ about block ${height} (${said.join(", ")})`,
    "one of them follows another chain or lies: find out which, and take it out of chain.rpcUrls",
  );
}

/** When a block counts as final here, and what the chain itself says of that. */
export function checkFinality(facts: {
  readonly chainId: number;
  readonly finality: FinalityMode;
  readonly head: BlockRef | null;
  /** The newest block that counts as final by the setting. */
  readonly final: BlockRef | null;
  /** The newest that the chain itself calls final; null when it names none. */
  readonly ownFinal: Probe<BlockRef | null>;
  readonly nowMs: number;
}): DoctorCheck {
  const { ok, warn, fail, skip } = verdicts("finality");
  const { finality, head, final, ownFinal, nowMs } = facts;
  if (head === null) return skip("no endpoint can be used");
  const setting =
    finality.kind === "confirmations" ? `${finality.blocks} confirmations` : finality.kind;
  if (final === null)
    return finality.kind === "confirmations"
      ? warn(`${setting}: the chain has only ${head.number} blocks yet`)
      : fail(
          `the chain names no ${finality.kind} block, so no result would ever be confirmed`,
          "set chain.finality to a number of confirmations that this chain never takes back; a chain that has just begun may name one soon",
        );
  const detail = `${setting}: block ${final.number}, ${head.number - final.number} behind the head`;
  const own = ownFinal.ok ? ownFinal.value : null;
  const isPublic = !DEVELOPMENT_CHAINS.includes(facts.chainId);
  if (isPublic && own !== null && own.number < final.number)
    return warn(
      `${detail}; the chain itself calls final only what is ${head.number - own.number} behind`,
      "a reorg could take back what was confirmed: set chain.finality to finalized",
    );
  if (final.number < head.number && isOld(head, nowMs))
    return warn(
      `${detail}; no new block comes, and the last results wait for some`,
      "where blocks are made only for transactions and never taken back set chain.finality to 0",
    );
  return ok(detail);
}

function isOld({ timestampSeconds }: BlockRef, nowMs: number): boolean {
  return nowMs - Number(timestampSeconds) * 1_000 > HEAD_AGE_WARN_MS;
}

/** How often the head is asked for against how often there is a new one. @param blockMs null when nobody can tell */
export function checkPolling(
  chainId: number,
  pollMs: number,
  blockMs: Probe<number | null>,
): DoctorCheck {
  const { ok, warn, skip } = verdicts("polling");
  if (!blockMs.ok) return skip(blockMs.problem);
  const every = `a new head is looked for every ${pollMs} ms`;
  if (blockMs.value === null) return ok(every);
  const detail = `${every}; a block takes ${Number((blockMs.value / 1_000).toPrecision(2))} s`;
  const tooOften = pollMs < POLL_WARN_MS && blockMs.value > LOOKS_PER_BLOCK_WARN * pollMs;
  return tooOften && !DEVELOPMENT_CHAINS.includes(chainId)
    ? warn(
        detail,
        `providers refuse who asks too often: set chain.pollMs to ${Math.round(blockMs.value / 3)}`,
      )
    : ok(detail);
}

export function checkFees(facts: {
  readonly fees: Probe<Fees>;
  /** What a full batch needs, about. */
  readonly batchGas: bigint;
  readonly head: BlockRef | null;
  readonly feeCapWei: bigint;
}): DoctorCheck {
  const { ok, warn, fail, skip } = verdicts("fees");
  const { fees, batchGas, head, feeCapWei } = facts;
  if (!fees.ok) return skip(fees.problem);
  const { maxFeePerGasWei, maxPriorityFeePerGasWei } = fees.value;
  if (maxFeePerGasWei === 0n) return ok("gas costs nothing here");
  const baseFeeWei = head?.baseFeePerGasWei ?? 0n;
  const detail = `base fee ${gweiOf(baseFeeWei)} gwei; offers a tip of ${gweiOf(maxPriorityFeePerGasWei)} and ${gweiOf(maxFeePerGasWei)} at most`;
  if (baseFeeWei + maxPriorityFeePerGasWei > feeCapWei)
    return fail(
      `${detail}; that is above the cap of ${gweiOf(feeCapWei)} gwei, so nothing is mined`,
      "raise sender.feeCapGwei, or wait until gas is cheaper",
    );
  const costWei = batchGas * maxFeePerGasWei;
  if (costWei > COST_CAP_WEI)
    return warn(
      `${detail}; a full batch may cost ${etherOf(costWei)} ETH, and geth refuses more than 1`,
      "the submitter sends smaller batches then; on your own node raise --rpc.txfeecap",
    );
  return ok(detail);
}

export function checkBalance(
  balance: Probe<bigint>,
  fees: Probe<Fees>,
  batchGas: bigint,
): DoctorCheck {
  const { ok, warn, fail, skip } = verdicts("balance");
  if (!balance.ok) return skip(balance.problem);
  const has = `${etherOf(balance.value)} ETH`;
  if (fees.ok && fees.value.maxFeePerGasWei === 0n) return ok(`${has}; gas costs nothing here`);
  if (balance.value === 0n) return fail("0 ETH", "send money to this account");
  if (!fees.ok) return warn(`${has}; fees are unknown: ${fees.problem}`);
  const batchWei = batchGas * fees.value.maxFeePerGasWei;
  const batches = balance.value / batchWei;
  const detail = `${has}, enough for about ${batches} full batches at present fees`;
  if (batches >= BATCHES_WARN) return ok(detail);
  return check("balance", batches === 0n ? "fail" : "warn", detail, "send money to this account");
}

/** Wei as ether, cut off after six places. */
function etherOf(wei: bigint): string {
  const micro = wei / 10n ** 12n;
  const whole = micro / 1_000_000n;
  const rest = (micro % 1_000_000n).toString().padStart(6, "0").replace(/0+$/, "");
  return rest === "" ? whole.toString() : `${whole}.${rest}`;
}

/** Wei per gas as gwei, to three digits. */
function gweiOf(wei: bigint): string {
  return Number((Number(wei) / 1e9).toPrecision(3)).toString();
}
