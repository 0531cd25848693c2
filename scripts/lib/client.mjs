import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { dirname, join, relative } from "node:path";

import { ROOT } from "./paths.mjs";

export const CLIENT_SOURCE = join(ROOT, "packages", "api");
/** All of zod's declarations that its main entry reaches. */
const ZOD_TYPES = ["LICENSE", "index.d.ts", "v4/{classic,core,locales}/*.d.ts"];

/** Compiles @quorate/api into a folder, without source maps. */
export function compileClient(directory, flags = []) {
  const buildInfo = join(directory, ".tsbuildinfo");
  const tsc = join(ROOT, "node_modules", "typescript", "bin", "tsc");
  const into = ["--outDir", directory, "--tsBuildInfoFile", buildInfo];
  const noMaps = ["--sourceMap", "false", "--declarationMap", "false"];
  // The compiler reports errors on standard output, which is the caller's.
  execFileSync(process.execPath, [tsc, "--project", CLIENT_SOURCE, ...into, ...noMaps, ...flags], {
    stdio: ["ignore", 2, 2],
  });
  fs.rmSync(buildInfo);
}

/** Writes "quorate/client" into a folder: one ES module without imports, and its declarations. */
export async function bundleClient(directory) {
  const { build } = await import("rolldown");
  await build({
    input: join(CLIENT_SOURCE, "src", "index.ts"),
    cwd: ROOT,
    platform: "browser",
    tsconfig: false,
    transform: { target: "es2022" },
    output: {
      file: join(directory, "index.js"),
      format: "esm",
      codeSplitting: false,
      comments: { legal: true, annotation: false, jsdoc: false },
    },
  });
  fs.writeFileSync(join(directory, "package.json"), '{ "type": "module" }\n');
  compileClient(directory, ["--emitDeclarationOnly"]);
  embedZodTypes(directory);
}

/** The client's types are inferred from zod's, and the package has no dependencies. */
function embedZodTypes(directory) {
  for (const name of fs.globSync("**/*.d.ts", { cwd: directory })) {
    const file = join(directory, name);
    const zod = `./${relative(dirname(file), join(directory, "zod"))}`;
    const text = fs.readFileSync(file, "utf8");
    fs.writeFileSync(file, text.replaceAll(/"zod(\/v4\/core)?"/g, `"${zod}$1/index.js"`));
  }
  const source = join(CLIENT_SOURCE, "node_modules", "zod");
  for (const name of fs.globSync(ZOD_TYPES, { cwd: source }))
    fs.cpSync(join(source, name), join(directory, "zod", name));
}
