/**
 * What happens to a transaction with a proven dissenter before it is submitted (R6).
 * strict-abort: it is aborted; each Byzantine trustee
 * can so kill every open transaction once, and is then out.
 * quarantine-and-continue: the dissenter is set aside, and it goes on while t identical votes remain.
 */
export type DissentPolicy = "strict-abort" | "quarantine-and-continue";

/**
 * The newest version of the rules. This release decides by every version up to it, and refuses a
 * charter that names a newer one. The versions differ only in the trustees' log.
 */
export const RULES_VERSION = 2;

/** By what all trustees judge alike. They stand in the charter, and nowhere else. */
export interface Rules {
  readonly version: 1 | typeof RULES_VERSION;
  readonly policy: DissentPolicy;
  /** How long a reached threshold stays open for dissent, in ms, unless all expected trustees agree at once (R5). */
  readonly settleMs: number;
  /** How long a transaction waits for votes once its clock runs (`hasClock`), in ms. */
  readonly deadlineMs: number;
}

/**
 * The version stays 1, so that a charter which a program builds from these keeps its fingerprint.
 * The commands that create a cluster set `RULES_VERSION`.
 */
export const DEFAULT_RULES: Rules = {
  version: 1,
  policy: "strict-abort",
  settleMs: 500,
  deadlineMs: 30_000,
};

const BOUNDS = {
  settleMs: [0, 600_000],
  deadlineMs: [100, 86_400_000],
} as const;

/** What is impossible about rules; empty when a cluster can run by them. */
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
