import type { NodeId, PeerId, QuestionName, Value } from "@quorate/core";

/** All that the documents need to know of a question. */
export interface QuestionValues {
  /** This trustee's value. Null if its backend has not asked the question. */
  readonly own: Value | null;
  /** The final result, or null. */
  readonly result: Value | null;
  /** Whether the node may still vote, or waits for a result that the chain has lost. */
  readonly isOpen: boolean;
  /** When the question last changed its state, in ms since the Unix epoch. 0 if it is unknown. */
  readonly changedAtMs: number;
  /** The other trustees' values, as far as this node shows them. */
  readonly values: ReadonlyMap<NodeId, Value>;
}

export interface Peer {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
}

/** The rest of the node, as the documents see it. */
export interface Cluster {
  /** @throws if the file of questions fails */
  factsOf(name: QuestionName): QuestionValues;
  /** The other trustees of the current charter. */
  peers(): readonly Peer[];
  valueBits(): number;
}

/** The trustees that have this value. */
export function trusteesWith({ values }: QuestionValues, value: Value): readonly NodeId[] {
  return [...values].flatMap(([nodeId, theirs]) => (theirs === value ? nodeId : []));
}
