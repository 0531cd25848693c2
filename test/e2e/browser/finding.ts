// Searches, addresses, copying and the keyboard, on the cluster of votes.ts.
import { strict as assert } from "node:assert";
import { createNodeClient } from "@quorate/api";
import type { LocalCluster } from "@quorate/dev/cluster";
import type { Page } from "playwright-core";
import { type Harness, say } from "./harness.ts";

const MARKUP = '<img src=x onerror="alert(1)">&limit=0';

/** @param ids a confirmed id, and one with a wide value. Both are on the overview, which is shown */
export async function playFinding(
  { page, inspect, picture }: Harness,
  { nodes: [node] }: LocalCluster,
  { txId, wide }: { txId: string; wide: string },
): Promise<void> {
  const dialog = page.locator("dialog");
  const title = page.locator("#dialog-title");
  const field = page.locator("#filter");
  const clipboard = () => page.evaluate("navigator.clipboard.readText()");
  const fact = (name: string) =>
    dialog.locator(".facts > div").filter({ has: page.getByText(name, { exact: true }) });

  say("the keys: j and Enter open a row, and Back closes it");
  await page.keyboard.press("j");
  const selected = await page.evaluate("document.activeElement.closest('tr').dataset.tx");
  await page.keyboard.press("Enter");
  await title.getByText(selected, { exact: true }).waitFor();
  await page.goBack();
  await dialog.waitFor({ state: "detached" });
  await page.locator("[data-trustee]").first().waitFor();

  say("Enter opens a search's only match, whose address survives a reload");
  await page.keyboard.press("/");
  await page.keyboard.type(txId.slice(1));
  await page.keyboard.press("Enter");
  await title.getByText(txId).waitFor();
  assert.equal(page.url(), `${node.url}/#search?text=${txId.slice(1)}&id=${txId}`);
  await page.reload();
  await title.getByText(txId).waitFor();

  say("a hash and a key are copied whole, and each finds the id");
  const { chain } = await createNodeClient(node).transaction(txId);
  await fact("Transaction").getByRole("button", { name: "Copy" }).click();
  await fact("Transaction").getByText("Copied").waitFor();
  assert.equal(await clipboard(), chain.txHash);
  const key = await fact("Key").locator("code").textContent();
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  const match = page.locator(`#matches [data-tx=${txId}]`);
  await field.fill(key);
  await match.getByText("its key").waitFor();
  await field.fill(chain.txHash);
  await match.getByText("its chain transaction").waitFor();
  await inspect("2-search");

  say("any text stays text, and a token never enters the address");
  await field.fill(MARKUP);
  await page.getByText(`No id matches ${MARKUP}`).waitFor();
  await field.fill(`see ${node.token}`);
  const asked = page.waitForRequest(/search.text=see.*limit=2/);
  await page.keyboard.press("Enter");
  assert.doesNotMatch(`${(await asked).url()} ${page.url()}`, /qrt_/);
  await page.keyboard.press("Escape");
  await page.locator("[data-trustee]").first().waitFor();
  assert.equal(await field.inputValue(), "", "Escape ends the search");
  await page.goto(`${node.url}/#overview?id=${encodeURIComponent(MARKUP)}`);
  await dialog.getByText("This is not an id").waitFor();
  assert.equal(await title.textContent(), MARKUP);
  await picture("2-no-id");

  say("a long id and a wide value fit a phone's dialog");
  await page.goto(`${node.url}/#overview?id=${wide}`);
  await fact("Key").waitFor();
  await inspect("2-wide");
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });

  say("an abbreviated hash is copied whole");
  const abbreviated = page.locator(".hex").first();
  await abbreviated.selectText();
  await page.keyboard.press("Control+c");
  assert.match(await clipboard(), /^0x\w{64}$/);
  await page.evaluate("getSelection().removeAllRanges()");
}

export async function turnPages(page: Page, turns: number): Promise<void> {
  const next = page.getByRole("link", { name: "Next page" });
  for (let turn = 0; turn < turns; turn++) {
    const href = await next.getAttribute("href");
    await next.click();
    await next.and(page.locator(`[href="${href}"]`)).waitFor({ state: "detached" });
  }
}

/** Lists page on, and an open id is found behind many newer ones. It ends on the view Votes. */
export async function playPaging(
  { page, inspect }: Harness,
  { nodes }: LocalCluster,
): Promise<void> {
  say("an open id behind 120 others: its search, its page, and what awaits this trustee");
  await createNodeClient(nodes[1]).vote("lone-first", "1");
  const later = Array.from({ length: 120 }, (_, at) => `later-${at}`);
  await Promise.all(
    nodes.slice(0, 4).flatMap((node) => {
      const client = createNodeClient(node);
      return later.map((txId) => client.vote(txId, "2"));
    }),
  );
  const row = page.locator("[data-tx=lone-first]");
  await page.locator("#filter").fill("lone-first");
  await row.getByText("collecting").waitFor();
  await page.locator("#filter").fill("later");
  await page.getByText("These are the first 50 matches").waitFor();
  await page.getByRole("link", { name: "Show more" }).click();
  await page.locator("#matches [data-tx]").nth(119).waitFor();

  await page.getByRole("link", { name: "Pending" }).click();
  await page
    .locator("[data-pending=lone-first]")
    .getByText("trustee-1, trustee-3, trustee-4")
    .waitFor();
  await inspect("5-pending");

  await page.getByRole("link", { name: "Votes", exact: true }).click();
  await turnPages(page, 2);
  await row.waitFor();
  await page.reload();
  await row.waitFor();
  await page.getByText("Search also finds older ids").waitFor();
  await page.getByRole("link", { name: "Open", exact: true }).click();
  await page.locator("[data-tx]").nth(1).waitFor({ state: "detached" });
  await row.getByText("awaits trustee-1, trustee-3, trustee-4").waitFor();
  await inspect("5-votes");
}
