import { type Check, isRemoteSigner } from "@quorate/core/ports";
import type { TrusteeNodeDependencies, TrusteeNodeOptions } from "./node-dependencies.ts";
import type { NodeParts } from "./node-parts.ts";
import { readinessOf } from "./shared/monitoring/readiness.ts";
import { finalityChecks } from "./trustee/feed/finality-checks.ts";

/** Collects the readiness checks of a node's parts. */
export function checksOf(
  { nodeId }: TrusteeNodeOptions,
  deps: TrusteeNodeDependencies,
  parts: NodeParts,
): readonly Check[] {
  const { gossip, certifier, charters, clock, problems } = deps;
  const { mode, review, follower, metrics, outcomeFeed } = parts;
  const peerId = gossip.localPeerId;
  const { set, sets } = parts.current.config;
  const readiness = readinessOf({
    nodeId,
    peerId,
    evmAddress: certifier.address,
    ...(isRemoteSigner(certifier) && { signerProblem: certifier.problem }),
    membership: { set, sets, openEpochs: () => parts.deadlines.openEpochs() },
    subscribers: gossip.status().subscribers,
    isBanned: parts.view.bans.has(peerId),
    charterProblem: charters.problem,
    diskProblem: deps.diskProblem(),
    staleMark: deps.staleMark.read(),
    secondProcess: parts.announcer.secondProcess,
    preVoteFaults: parts.preVotes.faults(),
    loadProblem: parts.intake.problem,
  });
  const all = [
    ...mode.checks(),
    ...readiness,
    ...review.checks(),
    ...finalityChecks({ follower, charters, clock, metrics, lost: outcomeFeed.lost }),
    ...outcomeFeed.checks(),
  ];
  return [...all, problems.check(all)];
}
