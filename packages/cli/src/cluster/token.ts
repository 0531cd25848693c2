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
import { command, flag, group, required } from "../shell/command.ts";
import { CliError } from "../shell/failure.ts";
import { readSavedText } from "../shell/signed-files.ts";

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

export const COMMANDS = { token: group({ create }) };

function addToFile(path: string, entry: ApiToken): void {
  const present = parseTokenList(existsSync(path) ? readSavedText("token file", path) : "[]");
  if (!present.ok) throw new CliError(`${path} ${present.error}; nothing was changed`);
  const next = formatTokenList([...present.value, entry]);
  const checked = parseTokenList(next);
  if (!checked.ok) throw new CliError(`${checked.error}; nothing was changed`);
  writeFileSync(path, next, { mode: 0o600 });
}

function tokenName(text: string): string {
  if (isTokenName(text)) return text;
  throw new InvalidArgumentError("It must be 1 to 80 of A-Z a-z 0-9 . _ -");
}

function tokenRole(text: string) {
  if (isApiRole(text)) return text;
  throw new InvalidArgumentError(`It must be one of ${API_ROLES.join(", ")}.`);
}
