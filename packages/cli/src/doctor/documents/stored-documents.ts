import { REMEDIES } from "@quorate/api";
import { documentsPathOf, verifyDocuments } from "@quorate/platform/journals";
import type { NodeSettings } from "@quorate/platform/settings";
import { messageOf } from "../../shell/failure.ts";
import { type DoctorCheck, verdicts } from "../check.ts";

/** `doctor` warns from this share of the quota on. */
const NEARLY_FULL = 0.9;
const NAMED_MAX = 5;

/** Reads every stored document. The node votes without them, so the check never fails. */
export async function checkDocuments(settings: NodeSettings): Promise<DoctorCheck> {
  const { ok, warn } = verdicts("documents");
  const directory = documentsPathOf(settings.journalFile);
  const { bytesMax } = settings.documents;
  try {
    const { documents, usedBytes, lacking } = await verifyDocuments(directory);
    if (lacking.length > 0) {
      const more = lacking.length > NAMED_MAX ? ` and ${lacking.length - NAMED_MAX} more` : "";
      return warn(
        `files are missing or damaged: those of ${lacking.slice(0, NAMED_MAX).join(", ")}${more}`,
        "the node fetches such a file from a peer when it is read: quorate documents show NAME",
      );
    }
    const detail = `${documents} in ${directory}, with ${usedBytes} of at most ${bytesMax} bytes`;
    return usedBytes < NEARLY_FULL * bytesMax
      ? ok(detail)
      : warn(detail, REMEDIES.DocumentsUnavailable);
  } catch (error) {
    return warn(messageOf(error));
  }
}
