import { err, ok, type Result } from "./result.ts";

/**
 * The newest version of each file format that this release reads. A file without a format mark is
 * version 1. Databases are not listed, because their version is that of their last migration.
 * docs/internals/formats.md lists all formats with their marks.
 */
export const FORMATS = {
  accusationJournal: 1,
  backup: 1,
  bans: 1,
  card: 2,
  certificate: 1,
  charter: 1,
  charters: 1,
  configuration: 1,
  devState: 1,
  evidence: 2,
  ledger: 1,
  ledgerHead: 1,
  ledgerPledge: 1,
  list: 1,
  listIndex: 1,
  listManifest: 1,
  oldIds: 1,
  outcomeJournal: 2,
  questionsSynced: 1,
  tokens: 1,
} as const;

/** Versions of a cluster's keys in etcd. `quorate cluster upgrade` raises a cluster's version. */
export const DATA_VERSIONS = {
  /** The data version that release 0.1.0 reads and writes. */
  oldest: 2,
  /**
   * The first data version that keeps etcd small: open ids are indexed, confirmed results may be
   * deleted, and votes may share one Merkle proof.
   */
  bounded: 3,
  /** The version of a newly created cluster. */
  newest: 3,
} as const;

/**
 * Whether a cluster has the features that `quorate cluster upgrade` enables. A cluster without a
 * data version does not.
 */
export function isUpgraded({
  dataVersion,
}: {
  readonly dataVersion?: number | undefined;
}): boolean {
  return (dataVersion ?? DATA_VERSIONS.oldest) >= DATA_VERSIONS.bounded;
}

/** Reads the number of a format's version from JSON. */
export function readFormatVersion(input: unknown, at: string): Result<number, string> {
  const isVersion = typeof input === "number" && Number.isSafeInteger(input) && input >= 1;
  return isVersion ? ok(input) : err(`${at} is not a version number`);
}

/**
 * The error message for data written by a newer release.
 * @param subject names the file or the store
 */
export function newerFormatMessage(subject: string, found: number, supported: number): string {
  return `${subject} has format version ${found}, and this release reads up to version ${supported}. It was left unchanged: run the newer release that wrote it`;
}

/**
 * The error message for data written by the release that predates charters.
 * @param subject names the file or the store
 */
export function precharterMessage(subject: string): string {
  return `${subject} is from the pre-charter release. It was left unchanged: take it into a new cluster with \`quorate migrate\``;
}

/**
 * Thrown for data written by a newer release. The data is not damaged, so a caller must never
 * repair or replace it.
 */
export class NewerFormatError extends Error {
  override readonly name = "NewerFormatError";
  readonly code = "NEWER_FORMAT";
  readonly found: number;
  readonly supported: number;

  constructor(subject: string, found: number, supported: number) {
    super(newerFormatMessage(subject, found, supported));
    this.found = found;
    this.supported = supported;
  }
}
