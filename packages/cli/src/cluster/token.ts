import {
  API_ROLES,
  type ApiToken,
  createApiToken,
  isApiRole,
  isTokenName,
} from "@quorate/platform/http/api-tokens";
import { InvalidArgumentError } from "commander";
import { argument, command, flag, group, required } from "../shell/command.ts";
import { CliError, usageError } from "../shell/failure.ts";
import { findConfigFile, peekConfig, tokensFileOf } from "../shell/find-tokens.ts";
import { table } from "../shell/table.ts";
import { changeTokens, tokensIn } from "./access/token-list.ts";

const FILE_DEFAULT = "tokens.json";
const FILE = flag(
  "--file <file>",
  `the token file (default: the configuration's, or ${FILE_DEFAULT})`,
);
const CONFIG = flag(
  "-c, --config <file>",
  "use the token file of this configuration [QUORATE_CONFIG]",
);

interface Place {
  readonly file: string | undefined;
  readonly config: string | undefined;
}

const create = command({
  about: "create a token: it is shown once, and its file keeps only its hash",
  inputs: {
    name: required("--name <name>", "who it is for", tokenName),
    role: required("--role <role>", `one of ${API_ROLES.join(", ")}`, tokenRole),
    file: flag("--file <file>", "add it to this token file, which is created if it is missing"),
    config: CONFIG,
  },
  examples: [
    "quorate token create --name grafana --role read --file tokens.json",
    "quorate token create --name ada --role operate --file tokens.json --json | jq -r .token > ~/.quorate-token",
  ],
  notes: `Every token may read. A token with the role vote may also cast the trustee's votes, one with the role
operate may also retry, freeze and unfreeze. The file is api.tokensFile in the configuration; it is
read again when it changes.`,
  run: async ({ name, role, ...place }, out) => {
    const file = findFile(place, []);
    const made = createApiToken(name, role);
    const add = (tokens: readonly ApiToken[]): readonly ApiToken[] => {
      if (!tokens.some((entry) => entry.name === name)) return [...tokens, made.entry];
      throw new CliError(
        `${file} already has a token named ${name}; nothing was changed. Choose another name, or revoke that token first`,
      );
    };
    if (file !== undefined) await changeTokens(file, add, { creates: place.file !== undefined });
    if (!out.json)
      out.note(
        file === undefined
          ? `The line for the token file (a JSON list, mode 0600):\n  ${JSON.stringify(made.entry)}\nThe token, shown this once:`
          : `${name} was added to ${file}. The token, shown this once:`,
      );
    out.answer(made, made.token);
  },
});

const revoke = command({
  about: "revoke a token: a running process refuses it within a second, and closes its streams",
  inputs: {
    name: argument("<name>", "the token's name in the token file"),
    file: FILE,
    config: CONFIG,
  },
  examples: [
    "quorate token revoke ada",
    "quorate token revoke grafana --config submitter/submitter.json",
  ],
  notes: `The file is api.tokensFile in the configuration. If several submitters have copies of it, revoke
the token in each.`,
  run: async ({ name, ...place }, out) => {
    const file = findFile(place) ?? FILE_DEFAULT;
    const present = await changeTokens(file, (tokens) => {
      const others = tokens.filter((entry) => entry.name !== name);
      return others.length < tokens.length ? others : tokens;
    });
    const revoked = present.find((entry) => entry.name === name);
    if (revoked === undefined) {
      const names = present.map((entry) => entry.name).join(", ") || "none";
      throw new CliError(
        `${file} has no token named ${name}; nothing was changed. It has: ${names}`,
      );
    }
    out.answer({ name, role: revoked.role, file }, `${name} was revoked in ${file}.`);
  },
});

const list = command({
  about: "list the names and roles in a token file",
  inputs: { file: FILE, config: CONFIG },
  examples: ["quorate token list", "quorate token list --config submitter/submitter.json"],
  run: async (place, out) => {
    const file = findFile(place) ?? FILE_DEFAULT;
    const tokens = tokensIn(file).map(({ name, role }) => ({ name, role }));
    const rows = tokens.map(({ name, role }) => [name, role]);
    const text =
      rows.length === 0 ? `${file} has no tokens.` : table(["NAME", "ROLE"], rows, out.style.dim);
    out.answer({ file, tokens }, text);
  },
});

export const COMMANDS = { token: group({ create, list, revoke }) };

/**
 * The file of `--file`, or else the configuration's. Undefined if there is neither.
 * @param usual the configurations to look for in the working directory
 */
function findFile(
  { file, config }: Place,
  usual: readonly string[] = ["node.json", "submitter.json"],
): string | undefined {
  if (file !== undefined && config !== undefined)
    throw usageError("give --file or --config, not both");
  if (file !== undefined) return file;
  const found = findConfigFile(config, usual);
  if (found === null) return undefined;
  if (peekConfig(found) === null)
    throw usageError(`${found} is missing, or is not a configuration file`);
  return tokensFileOf(found, process.env);
}

function tokenName(text: string): string {
  if (isTokenName(text)) return text;
  throw new InvalidArgumentError("It must be 1 to 80 of A-Z a-z 0-9 . _ -");
}

function tokenRole(text: string) {
  if (isApiRole(text)) return text;
  throw new InvalidArgumentError(`It must be one of ${API_ROLES.join(", ")}.`);
}
