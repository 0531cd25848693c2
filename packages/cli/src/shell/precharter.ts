import { type Command, Option } from "commander";
import { usageError } from "./failure.ts";
import { outputOf, type Terminal } from "./terminal.ts";

// Hidden flags for compatibility with the pre-charter release. Old flags that provide a feature of
// their own are not here: they are ordinary inputs of their commands.

type Treatment =
  /** The old flag is an alias of the flag named here. */
  | { readonly means: string }
  /** The old flag is obsolete. The command continues, and warns with this reason. */
  | { readonly ignored: string }
  /** The command fails with this message, which names the replacement. */
  | { readonly refused: string };

const NO_SILENCE_BAN = { ignored: "silence no longer bans a trustee" };

/**
 * Refuses an old command that now needs the other trustees' approval. If it silently became a
 * proposal, an old script would read exit code 0 as "the change is in force". The old release
 * required one of these flags, so every old invocation is caught.
 */
function needsApproval(replacement: string, flags: readonly string[]): Record<string, Treatment> {
  const refused = `one operator can no longer do this alone. In a trustee's directory, propose it with ${replacement}. The other trustees then run \`quorate approve\``;
  return Object.fromEntries(flags.map((flag) => [flag, { refused }]));
}

const BY_ETCD = ["--etcd <urls>", "--cluster <id>"];

/** How each old flag is treated, keyed by command and then by flag. */
export const PRECHARTER_FLAGS: Readonly<Record<string, Readonly<Record<string, Treatment>>>> = {
  healthcheck: { "--url <url>": { means: "node" } },
  demo: {
    "--steps <dir>": {
      refused:
        "processes no longer record traces. In a checkout, run `npm run check:trace -- --demo DIR`",
    },
  },
  "cluster create": {
    "--confirmations <k>": { means: "finality" },
    "--profile <profile>": NO_SILENCE_BAN,
    "--silence-streak <n>": NO_SILENCE_BAN,
    "--contract <address>": {
      refused:
        "a contract's address follows from the first charter. Use `quorate cluster deploy-contract`, or `quorate migrate` to carry over an old contract's ids",
    },
  },
  "cluster deploy-contract": {
    "--key-file <file>": { means: "pay-with" },
    "--submitter <address>": { ignored: "any account may deliver what the trustees have signed" },
  },
  "trustee create": {
    "--announce <addr>": { means: "address" },
    "--bootstrap <addrs>": { ignored: "nodes find each other in etcd, or by consensus.peers" },
  },
  "trustee add": needsApproval(
    "`quorate trustee add card.json` (the card comes from `quorate trustee create`)",
    [...BY_ETCD, "--peer-id <id>", "--evm-address <address>"],
  ),
  "trustee remove": needsApproval(
    "`quorate trustee remove NAME` (`quorate trustee drain NAME` replaces --wait)",
    [...BY_ETCD, "-w, --wait"],
  ),
  "trustee threshold": needsApproval("`quorate trustee threshold T`", BY_ETCD),
  "ban lift": needsApproval("`quorate ban lift TRUSTEE`", [
    "-r, --reason <text>",
    "--operator <name>",
    "-n, --node <url>",
  ]),
};

/** Adds the old flags to all subcommands of `parent`, recursively. */
export function addPrecharterFlags(parent: Command, terminal: Terminal, prefix = ""): void {
  for (const command of parent.commands) {
    const words = prefix + command.name();
    for (const [flags, treatment] of Object.entries(PRECHARTER_FLAGS[words] ?? {})) {
      const option = new Option(flags).hideHelp();
      const treat = (value: string | undefined): void => {
        if ("refused" in treatment)
          throw usageError(`${words} ${option.long}: ${treatment.refused}`);
        if ("means" in treatment) command.parseOptions([`--${treatment.means}=${value}`]);
        else
          outputOf(terminal, false).warn(`${option.long} is ignored, because ${treatment.ignored}`);
      };
      command.addOption(option).on(`option:${option.name()}`, treat);
    }
    addPrecharterFlags(command, terminal, `${words} `);
  }
}
