// A real guard on the cluster's chain, and the first trustee's observer with a watch.
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { attemptIdOf, FIRST_ATTEMPT, logHashOf, logKeyOf } from "@quorate/chain-evm";
import { deployGuardedBridge, guardCalls } from "@quorate/chain-evm/internal";
import { type AnvilServer, askRpc, waitUntil } from "@quorate/devkit";
import type { LocalCluster } from "@quorate/localcluster";
import { SOURCE_CONFIRMATIONS, startObserver } from "../../packages/cli/src/demo/observers.ts";

const ETHER = 10n ** 18n;

/** It has 3 ether, and pays up to 10 at once. */
export async function startGuard(
  cluster: LocalCluster,
  { rpcUrl, accounts }: AnvilServer,
  voteAll: (txId: string, value: string) => Promise<void>,
) {
  const [depositor, owner, guardian] = [accounts[7]!, accounts[8]!, accounts[9]!];
  const bridge = await deployGuardedBridge({
    source: { rpcUrl, privateKey: depositor.privateKey },
    destination: { rpcUrl, privateKey: owner.privateKey },
    recorder: cluster.recorder.address,
    clusterId: cluster.clusterId,
    owner: owner.address,
    guardians: [guardian.address],
    fundsWei: 3n * ETHER,
    allowanceWei: 10n * ETHER,
    refillSeconds: 3_600,
    delaySeconds: 1_200,
  });
  const signal = AbortSignal.timeout(300_000);
  const finalize = () => askRpc(rpcUrl, "anvil_mine", [SOURCE_CONFIRMATIONS], signal);
  await finalize();
  const node = cluster.nodes[0]!;
  const keyFile = join(dirname(node.configFile), "guardian.key");
  await writeFile(keyFile, guardian.privateKey, { mode: 0o600 });
  const watch = { rpcUrls: [rpcUrl], startBlock: 0, pollMs: 250 };
  const observer = await startObserver(node, bridge.route, rpcUrl, signal, { watch });
  return {
    owner: owner.address.toLowerCase(),
    stop: () => observer.stop(),
    /** Has a deposit recorded, and presents it. @returns its id */
    deposit: async (ether: bigint): Promise<string> => {
      const log = await bridge.deposit(`0x${"a11ce".repeat(8)}`, ether * ETHER);
      await finalize();
      const id = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
      await voteAll(id, logHashOf(bridge.route, log));
      const isRecorded = async () => (await bridge.recordedAttempt(log)) !== null;
      await waitUntil(isRecorded, { what: "the record", timeoutMs: 60_000, pollMs: 250, signal });
      await bridge.present(log, FIRST_ATTEMPT);
      return id;
    },
    announceAndPause: async (): Promise<void> => {
      await bridge.send(guardCalls.announce(guardCalls.setDelay(60)));
      await bridge.send(guardCalls.pause());
    },
  };
}
