import type { SignedCharter, TxId } from "@quorate/core";
import type { ChangeSet, Check, NodeCharters, OrderingHost, RecorderHooks } from "@quorate/ports";
import type { Deliverer } from "../delivery/deliverer.ts";
import { LogOrdering, type LogOrderingDependencies } from "../log-ordering.ts";
import type { LogStore } from "../log-store.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { CallbackCourierDependencies } from "./callback-courier.ts";
import { type ReleasedDeliverer, withCourier } from "./released-deliverer.ts";
import { type ReleasedStore, withReleasedMethods } from "./released-store.ts";

export interface LogDependencies extends LogOrderingDependencies {
  readonly send: CallbackCourierDependencies["send"];
}

/**
 * The consensus log as releases 0.1.0 and 0.2.0 offered it to other programs. A node runs
 * `LogOrdering`.
 */
export class TrusteesLog extends LogOrdering {
  declare readonly store: LogStore & ReleasedStore;
  declare readonly deliverer: Deliverer & ReleasedDeliverer;

  constructor(dependencies: LogDependencies) {
    super(dependencies);
    const { store, exchange, deliverer } = this;
    withReleasedMethods(store, exchange);
    withCourier(deliverer, { ...dependencies, store, exchange });
  }

  override wire(
    host: OrderingHost | ReleasedHost,
    hooks: RecorderHooks,
  ): Mempool & { readonly failingSinceMs: null } {
    return Object.assign(super.wire(hostOf(host, this.store), hooks), { failingSinceMs: null });
  }

  override checks(): readonly Check[] {
    return super.checks().toSpliced(1, 0, ...this.deliverer.checks());
  }
}

/**
 * The node interface that `wire` took in release 0.1.0. It used an empty change set to report ids
 * that it had seen in the contract.
 */
export interface ReleasedHost
  extends Pick<OrderingHost, "standingOf" | "lookAtContract" | "noteGaps"> {
  readonly committed: {
    subscribe(listener: (set: ChangeSet, touched: ReadonlySet<TxId>) => void): unknown;
  };
}

function hostOf(node: OrderingHost | ReleasedHost, store: LogStore & ReleasedStore): OrderingHost {
  if ("observe" in node) return node;
  return {
    charters: chartersReportedTo(store),
    standingOf: (snapshot) => node.standingOf(snapshot),
    lookAtContract: (txId, options) => node.lookAtContract(txId, options),
    noteGaps: () => node.noteGaps(),
    observe: (listener) => {
      node.committed.subscribe(({ changes }, txIds) => {
        if (changes.length === 0) listener({ kind: "confirmed", txIds });
      });
    },
  };
}

/**
 * Adapts a node of release 0.1.0, which reports the contract's next charter by calling
 * `advanceCharter`.
 */
function chartersReportedTo(store: LogStore & ReleasedStore): NodeCharters {
  let reported: SignedCharter | null = null;
  store.advanceCharter = async (next) => {
    reported = next;
    return "conflict";
  };
  const verified = (): readonly SignedCharter[] => {
    const { head, charter } = store.tally;
    return reported?.charter.previous === charter.fingerprint
      ? [...head.charters, reported]
      : head.charters;
  };
  return {
    verified,
    counting: () =>
      verified()
        .slice(-2)
        .map(({ charter }) => charter)
        .reverse(),
    closedAt: () => null,
  };
}
