import { LIMITS, parseTxId, type TxId } from "@quorate/core";
import { ABORT_REQUEST_IDS_MAX, type AbortRequests } from "@quorate/core/ports";
import * as op from "../client/ops.ts";
import type { Etcd } from "../layout/changes.ts";

/**
 * The first line of a node's request for missed abort certificates. Each further line is a
 * transaction id.
 */
const FORMAT = "quorate-abort-request/1";

/**
 * Stores nodes' requests for missed abort certificates. Each node has one key, so the space is
 * bounded even if no submitter reads them.
 */
export function abortRequestsIn({ hosts, keys }: Etcd): AbortRequests {
  return {
    requestAborts: async (nodeId, txIds, options) => {
      const success = [op.put(keys.abortRequest(nodeId), [FORMAT, ...txIds].join("\n"))];
      await hosts.write("signing", { success }, options);
    },

    takeAbortRequests: async (options) => {
      const range = { ...op.below(keys.abortRequests), limit: LIMITS.trusteesMax };
      const { kvs } = await hosts.range("signing", range, options);
      if (kvs.length === 0) return [];
      await hosts.txn("signing", { success: [op.removeRange(keys.abortRequests)] }, options);
      return kvs.map(({ value }) => idsIn(op.textOf(value))).filter((txIds) => txIds.length > 0);
    },
  };
}

function idsIn(request: string): readonly TxId[] {
  const [format, ...lines] = request.split("\n", 1 + ABORT_REQUEST_IDS_MAX);
  if (format !== FORMAT) return [];
  return lines.flatMap((line) => {
    const txId = parseTxId(line);
    return txId.ok ? [txId.value] : [];
  });
}
