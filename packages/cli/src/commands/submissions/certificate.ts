import type { Command } from "commander";
import type { CommandContext } from "../../context.ts";
import type { CertificateOptions, DeliverOptions } from "./certificate-actions.ts";
import { configured, paid } from "../trustee/trustee.ts";

/** `certificate` and `deliver`: a value's way to the chain without the submitter. */
export function addCertificateCommands(program: Command, { terminal, done }: CommandContext): void {
  program
    .command("certificate")
    .description("what trustees have signed about a transaction; anybody may deliver it")
    .argument("<tx>", "transaction id")
    .option("--submitter <url>", "the submitter's API [QUORATE_SUBMITTER]")
    .option("--out <file>", "write it there, for `quorate deliver`")
    .option("--json", "print one JSON document, as the certificate itself is one")
    .addHelpText("after", "\nExample:\n  quorate certificate tx-1 --out tx-1.json")
    .action(
      done(async (txId: string, options: CertificateOptions) =>
        (await import("./certificate-actions.ts")).certificateAction(txId, options, terminal),
      ),
    );
  paid(configured(program.command("deliver")))
    .description("bring a certificate to the contract, whoever pays")
    .argument("<file>", "as `quorate certificate` writes it")
    .addHelpText("after", "\nExample:\n  quorate deliver tx-1.json --pay-with funded.key")
    .action(
      done(async (file: string, options: DeliverOptions) => {
        const { withCluster } = await import("../../cluster-access.ts");
        const { deliverAction } = await import("./certificate-actions.ts");
        return withCluster(options, terminal, (cluster) =>
          deliverAction(file, options, terminal, cluster),
        );
      }),
    );
}
