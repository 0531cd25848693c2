import { readFileSync } from "node:fs";

const DOCS = new URL("../../../docs/", import.meta.url);
const BLOCK = /(?:^Save as `(.+)`:\n\n)?^```(\w+)\n([^]*?)^```/gm;
/** The script prints it after each block of commands. */
export const STEP_END = "--- end of step ---\n";

// After a failure the observers and the relay would run on, and hold the test's folder.
const PRELUDE = `set -e
trap 'if [ -f running.pid ]; then tail *.log; kill $(cat running.pid); fi; wait' EXIT
`;

/** An ellipsis stands for one word. At the end of a line it stands for the rest of that line. */
function patternOf(shown: string): RegExp {
  const parts = shown.split("…").map((part) => RegExp.escape(part));
  return new RegExp(`^${parts.join("\\S+").replaceAll("\\S+\\n", "\\S.*\\n")}`);
}

/** A tutorial as one shell script without its installation, and what each step must print. */
export function readTutorial(page: string) {
  const [installation, ...blocks] = readFileSync(new URL(page, DOCS), "utf8").matchAll(BLOCK);
  let script = PRELUDE;
  const outputs: { step: number; pattern: RegExp }[] = [];
  let step = -1;
  for (const [, file, language, text] of blocks) {
    if (file !== undefined) script += `cat > ${file} <<'END_OF_FILE'\n${text}END_OF_FILE\n`;
    else if (language === "sh") {
      script += `${text}echo ${STEP_END}`;
      step++;
    } else if (language === "text") {
      outputs.push({ step, pattern: patternOf(text) });
    } else throw new Error(`the tutorial has a block that no test runs:\n${text}`);
  }
  return { installation: installation[3], script, outputs };
}
