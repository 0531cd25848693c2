import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { appCommand } from "@quorate/dev/cluster";
import { expect, test } from "vitest";
import { newDirectory } from "./world.ts";

test("the payout demo names the wrong row, and pays its recipient the corrected amount once", {
  timeout: 400_000,
}, async ({ signal }) => {
  const words = [...appCommand("@quorate/cli"), "demo", "--payout", "--order=trustees", "--json"];
  const cwd = await newDirectory();
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd, signal });
  const [alice, wei] = [`0x${"a11ce".repeat(8)}`, "1500000000000000000"];
  const rows = [{ key: alice, here: [alice, wei], there: [alice, `${wei}0`] }];
  expect(JSON.parse(stdout).payout).toMatchObject({
    diff: { others: [{ trustees: ["trustee-5"], difference: { rows } }] },
    paidWei: wei,
    refusals: ["StillDelayed", "RowAlreadySpent"],
  });
});
