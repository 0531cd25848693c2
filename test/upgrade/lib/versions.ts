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

export const RELEASE_VERSION = /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)$/;

/** The text that precedes the version wherever a file names this checkout. */
const PREFIXES = [
  '^  "version": "', // package.json
  "^(?:version|appVersion): ", // the Helm chart
  "quorate(?:-anvil)?[:-]", // an image or a packed file
  "^```text\\n", // the output of --version
];

/** The release that a version leads to: 1.2.0 for both 1.2.0-dev and 1.2.0. */
export const withoutDev = (version: string): string => version.replace(/-dev$/, "");

/**
 * Sets a checkout's version in its packages, chart, image names, manual, changelog and list of
 * releases. A remark such as "since 1.2.0" stays.
 * @throws before any change, if the version is malformed or does not follow the last release
 */
export function setVersion(root: string, version: string): void {
  const upcoming = withoutDev(version);
  if (!RELEASE_VERSION.test(upcoming))
    throw new Error(`${version} is not a version. Give one such as 1.2.0-dev or 1.2.0.`);
  const latest = JSON.parse(textOf(root, LIST)).findLast(({ commit }) => commit !== null).version;
  if (upcoming.localeCompare(latest, "en", { numeric: true }) <= 0)
    throw new Error(`${latest} is released already. Give a later version.`);
  const before = versionOf(root);
  const files = git(root, "grep", "-lIF", before, "--", `:!${FIXTURES}`, `:!${CHANGELOG}`);
  if (files === null) throw new Error(`git can't search ${root}. Run this command in a clone.`);

  const own = new RegExp(`(?<=${PREFIXES.join("|")})${RegExp.escape(before)}(?![\\w-])`, "gm");
  for (const file of files.split("\n")) edit(root, file, (text) => text.replaceAll(own, version));

  // The list is edited as text, which keeps the formatter's layout.
  if (before === latest) {
    const entry = `  {\n    "version": "${upcoming}",\n    "commit": null,\n    "features": []\n  }`;
    edit(root, LIST, (text) => text.replace(/\n\]\n$/, `,\n${entry}\n]\n`));
    edit(root, CHANGELOG, (text) => text.replace(headingOf(latest), `${openingOf(version)}$&`));
  } else {
    edit(root, LIST, (text) => text.replace(`"${withoutDev(before)}"`, `"${upcoming}"`));
    edit(root, CHANGELOG, (text) => text.replace(openingOf(before), openingOf(version)));
  }
}

/** How the changelog's section begins until the version is frozen. */
function openingOf(version: string): string {
  const heading = headingOf(withoutDev(version));
  return RELEASE_VERSION.test(version) ? heading : `${heading}${UNRELEASED}\n\n`;
}
