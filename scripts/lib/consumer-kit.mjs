import * as fs from "node:fs";
import { basename, join } from "node:path";

import { ROOT } from "./paths.mjs";

const SOURCE = join(ROOT, "packages", "chain-evm", "src", "consumer");

/** Writes "quorate/consumer" into a folder: one ES module without imports, and its declarations. */
export async function bundleConsumerKit(directory) {
  const { build } = await import("rolldown");
  const { isolatedDeclarationSync } = await import("rolldown/experimental");
  await build({
    input: join(SOURCE, "kit.ts"),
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
  for (const file of fs.globSync("*.ts", { cwd: SOURCE, exclude: ["*.test.ts"] })) {
    const { code, errors } = isolatedDeclarationSync(
      file,
      fs.readFileSync(join(SOURCE, file), "utf8"),
    );
    if (errors.length > 0) throw new Error(`${file} lacks a type annotation: ${errors[0].message}`);
    const declarations = code.replaceAll('.ts";', '.mjs";');
    fs.writeFileSync(join(directory, `${basename(file, ".ts")}.d.mts`), declarations);
  }
}
