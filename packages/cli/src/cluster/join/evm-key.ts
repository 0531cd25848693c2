import { existsSync } from "node:fs";
import { join } from "node:path";
import { openKey } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import type { ClusterMember } from "@quorate/platform/files/cluster-file";
import { evmKeySourceOf, type NodeSettings, payerKeySourceOf } from "@quorate/platform/settings";
import type { ValuesOf } from "../../shell/command.ts";
import { messageOf } from "../../shell/failure.ts";
import {
  checkSignsDocuments,
  checkSignsTransactions,
  type RemoteSource,
  type SIGNER,
  SIGNER_FILES,
  signerFrom,
} from "../../shell/keys/remote-signer.ts";
import { refusal } from "./verify.ts";

/**
 * The signer that the flags name, or null. Its account defaults to the trustee's, and its files to
 * the copies that `trustee create` made.
 */
export function signerOfMember(
  given: ValuesOf<typeof SIGNER>,
  { evmAddress }: ClusterMember,
  directory: string,
): RemoteSource | null {
  if (given.signerUrl === undefined) return signerFrom(given);
  const copies = SIGNER_FILES.map(
    ({ setting, copy }) => [setting, join(directory, copy)] as const,
  ).filter(([setting, copy]) => given[setting] === undefined && existsSync(copy));
  const signerAddress = given.signerAddress ?? evmAddress;
  return signerFrom({ ...given, ...Object.fromEntries(copies), signerAddress });
}

/**
 * Verifies that the configured EVM key is the one that the file lists, and that a remote signer
 * signs with it.
 * @throws CliError
 */
export async function verifyEvmKey(settings: NodeSettings, member: ClusterMember): Promise<void> {
  const source = evmKeySourceOf(settings);
  if (source.kind === "keyFile" && !existsSync(source.file))
    throw refusal(
      `${source.file} does not exist. If the EVM key is in a remote signer, give its URL with --signer`,
    );
  let address: string;
  try {
    address = openKey(source, toolDependencies()).signer.address;
  } catch (error) {
    throw refusal(messageOf(error));
  }
  if (address !== member.evmAddress)
    throw refusal(
      `this trustee's EVM key is for the account ${address}, but the file lists ${member.evmAddress} for ${member.nodeId}. Use the key that signed your card`,
    );
  if (source.kind !== "remote") return;
  await checkSignsDocuments(source);
  if (settings.order === "trustees" && payerKeySourceOf(settings) === null)
    await checkSignsTransactions(source, settings.chain.chainId);
}
