import { prng } from "@quorate/testkit";
import { numberToHex as quantity } from "viem";
import {
  FAULTS,
  Provider,
} from "../../../../packages/bridge/src/deposits/testing/provider-model.ts";
import { profilesOf, type Quirk } from "./chain-profile.ts";

/** With this seed each fault changes what the matrix's users read. */
const SEED = 21;

/** Each fault of the provider model, at one endpoint of three. CI has the time for one. */
export const PROVIDER_FAULTS = profilesOf(
  Object.fromEntries(
    Object.entries(FAULTS).map(([name, fault]) => [
      `model-${name.replaceAll(" ", "-")}`,
      {
        summary: `The provider model's ${name}`,
        bearsOn: name === "omissions" ? ["reading"] : [],
        endpoints: [{ quirk: quirkOf(fault) }, {}, {}],
      },
    ]),
  ),
);

/** The model counts blocks from 0, and here from the newest one when the endpoint opens. */
function quirkOf(fault: (typeof FAULTS)[string]): Quirk {
  return (ordinary, chain) => {
    const first = Number(chain.head());
    const toModel = (one) => ({
      ...one,
      blockNumber: one.blockNumber - first,
      logIndex: Number(one.logIndex),
    });
    const toChain = (one) => ({
      ...one,
      blockNumber: quantity(one.blockNumber + first),
      ...(one.logs ? { logs: one.logs.map(toChain) } : { logIndex: quantity(one.logIndex) }),
    });
    const idOf = (log): string => `${log.transactionHash} ${log.logIndex}`;

    return async (method, params) => {
      // The draws are repeated for each request, so that they cover new logs too.
      const all = Object(await chain.ask("eth_getLogs", { fromBlock: quantity(first) }));
      const logs = all.map(toModel);
      const provider = new Provider({ final: 0, fork: 0, logs, others: 0, isSaturated: false });
      fault(prng(SEED), logs)(provider);
      const isKept = (one): boolean =>
        provider.prunedBefore === 0 || one.blockNumber >= provider.prunedBefore;
      const receiptOf = (found, hash: string) => {
        const receipt = found && { ...toModel(found), logs: found.logs.map(toModel) };
        const served = provider.serveReceipt(receipt && isKept(receipt) ? receipt : null, hash);
        return served && toChain({ status: "0x1", ...served });
      };

      const delayMs = provider.delayMs(method);
      if (delayMs > 0) await new Promise((resolve) => setTimeout(resolve, delayMs));
      const result = await ordinary(method, params);
      if (method === "eth_getTransactionReceipt") return receiptOf(result, String(params[0]));
      if (method === "eth_getBlockReceipts")
        return result?.flatMap((one) => receiptOf(one, one.transactionHash) ?? []) ?? null;
      if (method === "eth_getLogs") {
        const listed = result.map(toModel).filter(isKept);
        const same = listed.map((log) => logs.find((one) => idOf(one) === idOf(log)) ?? log);
        return provider.serve(same, 1)?.map(toChain) ?? null;
      }
      const isTag = method === "eth_getBlockByNumber" && !String(params[0]).startsWith("0x");
      if (!isTag || result === null) return result;
      return await ordinary(method, [quantity(Number(result.number) + provider.finalAhead), false]);
    };
  };
}
