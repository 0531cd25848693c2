/** What is wrong with a setting. Nothing in it repeats what was given: that may be a secret, there or by mistake. */
export interface Problem {
  /** Which setting, as a path. */
  readonly path: string;
  /** Where it came from: a file's path, an environment variable, a flag, or nothing at all. */
  readonly source: string;
  readonly message: string;
}
