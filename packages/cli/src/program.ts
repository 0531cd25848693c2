import { tidyEnvironment, withoutValues } from "@quorate/platform/settings/shell";
import { VERSION } from "@quorate/platform/settings/version";
import { Command, CommanderError } from "commander";
import { appInvocation } from "./shell/app.ts";
import type { Commands } from "./shell/command.ts";
import type { CommandContext, Host } from "./shell/context.ts";
import { CliError, describeError, EXIT, usageError } from "./shell/failure.ts";
import { nameCaFile } from "./shell/ca-file.ts";
import { nameConfig, nameTokenFile } from "./shell/find-tokens.ts";
import { addHeadersFlags, readHeadersFlag } from "./shell/rpc-headers/flag.ts";
import type { Terminal } from "./shell/terminal.ts";

type Load = () => Promise<{ readonly COMMANDS: Commands }>;
const words = (load: Load, about: Readonly<Record<string, string>>) => ({ load, about });

const RUN_PROCESS = "Run a process:";

/**
 * The top-level commands, grouped by their heading in the help and by the module that defines them.
 * Only the typed command's module is loaded, because loading all takes a second, and because
 * `evidence verify` must load no code that could reach a network.
 */
const GROUPS = {
  "Try it:": [
    words(() => import("./local/dev.ts"), {
      dev: "run a whole cluster on this machine",
      demo: "run eight scenarios, honest and Byzantine, on real processes and check each",
    }),
  ],
  "Ask, vote and read results:": [
    words(() => import("./client/questions/ask.ts"), {
      ask: "give a trustee's value for a question, or for a file of them, and await the result",
    }),
    words(() => import("./client/questions/questions.ts"), {
      questions: "list this trustee's questions, confirm its values, or withdraw them",
    }),
    words(() => import("./client/documents/diff.ts"), {
      diff: "show the rows or lines in which the other trustees' files differ from this one's",
    }),
    words(() => import("./client/documents/documents.ts"), {
      documents: "read a result's document or one row with its proof, publish a list, or delete it",
    }),
    words(() => import("./client/voting/vote.ts"), {
      vote: "cast a trustee's vote on a single-use id, or a file of votes",
    }),
    words(() => import("./client/pending.ts"), {
      pending: "list the ids that await this trustee's vote",
    }),
    words(() => import("./client/query.ts"), {
      tx: "show a transaction or a question: status, votes, violations, chain record",
      receipts: "show what was refused in the last hour: by which node, why, how often",
    }),
    words(() => import("./client/result.ts"), {
      result: "read the result of a question or an id from the chain alone",
    }),
    words(() => import("./client/outcomes.ts"), {
      outcomes: "list or follow each final result and abort, once, from a cursor",
    }),
    words(() => import("./client/export/export.ts"), {
      export: "print all final results as CSV or JSON Lines",
    }),
  ],
  "Found a cluster, and manage its trustees:": [
    words(() => import("./cluster/cluster.ts"), {
      cluster: "create, deploy and upgrade a cluster",
    }),
    words(() => import("./cluster/trustee/trustee.ts"), {
      trustee: "create and list trustees; propose changes of members, threshold or rules",
      proposals: "list open proposals, with their approvals and expiry",
      approve: "sign a proposal with this trustee's key; the last one needed puts it in force",
      ban: "lift a ban",
    }),
    words(() => import("./cluster/token.ts"), {
      token: "tokens for the HTTP API of nodes and submitters",
    }),
  ],
  [RUN_PROCESS]: [],
  "Check health:": [
    words(() => import("./client/query.ts"), {
      status: "show a node and its cluster: trustees, bans, and what is wrong",
    }),
    words(() => import("./doctor-command.ts"), {
      doctor:
        "check everything that a node, submitter, observer or relay needs, by its configuration",
    }),
    words(() => import("./doctor/healthcheck.ts"), {
      healthcheck: "check that a node, submitter, observer or relay is live; exit code 0 or 1",
    }),
    words(() => import("./client/watch/watch.ts"), {
      watch: "show a live view of trustees and transactions (a guard's watch runs in observe)",
    }),
  ],
  "Audit:": [
    words(() => import("./client/query.ts"), {
      bans: "list banned trustees, with time, reason and evidence",
    }),
    words(() => import("./client/evidence/evidence.ts"), {
      evidence: "list violations, export their evidence, and verify it offline",
    }),
    words(() => import("./client/audit.ts"), {
      audit: "replay the ledger from its first entry, and trust no server: PASS or FAIL",
    }),
    words(() => import("./cluster/records.ts"), {
      records: "list the contract's records that no decision explains, and acknowledge them",
    }),
  ],
  "Back up and recover:": [
    words(() => import("./cluster/backup.ts"), {
      backup: "back up etcd and PostgreSQL of a cluster while it runs",
      restore: "restore PostgreSQL, etcd or both from a backup",
    }),
    words(() => import("./client/lost/lost.ts"), {
      lost: "list the final results that the chain has lost, or give one up",
    }),
    words(() => import("./cluster/log/log.ts"), {
      log: "show who can sign the trustees' consensus log, and restart it after lost blocks",
    }),
    words(() => import("./cluster/submissions/submissions.ts"), {
      submissions: "inspect and control the results on their way to the chain",
    }),
    words(() => import("./cluster/submissions/certificate.ts"), {
      certificate: "export the trustees' signatures on a transaction's outcome",
      deliver: "send a certificate to the contract, from any funded account",
    }),
    words(() => import("./cluster/migrate/migrate.ts"), {
      migrate: "migrate a stopped pre-charter cluster, or its backup, into a new cluster",
    }),
  ],
  "Operate a bridge:": [
    words(() => import("./bridge/setup/bridge.ts"), {
      bridge: "set up a bridge from one public file: keys, deployment, configurations, check",
    }),
    words(() => import("./bridge/payments/deposit.ts"), {
      deposit: "find a deposit by its transaction hash, and follow it to its payment",
    }),
    words(() => import("./bridge/payments/guard.ts"), {
      guard: "show or pause a guard, export its payments, and print its owner's calls",
    }),
    words(() => import("./bridge/observe.ts"), {
      observe: "vote on the final logs of a source chain, and watch the guard that pays them",
    }),
    words(() => import("./bridge/relay.ts"), {
      relay: "pay recorded deposits: present their logs to the consumer contract",
    }),
  ],
  "Get help:": [
    words(() => import("./shell/docs/docs.ts"), { docs: "print a page of the manual" }),
    words(() => import("./shell/completion/completion.ts"), {
      completion: "print a script that completes this command in a shell",
    }),
  ],
};

