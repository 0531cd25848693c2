const KIB = 1024;
const MIB = 1024 * KIB;

/**
 * The maximum size of each kind of file. Each limit leaves room for UTF-16 and wide indentation.
 */
export const FILE_BYTES_MAX = {
  /**
   * The limit for keys, passwords and tokens. It allows for a TLS key that shares its file with a
   * chain of certificates.
   */
  secret: 256 * KIB,
  /**
   * The limit for other files that users provide and that are read whole. The largest are evidence
   * files and CA bundles.
   */
  document: 4 * MIB,
  /**
   * The limit for state files that a process writes itself and reads whole. 2,000 charters of 100
   * trustees fit.
   */
  kept: 64 * MIB,
  /** The limit for a file of votes, and for a list as a user gives it. */
  rows: 500 * MIB,
} as const;

/**
 * Maximum values in a JSON file, because its syntax tree takes 100 times the memory of dense JSON.
 * Real files have under 5,000 values.
 */
export const JSON_VALUES_MAX = 50_000;
