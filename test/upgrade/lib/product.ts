// Detects changes of the product since a release. It needs no git history, so it works in a source archive.

import { hash } from "node:crypto";
import { globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** The files that users run or deploy, and those that build them. */
const PRODUCT = [
  "{package.json,pnpm-lock.yaml,docker-compose.yml,docker-compose.trustees.yml}",
  "{contracts,deploy,sql}/**",
  "packages/*/package.json",
  "packages/*/{contracts,page,src}/**",
  "scripts/lib/{bundler.mjs,client.mjs,grpc-services.mjs,launcher.cjs,package-files.mjs}",
];
const TEST_OR_MANUAL = /\.test\.ts$|\/testing\/|^packages\/testkit\/|\.md$/;
/** Files that a build or an operator leaves in those folders. */
const LOCAL = /\/packed-rules\/|\.(key|log|password|token)$|\/tokens\.json$/;

/** The digest of each product file, by path. */
export type Product = Readonly<Record<string, string>>;

export function productOf(root: string): Product {
  const files = globSync(PRODUCT, { cwd: root })
    .filter((file) => !TEST_OR_MANUAL.test(file) && !LOCAL.test(file))
    .filter((file) => statSync(join(root, file)).isFile());
  const digestOf = (file: string) => hash("sha256", readFileSync(join(root, file))).slice(0, 16);
  return Object.fromEntries(files.toSorted().map((file) => [file, digestOf(file)]));
}

/** The product files that were edited, added or removed since a release. */
export function changedSince(released: Product, root: string): string[] {
  const today = productOf(root);
  return Object.keys({ ...released, ...today }).filter((file) => released[file] !== today[file]);
}
