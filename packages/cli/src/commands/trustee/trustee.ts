import {
  addTrustee,
  type ChangeTerms,
  type Charter,
  type CharterChange,
  changeRules,
  changeThreshold,
  type NodeId,
  parseNodeId,
  type Rules,
  removeTrustee,
} from "@quorate/core";
import { type Command, Option } from "commander";
import type { CommandContext } from "../../context.ts";
import { usageError } from "../../failure.ts";
import { anyNumber, httpUrls, wholeNumber } from "../../options.ts";
import type { ApproveOptions } from "./approval.ts";
import type { ListOptions, ProposeOptions } from "./charter-actions.ts";
import type { CreateTrusteeOptions } from "./trustee-create.ts";

/** `trustee list`, `create`, `add`, `remove`, `drain`, `threshold` and `rules`; `proposals` and `approve`. */
export function addTrusteeCommands(program: Command, context: CommandContext): void {
  const { terminal, done } = context;
  const trustee = program
    .command("trustee")
    .description("who may vote, how many must agree, and by which rules; the trustees decide it");
  const propose = async (
    edit: (current: Charter, terms: ChangeTerms) => CharterChange,
    options: ProposeOptions,
  ): Promise<number> => {
    const { proposeAction, withCluster } = await load();
    return withCluster(options, terminal, (cluster) =>
      proposeAction(edit, options, terminal, cluster),
    );
  };

  configured(trustee.command("list"))
    .description("the trustees in force, what they tolerate, and who is online")
    .option("--epochs", "also what each charter has changed")
    .addHelpText(
      "after",
      `
Examples:
  quorate trustee list
  quorate trustee list --config trustee-1/node.json --json | jq -r '.trustees[].peerId'`,
    )
    .action(
      done(async (options: ListOptions) => {
        const { listTrustees, withCluster } = await load();
        return withCluster(options, terminal, (cluster) =>
          listTrustees(options, terminal, cluster),
        );
      }),
    );

  addCreate(trustee, context);

  proposing(trustee.command("add"))
    .description("propose a trustee more")
    .argument("<card>", "the card.json that it has handed over")
    .option("-t, --threshold <t>", "identical votes that decide from then on", anyNumber)
    .addHelpText(
      "after",
      `
Examples:
  quorate trustee add card.json --dry-run
  quorate trustee add card.json --threshold 5`,
    )
    .action(
      done(async (file: string, options: ProposeOptions) => {
        const { trustee } = await (await import("../card-file.ts")).readCard(file);
        return propose((current, terms) => addTrustee(current, trustee, terms), options);
      }),
    );

  proposing(trustee.command("remove"))
    .description("propose to go on without a trustee")
    .argument("<name>", "the trustee's name")
    .option("-t, --threshold <t>", "identical votes that decide from then on", anyNumber)
    .addHelpText(
      "after",
      `
Examples:
  quorate trustee remove trustee-2
  quorate trustee remove trustee-2 --threshold 3 --dry-run

Open transactions keep their trustees: leave its node running until \`quorate trustee drain\` says that it may be stopped.`,
    )
    .action(
      done(async (name: string, options: ProposeOptions) =>
        propose((current, terms) => removeTrustee(current, nodeIdFrom(name), terms), options),
      ),
    );

  configured(trustee.command("drain"))
    .description("wait until the node of a trustee that has left may be stopped")
    .argument("<name>", "the trustee's name")
    .addHelpText("after", "\nExample:\n  quorate trustee drain trustee-2")
    .action(
      done(async (name: string, options: ListOptions) => {
        const { drainAction, withCluster } = await load();
        return withCluster(options, terminal, (cluster) =>
          drainAction(nodeIdFrom(name), options, terminal, cluster),
        );
      }),
    );

  proposing(trustee.command("threshold"))
    .description("propose how many must agree")
    .argument("<t>", "identical votes that decide", anyNumber)
    .addHelpText("after", "\nExample:\n  quorate trustee threshold 4 --dry-run")
    .action(
      done(async (threshold: number, options: ProposeOptions) =>
        propose((current, terms) => changeThreshold(current, { ...terms, threshold }), options),
      ),
    );

  ruled(proposing(trustee.command("rules")))
    .description("propose by which rules all judge")
    .addHelpText("after", "\nExample:\n  quorate trustee rules --settle-ms 1000")
    .action(
      done(async (options: ProposeOptions & Partial<RuleOptions>) =>
        propose((current, terms) => changeRules(current, rulesFrom(options), terms), options),
      ),
    );

  configured(program.command("proposals"))
    .description("what is proposed to the trustees, who has approved it, and until when")
    .addHelpText("after", "\nExample:\n  quorate proposals --json | jq '.proposals[].missing'")
    .action(
      done(async (options: ListOptions) => {
        const { proposalsAction, withCluster } = await load();
        return withCluster(options, terminal, (cluster) =>
          proposalsAction(options, terminal, cluster),
        );
      }),
    );

  handedOn(paid(configured(program.command("approve"))))
    .description("sign a proposal with this trustee's key; the last one needed puts it in force")
    .argument("<proposal...>", "its whole hash, or files that other trustees have signed")
    .addHelpText(
      "after",
      `
Examples:
  quorate approve 0x5d3c…                           in the trustee's directory
  quorate approve 0x5d3c… --pay-with funded.key     when its own account has no money
  quorate approve 0x5d3c… --out frida.json          also as a file, for when etcd loses proposals
  quorate approve frida.json ben.json               joins what others have signed, and signs it too

A signature can't be taken back: the proposal may come into force until its time is over.`,
    )
    .action(
      done(async (named: readonly string[], options: ApproveOptions) => {
        const { approveAction, withCluster } = await load();
        return withCluster(options, terminal, (cluster) =>
          approveAction(named, options, terminal, cluster),
        );
      }),
    );
}

