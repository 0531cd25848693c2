import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { type EvmAddress, hostOf, isRecord } from "@quorate/core";
import { withChecksum } from "@quorate/evm";
import { loadSettings, nodeSchema, payerKeySourceOf } from "@quorate/platform/settings";
import { command, flag } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { configFileOf, settingsIn } from "../../shell/config/process-config.ts";
import { writeConfig } from "../../shell/config/write-config.ts";
import { usageError } from "../../shell/failure.ts";
import { nameFrom } from "../../shell/keys/directories.ts";
import {
  checkSignsDocuments,
  checkSignsTransactions,
  SIGNER,
  signerFrom,
  signerSettings,
} from "../../shell/keys/remote-signer.ts";
import { shellWord } from "../../shell/shell-word.ts";
import { readCard } from "../access/card-file.ts";
import { readConfig } from "../create/cluster-directory.ts";

export const setSigner = command({
  about: "test a remote signer that has this trustee's EVM key, and name it in node.json",
  inputs: {
    config: flag(
      "-c, --config <file>",
      "the node's configuration (default: node.json in this directory)",
    ),
    ...SIGNER,
  },
  examples: [
    "quorate trustee set-signer --signer https://signer.anna.example --signer-address 0x… \\",
    "  --signer-cert signer.crt --signer-cert-key signer.key",
  ],
  notes: `The account must be that of card.json beside the configuration. For another account, create new
keys with \`quorate trustee create --signer\`, and have a trustee propose \`quorate trustee replace\`.`,
  run: async (given, out) => {
    const signer = signerFrom(given);
    if (signer === null) throw usageError("name the signer with --signer and --signer-address");
    const file = configFileOf(given.config);
    const directory = dirname(file);
    const node = settingsIn(file);
    if (!("nodeId" in node)) throw usageError(`${file} is the submitter's: name a node's`);
    await refuseOtherAccount(join(directory, "card.json"), signer.address);
    await checkSignsDocuments(signer);
    if (node.order === "trustees" && payerKeySourceOf(node) === null)
      await checkSignsTransactions(signer, node.chain.chainId);

    const { evmKeyFile: _unused, evmSigner: old, ...config } = readConfig(file);
    const evmSigner = {
      ...signerSettings(signer, (path) => nameFrom(directory, path)),
      timeoutMs: isRecord(old) ? old["timeoutMs"] : undefined,
    };
    await writeConfig(file, { ...config, evmSigner }, (draft) =>
      loadSettings({ schema: nodeSchema, file: draft, env: process.env }),
    );
    out.answer(
      { config: file, evmAddress: signer.address },
      `${file}: the signer ${hostOf(signer.url)} signs for ${withChecksum(signer.address)}`,
    );
    const steps = [`${COMMAND} doctor --config ${shellWord(file)}`, "start or restart the node"];
    if (existsSync(node.evmKeyFile)) steps.push(`once it is ready, delete ${node.evmKeyFile}`);
    out.note(["", "Next:", ...steps.map((step) => `  ${step}`)].join("\n"));
  },
});

/**
 * Refuses a signer account that differs from the one in the trustee's card (its public-key file).
 * If there is no card, the node's `membership` check compares the account with the charter later.
 */
async function refuseOtherAccount(cardFile: string, address: EvmAddress): Promise<void> {
  if (!existsSync(cardFile)) return;
  const { evmAddress } = (await readCard(cardFile)).trustee;
  if (evmAddress !== address)
    throw usageError(
      `--signer-address is ${withChecksum(address)}, but ${cardFile} has ${withChecksum(evmAddress)}, so its signatures would be invalid. To change the account, see docs/operate/trustee.md#replace-the-keys`,
    );
}
