// Disputes on lists and on a document, and a result's list.
import { strict as assert } from "node:assert";
import { hash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { say } from "../harness.ts";
import type { Stage } from "./stage.ts";

export const LIST = "payout-2027-01";
const MARKUP = '<img src=x onerror="alert(1)">';

type Row = readonly [address: string, amount: string];
const ROWS: readonly Row[] = Array.from({ length: 1_200 }, (_, at) => [
  `0x${hash("sha1", `${at}`)}`,
  `${(1_000 + ((at * 7_919) % 9_000)) * 250_000}`,
]);
/** Two amounts are changed, and the last row is missing. */
const WRONG = ROWS.slice(0, -1)
  .with(17, [ROWS[17][0], `${ROWS[17][1]}0`])
  .with(600, [ROWS[600][0], `${Number(ROWS[600][1]) + 4_000_000}`]);

export async function playFiles(stage: Stage): Promise<void> {
  await playList(stage);
  await playResult(stage);
  await playLongDifferences(stage);
  await playMillionRows(stage);
  await playDocument(stage);
}

async function giveList({ clients }: Stage, at: number, name: string, rows: readonly Row[]) {
  await clients[at].give(name, (await clients[at].storeList(name, rows)).value);
}

async function playList(stage: Stage): Promise<void> {
  const { page, dialog, clients, directory, inspect, visit, run, commandLike } = stage;
  say("a disputed list shows its differing rows, with counts and totals");
  for (const at of [1, 0, 2, 3]) await giveList(stage, at, LIST, at === 1 ? WRONG : ROWS);
  await visit(0, `#overview?question=${LIST}`);
  await dialog.getByText("3 rows differ: 2 changed, 1 only in this trustee's list").waitFor();
  const keys = await dialog.locator("[data-row] th").allInnerTexts();
  assert.deepEqual(keys, [17, 600, 1_199].map((at) => ROWS[at][0]).toSorted());
  const sum = (rows: readonly Row[]): number => rows.reduce((all, row) => all + Number(row[1]), 0);
  const totals = await dialog.locator("[data-total^=Total] td").allInnerTexts();
  assert.deepEqual(totals.map(Number), [sum(ROWS), sum(WRONG), sum(WRONG) - sum(ROWS)]);
  await commandLike(/questions confirm/);
  await inspect("9-list");

  say("the dissenter's page gives the command that ends it, and no trustee is banned");
  const file = join(directory, "payout.csv");
  await writeFile(file, `address,amount\n${ROWS.join("\n")}\n`);
  await visit(1, `#overview?question=${LIST}`);
  const command = await commandLike(/--list FILE --replace$/);
  await run(1, `${command.replace("FILE", file)} --no-wait`);
  await dialog.getByText("answered", { exact: true }).waitFor();
  assert.equal(await page.locator("#difference").count(), 0);
  assert.deepEqual(
    (await clients[0].status()).trustees.filter(({ banned }) => banned),
    [],
  );
}

async function playResult(stage: Stage): Promise<void> {
  const { page, dialog, inspect } = stage;
  say("a result finds a row by its key, and offers its list as a download");
  const find = async (key: string): Promise<void> => {
    await dialog.getByRole("textbox", { name: "A row's key" }).fill(key);
    await page.keyboard.press("Enter");
  };
  await dialog.getByText("1,200 rows").waitFor();
  await find(`0x${"0".repeat(40)}`);
  await dialog.getByText("The list has no row with the key").waitFor();
  await find(MARKUP);
  await dialog
    .locator("#document .empty")
    .filter({ hasNotText: /Loading|0x0000/ })
    .waitFor();
  await find(ROWS[17][0]);
  await dialog.locator("#row").getByText(ROWS[17][1], { exact: true }).waitFor();
  await inspect("9-result");
  await downloadList(stage);
}

export async function downloadList({ page, dialog }: Stage): Promise<void> {
  const downloading = page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download" }).click();
  const download = await downloading;
  assert.equal(download.suggestedFilename(), `${LIST}.csv`);
  assert.ok((await readFile(await download.path(), "utf8")).includes(`${ROWS[17].join()}\n`));
}

async function playLongDifferences(stage: Stage): Promise<void> {
  const { dialog, inspect, visit } = stage;
  say("a difference of every row is shown a page at a time");
  await giveList(stage, 0, "all-rows", ROWS);
  await giveList(
    stage,
    1,
    "all-rows",
    ROWS.map(([key]) => [key, "1"]),
  );
  await giveList(stage, 2, "all-rows", WRONG);
  await visit(0, "#overview?question=all-rows");
  const rivals = dialog.getByRole("navigation", { name: "Compare with" });
  await rivals.getByRole("link", { name: "trustee-2" }).click();
  await dialog.getByText("1,200 rows differ").waitFor();
  await dialog.getByRole("link", { name: "Next page" }).click();
  const second = ROWS.map(([key]) => key)
    .toSorted()
    .slice(50, 100);
  await dialog.locator(`[data-row="${second[0]}"]`).waitFor();
  assert.deepEqual(await dialog.locator("[data-row] th").allInnerTexts(), second);
  await dialog.getByText("1,200 rows differ").waitFor();
  await inspect("9-pages");
  await rivals.getByRole("link", { name: "trustee-3" }).click();
  await dialog.getByText("3 rows differ").waitFor();
}

/** The node's answers are replaced, because hashing two such lists takes minutes. */
async function playMillionRows({ page, dialog, clients, visit }: Stage): Promise<void> {
  say("of a million differing rows, the page asks for and holds only one page");
  const MILLION = 1_000_000;
  const keyOf = (at: number): string => `0x${at.toString(16).padStart(40, "0")}`;
  const real = await clients[0].diff("all-rows");
  const isDiff = ({ pathname }: URL): boolean => pathname.endsWith("/all-rows/diff");
  let isComparing = true;
  let rowsSent = 0;
  await page.route(isDiff, (route) => {
    const error = { code: "DOCUMENT_PENDING", message: "comparing, 40 %" };
    const headers = { "quorate-answer": "1" };
    if (isComparing) return route.fulfill({ status: 503, headers, json: { error } });
    const query = new URL(route.request().url()).searchParams;
    const first = Number(query.get("after")) + 1;
    const keys = Array.from({ length: Number(query.get("limit") ?? MILLION) }, (_, at) =>
      keyOf(first + at),
    );
    rowsSent += keys.length;
    const rows = keys.map((key) => ({ key, here: [key, "1"], there: [key, "2"] }));
    const counts = first === 1 ? { changed: MILLION, onlyHere: 0, onlyThere: 0 } : null;
    const difference = { kind: "list", counts, rows };
    const others = [{ ...real.others[0], difference, next: keys.at(-1) }];
    return route.fulfill({ json: { ...real, others } });
  });
  await visit(0, "#overview?question=all-rows");
  await dialog.getByText("The node is working: comparing, 40 %").waitFor();
  isComparing = false;
  await dialog.getByText("1,000,000 rows differ").waitFor();
  for (const first of [51, 101]) {
    await dialog.getByRole("link", { name: "Next page" }).click();
    await dialog.locator(`[data-row="${keyOf(first)}"]`).waitFor();
  }
  assert.deepEqual([await dialog.locator("[data-row]").count(), rowsSent], [50, 150]);
  await page.unroute(isDiff);
  for (const at of [0, 1, 2]) await clients[at].withdraw("all-rows");
}

async function playDocument({ dialog, clients, inspect, visit }: Stage): Promise<void> {
  say("a document's lines stay text, and what is invisible is spelled out");
  for (const [at, text] of ["Report\npaid 5\n", `Report\npaid\u202e 5\n${MARKUP}\n`].entries())
    await clients[at].give("report", (await clients[at].storeDocument("report", text)).value);
  await visit(0, "#overview?question=report");
  await dialog.getByText(MARKUP).waitFor();
  await dialog.getByText(String.raw`paid\u{202e} 5`).waitFor();
  await inspect("9-document");
  for (const at of [0, 1]) await clients[at].withdraw("report");
}
