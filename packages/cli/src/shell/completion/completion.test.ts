import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { done, failure, quorate } from "../../testing/fixtures.ts";

const script = await done("completion", "bash");

test.each([
  ["doct", "doctor"],
  ["cluster dep", "deploy deploy-contract"],
  ["cluster create --thr", "--threshold"],
  ["cluster create --policy q", "quarantine-and-continue"],
  ["node --lis", "--listen"],
  ["submitter doctor --j", "--json"],
  ["ban lift --rea", ""],
])("bash completes %s to %j", (typed, offered) => {
  const words = `COMP_WORDS=(quorate ${typed}); COMP_CWORD=${typed.split(" ").length}`;
  const input = `${script}\n${words}; _quorate; echo "\${COMPREPLY[*]}"`;
  expect(execFileSync("bash", { input, encoding: "utf8" }).trim()).toBe(offered);
});

test("zsh and fish get their own scripts, and another shell is refused", async () => {
  expect(await done("completion", "zsh")).toMatch(/"\/cluster"\) commands=\('create:/);
  expect(await done("completion", "fish")).toContain(`-n '__quorate_at "/cluster"' -a init`);
  expect(await quorate("completion", "csh")).toEqual(failure(2, "bash, zsh, fish"));
});
