import { expect, test } from "vitest";
import { parseQuestionName, parseTxId } from "../ids.ts";
import { unwrap } from "../result.ts";
import { attemptId, attemptOf } from "./attempt-id.ts";

test("the longest name has valid ids for all attempts, and a longer one is refused", () => {
  const longest = unwrap(parseQuestionName("a".repeat(125)));
  expect(attemptOf(attemptId(longest, 64))).toEqual({ name: longest, attempt: 64 });
  expect(parseQuestionName("a".repeat(126))).toMatchObject({ error: { code: "NAME_INVALID" } });
});

test("only the ids that `attemptId` writes are attempts", () => {
  const read = (id: string) => attemptOf(unwrap(parseTxId(id)));
  expect(read("a:1:2")).toEqual({ name: "a:1", attempt: 2 });
  for (const id of ["a", "a:", "a:0", "a:01", "a:65", "a:1x", "a:1.0", `${"a".repeat(126)}:1`])
    expect(read(id), id).toBeNull();
});
