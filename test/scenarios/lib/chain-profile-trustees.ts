import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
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
import { reviewReports } from "./check/hashes.ts";
import { checkLedger } from "./check/ledger.ts";
import { trusteesUpTo, withChain } from "./cluster/cluster.ts";
import type { ScenarioContext } from "./scenario.ts";
import { within } from "./within.ts";

const NODES = trusteesUpTo(4);

/**
 * A profile in the trustees' order. Four nodes vote, each behind endpoints of its own. While the first
 * is stopped the second takes over, and may send a result that is already on its way.
 */
export async function playWithTrustees(
  name: string,
  profile: ChainProfile,
  context: ScenarioContext,
) {
  const { signal } = context;
  const servers = await context.servers();
  const { blocks, startEndpoint, chainAt } = await startProfileChain(profile, context);
  const proxies = await Promise.all(
    NODES.map(() => Promise.all((profile.endpoints ?? [{}]).map(startEndpoint))),
  );
  const cluster = await context.cluster({
    servers: withChain(servers, blocks.anvil),
    trustees: NODES.length,
    placeOf: (app) => {
      const own = proxies[NODES.indexOf(app)];
      return own ? { settings: [{ chain: chainAt(own), sender: SENDER }] } : {};
    },
  });
  const { nodes, set } = cluster;
  const [first] = nodes;
  await blocks.settle(...set.signers);

  const values = new Map<string, string>();
  const cast = (node, votes) =>
    Promise.all(
      votes.map(({ txId, value }) => createNodeClient(node).vote(txId, value, { signal })),
    );
  const decide = async (count: number) => {
    const numbers = Array.from({ length: count }, (_, index) => values.size + index);
    const votes = numbers.map((n) => ({ txId: `${name}-${n}`, value: String(n) }));
    for (const { txId, value } of votes) values.set(txId, value);
    await Promise.all(nodes.filter(({ running }) => running).map((node) => cast(node, votes)));
    return votes;
  };
  const takenBack = await playReorgAndOutage(
    { profile, blocks, proxies: proxies.flat(), cluster, decide },
    context,
  );

  await first.stop();
  if (profile.keyUsedElsewhere) await useKey(cluster, join(first.name, "evm.key"), profile);
  const missed = await decide(WAVES[2] / 2);
  await first.start({ signal });
  await cast(first, missed);
  await decide(WAVES[2] / 2);

  const look = () => context.check(cluster, { values, maySendTwice: true });
  let report = await look();
  const isRight = async () => (report = await look()).violations.length === 0;
  await within(CONFIRMED_MS_MAX, isRight, { pollMs: 500, signal });
  const { recordedOnChain: results, duplicates } = report.figures;
  const { paidRatio, starved } = await reviewTransactions(cluster, set.signers, profile);
  const unconfirmed = await Promise.all(nodes.map((node) => unconfirmedAt(node, values, signal)));
  const problems = [...unconfirmed.flat(), ...report.violations, ...(await checkLedger(cluster))];
  const reports = await reviewReports(cluster);
  if (starved > 0)
    problems.push(`${starved} transactions had too little gas at this chain's prices`);
  if (results !== values.size)
    problems.push(`${results} of ${values.size} results are on the chain`);
  if (paidRatio > PAID_RATIO_MAX) problems.push(`it paid ${paidRatio} times what is needed`);
  if (duplicates > values.size) problems.push(`${duplicates} results were sent again`);
  if (reports.rightHashes !== values.size)
    problems.push(`the ledger has the right hash of ${reports.rightHashes} results`);
  const { refused } = proxies[0][0];
  return { problems, detail: { results, duplicates, paidRatio, takenBack, ...reports, refused } };
}
