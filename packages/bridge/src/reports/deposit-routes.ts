import { NODE_API, refuse } from "@quorate/api";
import { RecentCache } from "@quorate/core";
import type { Clock, Hex, Logger } from "@quorate/core/ports";
import { AgreedChain, outlastingLag } from "@quorate/evm";
import { type OpsServer, serve } from "@quorate/platform/http";
import type { ConsumerChain } from "../chain/consumer/read-consumer.ts";
import { type DepositCheck, DepositChecker } from "../deposits/standing/deposit-checker.ts";
import type { BridgeBoard } from "./bridge-board.ts";

const { routes } = NODE_API;

/**
 * Timeouts in ms for one request to an endpoint and, below, for a whole check. An observer's client
 * times out after 15 s.
 */
const TIMEOUT_MS = 4_000;
const CHECK_MS = 14_000;
const ROUTES_MAX = 32;

/** Adds the route that lists deposits, and the routes that observers use to track them. */
export function addDepositRoutes(
  app: OpsServer["app"],
  board: BridgeBoard,
  dependencies: { readonly chain: ConsumerChain; readonly clock: Clock; readonly logger: Logger },
): void {
  const checkers = new RecentCache<string, DepositChecker>(ROUTES_MAX);
  let chain: AgreedChain | undefined;
  serve(app, routes.deposits, ({ query }) => board.search(query));
  serve(app, routes.reportBridge, async ({ body }) => ({ queries: await board.exchange(body) }));
  serve(app, routes.checkDeposits, async ({ body: { route, ...request } }) => {
    const { rpcUrls, chainId } = dependencies.chain;
    if (route.destinationChainId !== chainId)
      return refuse("BODY_INVALID", { why: `route must lead to chain ${chainId}` });
    try {
      const checker = checkers.memo(JSON.stringify(route), () => {
        const options = { rpcUrls, chainId, timeoutMs: TIMEOUT_MS, rank: "read" } as const;
        chain ??= new AgreedChain(options, outlastingLag(dependencies), "majority");
        return new DepositChecker(
          chain,
          { ...route, topic: route.topic as Hex },
          dependencies.clock,
        );
      });
      const signal = AbortSignal.timeout(CHECK_MS);
      return await checker.check(request as DepositCheck, { signal });
    } catch (error) {
      const problem = error instanceof Error ? error.message : "an unknown error";
      return { problem, findings: [], assets: [] };
    }
  });
}
