import { readFile, writeFile } from "node:fs/promises";
import { recoverSigner } from "@quorate/chain-evm";
import {
  checkCertificate,
  parseCertificateFile,
  parseTxId,
  type ResultCertificate,
} from "@quorate/core";
import { ChainError } from "@quorate/ports";
import { submitterClientFrom } from "../../clients.ts";
import type { ClusterAccess, ConfigOption } from "../../cluster-access.ts";
import { CliError, EXIT, usageError } from "../../failure.ts";
import { jsonDocument, type Terminal } from "../../terminal.ts";

export interface CertificateOptions {
  readonly submitter?: string;
  readonly out?: string;
  readonly json?: true;
}

export interface DeliverOptions extends ConfigOption {
  readonly payWith?: string;
  readonly json?: true;
}

/** Fetches what trustees have signed about a transaction: with it anybody can bring the value to the chain. */
export async function certificateAction(
  id: string,
  { submitter, out, json }: CertificateOptions,
  terminal: Terminal,
): Promise<number> {
  const txId = parseTxId(id);
  if (!txId.ok) throw usageError(txId.error.message);
  const certificate = await submitterClientFrom(submitter, process.env).certificate(txId.value);
  const text = jsonDocument(certificate);
  if (out === undefined) {
    terminal.data(text);
    return EXIT.ok;
  }
  await writeFile(out, `${text}\n`);
  const { kind, items, signatures } = certificate;
  terminal.data(
    json === true
      ? jsonDocument({ file: out, kind, items: items.length, signatures: signatures.length })
      : `${out}: ${kind} of ${items.length} transactions, ${signatures.length} signatures`,
  );
  return EXIT.ok;
}

/** Brings a certificate to the contract. Harmless when somebody else has done it already. */
export async function deliverAction(
  file: string,
  { payWith, json }: DeliverOptions,
  terminal: Terminal,
  cluster: ClusterAccess,
): Promise<number> {
  const { chain, config, evmKeyFile, send } = cluster;
  const certificate = await readResults(file);
  const named = certificate.batch.charter;
  const charter = config.signed.find((s) => s.charter.fingerprint === named)?.charter;
  if (charter === undefined)
    throw new CliError(`${file} is signed under charter ${named}, which is none of this cluster`);
  const checked = checkCertificate(certificate, charter, chain.domain, recoverSigner);
  if (!checked.ok) throw new CliError(`${file} is no certificate: ${checked.error}`);
  const payer = payWith ?? evmKeyFile;
  if (payer === null) throw usageError("--pay-with is missing: a call of the contract costs money");
  const receipt = await send(chain.encodeDelivery({ certificate, charter }), payer).catch(
    (cause: unknown) => {
      if (!(cause instanceof ChainError) || cause.code !== "REVERTED") throw cause;
      throw new CliError(
        `the contract refuses ${file}: charter ${charter.epoch} counts no more (the one in force is ${config.set.epoch}), so its trustees must sign anew, which the submitter asks for by itself`,
        { cause },
      );
    },
  );
  const recorded = receipt.events.filter(({ kind }) => kind === "recorded").length;
  const others = receipt.events.filter((event) => event.kind === "duplicate" && !event.same).length;
  const { hash, blockNumber } = receipt;
  const standing = receipt.events.length - recorded;
  if (json === true)
    terminal.data(jsonDocument({ hash, blockNumber, recorded, standing, otherValues: others }));
  else
    terminal.data(
      `${recorded} recorded in block ${blockNumber} by ${hash}; ${standing} were there already`,
    );
  if (others > 0)
    terminal.note(terminal.style.bad(`WARNING: ${others} stand there with another value`));
  return EXIT.ok;
}

async function readResults(file: string): Promise<ResultCertificate> {
  const text = await readFile(file, "utf8").catch((cause: unknown) => {
    throw new CliError(`certificate ${file} can't be read`, { cause });
  });
  const parsed = parseCertificateFile(text, file);
  if (!parsed.ok) throw new CliError(parsed.error);
  const { batch, signatures } = parsed.value;
  if (batch.kind === "results") return { batch, signatures };
  throw new CliError(
    `${file} says that transactions are aborted: the contract records values only`,
  );
}
