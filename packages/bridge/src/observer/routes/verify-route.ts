import { ApiError, type createNodeClient, type NodeClient, type NodeStatus } from "@quorate/api";
import type { FinalityMode } from "@quorate/core/ports";
import type { RouteSettings } from "@quorate/platform/settings";
import { passesChecksum } from "../../chain/consumer/read-consumer.ts";
import { eventTopicOf } from "../../chain/source/event-topic.ts";
import { mismatchesOf, routeOf } from "../../deposits/rules/route.ts";

/**
 * What is known about the consumer contract.
 * - `unknown`: it could not be read, or does not match the route. It may be a guard.
 * - `plain`: it is not a guard.
 * - `guard`: it is a guard, and pays only deposits from `firstSourceBlock` on.
 */
export type ConsumerKind =
  | { readonly kind: "unknown" }
  | { readonly kind: "plain" }
  | { readonly kind: "guard"; readonly firstSourceBlock: number };

const UNKNOWN: ConsumerKind = { kind: "unknown" };
const PLAIN: ConsumerKind = { kind: "plain" };

/**
 * - `verified`: the consumer names this cluster and this source.
 * - `unverifiable`: the consumer lacks the view functions, so asking again is of no use.
 * - `unknown`: the node or its endpoints can't tell at present.
 * - `suspect`: probably a mistake, but such a route may work. The observer warns, and goes on.
 * - `wrong`: the consumer can't use this route's results, or would vouch for more confirmations
 *   than the observer waits for.
 */
export interface RouteVerdict {
  readonly kind: "verified" | "unverifiable" | "unknown" | "suspect" | "wrong";
  readonly detail: string;
  readonly consumer: ConsumerKind;
  /**
   * For a verified bridge adapter: how many confirmations it tells its bridge that the observers
   * have waited for.
   */
  readonly confirmationsMax?: number;
  /** The cluster that the consumer reads, if the route is verified. */
  readonly cluster?: { readonly id: string; readonly recorder: string };
  /** True if the node could not reach the chain, or did not answer. */
  readonly isOutage?: boolean;
}

type ConsumerLook = Awaited<ReturnType<ReturnType<typeof createNodeClient>["consumer"]>>;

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
    return { ...unlessMistyped(route, "unknown", error.message), isOutage: true };
  }
}

function judge(route: RouteSettings, status: NodeStatus, look: ConsumerLook): RouteVerdict {
  const { source, destination } = route.settings;
  const { consumer, chainId } = destination;
  if (chainId !== look.chainId) {
    const detail = `destination.chainId is ${chainId}, but cluster ${status.clusterId} records on chain ${look.chainId}`;
    return wrong(detail);
  }
  if (look.found === "no contract") {
    const detail = `chain ${chainId} has no contract at destination.consumer ${consumer}`;
    // A consumer's address may be known before it is deployed.
    return passesChecksum(route.written.consumer)
      ? suspect(`${detail}. Correct the address, or deploy the consumer`)
      : wrong(`${detail}, and its checksum is wrong. Copy the address again`);
  }
  if (look.found === "no views") {
    const why = "it lacks the view functions of QuorateLogConsumer";
    return { ...unlessMistyped(route, "unverifiable", why), consumer: PLAIN };
  }
  if (look.views === null) {
    const why = "the node's chain endpoints do not agree on an answer";
    return { ...unlessMistyped(route, "unknown", why), isOutage: true };
  }
  const topic = eventTopicOf(source.event);
  const event = topic.ok ? topic.value : source.event;
  const differences = [
    ["recorder", look.views.recorder, "the cluster's", status.contractAddress.toLowerCase()],
    ["clusterId", look.views.clusterId, "the cluster's", status.clusterId],
  ]
    .filter(([, found, , expected]) => found !== expected)
    .map(([view, found, what, expected]) => `its ${view} is ${found}, but ${what} is ${expected}`);
  const own = { ...look.views, sourceEvent: look.guard?.sourceEvent };
  differences.push(...mismatchesOf(own, routeOf(route.settings), event));
  if (differences.length === 0) {
    const confirmationsMax = Number(look.confirmationsMax ?? 0);
    const tooWeak = finalityProblem(source.finality, confirmationsMax);
    if (tooWeak !== null) return wrong(tooWeak);
    const cluster = { id: status.clusterId, recorder: look.views.recorder };
    const verified = { kind: "verified", confirmationsMax, cluster } as const;
    const detail = `${consumer} reads this cluster and this source`;
    if (look.guard === undefined) return { ...verified, detail, consumer: PLAIN };
    const firstSourceBlock = Number(look.guard.firstSourceBlock);
    if ((source.endBlock ?? Infinity) < firstSourceBlock)
      return wrong(
        `source.endBlock is ${source.endBlock}, and the guard pays from block ${firstSourceBlock} on. Remove that end from this route`,
      );
    return {
      ...verified,
      detail: `${detail}, from block ${firstSourceBlock} on`,
      consumer: { kind: "guard", firstSourceBlock },
    };
  }
  const hasMoved = look.guard !== undefined && look.views.clusterId !== status.clusterId;
  const advice = hasMoved
    ? ". If the guard has moved, point node at a node of its new cluster"
    : "";
  const detail = `destination.consumer ${consumer} would refuse these results: ${differences.join("; ")}${advice}`;
  return wrong(detail);
}

/**
 * An error message if the consumer promises its bridge more confirmations than the observer waits
 * for, or else null. `finalized` satisfies any number of confirmations, whereas `safe` guarantees
 * no depth.
 */
export function finalityProblem(finality: FinalityMode, confirmationsMax: number): string | null {
  const blocks = finality.kind === "confirmations" ? finality.blocks : 0;
  if (finality.kind === "finalized" || blocks >= confirmationsMax) return null;
  return `source.finality is ${finality.kind === "safe" ? "safe" : blocks}, but destination.consumer vouches for ${confirmationsMax} confirmations. Set it to finalized, or to ${confirmationsMax} or more`;
}

/**
 * A warning if `source.startBlock` skips blocks whose deposits the guard would pay, or else null.
 */
export function skippedBlocksProblem(
  startBlock: number,
  { consumer }: RouteVerdict,
): string | null {
  if (consumer.kind !== "guard" || startBlock <= consumer.firstSourceBlock) return null;
  return `source.startBlock is ${startBlock}, and the guard pays from block ${consumer.firstSourceBlock} on. Lower it, unless this cluster has recorded all earlier deposits or they are paid`;
}

/** When the consumer can't confirm the addresses, only their checksums can be checked. */
function unlessMistyped(
  { written }: RouteSettings,
  kind: "unverifiable" | "unknown",
  why: string,
): RouteVerdict {
  const addresses = { "source.address": written.source, "destination.consumer": written.consumer };
  const mistyped = Object.entries(addresses).find(([, address]) => !passesChecksum(address));
  if (mistyped === undefined)
    return { kind, detail: `the consumer is not verified: ${why}`, consumer: UNKNOWN };
  const detail = `${mistyped.join(" ")} has a wrong checksum. Copy it again, or write it in lower case if it is right`;
  return suspect(detail);
}

function wrong(detail: string): RouteVerdict {
  return { kind: "wrong", detail, consumer: UNKNOWN };
}

function suspect(detail: string): RouteVerdict {
  return { kind: "suspect", detail, consumer: UNKNOWN };
}
