import type { Command } from "commander";

/** One flag as a shell completes it. */
export interface FlagWord {
  /** The flag's long form, such as `--node`, and its short form, such as `-n`, if it has one. */
  readonly words: readonly string[];
  readonly help: string;
  readonly takesValue: boolean;
  readonly choices: readonly string[];
}

/** A command with its flags and subcommands. */
export interface CommandWord {
  /** The command's path, such as `/cluster/create`. Empty for `quorate` itself. */
  readonly path: string;
  readonly name: string;
  readonly help: string;
  readonly flags: readonly FlagWord[];
  readonly children: readonly CommandWord[];
}

/** A setting that the node or submitter accepts as a flag. */
export interface AppFlag {
  readonly flag?: string;
  readonly help: string;
}

/**
 * Builds the tree of subcommands and flags below a command.
 * @param apps by command path, the flags of programs that parse their own command line
 */
export function commandWords(
  command: Command,
  apps: Readonly<Record<string, readonly AppFlag[]>>,
  path = "",
): CommandWord {
  const own = command.createHelp().visibleOptions(command);
  const flags = own.map(
    ({ long, short, description, required, optional, argChoices }): FlagWord => ({
      words: [long, short].filter((word) => word !== undefined && word !== null),
      help: description,
      takesValue: required || optional,
      choices: argChoices ?? [],
    }),
  );
  return {
    path,
    name: command.name(),
    help: command.description(),
    flags: [...flags, ...(apps[path] ?? []).flatMap(appFlag)],
    children: command
      .createHelp()
      .visibleCommands(command)
      .map((child) => commandWords(child, apps, `${path}/${child.name()}`)),
  };
}

function appFlag({ flag, help }: AppFlag): readonly FlagWord[] {
  return flag === undefined ? [] : [{ words: [`--${flag}`], help, takesValue: true, choices: [] }];
}

/** A command and all its subcommands, recursively. */
export function flatten(word: CommandWord): readonly CommandWord[] {
  return [word, ...word.children.flatMap(flatten)];
}
