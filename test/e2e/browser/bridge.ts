// A cluster in BFT mode with two bridges. The first screen must tell five states apart, and a search must find a deposit.
import { strict as assert } from "node:assert";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { createNodeClient } from "@quorate/api";
import { guardCalls } from "@quorate/bridge/chain";
import { parseClusterId, unwrap } from "@quorate/core";
import { startCluster, startLocalServers } from "@quorate/dev/cluster";
import { startAnvil } from "@quorate/dev/servers";
import { type Harness, recordHeadlines, say } from "./harness.ts";
import { compileBridges, deployBridges } from "./token-bridges.ts";

export async function playBridge({
  page,
  directory,
  undo,
  inspect,
  picture,
}: Harness): Promise<void> {
  // First, while the part that runs beside this one has no deadline to meet.
  const contracts = compileBridges();
  const servers = await startLocalServers({
    directory: join(directory, "servers"),
    etcdMembers: 0,
  });
  undo.push(() => servers.stop());
  const source = await startAnvil({ chainId: 31_338 });
  undo.push(() => source.stop());
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId("example")),
    trustees: 4,
    threshold: 3,
    valueBits: 256,
    confirmations: 1,
    rules: { deadlineMs: 600_000 },
    logLevel: "warn",
  });
  undo.push(() => cluster.stop());
  const { dollars, euros, startObserver } = await deployBridges(
    cluster,
    source,
    servers.anvil,
    contracts,
  );
  const kept = async (starting) => {
    const process = await starting;
    undo.push(() => process.stop());
    return process;
  };
  const observers = await Promise.all([0, 1, 2, 3].map((at) => kept(startObserver(at))));
  const [relay] = await Promise.all([kept(dollars.startRelay()), kept(euros.startRelay())]);
  const verdict = (tone: string, text: string | RegExp) =>
    page.locator(`#verdict.${tone}`).filter({ hasText: text }).waitFor();
  const rowOf = ({ transactionHash }) => page.locator(`[data-deposit="${transactionHash}"]`);
  const bridge = (name: string) => page.locator(`[data-bridge=${name}]`);
  const dialog = page.locator("dialog");
  const closeDialog = async (): Promise<void> => {
    await page.keyboard.press("Escape");
    await dialog.waitFor({ state: "detached" });
  };
  const untilWatched = async (): Promise<void> => {
    for (const name of ["dollars", "euros"]) await bridge(name).getByText("4 of 4").waitFor();
  };
  const inspectState = (name: string) => inspect(name, "#bridges");

  say("two bridges that pay");
  const paid = [await dollars.deposit(1_250.5), await euros.deposit(900)];
  paid.push(await dollars.deposit(18_000), await euros.deposit(74.25), await dollars.deposit(320));
  await page.goto(cluster.nodes[0].pageUrl);
  for (const deposit of paid) await rowOf(deposit).getByText("Paid").waitFor();
  await bridge("dollars").getByText("480,429.5 USDC").waitFor();
  await untilWatched();
  await verdict("good", /Everything is working.*No deposit is waiting/);
  await inspectState("healthy");

  say("a bridge without a name has a short address in the rows of its deposits");
  // An observer of several routes must name them, so the name is taken from the node's answer.
  await page.route("**/v1/status", async (route) => {
    const json = await (await route.fetch()).json();
    json.bridges.find(({ name }) => name === "euros").name = null;
    await route.fulfill({ json });
  });
  await rowOf(paid[1]).locator("[data-label=Bridge] .hex .middle").waitFor({ state: "attached" });
  await inspectState("unnamed");
  await page.unrouteAll({ behavior: "wait" });

  say("what awaits this trustee comes before the bridges");
  const asker = createNodeClient(cluster.nodes[1]);
  await asker.give("late-1", "1");
  await page.locator("#pending").getByRole("link", { name: "late-1" }).waitFor();
  await inspect("awaited", "#pending");
  await asker.withdraw("late-1");
  await page.locator("#pending").waitFor({ state: "detached" });

  say("a search by source hash, recipient and id, and one without a result");
  const search = page.locator("#filter");
  const find = async (term: string, deposit): Promise<void> => {
    await search.fill(term);
    await page.waitForURL((url) => url.hash.includes(term));
    await page.locator("[data-deposit]").nth(1).waitFor({ state: "detached" });
    await rowOf(deposit).waitFor();
  };
  await find(paid[0].transactionHash, paid[0]);
  await page.keyboard.press("Enter");
  await dialog.getByText("Deposit of 1,250.5 USDC").waitFor();
  await dialog.getByText(/of 4 have voted/).waitFor();
  assert.equal(await dialog.locator(".steps > .done").count(), 3);
  const id = await dialog.getByText(/^0x\w{64}:\d+$/).textContent();
  await page.reload();
  await dialog.getByText(paid[0].transactionHash).waitFor();
  await inspect("deposit");
  await closeDialog();
  await find(paid[1].to, paid[1]);
  await find(id, paid[0]);
  const markup = '<img src=x onerror="alert(1)">&limit=0';
  await search.fill(markup);
  await page.getByText(`No deposit matches ${markup}`).waitFor();
  await search.fill(`0x${"0".repeat(64)}`);
  await page.getByText('Searched the source transactions and ids of "dollars", "euros"').waitFor();
  await page.keyboard.press("Escape");

  say("a node that restarts is catching up, and the quorum is not lost");
  const [own, ...others] = cluster.nodes;
  await own.stop();
  const headlines = await recordHeadlines(page);
  // The others are paused, so that the node connects no sooner than the page can show it.
  await Promise.all(others.map((node) => node.pause()));
  const starting = own.start();
  await verdict("warn", /^This node is catching up/);
  await picture("catching-up");
  assert.equal(await page.getByText("offline").count(), 0, "it calls no trustee offline");
  await Promise.all(others.map((node) => node.resume()));
  await starting;
  await verdict("good", "working");
  assert.deepEqual(
    (await headlines()).filter((text) => /Quorum lost|too few/.test(text)),
    [],
  );

  say("a relay is down, and the observer remembers its deposits across a restart");
  await relay.stop();
  const unpaid = [
    await dollars.deposit(4_200),
    await dollars.deposit(75),
    await dollars.deposit(990),
  ];
  for (const deposit of unpaid) await rowOf(deposit).getByText("Waiting for a relay").waitFor();
  await rowOf(unpaid[0]).getByText("4,200 USDC").waitFor();
  await observers[0].stop();
  for (const name of ["dollars", "euros"]) {
    const home = dirname(cluster.nodes[0].configFile);
    // The stored times move back, so that the test need not wait.
    using file = new DatabaseSync(join(home, `observer-${name}.deposits.db`));
    const back = (column: string): string => `${column} = ${column} - 19 * 60000`;
    const times = ["seen_ms", "stage_since_ms", "recorded_ms", "paid_ms"];
    file.exec(`UPDATE deposit SET ${times.map(back).join()}`);
  }
  await kept(startObserver(0));
  await verdict("warn", /have not been paid.*"dollars" has 3 deposits .* for (19|2\d) min/);
  await rowOf(unpaid[0])
    .getByText(/(19|2\d) min/)
    .waitFor();
  await untilWatched();
  await inspectState("relay-down");
  await kept(dollars.startRelay());

  say("a hold lacks the approval of a trustee whose observer is down");
  await observers[3].stop();
  const held = await dollars.deposit(45_000);
  await verdict("warn", /lacks approvals.*"dollars" is waiting for approval from trustee-4\./);
  await rowOf(held).getByText("needs approval from trustee-4").waitFor();
  await bridge("dollars").getByText("3 of 4").waitFor();
  await inspectState("approvals");
  await rowOf(held).getByRole("link").click();
  await dialog.getByText("Missing: trustee-4").waitFor();
  await inspect("held");
  await closeDialog();

  say("a guardian pauses");
  await dollars.send(guardCalls.pause(), dollars.guardians[2].privateKey);
  await kept(startObserver(3));
  await verdict("bad", /1 of 2 bridges is paused.*"dollars" was paused by trustee-3/);
  await rowOf(held).getByText("Paused").waitFor();
  await bridge("euros").getByText("4 of 4").waitFor();
  await inspectState("paused");
  await rowOf(held).getByRole("link").click();
  await dialog.locator("[aria-current=step]").getByText("its delay starts again").waitFor();
  assert.equal(await dialog.locator(".steps > .done").count(), 2, "the hold is not done");
  await inspect("held-in-pause");
  await closeDialog();
  await dollars.send(guardCalls.rearm(dollars.guardians[2].address));
  await dollars.send(guardCalls.resume());

  say("two of four trustees are offline");
  await bridge("dollars").getByText("Paused").waitFor({ state: "detached" });
  await Promise.all(cluster.nodes.slice(2).map((node) => node.stop()));
  const stuck = await euros.deposit(2_500);
  await verdict("bad", /Quorum lost.*2 of 4 .* Offline: trustee-3, trustee-4/);
  await rowOf(stuck).getByText("Being recorded").waitFor();
  await bridge("euros").getByText("2 of 4").waitFor();
  await page.evaluate("document.activeElement.blur(); scrollTo(0, 0)");
  await inspectState("quorum-lost");

  say("a bridge's details show the owner's announcement whole");
  const guardians = euros.guardians.map(({ address }) => address.toLowerCase());
  await dollars.send(guardCalls.announce(guardCalls.setGuardians(guardians)));
  await bridge("dollars").locator("[data-label=Unpaid]").click();
  await dialog.getByText(`setGuardians([${guardians.join()}]), ready at`).first().waitFor();
  await dialog.locator("[data-hold]").getByText("45,000 USDC").waitFor();
  await inspect("bridge");
}
