import { envNameOf } from "./environment.ts";
import { nodeSchema, submitterSchema } from "./schemas.ts";
import { type Setting, settingsOf } from "./settings-of.ts";

/** The text of docs/SETTINGS.md. */
export function settingsPage(): string {
  const node = settingsOf(nodeSchema);
  const submitter = settingsOf(submitterSchema);
  const sameIn = (others: readonly Setting[]) => (one: Setting) =>
    others.some(({ path, help }) => path === one.path && help === one.help);
  return [
    "# Settings",
    "",
    "Made from the schemas by `pnpm run generate:settings`; a test fails when this page is behind.",
    "",
    "Any setting can stand in the configuration file (JSON, a group for each dot), in a variable, or on the command line:",
    "",
    "```",
    'node.json              {"log": {"level": "debug"}}',
    "variable               QUORATE_LOG_LEVEL=debug",
    "its own flag, or any   --log-level debug, or --set log.level=debug",
    "```",
    "",
    "- The command line wins over variables, and variables over the file. `quorate doctor --config FILE` checks them all.",
    "- An empty text counts as not given. Spaces and quotes around a text are taken off.",
    "- A list is a JSON list in the file, and a text with commas anywhere.",
    "- Names of files are relative to the configuration file. Secrets stand in files of their own, with mode 0600.",
    "- Both programs find their file by `--config` or `QUORATE_CONFIG`. The command line asks `QUORATE_NODE` and `QUORATE_SUBMITTER`, with the token in `QUORATE_TOKEN_FILE` or [one that it finds](API.md#the-command-line).",
    "- No message repeats what was given. Of a URL only host and port are shown.",
    "",
    ...section("Node and submitter", node.filter(sameIn(submitter))),
    ...section(
      "Node",
      node.filter((one) => !sameIn(submitter)(one)),
    ),
    ...section(
      "Submitter",
      submitter.filter((one) => !sameIn(node)(one)),
    ),
  ].join("\n");
}

function section(title: string, settings: readonly Setting[]): readonly string[] {
  return [
    `## ${title}`,
    "",
    "| Setting | Variable | Flag | Default | Meaning |",
    "|---|---|---|---|---|",
    ...settings.map((setting) => {
      const { path, flag, help, choices } = setting;
      const meaning = choices.length === 0 ? help : `${help}: ${choices.join(", ")}`;
      const own = flag === undefined ? "" : `\`--${flag}\``;
      return `| \`${path}\` | \`${envNameOf(path)}\` | ${own} | ${defaultOf(setting)} | ${meaning} |`;
    }),
    "",
  ];
}

function defaultOf({ required, default: value }: Setting): string {
  if (required) return "*needed*";
  if (value === undefined || (Array.isArray(value) && value.length === 0)) return "";
  return `\`${typeof value === "string" ? value : JSON.stringify(value)}\``;
}
