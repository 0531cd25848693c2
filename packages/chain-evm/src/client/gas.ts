import { assert } from "@quorate/core";
import { type AbortOptions, ChainError, type Delivery } from "@quorate/ports";
import { ascending, max, min } from "../rpc/figures.ts";
import { gather } from "../rpc/gather.ts";
import { isRefusal } from "../rpc/json-rpc.ts";
import { readQuantity } from "../rpc/rpc-shapes.ts";
import { middleOf, readSeveral } from "./agreement.ts";
import { blockGasLimit } from "./chain-reads.ts";
import { answersOf, type EndpointPool, lasting, type Reply, type Work } from "./endpoint-pool.ts";

// Gas. An estimate holds for one state only: when it was made against keys that a reorg
// then clears, the same bytes need far more. The floor is what a batch costs at worst
// (measured: 25.3 k per fresh key), so that resent bytes never run out of gas.
const GAS_HEADROOM_PERCENT = 120n;
const GAS_HEADROOM_CONSTANT = 20_000n;
const GAS_FLOOR_BASE = 40_000n;
const GAS_FLOOR_PER_ITEM = 27_000n;
// Recovering a signer, and the calldata of a signature and of a signer's address.
const GAS_FLOOR_PER_SIGNATURE = 6_000n;
const GAS_FLOOR_PER_SIGNER = 1_000n;
// What no batch of new results needs less than: the transaction, a written word for each result, and the recovery of each signer.
const GAS_LEAST_BASE = 21_000n;
const GAS_LEAST_PER_ITEM = 22_000n;
const GAS_LEAST_PER_SIGNATURE = 3_000n;
// An estimate above this many times the worst case is one endpoint's fancy until no other has a lower one:
// a limit that no block has room for, or that the account can't pay, makes every send fail.
const GAS_BELIEVED_FLOORS_MAX = 2n;

// How long the other endpoints are waited for once one has an estimate that can be true, in ms.
const GAS_GRACE_MS = 200;

// The share of a block that a batch may ask for. Blocks hold other transactions too, some of them the chain's own, and
// their limit may fall while a batch waits.
const BLOCK_SHARE_PERCENT = 75n;

// What every transaction costs on Ethereum. Chains that charge for data on another chain ask for more.
const TRANSFER_GAS_MIN = 21_000n;
// Every chain has room for so many empty transfers in a block. One that needs more gas is an error, or a lie.
const TRANSFERS_PER_BLOCK_MIN = 100n;

const REFUSALS: readonly ChainError["code"][] = ["REVERTED", "BATCH_TOO_LARGE"];

type Simulated =
  | { readonly kind: "estimate"; readonly gas: bigint; readonly label: string }
  | { readonly kind: "refused"; readonly error: ChainError; readonly label: string };

/** What a batch needs at worst. */
export function gasFloor({ certificate, charter }: Delivery): bigint {
  return (
    GAS_FLOOR_BASE +
    GAS_FLOOR_PER_ITEM * BigInt(certificate.batch.items.length) +
    GAS_FLOOR_PER_SIGNATURE * BigInt(certificate.signatures.length) +
    GAS_FLOOR_PER_SIGNER * BigInt(charter.signers.length)
  );
}

/** What a batch needs at best, if the contract holds nothing of it. */
export function gasLeast({ certificate }: Delivery): bigint {
  return (
    GAS_LEAST_BASE +
    GAS_LEAST_PER_ITEM * BigInt(certificate.batch.items.length) +
    GAS_LEAST_PER_SIGNATURE * BigInt(certificate.signatures.length)
  );
}

/** The gas limit for an estimate: with headroom, and never below the worst case. */
export function gasLimitFor(estimate: bigint, floor: bigint): bigint {
  return max((estimate * GAS_HEADROOM_PERCENT) / 100n + GAS_HEADROOM_CONSTANT, floor);
}

/**
 * The first healthy endpoint's estimate, if it can be true. One that is far too high or too low, or a refusal, is not believed
 * by itself: the others are asked, and the lowest estimate of all is taken that is not too low. With one endpoint it is that
 * one's word. Where the contract holds a part of the batch all are too low: then it is the highest.
 * @param estimate asks one endpoint.
 * @param needed at best and at worst.
 * @throws ChainError BATCH_TOO_LARGE or REVERTED when no endpoint has an estimate and one says why.
 */
