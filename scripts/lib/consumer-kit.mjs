import * as fs from "node:fs";
import { basename, join } from "node:path";

import { ROOT } from "./paths.mjs";

const PACKAGES = join(ROOT, "packages");
const ENTRY = "bridge/src/consumer/kit.ts";
/** The modules whose declarations are shipped, by the folder that gets them. */
const DECLARED = {
  ".": [ENTRY, "bridge/src/chain/consumer/{ids,payable-logs,recorded-attempt}.ts"],
  results: ["evm/src/consumer/{index,cluster,ids,results,rows,verify-document,verify-result}.ts"],
};

/** Writes "quorate/consumer" into a folder: one ES module without imports, and its declarations. */
export async function bundleConsumerKit(directory) {
  const { build } = await import("rolldown");
  const { isolatedDeclarationSync } = await import("rolldown/experimental");
  const { output } = await build({
    input: join(PACKAGES, ENTRY),
    cwd: ROOT,
    // It uses nothing of Node's, so a web page can import it too.
    platform: "browser",
    // Some modules that it uses also have code for Node, which tree shaking must remove.
    external: /^node:/,
    tsconfig: false,
    resolve: { conditionNames: ["@quorate/source", "browser", "import", "default"] },
    treeshake: { moduleSideEffects: false },
    transform: { target: "es2022" },
    output: {
      file: join(directory, "kit.mjs"),
      format: "esm",
      codeSplitting: false,
      comments: { legal: true, annotation: false, jsdoc: false },
    },
  });
  const [{ imports }] = output;
  if (imports.length > 0) throw new Error(`the consumer kit needs ${imports.join(", ")}`);
  for (const [folder, patterns] of Object.entries(DECLARED)) {
    fs.mkdirSync(join(directory, folder), { recursive: true });
    for (const file of fs.globSync(patterns, { cwd: PACKAGES })) {
      const source = fs.readFileSync(join(PACKAGES, file), "utf8");
      const { code, errors } = isolatedDeclarationSync(file, source);
      if (errors.length > 0)
        throw new Error(`${file} lacks a type annotation: ${errors[0].message}`);
      const declarations = code
        .replaceAll('.ts";', '.mjs";')
        .replaceAll('"../chain/consumer/', '"./')
        .replaceAll('"@quorate/evm/consumer"', '"./results/index.mjs"');
      fs.writeFileSync(join(directory, folder, `${basename(file, ".ts")}.d.mts`), declarations);
    }
  }
}
