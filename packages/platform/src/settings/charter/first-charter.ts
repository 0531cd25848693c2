import type { Charter } from "@quorate/core";
import { loadCharter } from "../../files/signed-files.ts";
import type { NodeSettings } from "../schemas.ts";
import { SettingFileError } from "../setting-file.ts";

/**
 * Reads the cluster's first charter, from which the consensus log starts in BFT mode.
 * @throws SettingFileError
 */
export function readFirstCharter({ consensus, charter }: NodeSettings): Charter {
  const read = loadCharter(consensus.charterFile);
  if (read.ok && read.value.charter.fingerprint === charter) return read.value.charter;
  const why = read.ok ? `${consensus.charterFile} is not charter ${charter}` : read.error;
  throw new SettingFileError(
    `consensus.charterFile: ${why}. Get the cluster's first charter.json from any trustee`,
  );
}
