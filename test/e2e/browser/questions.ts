// A question from its first value, through a dispute, to its result, on the cluster of votes.ts.
import { strict as assert } from "node:assert";
import type { LocalCluster, LocalNode } from "@quorate/dev/cluster";
import { type Harness, say } from "./harness.ts";

const NAME = "report-17";

async function call({ url, token }: LocalNode, query: string, body?: object): Promise<void> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const request = body && { method: "PUT", body: JSON.stringify(body) };
  const response = await fetch(`${url}/v1/questions/${NAME}${query}`, { headers, ...request });
  assert.ok(response.ok, await response.text());
}

/** Four trustees can vote, and all are needed. */
export async function playQuestions(
  { page, inspect }: Harness,
  cluster: LocalCluster,
): Promise<void> {
  const nodes = cluster.nodes.slice(0, 4);
  const [own, ...others] = nodes;
  const row = page.locator(`[data-question=${NAME}]`);
  const dialog = page.locator("dialog");
  const vote = (attempt: number, nodeId: string) =>
    dialog.locator(`[data-attempt="${attempt}"] [data-voter=${nodeId}] [data-label=Vote]`);

  say("a question names who is awaited");
  await call(own, "", { value: "5" });
  await page.getByRole("link", { name: "Questions", exact: true }).click();
  await row.getByText("awaits trustee-2, trustee-3, trustee-4").waitFor();
  await inspect("5-questions");
  await row.getByRole("link").click();
  await vote(1, "trustee-2").getByText("awaited").waitFor();

  say("a dispute shows the votes, and what this trustee can do");
  for (const [at, node] of others.entries()) await call(node, "", { value: at === 0 ? "6" : "5" });
  await dialog.getByText(`quorate ask ${NAME} VALUE --attempt 2`).waitFor();
  await vote(1, "trustee-2").getByText("6", { exact: true }).waitFor();
  await page.locator("#verdict h2").getByText("A disputed question needs a new value").waitFor();
  await inspect("5-dispute");

  say("the second attempt gets the result, and a search finds the question");
  await Promise.all(others.map((node) => call(node, "?waitMs=60000")));
  await Promise.all(nodes.map((node) => call(node, "", { value: "5", attempt: 2 })));
  await dialog.getByText("answered", { exact: true }).waitFor();
  await dialog.getByRole("link", { name: `${NAME}:2` }).click();
  await dialog.getByRole("link", { name: NAME, exact: true }).waitFor();
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  await page.locator("#filter").fill("report-");
  await page.locator(`#matches [data-tx="${NAME}:1"]`).getByText("aborted").waitFor();
  await row.getByText("answered").waitFor();
}
