import { existsSync } from "node:fs";
import { link, open, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { EvmAddress } from "@quorate/core";
import { createLocalSigner, loadKeyFile, withChecksum } from "@quorate/evm";
import { makeEvmKey } from "@quorate/founding";
import { argument, command } from "../../shell/command.ts";
import { CliError, codeOf, usageError } from "../../shell/failure.ts";
import { warnIfBesideNode } from "../../shell/keys/directories.ts";
import { tellNext } from "./funds.ts";
import { makeDirectory, saveFile } from "@quorate/platform/files";

export const key = command({
  about: "create the key of a guardian, a relay or a deployer, and print its address",
  inputs: { file: argument("<file>", "the key's file; an existing one is only read") },
  examples: ["quorate bridge key anna-observer/guardian.key", "quorate bridge key relay.key"],
  notes: "Keep the file outside a node's directory, so that an intruder on the node can't read it.",
  run: async ({ file }, out) => {
    if (/^(0x)?[0-9a-f]{64}$/i.test(file)) throw usageError("give the name of a file, not a key");
    const isNew = !existsSync(file) && (await createKeyFile(file));
    const address = withChecksum(await addressOfKey(file));
    out.note(
      isNew
        ? `${file} holds a new key. Its address:`
        : `${file} exists, and is unchanged. Its address:`,
    );
    out.answer({ file, address, isNew }, address);
    warnIfBesideNode(file, out.warn);
    if (isNew)
      tellNext(
        out,
        [],
        [
          "fund the address on the cluster's chain, and let only one process use the key",
          "for a guardian: send the address to the coordinator, and never the file",
        ],
      );
  },
});

async function addressOfKey(file: string): Promise<EvmAddress> {
  return createLocalSigner({ privateKey: await loadKeyFile(file) }).address;
}

/**
 * Creates a key file atomically, and never overwrites one.
 * @returns false if another process created the file first
 */
async function createKeyFile(file: string): Promise<boolean> {
  const draft = `${file}.new-${process.pid}`;
  try {
    makeDirectory(dirname(file), 0o700);
    await saveFile(draft, `${makeEvmKey().key}\n`, { mode: 0o600, flush: true });
    await link(draft, file);
    await using directory = await open(dirname(file), "r");
    await directory.sync();
    return true;
  } catch (cause) {
    if (codeOf(cause) === "EEXIST" && existsSync(file)) return false;
    throw new CliError(`${file} can't be written (${codeOf(cause)})`, { cause });
  } finally {
    await rm(draft, { force: true }).catch(() => {});
  }
}
