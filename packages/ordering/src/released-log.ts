import type { PeerId, SignedCharter, TxId } from "@quorate/core";
import {
  type ChangeSet,
  type NodeCharters,
  type OrderingHost,
  StoreError,
  type TallyStore,
} from "@quorate/ports";
import type { ReplicatedTally } from "./replicated/tally.ts";
import type { NoteOf } from "./peers/notes.ts";

// What release 0.1.0 offered to callers of `LogReader` and `TrusteesLog`. Quorate needs none of it.

export const RELEASED_READER: Pick<TallyStore, "restoreCharters" | "advanceCharter"> = {
  restoreCharters: async () => {},
  advanceCharter: async () => "conflict",
};

type EtcdMethod = "start" | "stop" | "lineage" | "initCluster" | "commit" | "restoreBan";

export type ReleasedStore = Pick<TallyStore, EtcdMethod> & PresenceMethods;

interface PresenceMethods {
  greet(to: PeerId | null): void;
  beat(): void;
  onHello(from: PeerId, note: NoteOf<"hello">): void;
  onEcho(note: NoteOf<"echo">): void;
}

/** What these adapters use of `LogStore`. */
interface Store extends Pick<TallyStore, "revision" | "advanceCharter"> {
  readonly roster: PresenceMethods;
  readonly tally: ReplicatedTally;
}

export function withReleasedMethods<S extends Store>(store: S): S & ReleasedStore {
  const methods: ReleasedStore = {
    start: async () => {},
    stop: async () => {},
    lineage: async () => ({ id: "trustees", revision: await store.revision() }),
    initCluster: async () => "exists",
    commit: async () => {
      throw new StoreError("REFUSED", "the log takes votes, and no commits", { retryable: false });
    },
    restoreBan: async () => false,
    greet: (to) => store.roster.greet(to),
    beat: () => store.roster.beat(),
    onHello: (from, note) => store.roster.onHello(from, note),
    onEcho: (note) => store.roster.onEcho(note),
  };
  return Object.assign(store, methods);
}

/** The node that `wire` took. An empty change set told of ids that it had seen in the contract. */
export interface ReleasedHost
  extends Pick<OrderingHost, "standingOf" | "lookAtContract" | "noteGaps"> {
  readonly committed: {
    subscribe(listener: (set: ChangeSet, touched: ReadonlySet<TxId>) => void): unknown;
  };
}

export function hostOf(node: OrderingHost | ReleasedHost, store: Store): OrderingHost {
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

/** Such a node reports the contract's next charter through `advanceCharter`. */
function chartersReportedTo(store: Store): NodeCharters {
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

/** Of the recorder that `wire` returned. */
export const RELEASED_RECORDER = { failingSinceMs: null } as const;
