import { assert, type EvmAddress } from "@quorate/core";
import type { BlockRef, Chain, Clock, EndpointReport, FinalityMode, Hex } from "@quorate/ports";
import {
  type CommonHeight,
  checkAgreement,
  checkBalance,
  checkEndpoints,
  checkFees,
  checkFinality,
  checkPolling,
} from "./chain-checks.ts";
import { type DoctorCheck, type Probe, probe } from "./check.ts";

/** What the submitter is told of its chain, and ways to ask that chain. */
export interface ChainWorld {
  readonly finality: FinalityMode;
  readonly pollMs: number;
  /** Results in a full batch. */
  readonly batchMax: number;
  readonly feeCapWei: bigint;
  /** Asks whichever endpoint answers. */
  readonly chain: Pick<
    Chain,
    "chainId" | "contractAddress" | "suggestFees" | "finalizedHead" | "blockAt"
  >;
  /** One each, in the order of the configuration. */
  readonly endpoints: readonly Pick<Chain, "endpointReports" | "blockAt">[];
  readonly clock: Clock;
}

/** A new record's storage alone takes 22,100; the rest are its event, its calldata and its share of the signatures. */
const GAS_PER_RESULT = 30_000n;
/** The longest one part may take, in ms. */
const PART_TIMEOUT_MS = 10_000;
/** Blocks over which the time of one is taken. */
const RECENT_BLOCKS = 1_000n;

/** Looks at the chain as the submitter's settings have it; nothing is sent. */
export async function lookAtChain(
  world: ChainWorld,
  key: Probe<EvmAddress>,
): Promise<{
  readonly checks: readonly DoctorCheck[];
  readonly reports: readonly EndpointReport[];
}> {
  const { chain, clock, endpoints, finality } = world;
  const { chainId, contractAddress } = chain;
  const nowMs = clock.nowMs();
  // Without a key the contract's own address is asked for: heads are told all the same.
  const account = key.ok ? key.value : contractAddress;
  const reports = (
    await Promise.all(endpoints.map((endpoint) => reportOf(endpoint, account, finality)))
  ).map(
    (report): EndpointReport =>
      key.ok ? report : { ...report, countLatest: null, countPending: null, balanceWei: null },
  );
  const head = newestOf(reports.map((report) => report.head));
  const final = newestOf(reports.map((report) => report.finalized));
  const isUp = reports.some(({ problem }) => problem === null);
  const asked = <T>(ask: (signal: AbortSignal) => Promise<T>): Promise<Probe<T>> =>
    isUp ? probe(ask) : Promise.resolve({ ok: false, problem: "no endpoint can be used" });
  const [common, fees, ownFinal, blockMs] = await Promise.all([
    commonHeight(world, reports),
    asked((signal) => chain.suggestFees({ signal })),
    asked((signal) => chain.finalizedHead({ kind: "finalized" }, { signal })),
    asked((signal) => blockTime(world, head, signal)),
  ]);
  const balanceWei = highestOf(reports.map((report) => report.balanceWei));
  const balance: Probe<bigint> =
    balanceWei === null
      ? { ok: false, problem: key.ok ? "no endpoint tells it" : NO_KEY }
      : { ok: true, value: balanceWei };
  const batchGas = GAS_PER_RESULT * BigInt(world.batchMax);
  const checks = [
    ...checkEndpoints(reports, nowMs),
    checkAgreement(common, endpoints.length),
    checkFinality({ chainId, finality, head, final, ownFinal, nowMs }),
    checkPolling(chainId, world.pollMs, blockMs),
    checkFees({ fees, batchGas, head, feeCapWei: world.feeCapWei }),
    checkBalance(balance, fees, batchGas),
  ];
  return { checks, reports };
}

export const NO_KEY = "the account is unknown";

async function reportOf(
  endpoint: Pick<Chain, "endpointReports">,
  account: EvmAddress,
  finality: FinalityMode,
): Promise<EndpointReport> {
  const [report] = await endpoint.endpointReports(account, finality, {
    signal: AbortSignal.timeout(PART_TIMEOUT_MS),
  });
  assert(report !== undefined, "a chain of one endpoint reports on one");
  return report;
}

function newestOf(blocks: readonly (BlockRef | null)[]): BlockRef | null {
  return blocks.reduce(
    (newest, block) =>
      block !== null && (newest === null || block.number > newest.number) ? block : newest,
    null,
  );
}

/** Mean time from block to block of late, in ms; null on a chain with one block. */
async function blockTime(
  { chain }: ChainWorld,
  head: BlockRef | null,
  signal: AbortSignal,
): Promise<number | null> {
  if (head === null || head.number === 0n) return null;
  const blocks = head.number < RECENT_BLOCKS ? head.number : RECENT_BLOCKS;
  const earlier = await chain.blockAt(head.number - blocks, { signal });
  return earlier === null
    ? null
    : (Number(head.timestampSeconds - earlier.timestampSeconds) * 1_000) / Number(blocks);
}

async function commonHeight(
  { endpoints }: ChainWorld,
  reports: readonly EndpointReport[],
): Promise<Probe<CommonHeight>> {
  const usable = reports.flatMap(({ endpoint, problem, head, finalized }, i) => {
    const chain = endpoints[i];
    // Final where there is something final: heads may differ for a moment without anything being wrong.
    const deepest = finalized ?? head;
    return problem === null && chain !== undefined && deepest !== null
      ? [{ endpoint, chain, height: deepest.number }]
      : [];
  });
  if (usable.length < 2) return { ok: false, problem: "fewer than two endpoints can be compared" };
  const height = usable.reduce(
    (low, e) => (e.height < low ? e.height : low),
    usable[0]?.height ?? 0n,
  );
  return probe(async (signal) => ({
    height,
    hashes: await Promise.all(
      usable.map(
        async ({ endpoint, chain }): Promise<{ endpoint: string; hash: Hex | null }> => ({
          endpoint,
          hash: (await chain.blockAt(height, { signal }))?.hash ?? null,
        }),
      ),
    ),
  }));
}

/** The highest that anybody said; null when nobody said anything. */
export function highestOf(values: readonly (bigint | null)[]): bigint | null {
  return values.reduce(
    (high, value) => (value !== null && (high === null || value > high) ? value : high),
    null,
  );
}
