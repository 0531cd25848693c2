import { createHash } from "node:crypto";
import type { AbortOptions } from "@quorate/ports";
import { bytesToHex, encodeFunctionData, parseAbi } from "viem";
import { isRefusal } from "../rpc/json-rpc.ts";
import { quantityOrNull } from "../rpc/rpc-shapes.ts";
import { middleOf, readSeveral } from "./agreement.ts";
import { callContract } from "./chain-reads.ts";
import type { EndpointPool } from "./endpoint-pool.ts";

/** The OP Stack's GasPriceOracle. Other chains have no code there. */
const ORACLE = "0x420000000000000000000000000000000000000f";
const ORACLE_ABI = parseAbi(["function getL1Fee(bytes transaction) view returns (uint256)"]);
/** What a transaction has beside its data and its signature, which the oracle adds. */
const ENVELOPE_BYTES = 64;

/** What a rollup takes from the account beside gas, for a transaction with so much data, in wei. */
export async function dataFeeWei(
  pool: EndpointPool,
  dataBytes: number,
  options: AbortOptions,
): Promise<bigint> {
  // The fee goes by the compressed size, and a hash can't be compressed.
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
  // It follows the base fee of the chain below, so it gets the same room as a base fee.
  return 2n * middleOf(fees);
}
