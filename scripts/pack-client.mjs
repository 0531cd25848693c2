// Packs @quorate/api into one file for `npm install FILE`, and prints its path.
//
//   node scripts/pack-client.mjs [DIRECTORY]

import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

import { CLIENT_SOURCE as source, compileClient } from "./lib/client.mjs";

const destination = resolve(process.argv[2] ?? ".");
const draft = fs.mkdtempSync(join(tmpdir(), "quorate-client-"));
const run = (file, args) =>
  execFileSync(file, args, { cwd: draft, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

try {
  compileClient(draft);
  const { name, version, description, license, type, dependencies } = JSON.parse(
    fs.readFileSync(join(source, "package.json"), "utf8"),
  );
  // They travel in the file, so the installation needs no registry.
  const bundleDependencies = Object.keys(dependencies);
  for (const one of bundleDependencies.map((dependency) => join("node_modules", dependency)))
    fs.cpSync(fs.realpathSync(join(source, one)), join(draft, one), { recursive: true });
  const own = { name, version, description, license, type, dependencies };
  const manifest = {
    ...own,
    bundleDependencies,
    exports: { types: "./index.d.ts", default: "./index.js" },
    files: ["**/*.js", "**/*.d.ts"],
    engines: { node: ">=26" },
  };
  fs.writeFileSync(join(draft, "package.json"), JSON.stringify(manifest, null, 2));
  const file = run("npm", ["pack", "--silent", "--pack-destination", destination]).trim();
  process.stdout.write(`${join(destination, file)}\n`);
} finally {
  fs.rmSync(draft, { recursive: true, force: true });
}
