import { randomInt } from "node:crypto";
import { verifyEvidenceFile } from "@quorate/core";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { tamper } from "@quorate/testkit";

/** Bytes that are changed one at a time to see that each change is noticed; core's own tests change every one. */
const FLIPS = 32;

/** Verifies an exported evidence file with nothing but its bytes: no network, no database. */
export function checkEvidence(file: Uint8Array) {
  const check = (bytes: Uint8Array) => verifyEvidenceFile(bytes, verifyEd25519);
  const refused = (sentence: string) => ({ verified: false, nodeId: null, sentence });
  const found = check(file);
  if (!found.ok) return refused(found.error);
  for (const at of Array.from({ length: FLIPS }, () => randomInt(file.length)))
    if (check(tamper(file, at, 1 << randomInt(8))).ok)
      return refused(`the file is still good with its byte ${at} changed`);
  return { verified: true, nodeId: found.value.accused.nodeId, sentence: found.value.finding };
}
