import { globSync, mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkOut, type Release, type Tag } from "./releases.ts";
import { CHECK_ONLY, compilerErrors } from "./types.ts";

const INTERNAL_ENTRY = /"@quorate\/[\w-]+\/internal\b[^"]*"/g;

/**
 * Compiles a release's `test` folder, the largest program that was written for it, against built
 * packages. What it imports from behind their public entries is no offer, and is not found.
 * @returns the compiler's messages, by FILE:LINE
 */
export async function compileTestsOf(
  { commit }: Tag,
  packages: Release,
): Promise<Map<string, string>> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-old-tests-"));
  await checkOut(commit, scratch.path, ["test", "package.json", "tsconfig.base.json"]);
  for (const file of globSync(join(scratch.path, "test/**/*.ts")))
    writeFileSync(file, readFileSync(file, "utf8").replaceAll(INTERNAL_ENTRY, '"unreleased"'));
  symlinkSync(join(packages.root, "node_modules"), join(scratch.path, "node_modules"));
  const config = {
    extends: "./tsconfig.base.json",
    compilerOptions: CHECK_ONLY,
    include: ["test/**/*.ts"],
    exclude: [],
  };
  writeFileSync(join(scratch.path, "tsconfig.json"), JSON.stringify(config));
  return new Map(compilerErrors(scratch.path).map(({ place, message }) => [place, message]));
}
