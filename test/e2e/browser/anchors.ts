// The warnings of a ledger that can't be anchored: they say why, and end without action.
import { join } from "node:path";
import { parseClusterId, unwrap } from "@quorate/core";
import { startCluster, startLocalServers } from "@quorate/dev/cluster";
import { askRpc } from "@quorate/dev/servers";
import { stageOf } from "./disputes/stage.ts";
import { type Harness, say } from "./harness.ts";

export async function playAnchors(harness: Harness, mode: "etcd" | "bft"): Promise<void> {
  const { page, directory, undo, inspect } = harness;
  const servers = await startLocalServers({
    directory: join(directory, "servers"),
    etcdMembers: mode === "etcd" ? 1 : 0,
    chainFile: join(directory, "chain.json"),
  });
  undo.push(() => servers.stop());
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId(`anchors-${mode}`)),
    trustees: 4,
    threshold: 3,
    confirmations: 1,
    ledger: { anchorMs: 15_000 },
    logLevel: "warn",
  });
  undo.push(() => cluster.stop());
  const { clients, visit, run } = stageOf(harness, cluster);
  const { anvil } = servers;
  const warning = page.locator("#attention li").filter({ hasText: "can't be anchored" });
  const warns = (cause: RegExp) =>
    warning.filter({ hasText: cause }).waitFor({ state: "attached" });

  say("an outage of the chain holds up the anchor");
  await anvil.stop();
  await clients[0].vote("entry-1", "1");
  await visit(0, "#overview");
  await warns(/ECONNREFUSED/);

  say("the warning ends when the chain is back");
  await anvil.restart();
  await warning.waitFor({ state: "detached" });

  say("while a new charter is not final, the contract's refusal is explained");
  await run(0, "quorate trustee renew");
  const fingerprint = await page.locator("[data-proposal]").getAttribute("data-proposal");
  const command = `quorate approve ${fingerprint}`;
  await run(1, command);
  // From now on only a transaction makes a block, so the charter's block is not final.
  await askRpc(anvil.rpcUrl, "evm_setIntervalMining", [0]);
  await askRpc(anvil.rpcUrl, "evm_setAutomine", [true]);
  const explained = async (): Promise<void> => {
    await clients[0].vote("entry-2", "1");
    await warns(/CharterNotInForce\(0x\w+\): the contract has another charter/);
    await inspect(`11-charter-${mode}`);
    await askRpc(anvil.rpcUrl, "evm_setIntervalMining", [1]);
  };
  await Promise.all([run(2, command), explained()]);
  await warning.waitFor({ state: "detached" });
}