/**
 * Builds the `quorate` command.
 * @param argv if given, only the commands named in it are loaded. `completion` loads all of them
 */
export async function buildProgram(host: Host, argv?: readonly string[]): Promise<Command> {
  const { terminal } = host;
  const context: CommandContext = {
    ...host,
    readGuards: async (file, cluster) =>
      await (await import("./bridge/listed-guards.ts")).readListedGuards(file, cluster),
    findDevCluster: async () => await (await import("./local/dev/state.ts")).findDevCluster(),
  };
  const program = new Command("quorate")
    .description("Threshold votes of trustees, written to an EVM chain exactly once.")
    .version(VERSION)
    .option("--debug", "show the stack of an error")
    .option(
      "--token-file <file>",
      "file with the API token, if none is found automatically [QUORATE_TOKEN_FILE]",
    )
    .option(
      "--ca-file <file>",
      "certificate (PEM) of the private CA of the node or submitter; no other server is trusted by it",
    )
    .hook("preAction", async (root, command) => {
      refuseEmptyFlags(command);
      nameTokenFile(root.opts<{ tokenFile?: string }>().tokenFile);
      nameCaFile(root.opts<{ caFile?: string }>().caFile);
      nameConfig(command.opts<{ config?: string }>().config);
      if (readHeadersFlag(command, terminal))
        (await import("./shell/rpc-headers/use-headers.ts")).useRpcHeaders();
    })
    .configureOutput({
      writeOut: (text) => terminal.data(text.trimEnd()),
      writeErr: (text) => terminal.note(text.trimEnd()),
      outputError: (text, write) => write(withUpgradeAdvice(withoutValues(text))),
    })
    .showSuggestionAfterError()
    .showHelpAfterError("(add --help for the usage)")
    .exitOverride()
    .addHelpText(
      "after",
      `
Examples:
  quorate dev up --detach            a whole cluster on this machine
  quorate ask report-1 42 --all      all its trustees answer, and the value goes to the chain
  quorate tx report-1                what became of it
  quorate outcomes --follow          each final result and abort, once
  quorate docs found-a-cluster       how several organisations set up a real cluster

For a bridge:
  quorate demo --bridge              a deposit on one local chain is paid on another
  quorate deposit 0x5e1f…            where a deposit is, and what it waits for
  quorate guard status               the guard's balance, allowance and holds
  quorate docs bridge                how to set one up

A command takes its configuration from --config, or else from QUORATE_CONFIG, or else from the
usual file in this directory, such as node.json or relay.json.
Data goes to stdout, everything else to stderr. Exit code 0: done, 1: failed, 2: wrong usage.`,
    );
  const isWanted = (name: string): boolean =>
    argv === undefined || argv.includes(name) || argv.includes("completion");
  for (const [heading, modules] of Object.entries(GROUPS)) {
    program.commandsGroup(heading);
    if (heading === RUN_PROCESS) await addProcesses(program, context, isWanted("doctor"));
    for (const { load, about } of modules)
      for (const [name, description] of Object.entries(about)) {
        const self = program.command(name).description(description);
        if (isWanted(name)) (await load()).COMMANDS[name]?.(self, context);
      }
  }
  program.helpCommand(true);
  addConfigFlags(program);
  addHeadersFlags(program);
  return program;
}

