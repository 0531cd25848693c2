import type { Bytes32, NodeId } from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import { LRUCache } from "lru-cache";

/** What a reply to the ledger's writer is about. Any other signature is about its batch's id. */
export const LEDGER = "ledger";
export type Subject = Bytes32 | typeof LEDGER;

/** Maximum subjects that are remembered. A submitter has only a few batches open at once. */
const SUBJECTS_MAX = 256;
/** A slow trustee may still answer this many of the ledger's newest requests. */
const UNANSWERED_MAX = 4;

interface Requests {
  count: number;
  /** For each trustee, up to which of these requests it has used its allowance. */
  readonly answered: Map<NodeId, number>;
}

/** Allows each trustee one signature for each request that etcd has shown. */
export class SignatureAllowances {
  readonly #requests = new LRUCache<Subject, Requests>({ max: SUBJECTS_MAX });

  onChanges(changes: readonly Change[]): void {
    for (const change of changes)
      if (change.kind === "ledger" && change.nodeId === null) this.#add(LEDGER);
      else if (change.kind === "batch" && change.batch !== null) this.#add(change.id);
      else if (change.kind === "batch") this.#requests.delete(change.id);
  }

  #add(subject: Subject): void {
    const requests = this.#requests.get(subject) ?? { count: 0, answered: new Map() };
    requests.count++;
    this.#requests.set(subject, requests);
  }

  /** Uses one of the trustee's allowances. False if it has none left. */
  take(subject: Subject, nodeId: NodeId): boolean {
    const requests = this.#requests.get(subject);
    if (requests === undefined) return false;
    const answered = Math.max(requests.answered.get(nodeId) ?? 0, requests.count - UNANSWERED_MAX);
    if (answered >= requests.count) return false;
    requests.answered.set(nodeId, answered + 1);
    return true;
  }
}