export const load = async () => ({
  ...(await import("./approval.ts")),
  ...(await import("./charter-actions.ts")),
  ...(await import("../../cluster-access.ts")),
});

function addCreate(trustee: Command, { terminal, done }: CommandContext): void {
  trustee
    .command("create")
    .description("make a trustee's keys, and the card that the others need of it")
    .argument("<name>", "its name in the cluster")
    .requiredOption("--out <dir>", "directory to make; must not exist or be empty")
    .option("--address <addr>", "where others reach its node: /dns4/node.example/tcp/4001")
    .option("--like <file>", "another node's configuration, to join its cluster")
    .option(
      "--rpc <urls>",
      "its own EVM endpoints, separated by commas; else those of --like",
      httpUrls,
    )
    .option("--api-port <port>", "of its API, on 127.0.0.1", wholeNumber(1, 65_535), 7_701)
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      `
Examples:
  quorate trustee create anna --address /dns4/anna.example/tcp/4001 --out anna     for a new cluster
  quorate trustee create frida --address /dns4/frida.example/tcp/4001 --like node.json \\
    --rpc https://rpc.frida.example --out frida`,
    )
    .action(
      done(async (name: string, options: CreateTrusteeOptions) =>
        (await import("./trustee-create.ts")).createTrusteeAction(
          nodeIdFrom(name),
          options,
          terminal,
        ),
      ),
    );
}

function nodeIdFrom(name: string): NodeId {
  const nodeId = parseNodeId(name);
  if (nodeId.ok) return nodeId.value;
  throw usageError(nodeId.error.message);
}

export function configured(command: Command): Command {
  return command
    .option("-c, --config <file>", "a node's or the submitter's configuration; else node.json here")
    .option("--json", "print one JSON document");
}

export function paid(command: Command): Command {
  return command.option("--pay-with <file>", "private key that pays; else the trustee's own");
}

function handedOn(command: Command): Command {
  return command.option("--out <file>", "also write the proposal with its signatures to a file");
}

export function proposing(command: Command): Command {
  return handedOn(paid(configured(command)))
    .option("--valid-for <days>", "how long it may come into force", anyNumber, 7)
    .option("--dry-run", "show the next charter and what it tolerates, and propose nothing");
}

/** The rules as flags. */
export interface RuleOptions {
  readonly policy: Rules["policy"];
  readonly settleMs: number;
  readonly deadlineMs: number;
}

/** With a flag for each rule. What is not given stays as it is. */
export function ruled(command: Command): Command {
  return command
    .addOption(
      new Option("--policy <policy>", "what dissent does to a transaction").choices([
        "strict-abort",
        "quarantine-and-continue",
      ]),
    )
    .option("--settle-ms <ms>", "how long a reached threshold waits for dissent", anyNumber)
    .option("--deadline-ms <ms>", "how long a transaction waits for every trustee", anyNumber);
}

/** Those that were given. */
export function rulesFrom({ policy, settleMs, deadlineMs }: Partial<RuleOptions>): Partial<Rules> {
  return {
    ...(policy === undefined ? {} : { policy }),
    ...(settleMs === undefined ? {} : { settleMs }),
    ...(deadlineMs === undefined ? {} : { deadlineMs }),
  };
}
