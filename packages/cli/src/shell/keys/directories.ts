// A node's whole directory becomes its container's mount or its pod's Secret. So the keys of an
// observer or a relay belong in other directories, where an intruder on the node can't read them.

import { existsSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";

/**
 * The default observer directory, which is beside the node's. In the compose layout, they are
 * called `node` and `observer`.
 */
export function observerDirectoryOf(nodeDirectory: string): string {
  const name = basename(resolve(nodeDirectory));
  return join(nodeDirectory, "..", name === "node" ? "observer" : `${name}-observer`);
}

export function isInside(directory: string, file: string): boolean {
  const name = relative(directory, file);
  return !isAbsolute(name) && name.split(sep)[0] !== "..";
}

/**
 * The path to write into a configuration. It is relative for a file inside the configuration's
 * directory, so that the directory can be moved.
 */
export const nameFrom = (directory: string, file: string): string =>
  isInside(directory, file) ? relative(directory, file) : resolve(file);

/** The node's directory that contains the file at any depth, or null. */
function nodeDirectoryAround(file: string): string | null {
  for (let at = dirname(resolve(file)); at !== dirname(at); at = dirname(at))
    if (existsSync(join(at, "node.key"))) return at;
  return null;
}

export const SEPARATE_KEYS_PAGE = "docs/bridge/bridge.md#keep-the-keys-apart";

/** Warns if a node's process can read a guardian's or a relay's secret. */
export function warnIfBesideNode(file: string, warn: (text: string) => void): void {
  const directory = nodeDirectoryAround(file);
  if (directory !== null)
    warn(
      `${file} is in a node's directory, so an intruder on that node gets it too. Keep it in a separate directory, such as ${observerDirectoryOf(directory)} for a guardian: see ${SEPARATE_KEYS_PAGE}`,
    );
}
