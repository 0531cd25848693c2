import { ApiError, type NodeClient, type NodeStatus } from "@quorate/api";
import { passesChecksum } from "@quorate/chain-evm/internal";
import type { RouteSettings } from "@quorate/settings/internal";

/**
 * - `verified`: the consumer names this cluster and this source.
 * - `unverifiable`: the consumer lacks the views, so asking again is of no use.
 * - `unknown`: the node or its endpoints can't tell at present.
 * - `suspect`: probably a mistake, but such a route may work. The observer warns, and goes on.
 * - `wrong`: no consumer can read what is voted on this route.
 */
export interface RouteVerdict {
  readonly kind: "verified" | "unverifiable" | "unknown" | "suspect" | "wrong";
  readonly detail: string;
}

type ConsumerLook = Awaited<ReturnType<NodeClient["consumer"]>>;

/** Compares a route with the cluster and with its consumer, which the node reads for the observer. */
export async function verifyRoute(
  route: RouteSettings,
  node: NodeClient,
  signal: AbortSignal,
): Promise<RouteVerdict> {
  const { consumer } = route.settings.destination;
  try {
    const status = await node.status({ signal });
    return judge(route, status, await node.consumer(consumer, { signal }));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const why = error.httpStatus === 404 ? "that needs a node of 0.3.0 or later" : error.message;
    return unlessMistyped(route, "unknown", why);
  }
}

function judge(route: RouteSettings, status: NodeStatus, look: ConsumerLook): RouteVerdict {
  const { source, destination } = route.settings;
  const { consumer, chainId } = destination;
  if (chainId !== look.chainId) {
    const detail = `destination.chainId is ${chainId}, but cluster ${status.clusterId} records on chain ${look.chainId}`;
    return { kind: "wrong", detail };
  }
  if (look.found === "no contract") {
    const detail = `chain ${chainId} has no contract at destination.consumer ${consumer}`;
    // A consumer's address may be known before it is deployed.
    return passesChecksum(route.written.consumer)
      ? { kind: "suspect", detail: `${detail}. Correct the address, or deploy the consumer` }
      : { kind: "wrong", detail: `${detail}, and its checksum is wrong. Copy the address again` };
  }
  if (look.found === "no views")
    return unlessMistyped(route, "unverifiable", "it lacks the views of QuorateLogConsumer");
  if (look.views === null)
    return unlessMistyped(route, "unknown", "the node's chain endpoints give no agreed answer");
  const differences = [
    ["recorder", look.views.recorder, "the cluster's", status.contractAddress?.toLowerCase()],
    ["clusterId", look.views.clusterId, "the cluster's", status.clusterId],
    ["sourceChainId", look.views.sourceChainId, "source.chainId", String(source.chainId)],
    ["source", look.views.source, "source.address", source.address],
  ]
    .filter(([, found, , expected]) => found !== expected)
    .map(([view, found, what, expected]) => `its ${view} is ${found}, but ${what} is ${expected}`);
  if (differences.length === 0)
    return { kind: "verified", detail: `${consumer} reads this cluster and this source` };
  const detail = `destination.consumer ${consumer} would refuse these results: ${differences.join("; ")}`;
  return { kind: "wrong", detail };
}

/** When the consumer can't confirm the addresses, only their checksums can be checked. */
function unlessMistyped(
  { written }: RouteSettings,
  kind: "unverifiable" | "unknown",
  why: string,
): RouteVerdict {
  const addresses = { "source.address": written.source, "destination.consumer": written.consumer };
  const mistyped = Object.entries(addresses).find(([, address]) => !passesChecksum(address));
  if (mistyped === undefined) return { kind, detail: `the consumer is not verified: ${why}` };
  const detail = `${mistyped.join(" ")} has a wrong checksum. Copy it again, or write it in lower case if it is right`;
  return { kind: "suspect", detail };
}
