import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";

/** The programs of which a cluster consists. */
export type AppName = "@quorate/node" | "@quorate/submitter";

/**
 * The folder of the installed bundles. The bundler defines this constant only for an installed
 * release.
 */
declare const INSTALLED_IN: string | undefined;
/**
 * The folder with the bundles from `npm run build`, if this code runs from one of them. Null in a
 * checkout.
 */
export const INSTALLATION: string | null = typeof INSTALLED_IN === "string" ? INSTALLED_IN : null;

const CHECKOUT = join(import.meta.dirname, "../../../..");
const bundles = new Map<string, string>();

/** The arguments to pass to `node` to run a trustee's node, the submitter or the command line. */
export function appCommand(app: AppName | "@quorate/cli"): readonly string[] {
  const name = app.slice("@quorate/".length);
  if (INSTALLATION !== null)
    return [join(INSTALLATION, `${name === "cli" ? "quorate" : name}.cjs`)];
  const folder = name === "submitter" ? "etcd-mode/src/submitter-program" : `${name}/src`;
  return [bundleOf(join(CHECKOUT, "packages", folder, "main.ts"))];
}

/**
 * The bundle for an entry module of the checkout. If the sources have changed, this blocks for
 * seconds to rebuild it.
 */
export function bundleOf(entry: string): string {
  const args = [join(CHECKOUT, "scripts", "bundle.mjs"), entry];
  const options = { encoding: "utf8", env: cleanEnvironment() } as const;
  const known = bundles.get(entry) ?? bundledForTests()[entry] ?? "";
  const file = existsSync(known) ? known : execFileSync(process.execPath, args, options).trim();
  bundles.set(entry, file);
  return file;
}

/**
 * Prebuilt bundles, keyed by entry module. `npm run test:all` builds them once, so that no process
 * has to hash all sources again.
 */
function bundledForTests(): Readonly<Record<string, string>> {
  return JSON.parse(process.env["TEST_BUNDLES"] ?? "{}");
}

/**
 * The environment without `NODE_OPTIONS` and the `QUORATE_*` settings, which would override a
 * configuration file. Tracing settings and the RPC headers file stay, because they apply to all
 * processes and name no cluster.
 */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => !/^QUORATE_(?!TRACING_|RPC_HEADERS_FILE$)/.test(name) && name !== "NODE_OPTIONS",
  );
  return Object.fromEntries(kept);
}
