import type { Violation } from "@quorate/core";
import {
  type BanEntry,
  type Change,
  type StandaloneViolation,
  StoreError,
  type ViolationsPage,
} from "@quorate/ports";
import type { OpenViolation, SharedTally } from "./memory-tally-shared.ts";

/** Part of a mutation: its caller publishes. */
export function setBan(shared: SharedTally, ban: BanEntry): void {
  shared.bans.set(ban.peerId, { ban, version: shared.nextRevision });
}

export function restoreBan(
  shared: SharedTally,
  { violation, ban }: StandaloneViolation,
  version: bigint,
): boolean {
  if ((shared.bans.get(ban.peerId)?.version ?? 0n) !== version) return false;
  const key = violationKey(violation);
  shared.strayViolations.delete(key);
  (shared.transactions.get(violation.txId)?.violations ?? shared.strayViolations).set(
    key,
    violation,
  );
  setBan(shared, ban);
  shared.publish([
    { kind: "violation", violation },
    { kind: "ban", peerId: ban.peerId, ban },
  ]);
  return true;
}

export function recordViolation(
  shared: SharedTally,
  { violation, ban }: { readonly violation: OpenViolation; readonly ban: BanEntry },
): boolean {
  const { txId, peerId } = violation;
  const key = violationKey(violation);
  const known = shared.transactions.get(txId)?.violations ?? shared.strayViolations;
  if (known.has(key) || shared.strayViolations.has(key)) return false;
  known.set(key, violation);
  const changes: Change[] = [{ kind: "violation", violation }];
  const before = shared.bans.get(peerId)?.ban;
  if (before === undefined || (before.grade === "OPINION" && ban.grade === "PROOF")) {
    setBan(shared, ban);
    changes.push({ kind: "ban", peerId, ban });
  }
  shared.publish(changes);
  return true;
}

export const violationKey = ({
  txId,
  peerId,
  type,
}: Pick<Violation, "txId" | "peerId" | "type">): string => `${txId}/${peerId}/${type}`;

const CURSOR_PREFIX = "violations/";

export function pageOfViolations(
  shared: SharedTally,
  { after, limit }: { readonly after: string | null; readonly limit: number },
): ViolationsPage {
  const from = after === null ? "" : Buffer.from(after, "base64url").toString("latin1");
  const isCursor = Buffer.from(from, "latin1").toString("base64url") === after;
  if (after !== null && !(isCursor && from.startsWith(CURSOR_PREFIX)))
    throw new StoreError("REFUSED", "unknown place to continue the list at", { retryable: false });
  const all = new Map(shared.strayViolations);
  for (const { violations } of shared.transactions.values())
    for (const [key, violation] of violations) all.set(key, violation);
  const rest = [...all]
    .filter(([key]) => `${CURSOR_PREFIX}${key}` > from)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const page = rest.slice(0, limit);
  const last = rest.length > limit ? page.at(-1) : undefined;
  return {
    violations: page.map(([, violation]) => violation),
    next:
      last === undefined
        ? null
        : Buffer.from(`${CURSOR_PREFIX}${last[0]}`, "latin1").toString("base64url"),
  };
}
