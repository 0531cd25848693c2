// A cluster with etcd and without a bridge: votes, bans, outages, tokens, and the submitter's own page.
import { strict as assert } from "node:assert";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { parseClusterId, parseNodeId, parseTxId, parseValue, unwrap } from "@quorate/core";
import { startCluster, startLocalServers, startMisbehavingPeer } from "@quorate/dev/cluster";
import { recorderAddressOf } from "@quorate/evm";
import { playFinding, playPaging, turnPages } from "./finding.ts";
import { type Harness, recordHeadlines, say } from "./harness.ts";
import { playQuestions, QUESTION } from "./questions.ts";
import { playTokens } from "./tokens.ts";

/** The longest value that a table shows whole. */
const WIDEST_VALUE = "9".repeat(25);
const LONG_ID = "an-id-that-is-as-long-as-a-uuid-0001-and-differs-only-in-its-middle";
const HASH = `0x00${"ab".repeat(31)}`;

export async function playVotes(harness: Harness): Promise<void> {
  const { page, directory, undo, picture, inspect } = harness;
  const servers = await startLocalServers({
    directory: join(directory, "servers"),
    etcdMembers: 1,
  });
  undo.push(() => servers.stop());
  const cluster = await startCluster({
    servers,
    directory: join(directory, "cluster"),
    clusterId: unwrap(parseClusterId("browser-test")),
    trustees: 5,
    threshold: 4,
    valueBits: 256,
    absent: ["trustee-5"],
    rules: { deadlineMs: 10_000 },
    ledger: { anchorMs: 60_000 },
    logLevel: "warn",
  });
  undo.push(() => cluster.stop());
  const node = cluster.nodes[0]!;
  const client = (index: number) => createNodeClient(cluster.nodes[index]!);
  const voteAll = async (txId: string, value: string): Promise<void> => {
    for (const index of [0, 1, 2, 3]) await client(index).vote(txId, value);
  };

  say("five trustees, one of them offline, and it may load nothing from elsewhere");
  const response = await page.goto(node.pageUrl);
  assert.equal(await page.evaluate("location.hash"), "", "the token has left the address bar");
  const policy = response?.headers()["content-security-policy"] ?? "";
  assert.match(policy, /default-src 'none'/);
  await page.locator("[data-trustee]").nth(4).waitFor();
  assert.equal(await page.locator("[data-trustee]").count(), 5);
  await page.locator("[data-trustee=trustee-5]").getByText("offline").waitFor();
  assert.equal(await page.locator("[data-trustee]").getByText("online").count(), 4);
  await page.locator("header.top").getByText("live", { exact: true }).waitFor();
  const sections = await page
    .locator("main > section")
    .evaluateAll((all) => all.map(({ id }) => id));
  assert.deepEqual(
    sections,
    ["verdict", "trustees", "transactions"],
    "the trustees come before the votes",
  );
  // Four are there and four are needed.
  await page
    .locator("#verdict.warn")
    .getByText("trustee-5 is offline", { exact: true })
    .first()
    .waitFor();
  await page.locator("#attention summary").click();
  await page.locator("#attention").getByText("QuorumAtRisk").waitFor();

  say("a transaction, as it happens, to its place on the chain");
  const row = page.locator("[data-tx=tx-live]");
  assert.equal(await row.count(), 0);
  for (let i = 0; i < 6; i++) await voteAll(`tx-before-${i}`, `${100 + i}`);
  await voteAll(LONG_ID, WIDEST_VALUE);
  await voteAll("tx-hash", HASH);
  await client(0).vote("tx-live", "42");
  await row.getByText("collecting").waitFor();
  await row.getByText("1/5").waitFor();
  await row.getByText("awaits trustee-2, trustee-3, trustee-4, trustee-5").waitFor();
  await page.getByRole("link", { name: LONG_ID, exact: true }).waitFor();

  say("an open id names who must vote, and its dialog follows the votes");
  await row.getByRole("link").click();
  const dialog = page.locator("dialog");
  await dialog.locator("[data-voter=trustee-3]").getByText("awaited").waitFor();
  await inspect("1-open");
  await voteAll("tx-live", "42");
  // The nodes share one clock, but a measurement errs by up to half a round trip, in either direction.
  const clock = page.locator("[data-trustee=trustee-2] [data-label=Clock]");
  await clock.getByText(/^(same|0\.\d\d s (ahead|behind))$/).waitFor();
  await row.getByText("confirmed").waitFor();
  await dialog.getByText("trustee-3 voted 42").waitFor();
  await dialog.getByText(/in block \d+/).waitFor();
  await inspect("1-transaction");
  await dialog.getByRole("button", { name: "Close" }).click();
  await dialog.waitFor({ state: "detached" });
  assert.equal(
    await page.evaluate("document.activeElement.textContent"),
    "tx-live",
    "focus returns",
  );
  await inspect("2-overview");

  say("one failed request is no outage");
  const headlines = await recordHeadlines(page);
  for (const path of ["**/v1/status", "**/v1/problems"]) {
    const refusal = { status: 400, headers: { "quorate-answer": "1" }, json: { error: {} } };
    await page.route(path, (route) => route.fulfill(refusal), { times: 1 });
  }
  await page.waitForResponse(
    (answer) => answer.status() === 400 && answer.url().endsWith("/status"),
  );
  await page.waitForResponse((answer) => answer.ok() && answer.url().endsWith("/status"));
  assert.doesNotMatch((await headlines()).join(), /does not answer|unknown|Checking/);

  await playFinding(harness, cluster, { txId: "tx-live", wide: LONG_ID });

  say("since when a trustee is absent, and what to do");
  await page.locator("[data-trustee=trustee-5]").getByText("absent since").waitFor();
  await page.locator("#attention summary").click();
  await page
    .getByText(/trustee-5 is absent: its node is offline, since .*\d:\d\d.* check its node/)
    .waitFor();
  await row.getByText("no vote from trustee-5").waitFor();
  await row.getByText(/\d:\d\d:\d\d GMT\+9/).waitFor();
  await picture("2-absent", true);
  await page.locator("#attention summary").click();

  say("the contract, the ledger, and a hash");
  await page.locator("[data-tx=tx-hash] [data-label=Value] .hex").dispatchEvent("click");
  await dialog.locator(".facts").getByText(HASH, { exact: true }).waitFor();
  await inspect("2-hash");
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Consensus" }).click();
  await page.locator("#submitter").getByText("leading").waitFor();
  await page.locator("#cluster").getByText(recorderAddressOf(cluster.set)).waitFor();
  await page.locator("#cluster").getByText("256 bits").waitFor();
  await page.locator("#cluster").getByText("checkpoints are being signed").waitFor();
  // Its deadline passes during the next step.
  for (const index of [0, 1]) await client(index).vote("tx-slow", "5");

  say("who votes twice is banned, and the evidence is shown");
  const peer = await startMisbehavingPeer(cluster, unwrap(parseNodeId("trustee-5")));
  undo.push(() => peer.stop());
  const txId = unwrap(parseTxId("tx-evil"));
  await page.goto(`${node.url}/#overview?id=tx-evil`);
  await dialog.getByText("No trustee has voted on this id").waitFor();
  await peer.publish(txId, unwrap(parseValue("1")));
  await dialog.getByText("trustee-5 voted 1").waitFor();
  // A double vote aborts no lone id.
  await client(0).vote("tx-evil", "1");
  await peer.publish(txId, unwrap(parseValue("2")));
  await dialog.locator(".conditions").getByText("double voting").waitFor();
  await page.keyboard.press("Escape");
  const ban = page.locator("[data-ban=trustee-5]");
  await ban.getByText("double voting").waitFor();
  await page.locator("[data-trustee=trustee-5]").getByText("banned: double voting").waitFor();
  await ban.getByRole("link", { name: "Show" }).click();
  await page.locator("dialog .finding").waitFor();
  await page.locator("dialog").getByText("tx-evil", { exact: true }).waitFor();
  await page.getByText("As stored").click();
  await inspect("3-evidence");
  await page.keyboard.press("Escape");
  await page.locator("dialog").waitFor({ state: "detached" });
  await peer.stop();

  say("why each id was aborted");
  await page.locator("[data-tx=tx-evil]").getByText("aborted a trustee voted two values").waitFor();
  await page.locator("[data-tx=tx-slow]").getByText("timed out too few matching votes").waitFor();

  say("a split vote, the list of aborts, the plots and the balance");
  // The last of these votes are answered with the abort.
  await Promise.allSettled([0, 1, 2, 3].map((at) => client(at).vote("tx-split", `${at % 2}`)));
  await page
    .locator("[data-tx=tx-split]")
    .getByText(/^split \d:\d$/)
    .waitFor();
  const abort = page.locator("[data-abort=tx-split]");
  await abort.getByText("the votes are split").waitFor();
  await abort.getByText("final", { exact: true }).waitFor();
  await page.locator("#aborts").getByText("3 in the last two days").waitFor();
  assert.doesNotMatch(
    await page.locator("#verdict").textContent(),
    /[A-Z]{4,}_[A-Z]{4,}/,
    "no codes",
  );
  await picture("4-aborts", true);
  await page.getByRole("link", { name: "Consensus" }).click();
  await page.locator("#plots").getByText("9 decided 3 aborted").waitFor();
  // Each result has a dot in both plots of latency.
  await page.locator("#plots circle").nth(17).waitFor();
  await page
    .locator("#submitter .facts")
    .getByText(/\d ether$/)
    .waitFor();

  say("it fits a phone and the dark");
  await inspect("4-consensus");
  for (const theme of ["light", "dark", null]) {
    await page.keyboard.press("t");
    await page.locator(theme ? `html[data-theme=${theme}]` : "html:not([data-theme])").waitFor();
  }

  await playQuestions(harness, cluster);
  await playPaging(harness, cluster);

  say("an outage takes the headline from an older ban");
  await page.locator("#verdict.bad h2").getByText("trustee-5 is banned").waitFor();
  await servers.postgres.stop();
  await page.locator("#verdict.bad h2").getByText("PostgreSQL does not work").waitFor();
  await page.locator("#verdict .others").getByText("trustee-5 is banned").waitFor();
  await inspect("5-outage");
  await servers.postgres.restart();

  say("why the node is not ready while etcd is away, and that it is again");
  // A leader ends when etcd stays away for longer than its lease, and nothing here starts it again.
  await cluster.submitter.stop();
  await servers.etcd.stop();
  // Nobody votes: an idle cluster has to notice, too.
  const banner = page.locator("#verdict.bad h2").getByText("etcd does not work");
  await banner.waitFor();
  await picture("6-not-ready");
  await Promise.all(servers.etcd.members.map((member) => member.restart()));
  await Promise.all([banner.waitFor({ state: "detached" }), cluster.submitter.start()]);
  await client(0).vote("tx-after", "7");
  await page.getByRole("link", { name: "Overview" }).click();
  await page.locator("[data-tx=tx-after]").waitFor();

  say("an unreachable node, and a search after its restart");
  await node.stop();
  await page.locator("#verdict.bad h2").getByText("does not answer").waitFor();
  await picture("6-unreachable");
  await node.start();
  const { chain } = await client(0).transaction("tx-live");
  await page.locator("#filter").fill(chain.txHash);
  await page.locator("#matches [data-tx=tx-live]").getByText("its chain transaction").waitFor();
  await page.keyboard.press("Escape");

  await playTokens(harness, node);

  say("the submitter's own page");
  await page.goto(cluster.submitter.pageUrl);
  await turnPages(page, 2);
  await page.locator("#submissions").getByText("tx-live").waitFor();
  const ids = await page.locator("#submissions tbody th").allTextContents();
  assert.ok(ids.indexOf("tx-live") < ids.indexOf("tx-before-0"), "the newest come first");
  // Whole, for it is the one to be funded.
  await page.locator("#submitter .facts").getByText(cluster.submitterAddress).waitFor();
  await page.evaluate("scrollTo(0, 0)");
  await inspect("7-submitter");

  say("the submitter finds a question's name, a transaction that it has sent, and an id");
  const found = page.locator("#submissions").filter({ hasText: "found at any age" });
  for (const [text, txId] of [
    [QUESTION, `${QUESTION}:1`],
    [chain.txHash, "tx-live"],
  ]) {
    await page.locator("#filter").fill(text);
    await found.getByRole("link", { name: txId }).waitFor();
  }
  await inspect("7-search");
  await page.locator("#filter").fill("tx-live");
  await page.keyboard.press("Enter");
  await dialog.getByText(chain.txHash).waitFor();
  await picture("7-submission");

  say("without TLS on another machine, it sends a token only after consent");
  // The browser sets this flag for such a page. The test's nodes are on loopback.
  await page.addInitScript("Object.defineProperty(window, 'isSecureContext', { value: false })");
  await page.goto(node.url);
  await page.getByRole("button", { name: "Forget token" }).click();
  await page.goto("about:blank");
  await page.goto(node.pageUrl);
  await page.getByRole("textbox", { name: "Token" }).fill(node.token);
  await page.keyboard.press("Enter");
  assert.equal(await page.evaluate("sessionStorage.length"), 0, "it has kept no token");
  await page.getByRole("checkbox", { name: "I trust that network" }).check();
  await page.getByRole("button", { name: "Use it in this tab" }).click();
  await page.locator("[data-trustee]").nth(4).waitFor();
}
