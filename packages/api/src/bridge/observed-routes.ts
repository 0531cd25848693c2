import { z } from "zod";
import { flag, text, time, whole } from "../fields.ts";

export const address = text.regex(/^0x[0-9a-f]{40}$/, "must be an address in lower case");
export const chainId = whole.min(1);

/**
 * Printable ASCII that needs no escaping in JSON. Such text can't inject terminal control codes, or
 * grow when it is serialized.
 */
export const plainText = (charsMax: number) => text.max(charsMax).regex(/^[ !#-[\]-~]*$/);

/**
 * The route settings that all trustees must configure identically. No field takes free text, so
 * none can leak an endpoint's URL.
 */
const routeTerms = z.object({
  sourceChainId: chainId,
  source: address,
  topic: text.regex(/^0x[0-9a-f]{64}$/).describe("The event's first topic."),
  finality: text.regex(/^(finalized|safe|[0-9]{1,16})$/),
  destinationChainId: chainId,
  consumer: address,
});

const block = whole.min(-1).describe("The last block that the observer has read.");

const installationCheck = text.regex(/^installation\.[a-z]{1,20}$/);

/** Optional details of a route that are not part of its identity. */
const routeOptions = z.object({
  endBlock: whole.min(0).optional().describe("The route's end, if it has one."),
  // Limited to 100 characters, so that a report of 32 routes fits in 16 KiB.
  where: plainText(100)
    .optional()
    .describe("The beginning of `source.where`, then `#` and a hash. Only the hash is compared."),
  hasWatch: flag.optional().describe("Only if the consumer is known to be a guard."),
  reorgedBlock: whole
    .min(0)
    .optional()
    .describe(
      "The highest final block that the source has replaced, if the observer knows of one.",
    ),
  overlap: z
    .object({ consumer: address, isRefused: flag.describe("True if the route gets no votes.") })
    .optional()
    .describe(
      "Another consumer that accepts the same logs, and is not listed in `source.sharedWith`. Only for the node's own trustee.",
    ),
  adapterFaults: z
    .array(installationCheck)
    .max(8)
    .optional()
    .describe(
      "The checks of the adapter's installation that fail. Only for the node's own trustee.",
    ),
});

/** The report that an observer sends to its node, and that the node forwards to the other nodes. */
export const routesReport = z.object({
  routes: z
    .array(
      routeTerms.extend({
        block,
        isReading: flag.describe("False while it can't read the source, or the route is stopped."),
        ...routeOptions.shape,
      }),
    )
    .max(32),
});

export const observedRoute = routeTerms.extend({
  trustees: z.array(
    z.object({
      nodeId: text,
      state: z.enum(["current", "lagging", "silent"]),
      block,
      since: time.nullable().describe("Null while it is current."),
      ...routeOptions.shape,
    }),
  ),
});

export const consumerLook = z.object({
  chainId: chainId.describe("The id of the cluster's chain."),
  found: z
    .enum(["views", "no views", "no contract", "unknown"])
    .describe("`unknown`: too few of the node's endpoints give the same answer."),
  views: z
    .object({ recorder: address, clusterId: text, sourceChainId: text, source: address })
    .nullable()
    .describe("Null unless the contract has all four view functions of QuorateLogConsumer."),
  guard: z
    .object({ firstSourceBlock: text.regex(/^\d+$/), sourceEvent: text })
    .optional()
    .describe("Only for a QuorateGuard. No log before its first source block may get a vote."),
  confirmationsMax: text
    .regex(/^\d+$/)
    .optional()
    .describe("Only for a QuorateDvn. No log with fewer confirmations may get a vote."),
});

export const installationLook = z.object({
  findings: z
    .array(
      z.object({
        name: installationCheck,
        level: z.enum(["ok", "warn", "fail", "unknown"]),
        detail: text,
        advice: text.nullable(),
      }),
    )
    .describe("Empty for a consumer that is not an adapter, and if there is a problem."),
  problem: text.nullable().describe("Why the node's endpoints did not agree on an answer."),
});