export async function estimateAmong(
  pool: EndpointPool,
  estimate: Work<bigint>,
  needed: { readonly least: bigint; readonly floor: bigint },
  { signal }: AbortOptions,
): Promise<bigint> {
  const simulate: Work<Simulated> = async (call, label) => {
    try {
      return { kind: "estimate", gas: await estimate(call, label), label };
    } catch (error) {
      if (!(error instanceof ChainError) || !REFUSALS.includes(error.code)) throw error;
      return { kind: "refused", error, label };
    }
  };
  const believable = (said: Simulated): boolean =>
    said.kind === "estimate" &&
    said.gas >= needed.least &&
    said.gas <= GAS_BELIEVED_FLOORS_MAX * needed.floor;

  const first = await pool.read(simulate, { signal });
  if (first.kind === "estimate" && believable(first)) return first.gas;
  const others = [...pool.labels.keys()].filter((from) => pool.labels[from] !== first.label);
  const asked = others.map((from) => pool.ask(from, simulate, { signal }));
  const enough = (there: readonly Reply<Simulated>[]): boolean =>
    answersOf(there).some(({ value }) => believable(value));
  const replies = await gather(asked, { enough, graceMs: GAS_GRACE_MS }, pool.clock);
  const said = [first, ...answersOf(replies).map(({ value }) => value)];
  const estimates = ascending(said.flatMap((one) => (one.kind === "estimate" ? [one.gas] : [])));
  const taken = estimates.find((gas) => gas >= needed.least) ?? estimates.at(-1);
  if (taken !== undefined) return taken;
  const refusals = said.flatMap((one) => (one.kind === "refused" ? [one.error] : []));
  // A smaller batch may pass, or be refused by the contract in its turn.
  const refusal = refusals.find(({ code }) => code === "BATCH_TOO_LARGE") ?? refusals[0];
  assert(refusal !== undefined, "what is no estimate is a refusal");
  throw refusal;
}

/** Passes when a block has room for so much gas, or no endpoint tells. @throws ChainError BATCH_TOO_LARGE. */
export async function checkFitsBlock(
  pool: EndpointPool,
  gasLimit: bigint,
  options: AbortOptions,
): Promise<void> {
  const limit = await blockGas(pool, options);
  if (limit === null || gasLimit <= (limit * BLOCK_SHARE_PERCENT) / 100n) return;
  throw lasting(
    "BATCH_TOO_LARGE",
    `the batch needs ${gasLimit} gas, and a block has ${limit}, of which a batch may take ${BLOCK_SHARE_PERCENT} %`,
  );
}

/** The gas of a block as several endpoints name it; null when none does. Of two the higher: a batch too many is refused, one too few never sent. */
async function blockGas(pool: EndpointPool, { signal }: AbortOptions): Promise<bigint | null> {
  try {
    const limits = await readSeveral(pool, blockGasLimit, { signal });
    const named = limits.filter((limit) => limit !== null);
    return named.length === 0 ? null : middleOf(named, "higher");
  } catch (error) {
    if (error instanceof ChainError) return null;
    throw error;
  }
}

/**
 * The gas limit of a transfer of nothing to oneself, as several endpoints estimate it. Where they refuse to, it is what
 * Ethereum asks for: what an endpoint said once is not remembered.
 */
export async function transferGas(
  pool: EndpointPool,
  address: string,
  { signal }: AbortOptions,
): Promise<bigint> {
  const transfer = { from: address, to: address, value: "0x0" };
  const estimate: Work<bigint | null> = async (call) => {
    try {
      return readQuantity(await call("eth_estimateGas", [transfer]), "gas");
    } catch (error) {
      if (isRefusal(error)) return null;
      throw error;
    }
  };
  const estimates = await readSeveral(pool, estimate, { signal });
  const named = estimates.filter((gas) => gas !== null);
  const gas = named.length === 0 ? TRANSFER_GAS_MIN : middleOf(named);
  if (gas <= TRANSFER_GAS_MIN) return TRANSFER_GAS_MIN;
  // What is above the minimum pays for data at a price that moves: room for twice as much.
  const wanted = TRANSFER_GAS_MIN + 2n * (gas - TRANSFER_GAS_MIN);
  const limit = await blockGas(pool, { signal });
  const most = limit === null ? wanted : limit / TRANSFERS_PER_BLOCK_MIN;
  return max(min(wanted, most), TRANSFER_GAS_MIN);
}
