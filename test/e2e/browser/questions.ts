// A question from its first value, through a dispute, to its result, on the cluster of votes.ts.
import { strict as assert } from "node:assert";
import type { LocalCluster, LocalNode } from "@quorate/dev/cluster";
import { type Harness, say } from "./harness.ts";

export const QUESTION = "report-17";

async function call({ url, token }: LocalNode, query: string, body?: object): Promise<void> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const request = body && { method: "PUT", body: JSON.stringify(body) };
  const response = await fetch(`${url}/v1/questions/${QUESTION}${query}`, { headers, ...request });
  assert.ok(response.ok, await response.text());
}

/** Four trustees can vote, and all are needed. */
export async function playQuestions(
  { page, inspect }: Harness,
  cluster: LocalCluster,
): Promise<void> {
  const nodes = cluster.nodes.slice(0, 4);
  const [own, ...others] = nodes;
  const row = page.locator(`[data-question=${QUESTION}]`);
  const dialog = page.locator("dialog");

  say("a question names who is awaited");
  await call(own, "", { value: "5" });
  await page.getByRole("link", { name: "Questions", exact: true }).click();
  await row.getByText("awaits trustee-2, trustee-3, trustee-4").waitFor();
  await inspect("5-questions");
  await row.getByRole("link").click();
  await dialog.getByText("it waits for more values").waitFor();

  say("a dispute shows the values, and what this trustee can do");
  for (const [at, node] of others.entries()) await call(node, "", { value: at === 0 ? "6" : "5" });
  await dialog.getByText(`quorate ask ${QUESTION} VALUE --replace`).waitFor();
  await dialog.locator("[data-stance=differs] [data-holder=trustee-2]").waitFor();
  await page.locator("#verdict h2").getByText("A question is disputed").waitFor();
  await inspect("5-dispute");

  say("one correction brings the result, and a search finds the question");
  await call(others[0], "", { value: "5", replaces: "6" });
  await dialog.getByText("answered", { exact: true }).waitFor();
  await dialog.getByRole("link", { name: `${QUESTION}:1` }).click();
  await dialog.getByRole("link", { name: QUESTION, exact: true }).waitFor();
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  await page.locator("#filter").fill("report-");
  await page.locator(`#matches [data-tx="${QUESTION}:1"]`).waitFor();
  await row.getByText("answered").waitFor();
}
