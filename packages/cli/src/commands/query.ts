import { parseTxId } from "@quorate/core";
import type { Command } from "commander";
import type { CommandContext } from "../context.ts";
import { CliError, EXIT, usageError } from "../failure.ts";
import { httpUrl } from "../options.ts";
import { renderStatus } from "../render/status.ts";
import { renderTransaction } from "../render/transaction.ts";
import { healthFromNode } from "../submitter-health.ts";
import { jsonDocument } from "../terminal.ts";

interface QueryOptions {
  readonly node?: string;
  readonly json?: true;
}

/** `tx` and `status`: what a node knows. */
export function addQueryCommands(program: Command, { terminal, done }: CommandContext): void {
  program
    .command("tx")
    .description("show a transaction: status, votes, violations, place on the chain")
    .argument("<tx>", "transaction id")
    .option("-n, --node <url>", "node to ask [QUORATE_NODE]", httpUrl)
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      `
Examples:
  quorate tx tx-1
  quorate tx tx-1 --json | jq -r .status`,
    )
    .action(
      done(async (tx: string, options: QueryOptions) => {
        const txId = parseTxId(tx);
        if (!txId.ok) throw usageError(txId.error.message);
        const { nodeClientFrom } = await import("../clients.ts");
        const client = nodeClientFrom(options.node, process.env);
        const found = await client.transaction(txId.value);
        if (found === null) throw new CliError(`nobody has voted on ${txId.value} (${client.url})`);
        if (options.json === true) terminal.data(jsonDocument(found));
        else {
          // What is final needs no submitter any more.
          const health = found.final ? null : await healthFromNode(client);
          terminal.data(renderTransaction(found, terminal.dataStyle, health));
        }
        return EXIT.ok;
      }),
    );
  program
    .command("status")
    .description("show a node and its cluster: trustees, bans, readiness")
    .option("-n, --node <url>", "node to ask [QUORATE_NODE]", httpUrl)
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      `
Examples:
  quorate status
  quorate status --node http://127.0.0.1:7702 --json | jq .ready`,
    )
    .action(
      done(async (options: QueryOptions) => {
        const { nodeClientFrom } = await import("../clients.ts");
        const client = nodeClientFrom(options.node, process.env);
        const status = await client.status();
        if (options.json === true) terminal.data(jsonDocument(status));
        else {
          const health = await healthFromNode(client);
          terminal.data(renderStatus(status, health, terminal.dataStyle));
        }
        return EXIT.ok;
      }),
    );
}
