import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { REPOSITORY } from "../architecture/lint.ts";
import { SHORT_FORMS } from "./short-forms.ts";

const RUN = Object.entries(SHORT_FORMS).flatMap(([script, form]) =>
  "args" in form ? [[script, form.args]] : [],
);
/** Other tests do the work of these, but not through their command lines. */
const BEGUN = [["check compose", "--help"]];

test.for([...RUN, ...BEGUN])("%s %s passes", async ([name, args], { signal }) => {
  const [script, ...rest] = `${name} ${args}`.trim().split(" ");
  const words = ["run", "-s", script, "--", ...rest];
  const running = promisify(execFile)("npm", words, { cwd: REPOSITORY, signal });
  const { code = 0, stdout, stderr } = await running.catch((failure) => failure);
  expect(code, `${stdout}${stderr}`).toBe(0);
});
