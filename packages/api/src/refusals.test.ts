import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ApiError } from "./client/request.ts";
import { codeOf, REFUSALS, type RefusalName } from "./refusals.ts";

const read = (file: string): string =>
  readFileSync(new URL(`../../../docs/${file}`, import.meta.url), "utf8");

const refusals = (Object.keys(REFUSALS) as RefusalName[]).map((name) => {
  const [code, httpStatus] = [codeOf(name), REFUSALS[name].status];
  return { code, httpStatus, isRetried: new ApiError(code, "", { httpStatus }).retryable };
});

it("the OpenAPI documents list every code with its status", () => {
  const documents = ["openapi.json", "openapi-submitter.json", "openapi-ledger.json"].map(read);
  const unlisted = refusals.filter(({ code, httpStatus }) =>
    documents.every((text) => !text.includes(`${httpStatus} \`${code}\``)),
  );
  expect(unlisted).toEqual([]);
});

it("the client retries the refusals that the manual's rule names, and no others", () => {
  const isNamed = (status: number): boolean => status === 408 || status === 429 || status > 500;
  expect(refusals.filter((one) => one.isRetried !== isNamed(one.httpStatus))).toEqual([]);
});

it("each row of the manual's table of errors has its code's status and rule for retries", () => {
  const rows = read("reference/api.md").matchAll(/^\| `(\w+)` \| (\d+) \| (\w+) \| \w.+ \|$/gm);
  const shown = Array.from(rows, ([, code, status, retry]) => ({
    code,
    httpStatus: Number(status),
    isRetried: retry === "yes",
  }));
  expect(shown).not.toEqual([]);
  expect(refusals).toEqual(expect.arrayContaining(shown));
});
