// What the page says after its node was down, and while the chain is.
import { strict as assert } from "node:assert";
import type { LocalServers } from "@quorate/dev/cluster";
import { say } from "../harness.ts";
import { AMOUNT } from "./amount.ts";
import { LIST } from "./files.ts";
import type { Stage } from "./stage.ts";

export async function playOutages(stage: Stage, servers: LocalServers): Promise<void> {
  const { page, dialog, cluster, clients, visit, closeDialog } = stage;
  const last = cluster.nodes[3];
  const present = clients.slice(0, 3);

  say("the search finds a question that was answered while this trustee was down");
  await last.stop();
  await Promise.all(present.map((client) => client.ask("down-1", "7")));
  await last.start();
  await visit(3, "#search?text=down-1");
  await page.locator('#matches [data-tx="down-1:1"]').getByText("confirmed").waitFor();

  say("after a restart, browsing changes no figure");
  const figures = async (): Promise<string[]> => {
    await visit(3, "#overview");
    await page
      .locator("#transactions")
      .getByText(/Opened|has seen no votes/)
      .first()
      .waitFor();
    return page.locator("[data-tx] th, [data-label=Participation]").allInnerTexts();
  };
  const before = await figures();
  for (const name of [AMOUNT, LIST, "down-1"]) {
    await page.goto(`${last.url}/#overview?id=${name}:1`);
    await dialog.getByText(/in block \d+/).waitFor();
    await closeDialog();
  }
  assert.deepEqual(await figures(), before);

  say("a question that has its votes waits for the chain, and not for a trustee that is down");
  await Promise.all([last.stop(), servers.anvil.stop()]);
  for (const client of present) await client.give("stuck-1", "7");
  await visit(0, "#questions?only=waiting");
  await page.locator("[data-question=stuck-1]").getByText("awaits the chain").waitFor();
  await stage.inspect("11-chain");
}
