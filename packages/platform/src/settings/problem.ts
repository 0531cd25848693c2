/**
 * A problem with a setting. It never quotes the given value, which may be a secret, even in a
 * setting that should not hold one.
 */
export interface Problem {
  /** The setting's dotted path. */
  readonly path: string;
  /** Where the value came from: a file's path, an environment variable or a flag. */
  readonly source: string;
  readonly message: string;
}
