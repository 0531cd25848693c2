// Verifies evidence that was signed by the legacy release, which had no charters. This entry point
// loads no network module.
export { verifyEvidenceFile } from "./evidence/evidence-file.ts";
export { evidenceFile, hasEvidenceMark } from "./evidence/file-shape.ts";
export { loadClusterFile, readTrusteeSet, trusteeSetFingerprint } from "./evidence/trustee-set.ts";
export { verifyStoredEvidence } from "./evidence/violations.ts";
