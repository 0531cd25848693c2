import { hashesCompiled } from "@quorate/core";
import { Argument, type Command, Option } from "commander";
import { type CommandContext } from "./context.ts";
import { EXIT } from "./failure.ts";
import { type Output, outputOf } from "./terminal.ts";

/**
 * A command's argument or flag. `declare` adds it to the command, and returns a getter for the
 * parsed value.
 */
export type Input<T> = { readonly declare: (command: Command) => () => T };
export type ValuesOf<Inputs> = {
  readonly [Name in keyof Inputs]: Inputs[Name] extends Input<infer T> ? T : never;
};
type Parse<T> = (text: string, before: T) => T;

/** Adds inputs, help and an action to a commander `Command` that so far has only a name. */
export type Definition = (self: Command, context: CommandContext) => void;
export type Commands = Readonly<Record<string, Definition>>;

/** Defines a command. Each has `--json` and examples. `run` gets the inputs' values, and may return an exit code. */
export function command<Inputs extends object>(parts: {
  /** The description in the help. Top-level commands have theirs in program.ts instead. */
  readonly about?: string;
  readonly inputs: Inputs;
  readonly examples: readonly string[];
  readonly notes?: string;
  /** Replaces the default help text of `--json`. */
  readonly json?: string;
  readonly run: (
    values: NoInfer<ValuesOf<Inputs>>,
    out: Output,
    context: CommandContext,
  ) => Promise<number | void>;
}): Definition {
  const { about, inputs, examples, notes, json = "print one JSON document", run } = parts;
  return (self, context) => {
    const { terminal, setExitCode } = context;
    if (about !== undefined) self.description(about);
    const readers = Object.entries(inputs).map(
      ([name, input]: [string, Input<unknown>]) => [name, input.declare(self)] as const,
    );
    self.option("--json", json);
    self.addHelpText("after", ["\nExamples:", ...examples].join("\n  "));
    if (notes !== undefined) self.addHelpText("after", `\n${notes}`);
    self.action(async () => {
      await hashesCompiled();
      const values = Object.fromEntries(readers.map(([name, read]) => [name, read()]));
      // Include the parent's options: `backup` has a `--json` too, which captures the flag when it
      // is given to `backup verify`.
      const out = outputOf(terminal, self.optsWithGlobals()["json"] === true);
      setExitCode((await run(values as ValuesOf<Inputs>, out, context)) ?? EXIT.ok);
    });
  };
}

/**
 * Defines a command with subcommands.
 * @param own what the command does without a subcommand
 */
export function group(commands: Commands, own?: Definition): Definition {
  return (self, context) => {
    own?.(self, context);
    for (const [name, define] of Object.entries(commands)) define(self.command(name), context);
  };
}

/** A positional argument: `<name>`, or `<names...>` and `[names...]` if `T` is a list. */
export function argument<T = string>(name: string, help: string, parse?: Parse<T>): Input<T> {
  const declare = (self: Command) => {
    const declared = new Argument(name, help);
    const index = self.registeredArguments.length;
    self.addArgument(parse === undefined ? declared : declared.argParser(parse));
    return () => self.processedArgs[index];
  };
  return { declare };
}

/** Wraps any commander `Option`. The helpers below cover the common kinds of flag. */
export function option<T>(declared: Option, parse?: Parse<T>): Input<T> {
  const declare = (self: Command) => {
    self.addOption(parse === undefined ? declared : declared.argParser(parse));
    return () => self.getOptionValue(declared.attributeName());
  };
  return { declare };
}

/** A flag without a value. */
export const toggle = (flags: string, help: string) =>
  option<true | undefined>(new Option(flags, help));

export const flag = <T = string>(flags: string, help: string, parse?: (text: string) => T) =>
  option<T | undefined>(new Option(flags, help), parse);

export const flagOr = <T>(fallback: T, flags: string, help: string, parse?: Parse<T>) =>
  option(new Option(flags, help).default(fallback), parse);

export const required = <T = string>(flags: string, help: string, parse?: Parse<T>) =>
  option(new Option(flags, help).makeOptionMandatory(), parse);

export const choice = <const T extends string>(
  flags: string,
  help: string,
  choices: readonly T[],
) => option<T | undefined>(new Option(flags, help).choices(choices));

/** A flag that may be given several times. */
export const repeated = (flags: string, help: string) =>
  flagOr<readonly string[]>([], flags, help, (text, before) => [...before, text]);
