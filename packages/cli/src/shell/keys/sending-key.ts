// Chooses the key that `bridge configure` gives a guardian or a relay: the key named by the flags,
// or else the key in the existing configuration.

import { existsSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { type EvmAddress, hostOf, isRecord } from "@quorate/core";
import { openKey, type SignerSource } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { FIELDS } from "@quorate/platform/settings";
import type { ValuesOf } from "../command.ts";
import { COMMAND } from "../command-name.ts";
import { usageError } from "../failure.ts";
import { nameFrom } from "./directories.ts";
import {
  checkSignsTransactions,
  type SIGNER,
  signerFrom,
  signerSettings,
} from "./remote-signer.ts";

/**
 * A key's two settings, such as `watch.keyFile` and `watch.signer`. An undefined setting is
 * omitted.
 */
export interface KeySettings {
  readonly keyFile: unknown;
  readonly signer: unknown;
}

export interface SendingKey {
  readonly source: SignerSource;
  readonly settings: KeySettings;
  /** The key's name for messages. It contains no secret. */
  readonly name: string;
  /** Whether the configuration had this signer already. */
  readonly isKept: boolean;
}

type Given = ValuesOf<typeof SIGNER> & { readonly key: string | undefined };

/**
 * @param directory the configuration's directory
 * @param usual the key file's name if neither the flags nor the configuration name a key
 * @throws CliError
 */
export function chooseKey(
  given: Given,
  directory: string,
  configured: KeySettings,
  usual: string,
): SendingKey {
  const pathOf = (name: string): string => (isAbsolute(name) ? name : join(directory, name));
  const remote = signerFrom(given);
  if (remote !== null && given.key !== undefined)
    throw usageError("--key and --signer both name the key: leave one out");
  const old = isRecord(configured.signer) ? configured.signer : {};
  if (remote !== null) {
    const named = signerSettings(remote, (file) => nameFrom(directory, file));
    const settings = { keyFile: undefined, signer: { ...named, timeoutMs: old["timeoutMs"] } };
    return { source: remote, settings, name: nameOf(remote), isKept: false };
  }
  if (given.key === undefined && (old["kind"] ?? "keyFile") !== "keyFile") {
    const source = configuredSigner(old, pathOf);
    return { source, settings: configured, name: nameOf(source), isKept: true };
  }
  const file =
    given.key ?? pathOf(typeof configured.keyFile === "string" ? configured.keyFile : usual);
  const settings = { keyFile: nameFrom(directory, file), signer: undefined };
  return { source: { kind: "keyFile", file }, settings, name: file, isKept: false };
}

const nameOf = (source: SignerSource): string =>
  source.kind === "remote" ? `the key in the signer ${hostOf(source.url)}` : source.file;

function configuredSigner(
  group: Readonly<Record<string, unknown>>,
  pathOf: (name: string) => string,
): SignerSource {
  const entries = Object.entries(group).map(([setting, value]) => [
    setting,
    /file$/i.test(setting) && typeof value === "string" ? pathOf(value) : value,
  ]);
  const parsed = FIELDS.signer.safeParse(Object.fromEntries(entries));
  if (parsed.success && parsed.data.kind !== "keyFile") return parsed.data;
  throw usageError(
    "the configuration's signer settings are invalid: correct them, or name the key with --key or --signer",
  );
}

/**
 * The key's address. A newly named remote signer must sign a test transaction. An already
 * configured signer is not contacted, so that its outage can't block a change of endpoints.
 * @param otherwise text to append to the error for a missing key file
 * @throws CliError, KeyError
 */
export async function addressOf(
  { source, isKept }: SendingKey,
  chainId: number,
  otherwise: string = "",
): Promise<EvmAddress> {
  if (source.kind === "remote") {
    if (!isKept) await checkSignsTransactions(source, chainId);
    return source.address;
  }
  if (source.kind === "keyFile" && !existsSync(source.file))
    throw usageError(
      `the key file is missing: name the key with --key or --signer, or make it with ${COMMAND} bridge key FILE${otherwise}`,
    );
  return openKey(source, toolDependencies()).signer.address;
}
