import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { codeOf, REFUSALS, type RefusalName } from "./refusals.ts";
import { ApiError } from "./client/request.ts";

it("the table of errors has every code, with its status, the client's rule for retries, and advice", () => {
  const page = readFileSync(new URL("../../../docs/build/clients.md", import.meta.url), "utf8");
  const rows = page.matchAll(/^\| `(\w+)` \| (\d+) \| (\w+) \| \w.+ \|$/gm);
  const wanted = (Object.keys(REFUSALS) as RefusalName[]).map((name) => {
    const [code, httpStatus] = [codeOf(name), REFUSALS[name].status];
    return `${code} ${httpStatus} ${new ApiError(code, "", { httpStatus }).retryable ? "yes" : "no"}`;
  });
  expect(Array.from(rows, (row) => row.slice(1).join(" ")).sort()).toEqual(
    [...new Set(wanted)].sort(),
  );
});
