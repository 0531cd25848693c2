// A dispute on an amount, which ends with only the page's advice.
import { strict as assert } from "node:assert";
import { say } from "../harness.ts";
import type { Stage } from "./stage.ts";

export const AMOUNT = "supply-7";
/** They differ only in the middle. */
const RIGHT = "1000000000123000000000000000";
const WRONG = "1000000000456000000000000000";

export async function playAmount(stage: Stage): Promise<void> {
  const { page, dialog, clients, inspect, visit, run, commandLike, closeDialog } = stage;
  const group = (stance: string) => dialog.locator(`[data-stance=${stance}]`);
  const correct = async (at: number): Promise<void> => {
    await visit(at, `#questions?question=${AMOUNT}`);
    const command = await commandLike(/VALUE --replace$/);
    await run(at, `${command.replace("VALUE", RIGHT)} --no-wait`);
  };

  say("the overview leads with a dispute, also behind seven waiting questions");
  const waiting = Array.from({ length: 7 }, (_, at) => `invoice-${at}`);
  for (const name of waiting) await clients[0].give(name, "1");
  for (const [at, client] of clients.entries()) await client.give(AMOUNT, at < 2 ? RIGHT : WRONG);
  await clients[1].give("late-1", "1");
  await visit(0, "#overview");
  await page.locator(`#needs [data-question=${AMOUNT}]`).waitFor();
  await page.locator(`#questions [data-question=${AMOUNT}]`).waitFor();
  await page.locator("#pending").getByRole("link", { name: "late-1" }).waitFor();
  assert.equal(await page.locator("#pending [data-pending]").count(), 1, "no dispute is repeated");
  await page.locator("#verdict h2").getByText("A question is disputed").waitFor();
  await inspect("8-overview", "#needs tbody th");
  await page.setViewportSize({ width: 390, height: 844 });
  await page.locator("header.top").getByText("trustee-1").waitFor();
  await page.setViewportSize({ width: 1_280, height: 900 });

  say("the verdict links to the question, whose values are grouped and shown whole");
  const detail = page.locator("#verdict > div > p").first();
  assert.match(await detail.textContent(), /^Questions /);
  await detail.getByRole("link", { name: AMOUNT }).click();
  await group("differs").locator("[data-holder]").nth(1).waitFor();
  assert.equal(await group("equal").locator(".value").innerText(), RIGHT);
  assert.equal(await group("differs").locator(".value").innerText(), WRONG);
  assert.equal(await group("differs").locator("mark").innerText(), "456");
  await inspect("8-amount");

  say("after one correction, it shows who has which value now");
  await correct(2);
  await visit(0, `#questions?question=${AMOUNT}`);
  await group("equal").locator("[data-holder=trustee-3]").getByText("corrected").waitFor();
  await group("differs").getByText("holds the question").waitFor();
  await commandLike(/questions confirm/);
  await inspect("8-held");

  say("the second correction brings the result, and no trustee is banned");
  await correct(3);
  await dialog.getByText("answered", { exact: true }).waitFor();
  await dialog.getByText("This trustee needs no command").waitFor();
  assert.deepEqual(
    (await clients[0].status()).trustees.filter(({ banned }) => banned),
    [],
  );
  await closeDialog();

  say("Back does not reopen a closed dialog, and Esc ends a search where it began");
  await page.getByRole("link", { name: "Pending" }).click();
  await page.getByRole("link", { name: "Questions", exact: true }).click();
  await page.getByRole("link", { name: AMOUNT, exact: true }).last().click();
  await dialog.getByRole("link", { name: `${AMOUNT}:1` }).click();
  await dialog.getByText("Timeline").waitFor();
  await closeDialog();
  await page.goBack();
  await page.waitForURL(/#pending$/);
  await page.locator("#filter").fill("supply");
  await page.locator("#matches").waitFor();
  await page.keyboard.press("Escape");
  await page.waitForURL(/#pending$/);

  say("without a bridge, a question that is named by a hash is not a deposit");
  const hash = `0x${"5e".repeat(32)}`;
  await Promise.all(clients.map((client) => client.ask(hash, "1")));
  await page.getByRole("link", { name: "Votes", exact: true }).click();
  await page.locator(`[data-tx="${hash}:1"]`).getByText("confirmed").waitFor();
}
