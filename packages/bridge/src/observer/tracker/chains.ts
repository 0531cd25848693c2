import { createNodeClient } from "@quorate/api";
import type { Hex } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { AgreedChain, outlastingLag } from "@quorate/evm";
import { type ObserverSettings, readSecret } from "@quorate/platform/settings";
import { ConsumerHistory } from "../../chain/guard/consumer-history.ts";
import { routeOf, withIds } from "../../deposits/rules/route.ts";
import type { AgreedSource } from "../../deposits/source/agreed-source.ts";
import { composeSource, type Environment } from "../../deposits/source/compose-source.ts";
import { type CheckedDeposits, DepositChecker } from "../../deposits/standing/deposit-checker.ts";
import { storedLogOf } from "./inbox.ts";
import { TRACKER_LIMITS } from "./limits.ts";
import type { TrackerChains } from "./tracker.ts";

/** A no-op counter, because the voter already counts the faults of the same endpoints. */
const UNCOUNTED = { inc: (): void => {} };

/**
 * Creates the tracker's own clients, at the lowest priority, so that they delay neither the voter
 * nor the watch. A route without a watch has no endpoint on the consumer's chain, so the node reads
 * that chain for it.
 */
export function composeChains(
  settings: ObserverSettings,
  topic: Hex,
  environment: Environment,
): TrackerChains {
  const { watch, node, destination } = settings;
  const route = routeOf(settings);
  let source: AgreedSource | undefined;
  const readLog: TrackerChains["readLog"] = async (deposit, options) => {
    const { signal = AbortSignal.any([]) } = options;
    const { block, transactionHash, logHash } = deposit;
    const problems = new Problems(environment);
    const counters = { endpointFaults: UNCOUNTED };
    source ??= composeSource(settings.source, { ...environment, problems, counters }).source;
    const rulings = await source.verify([{ block, transactionHash, listings: {} }], "all", signal);
    const logs = rulings.flatMap(({ verdict }) =>
      verdict.kind === "included" ? verdict.logs : [],
    );
    const log = withIds(route, logs).find(({ hash }) => hash === logHash);
    return log === undefined ? null : storedLogOf(log);
  };
  if (watch === undefined)
    return {
      readLog,
      checksAtOnce: TRACKER_LIMITS.checksAtOnce.byNode,
      check: async (request, options) => {
        const token = readSecret(node.tokenFile, "token file");
        const client = createNodeClient({ url: node.url, token });
        const body = { ...request, route: { ...route, topic } };
        const { problem, ...checked } = await client.checkDeposits(body, options);
        if (problem !== undefined) throw new Error(`the node cannot read its chain: ${problem}`);
        return checked as CheckedDeposits;
      },
      pastPayments: async function* () {},
    };
  const chain = new AgreedChain(
    { ...watch, chainId: destination.chainId, rank: "read" },
    outlastingLag(environment),
    watch.quorum ?? "majority",
  );
  const checker = new DepositChecker(chain, { ...route, topic }, environment.clock);
  return {
    readLog,
    checksAtOnce: TRACKER_LIMITS.checksAtOnce.direct,
    check: (request, options) => checker.check(request, options),
    pastPayments: async function* (options) {
      const head = Number((await chain.head(options)).number);
      const history = new ConsumerHistory(chain, route.consumer, head, options);
      for await (const { found } of history.events({ kinds: ["paid"] }, watch.startBlock))
        yield found.flatMap((event) =>
          event.kind === "paid" ? { ...event, paidIn: event.at.transactionHash } : [],
        );
    },
  };
}
