// Verifies evidence that was signed by the legacy release, which had no charters. This entry point
// loads no network module.
export { verifyEvidenceFile } from "./evidence/evidence-file.ts";
export { evidenceFile, hasEvidenceMark } from "./evidence/file-shape.ts";
export {
  loadClusterFile,
  readTrusteeSet,
  type Trustee,
  type TrusteeSet,
  type TrusteeSets,
  trusteeSetFingerprint,
} from "./evidence/trustee-set.ts";
export { type Finding, verifyStoredEvidence } from "./evidence/violations.ts";
export { decodeVote, verifyVote, type Vote, voteFromJson } from "./evidence/vote.ts";
