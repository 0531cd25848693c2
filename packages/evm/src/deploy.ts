import {
  assert,
  type Charter,
  type EvmAddress,
  hexToBytes,
  keccak256,
  parseEvmAddress,
  unwrap,
  valueBitsOf,
} from "@quorate/core";
import type { AbortOptions, Hex } from "@quorate/core/ports";
import { concatHex, getContractAddress } from "viem";
import type { Quote } from "./calls/call-sender.ts";
import { chainOf, type PayerOptions, pay, quoteCall } from "./calls/payer.ts";
import { codeAt } from "./client/chain-reads.ts";
import { type EndpointPool, lasting, type PoolDependencies } from "./client/endpoint-pool.ts";
import { checkNotSyncing } from "./client/sync-status.ts";
import { recorderCreationCode } from "./recorder/creation-code.ts";
import { charterStruct } from "./recorder/recorder-codec.ts";
import { probeRecorderSupport } from "./records/recorder-support.ts";
import { addressHex, toEvmAddress } from "./rpc/hex.ts";
import { quantity } from "./rpc/rpc-shapes.ts";

/**
 * The CREATE2 factory that is deployed at this address on most chains. @see
 * https://github.com/Arachnid/deterministic-deployment-proxy
 */
export const WELL_KNOWN_FACTORY: EvmAddress = unwrap(
  parseEvmAddress("0x4e59b44847b379578588920ca78fbf26c0b4956c"),
);

/**
 * The creation code of that factory, for chains that lack it. The factory takes a salt and creation
 * code, and calls CREATE2.
 */
const FACTORY_CREATION_CODE: Hex =
  "0x604580600e600039806000f350fe7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffe03601600081602082378035828234f58015156039578182fd5b8082525050506014600cf3";

const SALT: Hex = `0x${"0".repeat(64)}`;

function creationCodeOf(first: Charter): Hex {
  assert(first.epoch === 1, "a contract begins with the charter of epoch 1");
  return recorderCreationCode(valueBitsOf(first), charterStruct(first));
}

/**
 * Computes the CREATE2 address of a cluster's recorder. Any contract at that address was created by
 * our creation code with this charter, regardless of who deployed it, so an attacker can't plant
 * records there in advance.
 * @param factory any contract that calls CREATE2. The address depends on it
 */
export function recorderAddressOf(
  first: Charter,
  factory: EvmAddress = WELL_KNOWN_FACTORY,
): EvmAddress {
  // The Keccak of `core` is ten times as fast as viem's, and this hash is computed at every start.
  const bytecodeHash = keccak256(hexToBytes(creationCodeOf(first).slice(2)));
  const from = addressHex(factory);
  return toEvmAddress(getContractAddress({ opcode: "CREATE2", from, salt: SALT, bytecodeHash }));
}

export interface DeployedRecorder {
  readonly address: EvmAddress;
  /** Must be set as each process's `chain.factoryAddress`, unless it is `WELL_KNOWN_FACTORY`. */
  readonly factory: EvmAddress;
  /** The deployment transaction, or null if the recorder already existed. */
  readonly made: { readonly hash: Hex; readonly blockNumber: bigint } | null;
}

interface RecorderRequest {
  readonly first: Charter;
  /**
   * An existing CREATE2 factory. By default the well-known one is used, or a new one is deployed if
   * the chain lacks it.
   */
  readonly factory?: EvmAddress | undefined;
  /**
   * Awaited after a new factory is deployed and before the recorder is, so that the caller can save
   * its address. A repeated call without that address would deploy a second recorder.
   */
  readonly keepFactory?: ((factory: EvmAddress) => Promise<void>) | undefined;
}

/**
 * Deploys a cluster's recorder, and waits until it is mined, but not until it is final. Idempotent:
 * if the recorder exists, nothing is sent.
 * @throws ChainError as `sendCall` does; NO_CONTRACT if `factory` is not a CREATE2 factory;
 * WRONG_CHAIN, before anything is paid, if the chain can't run the contract
 */
export async function deployRecorder(
  payerOptions: PayerOptions,
  { first, factory: given, keepFactory }: RecorderRequest,
  dependencies: PoolDependencies,
  options: AbortOptions = {},
): Promise<DeployedRecorder> {
  const { pool } = chainOf(payerOptions, dependencies);
  const hasCode = (address: EvmAddress, block = "latest"): Promise<boolean> =>
    hasCodeAt(pool, address, block, options);

  let factory = given ?? WELL_KNOWN_FACTORY;
  const expected = recorderAddressOf(first, factory);
  if (await hasCode(expected)) return { address: expected, factory, made: null };
  const support = await pool.read(
    (call) => probeRecorderSupport(call, valueBitsOf(first)),
    options,
  );
  if (support.kind === "unsupported")
    throw lasting(
      "WRONG_CHAIN",
      `chain ${payerOptions.chainId} can't run the contract: ${support.why}`,
    );
  if (!(await hasCode(factory))) {
    if (given !== undefined)
      throw lasting("NO_CONTRACT", `there is no code at the factory's address ${factory}`);
    const creation = { to: null, data: FACTORY_CREATION_CODE };
    const { created } = await pay(payerOptions, creation, dependencies, options);
    assert(created !== null, "a call to nobody makes a contract");
    factory = created;
    dependencies.logger.info("CREATE2 factory deployed", { factory });
    await keepFactory?.(factory);
  }
  const address = recorderAddressOf(first, factory);
  const call = { to: factory, data: concatHex([SALT, creationCodeOf(first)]) };
  const { receipt } = await pay(payerOptions, call, dependencies, options);
  // Check at the receipt's block, not "latest": behind a load balancer, a node that lags may
  // answer.
  if (!(await hasCode(address, quantity(receipt.blockNumber))))
    throw lasting(
      "NO_CONTRACT",
      `transaction ${receipt.hash} created no contract at ${address}: ${factory} is not a CREATE2 factory that takes a salt and creation code`,
    );
  const { hash, blockNumber } = receipt;
  return { address, factory, made: { hash, blockNumber } };
}

/** Whether the newest block has a contract at this address. @throws ChainError */
export function isDeployed(
  place: Pick<PayerOptions, "rpcUrls" | "chainId">,
  address: EvmAddress,
  dependencies: PoolDependencies,
): Promise<boolean> {
  return hasCodeAt(chainOf(place, dependencies).pool, address, "latest", {});
}

/** The payer's balance, and about how much it needs to deploy a recorder. @throws ChainError */
export function quoteRecorder(
  payer: PayerOptions,
  first: Charter,
  dependencies: PoolDependencies,
): Promise<Quote> {
  // A plain creation costs about as much as one by CREATE2, and needs no factory.
  return quoteCall(payer, { to: null, data: creationCodeOf(first) }, dependencies, {});
}

function hasCodeAt(pool: EndpointPool, address: EvmAddress, block: string, options: AbortOptions) {
  return pool.read(async (call) => {
    if ((await codeAt(call, address, block)) !== "0x") return true;
    await checkNotSyncing(call);
    return false;
  }, options);
}
