// The part of "quorate/consumer" that reads results. The released package ships the declarations of
// these files alone, so their exported types must not refer to any others.

export type { Block, Cluster, Provider } from "./cluster.ts";
export { keyOf, questionIdOf } from "./ids.ts";
export { type QuestionResult, questionResultOf, resultOf, resultsOf } from "./results.ts";
export { type Cell, fetchRow, type ProvenRow, type RowOptions, verifyRow } from "./rows.ts";
export { type DocumentOptions, verifyDocument } from "./verify-document.ts";
export { type VerificationCode, VerificationError, verifyResult } from "./verify-result.ts";
