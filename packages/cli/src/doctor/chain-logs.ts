import type { Chain } from "@quorate/ports";
import { type DoctorCheck, probe, verdicts } from "./check.ts";

/** Whether a node can read the events for its index of spent keys. It asks for the newest block only. */
export async function checkChainLogs(
  chain: Pick<Chain, "finalizedHead" | "recordedIn">,
): Promise<DoctorCheck> {
  const { ok, warn } = verdicts("chain logs");
  const block = await probe(async (signal) => {
    const options = { signal, agreed: true };
    const head = await chain.finalizedHead({ kind: "confirmations", blocks: 0 }, options);
    const number = head?.number ?? 0n;
    await chain.recordedIn(number, number, options);
    return number;
  });
  if (block.ok) return ok(`the endpoints serve those of block ${block.value}`);
  return warn(
    block.problem,
    "put endpoints that serve eth_getLogs into chain.rpcUrls, or this node can't vote during a chain outage once results leave etcd",
  );
}
