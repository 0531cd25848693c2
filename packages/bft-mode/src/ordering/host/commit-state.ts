import type { Deliverer } from "../delivery/deliverer.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { ReplicatedLedger } from "../replicated/ledger.ts";

/**
 * Commits the state changes of the executed blocks. The stored state must never be ahead of the
 * blocks on disk.
 */
export function commitState(store: LocalLog, ledger: ReplicatedLedger, deliverer: Deliverer): void {
  const { state, blocks, tally } = store;
  state.db.begin();
  ledger.save();
  state.putHead(tally.head);
  deliverer.save();
  blocks.sync();
  state.db.commit();
}
