import { allFitValueBits, parseWideValue, unwrap } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import {
  decodeFunctionData,
  getAbiItem,
  getAddress,
  hashStruct,
  hashTypedData,
  recoverAddress,
  toFunctionSelector,
} from "viem";
import { recorderAbi as abi } from "./recorder.generated.ts";

const RECORD = getAbiItem({ abi, name: "record" });
const SELECTOR = toFunctionSelector(RECORD).slice(2);
const CHARTER = RECORD.inputs[0].components.map(({ name, type }) => ({ name, type }));
/**
 * Maximum selector matches that are tried. The sender controls the input, and each try decodes all
 * the bytes that follow.
 */
const CALLS_MAX = 64;

/**
 * The accounts that signed the result for `key` in a transaction's input. The `record` call may be
 * anywhere in the input, as when a multisig or a batching contract forwarded it.
 * @returns an empty list if no such call is found
 */
export async function signersIn(
  input: Hex,
  key: Hex,
  domain: { readonly chainId: number; readonly contract: string },
): Promise<readonly string[]> {
  for (const { index } of input.matchAll(new RegExp(SELECTOR, "g")).take(CALLS_MAX)) {
    // Bytes that match the selector by chance usually fail to decode.
    const signers = await signersOfCall(`0x${input.slice(index)}`, key, domain).catch(() => []);
    if (signers.length > 0) return signers;
  }
  return [];
}

async function signersOfCall(
  data: Hex,
  key: Hex,
  { chainId, contract }: { readonly chainId: number; readonly contract: string },
): Promise<readonly string[]> {
  const call = decodeFunctionData({ abi, data });
  if (call.functionName !== "record") return [];
  const [charter, keys, values, signatures] = call.args;
  if (!keys.includes(key)) return [];
  const items = values.map((value) => ({ value: unwrap(parseWideValue(value)) }));
  const Results = [
    { name: "charter", type: "bytes32" },
    { name: "keys", type: "bytes32[]" },
    { name: "values", type: allFitValueBits(items, 64) ? "uint64[]" : "uint256[]" },
  ];
  const fingerprint = hashStruct({
    types: { Charter: CHARTER },
    primaryType: "Charter",
    data: charter,
  });
  const hash = hashTypedData({
    domain: { name: "Quorate", version: "1", chainId, verifyingContract: getAddress(contract) },
    types: { Results },
    primaryType: "Results",
    message: { charter: fingerprint, keys, values },
  });
  // Unlike `recoverSigner`, this accepts a signature whose s is in the upper half, as the contract
  // does.
  const recovered = await Promise.all(
    signatures.map(({ r, s, v }) => recoverAddress({ hash, signature: { r, s, v: BigInt(v) } })),
  );
  return recovered.filter((address) => charter.signers.includes(address));
}
