import type { ChainProfile } from "../../e2e/matrix/profiles/chain-profile.ts";
import {
  CONFIRMED_MS_MAX,
  PAID_RATIO_MAX,
  playReorgAndOutage,
  reviewTransactions,
  SENDER,
  startProfileChain,
  unconfirmedAt,
  useKey,
  WAVES,
} from "./chain-profile-steps.ts";
import { playWithTrustees } from "./chain-profile-trustees.ts";
import { checkLedger } from "./check/ledger.ts";
import { ORDER } from "./cluster/cluster.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";
import { within } from "./within.ts";

/** As many nodes as must run to be ready. */
const NODES = ["trustee-1", "trustee-2", "trustee-3"];

/**
 * The same run on each kind of chain: 60 results, a reorg, an outage longer than the cancel time, a restart. With etcd, nodes
 * start before the last results, each behind an endpoint of its own, and must confirm both those and the earlier ones.
 */
export function profileScenario(name: string, profile: ChainProfile): Scenario {
  const { summary, short = false } = profile;
  const play = ORDER === "trustees" ? playWithTrustees : playWithEtcd;
  return { name, summary, short, minutesMax: 3, play: (context) => play(name, profile, context) };
}

async function playWithEtcd(name: string, profile: ChainProfile, context: ScenarioContext) {
  const { signal } = context;
  const servers = await context.servers({ etcdMembers: 1 });
  const { blocks, startEndpoint, chainAt } = await startProfileChain(profile, context);
  const proxies = await Promise.all((profile.endpoints ?? [{}]).map(startEndpoint));
  const nodeProxies = await Promise.all(NODES.map(() => startEndpoint()));
  const cluster = await context.cluster({
    servers: { ...servers, anvil: blocks.anvil },
    absent: "all",
    placeOf: (app) => {
      const proxy = nodeProxies[NODES.indexOf(app)];
      // The stand-ins go on cosigning the ledger.
      return proxy ? { settings: [{ chain: chainAt([proxy]), ledger: { sources: [] } }] } : {};
    },
    submitterSettings: {
      chain: chainAt(proxies),
      sender: SENDER,
    },
  });
  const { submitter } = cluster;
  await blocks.settle(cluster.submitterAddress);

  const trustees = await context.trustees(cluster);
  const decide = async (count: number): Promise<void> => {
    const first = trustees.decided.length;
    const numbers = Array.from({ length: count }, (_, index) => first + index);
    await trustees.decide(numbers.map((n) => ({ txId: `${name}-${n}`, value: BigInt(n) })));
  };
  const polled = { pollMs: 100, signal };
  const takenBack = await playReorgAndOutage(
    { profile, blocks, proxies, cluster, decide },
    context,
  );

  await submitter.stop();
  const foreignHashes =
    profile.keyUsedElsewhere === true
      ? [await useKey(cluster, "submitter/submitter.key", profile)]
      : null;
  const nodes = cluster.nodes.filter((node) => NODES.includes(node.name));
  await Promise.all(nodes.map((node) => node.start({ signal })));
  await decide(WAVES[2]);
  await submitter.start({ signal });
  const values = new Map(trustees.decided.map(({ txId, value }) => [txId, String(value)]));
  const look = () => context.check(cluster, { values, foreignHashes });
  let report = await look();
  await within(
    CONFIRMED_MS_MAX,
    async () => (report = await look()).violations.length === 0,
    polled,
  );
  const { recordedOnChain: results, duplicates, missing, stuck } = report.figures;
  const { paidRatio, starved } = await reviewTransactions(
    cluster,
    [cluster.submitterAddress],
    profile,
  );
  const unconfirmed = await Promise.all(nodes.map((node) => unconfirmedAt(node, values, signal)));
  const problems = [
    ...unconfirmed.flat(),
    ...(starved === 0 ? [] : [`${starved} transactions had too little gas at this chain's prices`]),
    ...(results === values.size ? [] : [`${results} of ${values.size} results are on the chain`]),
    ...(paidRatio <= PAID_RATIO_MAX ? [] : [`it paid ${paidRatio} times what is needed`]),
    ...report.violations,
    ...(await checkLedger(cluster)),
  ];
  const { refused } = proxies[0];
  return {
    problems,
    detail: { results, duplicates, missing, stuck, paidRatio, takenBack, refused },
  };
}
