// A charter does not change a guard. A departing trustee remains a guardian until the guard's owner
// replaces the list, so the commands that remove a trustee warn about each affected guard.

import type { Charter, Trustee } from "@quorate/core";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { messageOf } from "../../shell/failure.ts";
import type { ListedGuard } from "../../shell/context.ts";
import type { Output } from "../../shell/terminal.ts";

type Cluster = Pick<ClusterAccess, "config" | "readGuards">;

/**
 * Warns about guards that may still trust a trustee whom the next charter removes or gives new
 * keys.
 */
export async function warnOfLeavers(next: Charter, out: Output, cluster: Cluster): Promise<void> {
  const stays = ({ peerId, evmAddress }: Trustee): boolean =>
    next.byPeerId.get(peerId)?.evmAddress === evmAddress;
  const leavers = cluster.config.set.trustees.filter((trustee) => !stays(trustee));
  if (leavers.length === 0) return;
  const names = leavers.map(({ nodeId }) => nodeId);
  const hasWarned = await warnOfGuards(names, out, cluster, { haveLeft: false });
  if (hasWarned && names.some((nodeId) => next.byNodeId.has(nodeId)))
    out.note(
      "A trustee that only renews its keys may keep its guardian, unless that key may be stolen too.",
    );
}

/**
 * Warns about each guard that lists a departing trustee's guardian, or a guardian that no remaining
 * trustee reports.
 * @param options `haveLeft`: the change is in force, so a trustee of the same name is a successor
 * @returns whether it has warned about a guard
 */
export async function warnOfGuards(
  leavers: readonly string[],
  out: Output,
  { readGuards }: Cluster,
  { haveLeft }: { readonly haveLeft: boolean },
): Promise<boolean> {
  if (readGuards === undefined) return false;
  const who = leavers.join(" and ");
  try {
    const guards = await readGuards();
    const warnings = guards.flatMap((guard) => warningOf(guard, leavers, haveLeft) ?? []);
    for (const warning of warnings) out.warn(warning);
    return warnings.length > 0;
  } catch (error) {
    out.warn(
      `not checked whether a guard trusts ${who} as a guardian: ${messageOf(error)}. Compare each guard's guardians yourself: ${COMMAND} guard status`,
    );
    return false;
  }
}

function warningOf(
  guard: ListedGuard,
  leavers: readonly string[],
  haveLeft: boolean,
): string | null {
  const { address, guardians, reports, formerReports } = guard;
  const who = leavers.join(" and ");
  const place = `--guard ${address} --rpc URL`;
  if (guardians === null)
    return `guard ${address} may trust ${who} as a guardian, but its guardians can't be read. See: ${COMMAND} guard status ${place}`;
  // Each trustee reports its own guardian address unverified, so the remaining trustees' reports
  // take precedence. Otherwise a departing trustee could claim another trustee's guardian, and get
  // it removed.
  const staying = reports.filter(({ nodeId }) => haveLeft || !leavers.includes(nodeId));
  const leaving = (haveLeft ? formerReports : reports).filter(({ nodeId }) =>
    leavers.includes(nodeId),
  );
  const others = guardians.filter((guardian) => !staying.some((one) => one.guardian === guardian));
  if (others.length === 0) return null;
  const theirs = others.filter((guardian) => leaving.some((one) => one.guardian === guardian));
  const unknown = others.filter((guardian) => !theirs.includes(guardian));
  const commandWithout = (removed: readonly string[], ...more: readonly string[]): string => {
    const kept = guardians.filter((guardian) => !removed.includes(guardian));
    return `\n  ${COMMAND} guard set-guardians ${[...kept, ...more, "NEW_GUARDIAN"].join(" ")} ${place}`;
  };
  const unreported = `No remaining trustee's watch reports ${unknown.join(", ")}`;
  if (theirs.length > 0) {
    const doubt = unknown.length > 0 ? ` ${unreported} either.` : "";
    return `guard ${address} still trusts ${who} as a guardian, who can pause it and approve its holds: ${theirs.join(", ")}.${doubt} Compare that with the bridge file. This prints the owner's call that replaces the guardian:${commandWithout(theirs)}`;
  }
  const replace =
    unknown.length === 1 ? commandWithout(unknown) : commandWithout(unknown, "THOSE_THAT_STAY");
  return `guard ${address} may still trust ${who} as a guardian. ${unreported}. The bridge file names each guardian. If it names ${who}, this prints the owner's call that replaces the guardian:${replace}`;
}
