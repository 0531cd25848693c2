import { realpathSync } from "node:fs";
import { registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { findModule, type Release } from "./releases.ts";

/**
 * Reads a top-level constant that a module does not export. A released commit can't gain an export,
 * so a second instance of the module is loaded with one appended.
 */
export async function privateConstantOf(release: Release, path: string, name: string) {
  // The hook gets URLs whose symbolic links are resolved.
  const url = `${pathToFileURL(realpathSync(findModule(release.root, path))).href}?${name}`;
  // This loads the module's imports first, so that they do not pass through the hook.
  await release.load(path);
  const hooks = registerHooks({
    load: (loading, context, nextLoad) => {
      const loaded = nextLoad(loading, context);
      if (loading !== url) return loaded;
      return {
        ...loaded,
        source: `${Buffer.from(loaded.source).toString()}\nexport default ${name};`,
      };
    },
  });
  try {
    return (await import(url)).default;
  } finally {
    hooks.deregister();
  }
}
