import { existsSync, writeFileSync } from "node:fs";
import {
  API_ROLES,
  type ApiToken,
  createApiToken,
  formatTokenList,
  isApiRole,
  isTokenName,
  parseTokenList,
} from "@quorate/http/api-tokens";
import { InvalidArgumentError } from "commander";
import { argument, command, flag, group, required } from "../shell/command.ts";
import { CliError } from "../shell/failure.ts";
import { readSavedText } from "../shell/signed-files.ts";

const FILE_DEFAULT = "tokens.json";

const create = command({
  about: "create a token: it is shown once, and its file keeps only its hash",
  inputs: {
    name: required("--name <name>", "who it is for", tokenName),
    role: required("--role <role>", `one of ${API_ROLES.join(", ")}`, tokenRole),
    file: flag("--file <file>", "add it to this token file, which is created if it is missing"),
  },
  examples: [
    "quorate token create --name grafana --role read --file tokens.json",
    "quorate token create --name ada --role operate --file tokens.json --json | jq -r .token > ~/.quorate-token",
  ],
  notes: `Every token may read. A token with the role vote may also cast the trustee's votes, one with the role
operate may also retry, freeze and unfreeze. The file is api.tokensFile in the configuration; it is
read again when it changes.`,
  run: async ({ name, role, file }, out) => {
    const made = createApiToken(name, role);
    if (file !== undefined) addToFile(file, made.entry);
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
    file: flag("--file <file>", `the token file (default: ${FILE_DEFAULT})`),
  },
  examples: [
    "quorate token revoke ada",
    "quorate token revoke grafana --file submitter/tokens.json",
  ],
  notes: `The file is api.tokensFile in the configuration. If several submitters have copies of it, revoke
the token in each.`,
  run: async ({ name, file = FILE_DEFAULT }, out) => {
    const present = tokensIn(file);
    const revoked = present.find((entry) => entry.name === name);
    if (revoked === undefined) {
      const names = present.map((entry) => entry.name).join(", ") || "none";
      throw new CliError(
        `${file} has no token named ${name}; nothing was changed. It has: ${names}`,
      );
    }
    saveTokens(
      file,
      present.filter((entry) => entry !== revoked),
    );
    out.answer({ name, role: revoked.role, file }, `${name} was revoked in ${file}.`);
  },
});

export const COMMANDS = { token: group({ create, revoke }) };

function tokensIn(path: string): readonly ApiToken[] {
  const present = parseTokenList(readSavedText("token file", path));
  if (present.ok) return present.value;
  throw new CliError(`${path} ${present.error}; nothing was changed`);
}

function addToFile(path: string, entry: ApiToken): void {
  saveTokens(path, [...(existsSync(path) ? tokensIn(path) : []), entry]);
}

/**
 * Writes in place. A process that reads the file through a link, or through a container's mount of
 * this one file, would not see a replacement, and would keep accepting a revoked token.
 */
function saveTokens(path: string, tokens: readonly ApiToken[]): void {
  const text = formatTokenList(tokens);
  const checked = parseTokenList(text);
  if (!checked.ok) throw new CliError(`${checked.error}; nothing was changed`);
  writeFileSync(path, text, { mode: 0o600 });
}

function tokenName(text: string): string {
  if (isTokenName(text)) return text;
  throw new InvalidArgumentError("It must be 1 to 80 of A-Z a-z 0-9 . _ -");
}

function tokenRole(text: string) {
  if (isApiRole(text)) return text;
  throw new InvalidArgumentError(`It must be one of ${API_ROLES.join(", ")}.`);
}
