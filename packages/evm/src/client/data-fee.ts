import { createHash } from "node:crypto";
import type { AbortOptions } from "@quorate/core/ports";
import { bytesToHex, encodeFunctionData, parseAbi } from "viem";
import { isRefusal } from "../rpc/json-rpc.ts";
import { quantityOrNull } from "../rpc/rpc-shapes.ts";
import { middleOf, readSeveral } from "./agreement.ts";
import { callContract } from "./chain-reads.ts";
import type { EndpointPool } from "./endpoint-pool.ts";

/** The OP Stack's GasPriceOracle. Other chains have no code there. */
const ORACLE = "0x420000000000000000000000000000000000000f";
const ORACLE_ABI = parseAbi(["function getL1Fee(bytes transaction) view returns (uint256)"]);
/**
 * The size of a transaction without its call data and signature. The oracle adds the signature's
 * size itself.
 */
const ENVELOPE_BYTES = 64;

/**
 * Twice the L1 data fee that an OP Stack rollup charges on top of gas for a transaction with
 * `dataBytes` of call data, in wei.
 */
export async function dataFeeWei(
  pool: EndpointPool,
  dataBytes: number,
  options: AbortOptions,
): Promise<bigint> {
  // The fee depends on the compressed size, so use incompressible hash output as the worst case.
  const filler = createHash("shake256", { outputLength: dataBytes + ENVELOPE_BYTES }).digest();
  const data = encodeFunctionData({ abi: ORACLE_ABI, args: [bytesToHex(filler)] });
  const fees = await readSeveral(
    pool,
    (call) =>
      callContract(call, ORACLE, data, "latest").then(
        (answer) => quantityOrNull(answer) ?? 0n,
        (error: unknown) => (isRefusal(error) ? 0n : Promise.reject(error)),
      ),
    options,
  );
  // The data fee follows the parent chain's base fee, so double it, as for a base fee.
  return 2n * middleOf(fees);
}
