import { hostOf, type ValueBits } from "@quorate/core";
import { ChainError } from "@quorate/core/ports";
import { type ChainLook, DevNode, lookAtChain, WELL_KNOWN_FACTORY } from "@quorate/evm";
import { FEE_CAP_GWEI_DEFAULT } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { type Finality, isDevelopmentChain } from "../../shell/chains.ts";
import { messageOf, usageError } from "../../shell/failure.ts";

/** Settings that suit a chain. `why` has the reasons, for display. */
export interface ChainChoice {
  readonly chainId: number;
  readonly finality: Finality;
  /** Undefined if the default should be used. */
  readonly pollMs?: number;
  /** Set only on a development chain, whose polls are free and need not slow down. */
  readonly idlePollMs?: number;
  readonly feeCapGwei?: number;
  readonly why: readonly string[];
}

const TIMEOUT_MS = 5_000;
/**
 * Bounds for the chosen polling interval, which aims at three polls a block. The minimum keeps it
 * within providers' rate limits.
 */
const POLL_MS = { min: 500, max: 4_000 };
/** The fee cap allows for a spike in which the base fee rises by this factor. */
const RUSH = 10;

/**
 * Chooses settings for the chain at these endpoints, from the first endpoint that answers.
 * @throws CliError if the chain id or finality must be given by a flag, or if the chain can't run
 * the recorder
 */
export async function chooseChain(given: {
  readonly rpc: readonly string[];
  readonly chainId?: number | undefined;
  readonly finality?: Finality | undefined;
  /** The width of the cluster's values, in bits. Defaults to 64. */
  readonly valueBits?: ValueBits | undefined;
  /** The advice to print if no endpoint answers, for a command that has no `--chain-id`. */
  readonly ifSilent?: string;
}): Promise<ChainChoice> {
  const look = await askFirst(given.rpc, given.valueBits);
  if ("recorder" in look && look.recorder.kind === "unsupported")
    throw usageError(`chain ${look.chainId} can't run the contract: ${look.recorder.why}`);
  const where = given.rpc.map(hostOf).join(", ");
  if ("problem" in look) {
    const { problem, mayComeLater } = look;
    if (!mayComeLater) throw usageError(problem);
    const { ifSilent = "if the endpoint is not running yet, give the chain's id with --chain-id" } =
      given;
    if (given.chainId === undefined) throw usageError(`${problem}; ${ifSilent}`);
    const finality = given.finality ?? "finalized";
    return { chainId: given.chainId, finality, why: [`could not be asked: ${problem}`] };
  }
  const { chainId, namesFinal } = look;
  if (given.chainId !== undefined && given.chainId !== chainId)
    throw usageError(`${where} is on chain ${chainId}, not on ${given.chainId}`);
  if (await isDevelopmentChain(chainId, given.rpc))
    return await forDevelopment(chainId, given.rpc, given.finality);
  if (given.finality === undefined && !namesFinal)
    throw usageError(
      `chain ${chainId} reports no finalized block: give the number of confirmations that make a block final, such as --finality 30`,
    );
  return { chainId, finality: given.finality ?? "finalized", ...paceOf(look) };
}

/**
 * Chooses settings for a development chain. If it mines only on demand, finality defaults to 0
 * confirmations, because no further blocks would follow the newest result.
 */
export async function forDevelopment(
  chainId: number,
  rpc: readonly string[],
  finality?: Finality,
): Promise<ChainChoice> {
  const choice = { chainId, pollMs: 250, idlePollMs: 250, why: ["a development chain"] };
  const answers = await Promise.all(devNodesAt(rpc).map((node) => node.minesOnDemand()));
  if (!answers.includes(true)) return { ...choice, finality: finality ?? 2 };
  const why = [...choice.why, "which mines only for transactions"];
  return { ...choice, finality: finality ?? 0, why };
}

/**
 * Whether the chain has the CREATE2 factory that the recorder's planned address assumes. Null if no
 * endpoint answers.
 */
export async function hasUsualFactory(rpc: readonly string[]): Promise<boolean | null> {
  const answers = await Promise.all(
    devNodesAt(rpc).map((node) => node.hasCode(WELL_KNOWN_FACTORY)),
  );
  return answers.includes(true) || (answers.includes(false) ? false : null);
}

const devNodesAt = (urls: readonly string[]): DevNode[] =>
  urls.map((url) => new DevNode(url, { clock: systemClock() }));

function paceOf({ blockMs, baseFeePerGasWei, recorder }: ChainLook) {
  const baseFeeGwei = Number(baseFeePerGasWei) / 1e9;
  const feeCapGwei = Math.ceil(baseFeeGwei * RUSH);
  const pollMs = Math.round(Math.min(POLL_MS.max, Math.max(POLL_MS.min, (blockMs ?? 0) / 3)));
  return {
    ...(blockMs === null ? {} : { pollMs }),
    ...(feeCapGwei <= FEE_CAP_GWEI_DEFAULT ? {} : { feeCapGwei }),
    why: [
      ...(blockMs === null ? [] : [`a block takes ${(blockMs / 1_000).toFixed(1)} s`]),
      `gas costs ${Number(baseFeeGwei.toPrecision(2))} gwei`,
      ...(recorder.kind === "unknown"
        ? [`the contract could not be tried there: ${recorder.why}`]
        : []),
    ],
  };
}

/**
 * The first endpoint's answer, or else why none answered. `mayComeLater` is true if all failures
 * were transient, so that the URLs may well be correct.
 */
async function askFirst(urls: readonly string[], valueBits: ValueBits | undefined) {
  const clock = systemClock();
  const looks = urls.map((url) =>
    lookAtChain({ url, timeoutMs: TIMEOUT_MS, valueBits }, { clock }),
  );
  return await Promise.any(looks).catch(({ errors }: AggregateError) => ({
    problem: errors.map(messageOf).join("; "),
    mayComeLater: errors.every((error: unknown) => error instanceof ChainError && error.retryable),
  }));
}
