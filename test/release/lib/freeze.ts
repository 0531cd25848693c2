import { spawnSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const LIST = "test/release/releases.json";
const NEXT_EXPORTS = "test/release/next-exports.txt";
const CHANGELOG = "CHANGELOG.md";
const FIXTURES = "test/release/fixtures";
const VERSION = /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)$/;

export interface Request {
  readonly version: string;
  readonly commit?: string;
  readonly next?: string;
}

export interface Plan {
  readonly version: string;
  /** Its full hash. */
  readonly commit: string;
  readonly next: string;
}

/** Null if git fails. */
function git(cwd: string, ...args: readonly string[]): string | null {
  const { status, stdout } = spawnSync("git", args, { cwd, encoding: "utf8" });
  return status === 0 ? stdout.trimEnd() : null;
}

const textOf = (root: string, file: string): string => readFileSync(join(root, file), "utf8");
const unreleased = (version: string): string => `## ${version}\n\nNot released yet.\n`;

/** Changes nothing. @throws with the reason why the checkout can't be released so, and the remedy */
export function planRelease(root: string, request: Request): Plan {
  const { version, commit: name = "HEAD" } = request;
  const [, major, minor] = VERSION.exec(version) ?? [];
  if (major === undefined) throw new Error(`${version} is no version. Give one such as 1.2.0.`);
  const listed = JSON.parse(textOf(root, LIST));
  const used = listed.find((one) => one.version === version)?.commit;
  const upcoming = listed.at(-1).version;
  if (used) throw new Error(`${version} is used: it is commit ${used}. The next is ${upcoming}.`);
  if (version !== upcoming)
    throw new Error(
      `This checkout calls itself ${upcoming}, so it can only be released as that. --next names the version after it.`,
    );
  const { next = `${major}.${Number(minor) + 1}.0` } = request;
  if (!VERSION.test(next) || next.localeCompare(version, "en", { numeric: true }) <= 0)
    throw new Error(`--next must be a version after ${version}, and is ${next}.`);

  const changes = git(root, "status", "--porcelain", "--untracked-files=normal");
  if (changes === null) throw new Error(`git can't read ${root}. A release needs a full clone.`);
  if (changes !== "") throw new Error(`Commit or remove these changes first:\n${changes}`);
  const commit = git(root, "rev-parse", "--verify", "--end-of-options", `${name}^{commit}`);
  if (commit === null || git(root, "merge-base", "--is-ancestor", commit, "HEAD") === null)
    throw new Error(`${name} is no commit of this branch.`);
  const stated = JSON.parse(git(root, "show", `${commit}:package.json`) ?? "{}").version;
  if (stated !== version) throw new Error(`Commit ${name} calls itself ${stated}, not ${version}.`);
  if (!textOf(root, CHANGELOG).includes(unreleased(version)))
    throw new Error(`${CHANGELOG} must have this section:\n${unreleased(version)}`);
  return { version, commit, next };
}

/** Has the fixtures written, and then records the release. If the writing fails, nothing is changed. */
export async function freeze(root: string, plan: Plan, writeFixtures: () => Promise<void>) {
  const { version, commit, next } = plan;
  try {
    await writeFixtures();
  } catch (cause) {
    rmSync(join(root, FIXTURES, version), { recursive: true, force: true });
    throw new Error(`${cause.message}\nNothing was changed.`, { cause });
  }
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(root, file), change(textOf(root, file)));

  raiseVersion(root, plan, edit);
  // As text, which keeps the formatter's layout.
  const entry = `  {\n    "version": "${next}",\n    "commit": null,\n    "features": []\n  }`;
  edit(LIST, (text) =>
    text.replace('"commit": null', `"commit": "${commit}"`).replace(/\n\]\n$/, `,\n${entry}\n]\n`),
  );
  edit(CHANGELOG, (text) =>
    text.replace(unreleased(version), `${unreleased(next)}\n## ${version}\n\nCommit ${commit}.\n`),
  );
  const offered = new Set(textOf(root, `${FIXTURES}/${version}/surface.txt`).split("\n"));
  edit(NEXT_EXPORTS, (text) =>
    text.replaceAll(/^(.+)\n/gm, (line, name) => (offered.has(`export ${name}`) ? "" : line)),
  );
}

/** Raises it wherever it names this checkout. A remark such as "since 1.2.0" stays. */
function raiseVersion(root: string, { version, next }: Plan, edit): void {
  const leads = [
    '^  "version": "', // package.json
    "^(?:version|appVersion): ", // the Helm chart
    "quorate(?:-anvil)?[:-]", // an image or a packed file
    "^```text\\n", // the output of --version
  ];
  const own = new RegExp(`(?<=${leads.join("|")})${RegExp.escape(version)}\\b`, "gm");
  const files = git(root, "grep", "-lIF", version, "--", `:!${FIXTURES}`, `:!${CHANGELOG}`);
  for (const file of files.split("\n")) edit(file, (text) => text.replaceAll(own, next));
}
