// A plain vote against the others, its ban, and the proposal that ends it.
import { strict as assert } from "node:assert";
import { say } from "../harness.ts";
import type { Stage } from "./stage.ts";

/** They differ only in the middle. */
const RIGHT = `0x${"ab".repeat(32)}`;
const WRONG = `0x${"ab".repeat(15)}cdcd${"ab".repeat(15)}`;

export async function playBan(stage: Stage): Promise<void> {
  const { page, dialog, clients, inspect, visit, run, commandLike, closeDialog } = stage;
  const voter = (name: string) => dialog.locator(`[data-voter=${name}]`);

  say("a dissenting vote is marked, and its evidence shows hashes as hashes");
  await clients[3].vote("plain-1", WRONG);
  await Promise.allSettled(clients.slice(0, 3).map((client) => client.vote("plain-1", RIGHT)));
  await visit(0, "#overview?id=plain-1");
  await voter("trustee-4").getByText("differs").waitFor();
  await voter("trustee-4").getByText(WRONG).waitFor();
  await voter("trustee-1").getByText(RIGHT).waitFor();
  await inspect("10-dissent");
  await dialog.getByRole("link", { name: "Show" }).click();
  await dialog
    .locator(".finding")
    .getByText(RegExp(`voted ${WRONG} .* voted ${RIGHT}`))
    .waitFor();
  assert.deepEqual(await dialog.locator(".finding mark").allInnerTexts(), ["cdcd", "abab"]);
  await inspect("10-evidence");
  await closeDialog();

  say("the verdict gives the command that lifts the ban, and its proposal shows who is missing");
  await page.locator("#attention summary").click();
  await page.locator("#attention code").getByText("quorate ban lift NODE").waitFor();
  await page.locator("#attention summary").click();
  await run(1, "quorate ban lift trustee-4");
  const proposal = page.locator("[data-proposal]");
  await proposal.getByText("ends the ban of trustee-4").waitFor();
  await proposal.getByText("1 of 3 needed: trustee-2").waitFor();
  await proposal.getByText("trustee-1, trustee-3, trustee-4").waitFor();
  await inspect("10-proposal");
  const command = await commandLike(/approve 0x/);
  await run(0, command);
  await proposal.getByText("This trustee needs no command").waitFor();
  await run(2, command);
  await proposal.waitFor({ state: "detached" });
  await page.locator("[data-trustee=trustee-4]").getByText("online").waitFor();

  say("the abort's warning says that it needs no action, and links to the id");
  await page.locator("#verdict h2").getByText("Ids were aborted").waitFor();
  await page.locator("#verdict .advice").getByText("this warning ends without action").waitFor();
  await page.locator("#verdict > div > p").getByRole("link", { name: "plain-1" }).waitFor();
  await page.evaluate("scrollTo(0, 0)");
  await inspect("10-aborted");
}
