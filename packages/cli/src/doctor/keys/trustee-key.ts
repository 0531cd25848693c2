import { existsSync } from "node:fs";
import { type Clock, SILENT } from "@quorate/core/ports";
import { openKey, openTrusteeKey, readKeyFile } from "@quorate/evm";
import { evmKeySourceOf, type NodeSettings, payerKeySourceOf } from "@quorate/platform/settings";
import { type DoctorCheck, probe, verdicts } from "../check.ts";
import { checkSecretFile } from "./key-file.ts";

/** Opens the EVM key as the node does. A remote signer must also produce a test signature. */
export async function checkTrusteeKey(settings: NodeSettings, clock: Clock): Promise<DoctorCheck> {
  const source = evmKeySourceOf(settings);
  if (source.kind === "keyFile") {
    const file = await checkSecretFile("EVM key file", source.file, readKeyFile);
    if (existsSync(source.file)) return file;
    const advice = `${file.advice}. If the key is in a remote signer, run quorate trustee set-signer`;
    return { ...file, advice };
  }
  const { ok, fail } = verdicts("EVM signer");
  const address = await probe(async (signal) => {
    const key = openTrusteeKey(source, { clock, logger: SILENT });
    await key.check({ signal });
    return key.certifier.address;
  });
  return address.ok
    ? ok(`signs for ${address.value}`)
    : fail(
        address.problem,
        "check the settings of evmSigner: docs/operate/trustee.md#protect-the-evm-key",
      );
}

/** Opens the key that pays for deliveries, if the node has a separate key for that. */
export async function checkPayerKey(settings: NodeSettings, clock: Clock): Promise<DoctorCheck[]> {
  const source = payerKeySourceOf(settings);
  if (source === null || settings.order !== "trustees") return [];
  const { ok, fail } = verdicts("paying key");
  const address = await probe(async (signal) => {
    const key = openKey(source, { clock, logger: SILENT });
    await key.probe({ signal });
    return key.signer.address;
  });
  if (address.ok) return [ok(`pays from ${address.value}`)];
  return [fail(address.problem, "check payerKeyFile, or the settings of payerSigner")];
}
