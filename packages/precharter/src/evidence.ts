// Verifies what the pre-charter release signed. Nothing here loads a network module.
export { verifyEvidenceFile } from "./evidence/evidence-file.ts";
export { hasEvidenceMark } from "./evidence/file-shape.ts";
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
