import type { Charter, PeerId } from "@quorate/core";
import type { NodeCharters } from "@quorate/core/ports";
import { faultsOf } from "../../consensus/messages.ts";
import type { LocalLog } from "../peers/local-log.ts";

export interface GuestSources {
  readonly self: PeerId;
  readonly store: Pick<LocalLog, "tally" | "offered">;
  readonly charters: NodeCharters;
  /** The current wall-clock time. */
  readonly nowMs: number;
}

/**
 * The peers outside the committee that may follow the consensus log. Future trustees catch up
 * before their charter takes effect. Former trustees keep signing their epoch's results for as long
 * as the contract accepts their signatures.
 */
export function guestsOf(sources: GuestSources): PeerId[] {
  const { tally } = sources.store;
  const charters = [...sources.charters.counting(), ...backed(sources)];
  const peers = new Set(charters.flatMap(({ byPeerId }) => [...byPeerId.keys()]));
  return [...peers].filter(
    (peerId) => !tally.charter.byPeerId.has(peerId) && !tally.isKnown({ peerId }),
  );
}

/**
 * The open charter proposals that f + 1 trustees have approved, so that Byzantine trustees alone
 * cannot admit an outsider. An approval counts only if it came from that trustee's own node, which
 * avoids verifying signatures.
 */
function backed({ self, store, charters, nowMs }: GuestSources): Charter[] {
  const inForce = charters.verified().at(-1)?.charter ?? store.tally.charter;
  const approved = store.offered().flatMap(({ source, proposals }) => {
    const address = inForce.byPeerId.get(source ?? self)?.evmAddress;
    return proposals
      .filter(({ approvals }) => approvals.some(({ signer }) => signer === address))
      .map(({ charter: { charter } }) => ({ address, charter }));
  });
  const open = approved.filter(
    ({ charter }) =>
      charter.previous === inForce.fingerprint && charter.validUntilSeconds * 1_000 >= nowMs,
  );
  return [...Map.groupBy(open, ({ charter }) => charter.fingerprint).values()]
    .filter(
      (all) => new Set(all.map(({ address }) => address)).size > faultsOf(inForce.trustees.length),
    )
    .flatMap((all) => all[0]?.charter ?? []);
}
