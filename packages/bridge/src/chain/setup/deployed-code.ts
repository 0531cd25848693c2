// What the code at an address shows about the account. Each read may reject with a ChainError.

import type { Hex } from "@quorate/core/ports";
import { type AgreedChain, codeAt, readAgreed, readData } from "@quorate/evm";
import { isHex, toFunctionSelector } from "viem";
import { addressIn } from "../adapters/views.ts";
import { instructionsOf, withoutMetadata } from "./runtime-code.ts";

/**
 * Whether a contract's code contains an event's topic. `unknown` means that it may delegate to code
 * that could not be found.
 */
export type EventPresence = "present" | "absent" | "unknown";

/** The code of an account that is delegated by EIP-7702 begins with these bytes. */
const DELEGATION_PREFIX = "0xef0100";
/** An ERC-1967 proxy stores the address of its implementation in this slot. */
const IMPLEMENTATION_SLOT = "0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc";
const DELEGATECALL = 0xf4;

export function readCode({ pool }: AgreedChain, address: string): Promise<Hex> {
  return readAgreed(pool, "code", (call) => codeAt(call, address, "latest"), {});
}

/** Simulates a deployment, and returns the runtime code that it would create. */
export function runConstructor(
  { pool }: AgreedChain,
  transaction: { readonly from?: string | undefined; readonly data: Hex },
): Promise<Hex> {
  return pool.read(async (call) =>
    readData(await call("eth_call", [transaction, "latest"]), "code"),
  );
}

/**
 * Whether an account is delegated by EIP-7702. Such an account has code, but its private key still
 * controls it.
 */
export async function isDelegatedKey(chain: AgreedChain, address: string): Promise<boolean> {
  return (await readCode(chain, address)).startsWith(DELEGATION_PREFIX);
}

/** Whether the code contains a function's selector. @param signature such as `deposit(address)` */
export async function hasSelector(
  chain: AgreedChain,
  address: string,
  signature: string,
): Promise<boolean> {
  return hasConstant(await readCode(chain, address), toFunctionSelector(signature));
}

/** Searches a contract's code for an event's topic. It follows one ERC-1967 proxy. */
export async function findEventInCode(
  chain: AgreedChain,
  address: string,
  topic: Hex,
): Promise<EventPresence> {
  const own = presenceIn(await readCode(chain, address), topic);
  if (own !== "unknown") return own;
  const slot = await readAgreed(
    chain.pool,
    "implementation",
    (call) => call("eth_getStorageAt", [address, IMPLEMENTATION_SLOT, "latest"]),
    {},
  );
  if (!isHex(slot) || /^0x0*$/.test(slot)) return "unknown";
  return presenceIn(await readCode(chain, addressIn(BigInt(slot))), topic);
}

function presenceIn(code: Hex, topic: Hex): EventPresence {
  if (hasConstant(code, topic)) return "present";
  return code.startsWith(DELEGATION_PREFIX) || hasDelegateCall(code) ? "unknown" : "absent";
}

/**
 * Whether bytecode contains a constant. Leading zero bytes are ignored, because compilers omit
 * them.
 */
export function hasConstant(code: Hex, constant: string): boolean {
  return code.includes(constant.replace(/^0x(00)*/, ""));
}

/**
 * Whether the code may contain DELEGATECALL. Data after the instructions can look like that opcode,
 * so only `false` is certain.
 */
function hasDelegateCall(code: Hex): boolean {
  return instructionsOf(withoutMetadata(code)).some(([, opcode]) => opcode === DELEGATECALL);
}
