import { rmSync } from "node:fs";
import { join } from "node:path";
import {
  CHANGELOG,
  edit,
  FIXTURES,
  git,
  headingOf,
  LIST,
  textOf,
  UNRELEASED,
  versionOf,
} from "./checkout.ts";
import type { Tag } from "./releases.ts";
import { RELEASE_VERSION } from "./versions.ts";

const README = "README.md";
/** The fixtures that only the last release keeps. */
const SUPERSEDED = ["surface.txt", "product.json.gz"];
/** The commit in the README's install line. */
export const INSTALLED_COMMIT = /(?<=^npm install .*#)[0-9a-f]{40}\b/m;

export interface Request {
  readonly version: string;
  readonly commit?: string;
}

/** Changes nothing. @throws with the reason why the commit can't be released, and the remedy */
export function planRelease(root: string, request: Request): Tag {
  const { version, commit: name = "HEAD" } = request;
  if (!RELEASE_VERSION.test(version))
    throw new Error(`${version} is not a release's version. Give one such as 1.2.0.`);
  const entry = JSON.parse(textOf(root, LIST)).find((one) => one.version === version);
  if (entry?.commit) throw new Error(`${version} is used: it is commit ${entry.commit}.`);
  if (versionOf(root) !== version)
    throw new Error(
      `This checkout calls itself ${versionOf(root)}. Run npm run release -- version ${version}, and commit that first.`,
    );
  if (entry === undefined) throw new Error(`${LIST} must have an entry for ${version}.`);

  const changes = git(root, "status", "--porcelain", "--untracked-files=normal");
  if (changes === null) throw new Error(`git can't read ${root}. A release needs a full clone.`);
  if (changes !== "") throw new Error(`Commit or remove these changes first:\n${changes}`);
  const commit = git(root, "rev-parse", "--verify", "--end-of-options", `${name}^{commit}`);
  if (commit === null || git(root, "merge-base", "--is-ancestor", commit, "HEAD") === null)
    throw new Error(`${name} is no commit of this branch.`);
  const stated = JSON.parse(git(root, "show", `${commit}:package.json`) ?? "{}").version;
  if (stated !== version) throw new Error(`Commit ${name} calls itself ${stated}, not ${version}.`);
  for (const revision of [commit, "HEAD"]) {
    const changelog = git(root, "show", `${revision}:${CHANGELOG}`) ?? "";
    if (!changelog.includes(headingOf(version)) || changelog.includes(UNRELEASED))
      throw new Error(
        `${CHANGELOG} of ${revision} must have a section ${version}, and must not say "${UNRELEASED}"`,
      );
  }
  if (!INSTALLED_COMMIT.test(textOf(root, README)))
    throw new Error(`${README} must have an npm install line with the last release's commit.`);
  return { version, commit };
}

/**
 * Has the fixtures written, and then records the release. It changes neither the product nor its
 * version. If the writing fails, nothing is changed.
 */
export async function freeze(root: string, tag: Tag, writeFixtures: () => Promise<void>) {
  const { version, commit } = tag;
  try {
    await writeFixtures();
  } catch (cause) {
    rmSync(join(root, FIXTURES, version), { recursive: true, force: true });
    throw new Error(`${cause.message}\nNothing was changed.`, { cause });
  }
  const previous = JSON.parse(textOf(root, LIST)).findLast((one) => one.commit !== null).version;
  for (const file of SUPERSEDED) rmSync(join(root, FIXTURES, previous, file), { force: true });
  edit(root, LIST, (text) => text.replace('"commit": null', `"commit": "${commit}"`));
  edit(root, CHANGELOG, (text) => text.replace(headingOf(version), `$&Commit ${commit}.\n\n`));
  edit(root, README, (text) => text.replace(INSTALLED_COMMIT, commit));
}
