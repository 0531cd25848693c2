import { type Charter, makeCharter, type Trustee, thresholdProblems } from "../charter/charter.ts";
import type { NodeId } from "../ids.ts";
import { parseEpoch } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, type Result, unwrap } from "../result.ts";
import type { LogRestart } from "../charter/restart.ts";
import type { Rules } from "../charter/rules.ts";
import { safeThreshold } from "../charter/threshold.ts";

/** The next charter, or the reasons why the change is invalid. */
export type CharterChange = Result<Charter, readonly string[]>;

/** The parameters that every kind of charter change takes. */
export interface ChangeTerms {
  /**
   * The last block time at which the contract accepts the new charter, in seconds since the Unix
   * epoch.
   */
  readonly validUntilSeconds: number;
  /** How many trustees must agree under the new charter. Defaults to the current threshold. */
  readonly threshold?: number | undefined;
}

/**
 * Builds the next charter with one trustee added. The threshold is unchanged unless `terms` sets
 * it.
 */
export function addTrustee(set: Charter, trustee: Trustee, terms: ChangeTerms): CharterChange {
  const problems: string[] = [];
  const { nodeId, peerId } = trustee;
  const named = set.byNodeId.get(nodeId);
  if (named !== undefined)
    problems.push(
      named.peerId === peerId
        ? `${nodeId} is a trustee of epoch ${set.epoch} already, with this key`
        : `${nodeId} is a trustee of epoch ${set.epoch} already, with another key (${named.peerId}): replace it, or take another name`,
    );
  const keyed = set.byPeerId.get(peerId);
  // Refuse a key that is already listed under another name, because its owner would get two votes.
  if (keyed !== undefined && keyed !== named)
    problems.push(`peer id ${peerId} is that of trustee ${keyed.nodeId} already`);
  const { evmAddress } = trustee;
  const paid = set.trustees.find((t) => t.evmAddress === evmAddress && t !== named);
  if (paid !== undefined)
    problems.push(`EVM address ${evmAddress} is that of trustee ${paid.nodeId} already`);
  return next(set, { trustees: [...set.trustees, trustee] }, terms, problems);
}

/**
 * Builds the next charter with one trustee removed. The threshold is unchanged unless `terms` sets
 * it, and must not exceed the number of remaining trustees.
 */
export function removeTrustee(set: Charter, nodeId: NodeId, terms: ChangeTerms): CharterChange {
  if (!set.byNodeId.has(nodeId)) {
    const names = set.trustees.map((t) => t.nodeId).join(", ");
    const unknown = `${nodeId} is not a trustee of epoch ${set.epoch} (these are: ${names})`;
    return err([unknown, ...problemsOf(set.trustees.length, terms.threshold ?? set.threshold)]);
  }
  const left = set.trustees.filter((t) => t.nodeId !== nodeId);
  return next(set, { trustees: left }, terms, []);
}

/** The next charter with the same trustees and another threshold. */
export function changeThreshold(
  set: Charter,
  terms: ChangeTerms & { readonly threshold: number },
): CharterChange {
  const { threshold } = terms;
  const same = threshold === set.threshold;
  const problems = same ? [`threshold ${threshold} is in force in epoch ${set.epoch} already`] : [];
  return next(set, {}, terms, problems);
}

/** The next charter with the same trustees and other rules. */
export function changeRules(
  set: Charter,
  change: Partial<Rules>,
  terms: ChangeTerms,
): CharterChange {
  const rules = { ...set.rules, ...change };
  if (rules.version < set.rules.version)
    return err([`rules version ${set.rules.version} is in force, and a version is never lowered`]);
  const same = JSON.stringify(rules) === JSON.stringify(set.rules);
  return next(set, { rules }, terms, same ? ["these rules are in force already"] : []);
}

/** The same charter with the next epoch. */
export function renewCharter(set: Charter, terms: ChangeTerms): CharterChange {
  return next(set, {}, terms, []);
}

/**
 * The next charter, which restarts the consensus log after the given block. It raises rules version
 * 1 to 2, which a restart needs. It goes no higher, because a halted cluster cannot check that all
 * its nodes support a newer version.
 */
export function restartLog(set: Charter, restart: LogRestart, terms: ChangeTerms): CharterChange {
  const version = set.rules.version === 1 ? 2 : set.rules.version;
  return next(set, { restart, rules: { ...set.rules, version } }, terms, []);
}

function next(
  set: Charter,
  change: Partial<Pick<Charter, "trustees" | "rules" | "restart">>,
  { validUntilSeconds, threshold = set.threshold }: ChangeTerms,
  found: readonly string[],
): CharterChange {
  const { trustees } = { ...set, ...change };
  const problems = [...found, ...problemsOf(trustees.length, threshold)];
  if (problems.length > 0) return err(problems);
  return makeCharter({
    ...set,
    restart: undefined,
    ...change,
    threshold,
    validUntilSeconds,
    epoch: unwrap(parseEpoch(set.epoch + 1)),
    previous: set.fingerprint,
  });
}

/**
 * Lists why N trustees and threshold t are not a valid combination, and suggests a safe threshold.
 */
function problemsOf(trusteeCount: number, threshold: number): readonly string[] {
  const problems = thresholdProblems(trusteeCount, threshold);
  const countFits = trusteeCount >= 1 && trusteeCount <= LIMITS.trusteesMax;
  if (problems.length === 0 || !countFits) return problems;
  return problems.map(
    (problem) =>
      `${problem}; a safe threshold for ${trusteeCount} is ${safeThreshold(trusteeCount)}`,
  );
}
