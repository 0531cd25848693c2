import { checkCertificate } from "@quorate/core";
import { ChainError } from "@quorate/core/ports";
import { recoverSigner } from "@quorate/evm";
import { saveFile, loadCertificate } from "@quorate/platform/files";
import { nodeClientFrom, submitterClientFrom } from "../../shell/clients.ts";
import { argument, command, flag } from "../../shell/command.ts";
import { CONFIG } from "../../shell/config/process-config.ts";
import { CliError, must, usageError } from "../../shell/failure.ts";
import { namedConfig } from "../../shell/find-tokens.ts";
import { httpUrl, SUBMITTER, TX } from "../../shell/options.ts";
import { jsonDocument } from "../../shell/terminal.ts";
import { onCluster, PAY_WITH } from "../access/cluster-access.ts";

// `certificate` and `deliver`, which bring a result to the chain without the submitter sending it.

const certificate = command({
  inputs: {
    txId: TX,
    submitter: SUBMITTER,
    node: flag("-n, --node <url>", "ask this node instead, in BFT mode", httpUrl),
    file: flag("--out <file>", "write the certificate to this file, for `quorate deliver`"),
  },
  json: "print one JSON document, as the certificate itself is one",
  examples: [
    "quorate certificate tx-1 --out tx-1.json",
    "quorate certificate tx-1 --node http://127.0.0.1:7701",
  ],
  run: async ({ txId, submitter, node, file }, out) => {
    const hasNoSubmitter = submitter === undefined && namedConfig()?.order === "trustees";
    const asksNode = node !== undefined || hasNoSubmitter;
    const client = asksNode ? nodeClientFrom(node) : submitterClientFrom(submitter);
    const found = await client.certificate(txId);
    if (file === undefined) return out.data(jsonDocument(found));
    await saveFile(file, `${jsonDocument(found)}\n`);
    const { kind, items, signatures } = found;
    out.answer(
      { file, kind, items: items.length, signatures: signatures.length },
      `${file}: ${kind} of ${items.length} transactions, ${signatures.length} signatures`,
    );
  },
});

/** Sends a certificate to the recorder. Harmless if the results have already been delivered. */
const deliver = command({
  inputs: {
    file: argument("<file>", "a certificate file, as `quorate certificate` writes it"),
    config: CONFIG,
    payWith: PAY_WITH,
  },
  examples: ["quorate deliver tx-1.json --pay-with funded.key"],
  run: onCluster(async ({ file, payWith }, out, { chain, config, openOwnKey, send }) => {
    const { batch, signatures } = must(loadCertificate(file));
    if (batch.kind !== "results")
      throw new CliError(
        `${file} says that transactions are aborted: the contract records values only`,
      );
    const charter = config.signed.find((s) => s.charter.fingerprint === batch.charter)?.charter;
    if (charter === undefined)
      throw new CliError(
        `${file} is signed under charter ${batch.charter}, which does not belong to this cluster`,
      );
    const checked = checkCertificate({ batch, signatures }, charter, chain.domain, recoverSigner);
    if (!checked.ok) throw new CliError(`${file} is not a certificate: ${checked.error}`);
    const payer = payWith ?? openOwnKey();
    if (payer === null)
      throw usageError("--pay-with is missing: calling the contract needs a key that pays for gas");
    const data = chain.encodeDelivery({ certificate: { batch, signatures }, charter });
    const { hash, blockNumber, events } = await send(data, payer).catch((cause: unknown) => {
      if (!(cause instanceof ChainError) || cause.code !== "REVERTED") throw cause;
      throw new CliError(
        `the contract refuses ${file}: charter ${charter.epoch} is no longer valid (the one in force is ${config.set.epoch}), so the trustees must sign again. The submitter requests that automatically`,
        { cause },
      );
    });
    const recorded = events.filter(({ kind }) => kind === "recorded").length;
    const otherValues = events.filter((event) => event.kind === "duplicate" && !event.same).length;
    const standing = events.length - recorded;
    out.answer(
      { hash, blockNumber, recorded, standing, otherValues },
      `${recorded} recorded in block ${blockNumber} by ${hash}; ${standing} were there already`,
    );
    if (otherValues > 0)
      out.note(
        out.style.bad(
          `WARNING: the contract already holds a different value for ${otherValues} of the ids`,
        ),
      );
  }),
});

export const COMMANDS = { certificate, deliver };
