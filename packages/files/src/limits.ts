const KIB = 1024;
const MIB = 1024 * KIB;

/** The largest file of each kind. Each bound leaves room for UTF-16 and wide indentation. */
export const FILE_BYTES_MAX = {
  /** Keys, passwords and tokens. A TLS key may share its file with a chain of certificates. */
  secret: 256 * KIB,
  /** All other files that people save. The largest are evidence, and bundles of authorities. */
  document: 4 * MIB,
  /** What a process keeps and reads whole: 2,000 charters of 100 trustees fit. */
  kept: 64 * MIB,
} as const;

/** A syntax tree takes 100 times the memory of dense JSON. Real files have under 5,000 values. */
export const JSON_VALUES_MAX = 50_000;
