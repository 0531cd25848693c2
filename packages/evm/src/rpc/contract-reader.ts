import { isRefusal, type RpcCall } from "./json-rpc.ts";
import { isRevert } from "./rpc-errors.ts";
import { readData } from "./rpc-shapes.ts";
import { isAbsentView } from "./absent-view.ts";
import { type ReadContract } from "./read-contract.ts";

/** Creates a contract reader for one endpoint. A revert is returned as "0x". */
export function contractReaderOf(request: RpcCall): ReadContract {
  return async (call, block) => {
    try {
      return readData(await request("eth_call", [call, block]), "result");
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (isRevert(error.rpcCode, error.words)) return "0x";
      if (await isAbsentView(request, call, block)) return "0x";
      throw error;
    }
  };
}
