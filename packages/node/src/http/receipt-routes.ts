import { type Checked, NODE_API, type ReceiptList } from "@quorate/api";
import { type Receipt, verifyReceipt, type Verify } from "@quorate/core";
import type { ReceiptBook } from "@quorate/engine";
import { type OpsServer, serve } from "@quorate/http";
import type { ClusterConfig, TallyStore } from "@quorate/ports";
import { inTime, nullWhenAway } from "./store-reads.ts";

/** Receipts looked through when only some are wanted, 3 MB. */
const SCANNED_MAX = 5_000;

export interface ReceiptContext {
  readonly node: {
    readonly receipts: Pick<ReceiptBook, "recent">;
    /** Not the store's word: whoever writes there could make genuine receipts look forged. */
    readonly config: Pick<ClusterConfig, "sets">;
  };
  readonly store: Pick<TallyStore, "readReceipts">;
  readonly verify: Verify;
}

/**
 * `GET /v1/receipts?limit&tx&reason&node`: what was refused in the last hour by all nodes, newest first. `complete`
 * is false when there may be more: etcd does not answer, or not all of it was looked through.
 */
export function addReceiptRoutes(app: OpsServer["app"], context: ReceiptContext): void {
  serve(app, NODE_API.routes.receipts, ({ query }) => answer(context, query));
}

type Query = Checked<typeof NODE_API.routes.receipts>["query"];

async function answer(context: ReceiptContext, query: Query): Promise<ReceiptList> {
  const { node, store, verify } = context;
  const filtered = (query.tx ?? query.reason ?? query.node) !== undefined;
  // While etcd is away this node still tells its own.
  const stored = await store
    .readReceipts(filtered ? SCANNED_MAX : query.limit, inTime())
    .catch(nullWhenAway);
  const receipts = distinct([...node.receipts.recent(), ...(stored ?? [])])
    .filter((receipt) => isWanted(receipt, query))
    .slice(0, query.limit)
    .map((receipt) => ({
      ...receipt,
      verified: verifyReceipt(receipt, node.config.sets, verify).ok,
    }));
  const all = !filtered || (stored?.length ?? 0) < SCANNED_MAX;
  return { receipts, complete: stored !== null && (all || receipts.length === query.limit) };
}

/** Newest first. Two that differ in anything are two: a forged one must not hide the real one. */
function distinct(receipts: readonly Receipt[]): readonly Receipt[] {
  const byContent = new Map(receipts.map((r) => [JSON.stringify(r, Object.keys(r).sort()), r]));
  return [...byContent.values()].sort(
    (a, b) => b.issuedAtMs - a.issuedAtMs || b.sequence - a.sequence,
  );
}

function isWanted(receipt: Receipt, { tx, reason, node }: Query): boolean {
  return (
    (tx === undefined || receipt.txId === tx) &&
    (reason === undefined || receipt.reason === reason) &&
    (node === undefined || receipt.nodeId === node || receipt.peerId === node)
  );
}
