/**
 * What happens to an id if a trustee provably dissents before the id is submitted.
 *
 * Under `strict-abort` the id is aborted. Each Byzantine trustee can thus abort every open id once,
 * and is then banned.
 *
 * Under `quarantine-and-continue` the dissenter is ignored, and the id proceeds as long as t
 * identical votes remain.
 */
export type DissentPolicy = "strict-abort" | "quarantine-and-continue";

/**
 * The newest rules version. This release supports every version up to it, and refuses a charter
 * with a newer one.
 */
export const RULES_VERSION = 3;

/**
 * The rules by which all trustees judge votes. Only the charter sets them, so every trustee uses
 * the same ones.
 */
export interface Rules {
  readonly version: 1 | 2 | typeof RULES_VERSION;
  readonly policy: DissentPolicy;
  /**
   * How long an id that has reached the threshold waits for dissent, in ms. A unanimous id does not
   * wait.
   */
  readonly settleMs: number;
  /** How long an id waits for votes once its deadline has started (`hasClock`), in ms. */
  readonly deadlineMs: number;
}

/**
 * The default voting rules. `version` stays 1, so that a charter which a program builds from these
 * defaults keeps its fingerprint. The commands that create a cluster override it with
 * `RULES_VERSION`.
 */
export const DEFAULT_RULES: Rules = {
  version: 1,
  policy: "strict-abort",
  settleMs: 500,
  deadlineMs: 30_000,
};

/**
 * Whether every trustee that votes under these rules sends pre-votes. Releases up to 0.7.0 send
 * none, and refuse a charter with rules version 3.
 */
export function requiresPreVotes(rules: { readonly version: number }): boolean {
  return rules.version >= 3;
}

const BOUNDS = {
  settleMs: [0, 600_000],
  deadlineMs: [100, 86_400_000],
} as const;

/** Lists why the rules are invalid. Empty if they are valid. */
export function rulesProblems(rules: Rules): readonly string[] {
  const problems: string[] = [];
  const version: number = rules.version;
  if (!Number.isInteger(version) || version < 1 || version > RULES_VERSION)
    problems.push(
      `the rules are version ${version}, and this release decides by versions 1 to ${RULES_VERSION}`,
    );
  for (const [name, [min, max]] of Object.entries(BOUNDS)) {
    const value = rules[name as keyof typeof BOUNDS];
    if (!Number.isInteger(value) || value < min || value > max)
      problems.push(`rules.${name} must be a whole number from ${min} to ${max}, but is ${value}`);
  }
  return problems;
}
