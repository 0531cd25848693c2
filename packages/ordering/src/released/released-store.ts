import type { PeerId } from "@quorate/core";
import { type SignatureAnswers, StoreError, type TallyStore } from "@quorate/ports";
import type { Exchange } from "../delivery/exchange.ts";
import type { LogStore } from "../log-store.ts";
import type { NoteOf } from "../peers/notes.ts";
import { RELEASED_READER } from "./log-reader.ts";

type EtcdMethod =
  | "start"
  | "stop"
  | "lineage"
  | "initCluster"
  | "commit"
  | "restoreBan"
  | keyof typeof RELEASED_READER;

export type ReleasedStore = Pick<TallyStore, EtcdMethod> & SignatureAnswers & PresenceMethods;

interface PresenceMethods {
  greet(to: PeerId | null): void;
  beat(): void;
  onHello(from: PeerId, note: NoteOf<"hello">): void;
  onEcho(note: NoteOf<"echo">): void;
}

/**
 * Gives the consensus log's store the interface of etcd's store, as in releases 0.1.0 and 0.2.0.
 * Batches to sign then arrive through its `watch`, and signatures are returned through its
 * `answer`.
 */
export function withReleasedMethods(store: LogStore, exchange: Exchange): LogStore & ReleasedStore {
  exchange.listen({
    onAsked: (id, batch) => store.publish([{ kind: "batch", id, batch }]),
    onWithdrawn: (id) => store.publish([{ kind: "batch", id, batch: null }]),
    onSignature: (batchId, signer, signature) =>
      store.publish([{ kind: "signature", batchId, signer, signature }]),
  });
  const methods: ReleasedStore = {
    ...RELEASED_READER,
    answer: (...reply) => exchange.answer(...reply),
    asked: (options) => exchange.asked(options),
    start: async () => {},
    stop: async () => {},
    lineage: async () => ({ id: "trustees", revision: await store.revision() }),
    initCluster: async () => "exists",
    commit: async () => {
      throw new StoreError("REFUSED", "in BFT mode the store accepts votes, but not commits", {
        retryable: false,
      });
    },
    restoreBan: async () => false,
    greet: (to) => store.roster.greet(to),
    beat: () => store.roster.beat(),
    onHello: (from, note) => store.roster.onHello(from, note),
    onEcho: (note) => store.roster.onEcho(note),
  };
  return Object.assign(store, methods);
}
