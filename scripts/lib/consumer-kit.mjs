import * as fs from "node:fs";
import { basename, join } from "node:path";

import { ROOT } from "./paths.mjs";

const SOURCE = join(ROOT, "packages", "bridge", "src");
const ENTRY = "consumer/kit.ts";
/** The folder of the modules that the entry exports. Their declarations lie beside the entry's. */
const MODULES = "chain/consumer";

/** Writes "quorate/consumer" into a folder: one ES module without imports, and its declarations. */
export async function bundleConsumerKit(directory) {
  const { build } = await import("rolldown");
  const { isolatedDeclarationSync } = await import("rolldown/experimental");
  await build({
    input: join(SOURCE, ENTRY),
    cwd: ROOT,
    // It uses nothing of Node's, so a web page can import it too.
    platform: "browser",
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
  const modules = fs.globSync(`${MODULES}/*.ts`, { cwd: SOURCE, exclude: ["**/*.test.ts"] });
  for (const file of [ENTRY, ...modules]) {
    const { code, errors } = isolatedDeclarationSync(
      file,
      fs.readFileSync(join(SOURCE, file), "utf8"),
    );
    if (errors.length > 0) throw new Error(`${file} lacks a type annotation: ${errors[0].message}`);
    const declarations = code.replaceAll('.ts";', '.mjs";').replaceAll(`"../${MODULES}/`, '"./');
    fs.writeFileSync(join(directory, `${basename(file, ".ts")}.d.mts`), declarations);
  }
}
