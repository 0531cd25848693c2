import type { ValueBits } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { type ContractConstructorArgs, encodeDeployData } from "viem";
import { recorderAbi, recorderBytecode } from "./recorder.generated.ts";
import { recorder256Abi, recorder256Bytecode } from "./recorder256.generated.ts";

/** The creation code of the recorder for values of this many bits, with its first charter. */
export function recorderCreationCode(
  bits: ValueBits,
  first: ContractConstructorArgs<typeof recorderAbi>[0],
): Hex {
  return bits === 64
    ? encodeDeployData({ abi: recorderAbi, bytecode: recorderBytecode, args: [first] })
    : encodeDeployData({ abi: recorder256Abi, bytecode: recorder256Bytecode, args: [first] });
}
