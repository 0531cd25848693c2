import type { Chain, ClusterConfig } from "@quorate/core/ports";
import { recorderAddressOf } from "@quorate/evm";
import type { NodeSettings } from "@quorate/platform/settings";
import { type DoctorCheck, type Probe, probe, verdicts } from "./check.ts";

/**
 * Checks that the settings, the stored charters and the contract belong to the same cluster. A
 * process relies on them to tell its trustees from outsiders.
 */
export async function checkContract(
  settings: Pick<NodeSettings, "charter"> & {
    readonly chain: Pick<NodeSettings["chain"], "contractAddress" | "factoryAddress">;
  },
  config: Probe<Pick<ClusterConfig, "signed">>,
  chain: Pick<Chain, "charterAt">,
): Promise<DoctorCheck> {
  const { contractAddress, factoryAddress } = settings.chain;
  const { ok, fail, skip } = verdicts("contract");
  if (!config.ok) return skip("the cluster's first charter is not known");
  const first = config.value.signed[0]?.charter;
  if (first?.fingerprint !== settings.charter)
    return fail(
      // Do not print the stored charter's fingerprint. An operator might copy it into the
      // configuration, and so trust anyone who can write to etcd.
      `the stored cluster did not begin with charter ${settings.charter}, which this configuration names`,
      "compare the setting charter with another trustee's; or check clusterId, and etcd.hosts or consensus.directory",
    );
  const expected = recorderAddressOf(first, factoryAddress);
  const held = await probe((signal) => chain.charterAt(first.epoch, "latest", { signal }));
  if (expected !== contractAddress && held.ok && held.value === first.fingerprint)
    return fail(
      `another version of Quorate has deployed ${contractAddress}, or its code was altered before the deployment`,
      "keep using the version that deployed it, or create a new cluster: quorate cluster create. A new contract has none of the earlier results",
    );
  if (expected !== contractAddress)
    return fail(
      `this cluster's contract is ${expected}, and this configuration names ${contractAddress}`,
      "set chain.contractAddress, and chain.factoryAddress where the chain has a factory of its own",
    );
  if (!held.ok) return fail(held.problem, "see chain.rpcUrls and chain.chainId");
  return held.value === null
    ? fail(
        `there is no contract at ${contractAddress} yet`,
        "deploy it: quorate cluster deploy-contract DIR --pay-with FILE",
      )
    : ok(`${contractAddress} holds the charters of this cluster`);
}
