import type { Command } from "commander";
import type { CommandContext } from "../../context.ts";
import { anyNumber, finality, httpUrls, wholeNumber } from "../../options.ts";
import type { CreateOptions, InitOptions } from "./cluster-actions.ts";
import type { DeployOptions } from "./deploy-contract.ts";
import type { SecureOptions } from "./secure-etcd.ts";
import { ruled } from "../trustee/trustee.ts";

/** The first of the ports that a cluster on one machine uses; the highest leaves room for 100 trustees and their APIs. */
const BASE_PORT = { fallback: 7_600, min: 1_024, max: 65_335 };

/** `cluster create`, `deploy-contract`, `init` and `secure-etcd`. */
export function addClusterCommands(program: Command, context: CommandContext): void {
  const cluster = program.command("cluster").description("make a cluster and put it in place");
  const { terminal, done } = context;
  addCreate(cluster, context);
  cluster
    .command("deploy-contract")
    .description("deploy the cluster's contract; where it stands follows from the first charter")
    .argument("<dir>", "as made by `cluster create`")
    .requiredOption("--pay-with <file>", "private key that pays; it gets no rights")
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      "\nExample:\n  quorate cluster deploy-contract my-cluster --pay-with funded.key",
    )
    .action(
      done(async (directory: string, options: DeployOptions) =>
        (await import("./deploy-contract.ts")).deployContractAction(directory, options, terminal),
      ),
    );
  cluster
    .command("init")
    .description("write a cluster's first charter into etcd; one that stands is never replaced")
    .argument("<dir>", "as made by `cluster create`")
    .option("--json", "print one JSON document")
    .addHelpText("after", "\nExample:\n  quorate cluster init my-cluster")
    .action(
      done(async (directory: string, options: InitOptions) =>
        (await import("./cluster-actions.ts")).initClusterAction(directory, options, terminal),
      ),
    );
  cluster
    .command("secure-etcd")
    .description("give each process a certificate and a user, and close etcd to all others")
    .argument("<dir>", "as made by `cluster create`")
    .option("--certificates", "only make or renew the certificates, which etcd needs to start")
    .option("--also <names...>", "trustees that came later", [])
    .option("--revoke <names...>", "delete these users; no later run makes them again", [])
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      `
Examples:
  quorate cluster secure-etcd my-cluster --certificates
  quorate cluster secure-etcd my-cluster
  quorate cluster secure-etcd my-cluster --also frida
  quorate cluster secure-etcd my-cluster --revoke ben

Certificates and passwords go into files beside each configuration. May be given again.`,
    )
    .action(
      done(async (directory: string, options: SecureOptions) =>
        (await import("./secure-etcd.ts")).secureEtcdAction(directory, options, terminal),
      ),
    );
}

function addCreate(cluster: Command, { terminal, done }: CommandContext): void {
  ruled(
    cluster
      .command("create")
      .description("make the first charter and all configurations in a new directory")
      .argument("[cards...]", "each trustee's card.json, from `trustee create`")
      .requiredOption("-t, --threshold <t>", "identical votes that decide", anyNumber)
      .requiredOption("--out <dir>", "directory to make; must not exist or be empty")
      .option("--name <id>", "the cluster's id", "quorate")
      .option(
        "--etcd <urls>",
        "etcd endpoints, separated by commas; else on this machine",
        httpUrls,
      )
      .option("--postgres <url>", "PostgreSQL of the submitter; else on this machine")
      .option("--rpc <urls>", "EVM endpoints, separated by commas; else on this machine", httpUrls)
      .option(
        "--chain-id <number>",
        "the chain's id; else what the endpoint says",
        wholeNumber(1, 2 ** 48),
      )
      .option(
        "--finality <depth>",
        "finalized, safe or a number of confirmations; else what fits the chain",
        finality,
      ),
  )
    .option(
      "--base-port <port>",
      "for cards without addresses: submitter API; node i at base+i, its API at base+100+i",
      wholeNumber(BASE_PORT.min, BASE_PORT.max),
      BASE_PORT.fallback,
    )
    .option("--compose", "for docker-compose.yml, a rehearsal: this machine makes all keys itself")
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      `
Examples:
  quorate cluster create cards/*.json --threshold 4 --out my-cluster
  quorate cluster create --compose --threshold 4 --out cluster
  quorate cluster create cards/*.json --threshold 5 --out prod --name prod \\
    --etcd https://etcd-1:2379,https://etcd-2:2379,https://etcd-3:2379 \\
    --postgres postgres://quorate@db/quorate --rpc https://one.example,https://another.example`,
    )
    .action(
      done(async (cards: readonly string[], options: CreateOptions) =>
        (await import("./cluster-actions.ts")).createClusterAction(cards, options, terminal),
      ),
    );
}
