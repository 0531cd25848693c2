// Pasted, wrong and revoked tokens, on a node of votes.ts.
import { strict as assert } from "node:assert";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { LocalNode } from "@quorate/dev/cluster";
import { createApiToken } from "@quorate/platform/http";
import { type Harness, say } from "./harness.ts";

/** The page shows the overview before and after. */
export async function playTokens({ page, inspect }: Harness, node: LocalNode): Promise<void> {
  const enter = async (text: string): Promise<void> => {
    await page.getByRole("textbox", { name: "Token" }).fill(text);
    await page.keyboard.press("Enter");
  };
  const file = join(dirname(node.configFile), "tokens.json");
  const listed = await readFile(file, "utf8");
  const guest = createApiToken("guest", "read");
  await writeFile(file, JSON.stringify([...JSON.parse(listed), guest.entry]));

  say("a malformed and a wrong token each get their message, and keep the form");
  await page.getByRole("button", { name: "Forget token" }).click();
  await enter("qrt_read_ü€");
  await page.getByText("That is not a token").waitFor();
  await enter("qrt_wrong");
  await page.getByText("Wrong token").waitFor();
  await inspect("8-token");

  say("a token with invisible characters works, until it is revoked");
  await enter(`\u200b${guest.token}\u00a0`);
  await page.locator("[data-trustee]").nth(4).waitFor();
  await writeFile(file, listed);
  await page.getByText("This page's token has been revoked").waitFor();
  assert.equal(await page.locator("main section").count(), 0, "no data stays on the page");

  say("a whole link works as a token");
  await enter(node.pageUrl);
  await page.locator("[data-trustee]").nth(4).waitFor();
  assert.doesNotMatch(page.url(), /token/);
}