/** An unknown flag may be one that an earlier release had. */
function withUpgradeAdvice(error: string): string {
  if (!error.startsWith("error: unknown option")) return error;
  return `${error.trimEnd()}\nIf an earlier release had it, "quorate docs upgrade" says what to do.\n`;
}

/**
 * `node` and `submitter` parse their own flags, so they are registered only to appear in the help.
 * Commander handles only `submitter doctor`.
 */
async function addProcesses(
  program: Command,
  context: CommandContext,
  wantsDoctor: boolean,
): Promise<void> {
  for (const [name, what] of Object.entries({
    node: "a trustee's node",
    submitter: "the submitter",
  })) {
    const app = program
      .command(`${name} [flags...]`)
      .description(`run ${what} (quorate ${name} --config FILE; --help shows its flags)`);
    if (name === "submitter" && wantsDoctor)
      (await import("./doctor-command.ts")).submitterDoctor(app.command("doctor"), context);
  }
}

/**
 * Adds `--config` to each command that has `--node` or `--submitter`, as an alternative to the URL.
 */
function addConfigFlags(parent: Command): void {
  for (const command of parent.commands) {
    const has = (flag: string): boolean => command.options.some(({ long }) => long === flag);
    if ((has("--node") || has("--submitter")) && !has("--config"))
      command.option(
        "-c, --config <file>",
        "take address and token from this configuration [QUORATE_CONFIG]",
      );
    addConfigFlags(command);
  }
}

/**
 * An empty value usually comes from an unset variable, and must not count as an omitted flag. Each
 * command checks its own cursor in `--after`.
 */
function refuseEmptyFlags(command: Command): void {
  for (const option of command.options) {
    const name = option.attributeName();
    const isGiven = command.getOptionValueSource(name) === "cli" && option.long !== "--after";
    if (isGiven && [command.getOptionValue(name)].flat().includes(""))
      throw usageError(`${option.long} is empty: give it a value, or leave it out`);
  }
  if (command.parent !== null) refuseEmptyFlags(command.parent);
}

/** Runs one command line, prints any error, and resolves to the exit code. */
export async function run(argv: readonly string[], terminal: Terminal): Promise<number> {
  const debug = argv.includes("--debug");
  tidyEnvironment(process.env);
  try {
    const invocation = appInvocation(argv);
    if (invocation !== null) return await invocation();
    let exitCode: number = EXIT.ok;
    const program = await buildProgram(
      { terminal, setExitCode: (code) => (exitCode = code) },
      argv,
    );
    await program.parseAsync([...argv], { from: "user" });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    terminal.note(`${terminal.style.bad("quorate:")} ${describeError(error, { debug })}`);
    return error instanceof CliError ? error.exitCode : EXIT.failed;
  }
}
