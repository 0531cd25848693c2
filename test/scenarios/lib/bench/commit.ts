import type { ScenarioContext } from "../scenario.ts";
import { benchAlgorithmOne, benchCommitPath, benchRawPuts } from "./etcd-commit.ts";
import { median } from "./figures.ts";
import { type Part, rounded, table } from "./part.ts";
import { sum } from "./usage.ts";

/** Turns that our path and the bare puts take, of which the median counts. */
const ROUNDS = 3;
const TRANSACTIONS = 4_000;
const WARM_TRANSACTIONS = 1_500;
const ALGORITHM_ONE_TRANSACTIONS = 50;

export const commit: Part = {
  name: "commit",
  question: "How many votes a second go into etcd, against naive reads and writes, and bare puts?",
  measure: async (context) => {
    const rows = [await measureWith(context, 1), await measureWith(context, 3)];
    const wrong = sum(rows.map(({ quorate }) => quorate.wrongTallies));
    const cells = rows.flatMap(({ etcdMembers, algorithmOne, quorate, barePuts }) =>
      Object.entries({ naive: algorithmOne, Quorate: quorate, "bare puts": barePuts }).map(
        ([way, run]) => ({
          "etcd members": etcdMembers,
          way,
          "votes/s": run.votesPerSecond,
          "writers' CPU µs a vote": run.cpuMicrosPerVote,
          "wrong tallies": "wrongTallies" in run ? run.wrongTallies : "–",
        }),
      ),
    );
    return {
      figures: { commitPath: rows },
      lines: [
        ...table(cells),
        "",
        `Five writers commit five votes a transaction. The naive way gets ${ALGORITHM_ONE_TRANSACTIONS} transactions.`,
        `Quorate and bare puts get ${TRANSACTIONS}, and show the median of ${ROUNDS} rounds.`,
      ],
      problems: wrong === 0 ? [] : [`${wrong} of Quorate's tallies are wrong`],
    };
  },
};

async function measureWith(context: ScenarioContext, etcdMembers: 1 | 3) {
  const hosts = (await context.servers({ etcdMembers })).etcd.endpoints;
  context.say(`${etcdMembers} etcd member(s): the naive way`);
  const algorithmOne = await benchAlgorithmOne(hosts, ALGORITHM_ONE_TRANSACTIONS);
  // Compiled code and page caches favour the second, so both are warmed up and then take turns.
  await benchCommitPath(hosts, WARM_TRANSACTIONS);
  await benchRawPuts(hosts, WARM_TRANSACTIONS);
  const ours = [];
  const bare = [];
  for (let round = 1; round <= ROUNDS; round++) {
    context.say(`${etcdMembers} etcd member(s): Quorate and bare puts, ${round}/${ROUNDS}`);
    ours.push(await benchCommitPath(hosts, TRANSACTIONS));
    bare.push(await benchRawPuts(hosts, TRANSACTIONS));
  }
  const wrongTallies = sum(ours.map((run) => run.wrongTallies));
  return {
    etcdMembers,
    algorithmOne: { ...middleOf([algorithmOne]), wrongTallies: algorithmOne.wrongTallies },
    quorate: { ...middleOf(ours), wrongTallies },
    barePuts: middleOf(bare),
  };
}

function middleOf(runs: readonly Awaited<ReturnType<typeof benchRawPuts>>[]) {
  const of = (name: keyof (typeof runs)[number]): number =>
    rounded(median(runs, (run) => run[name])[name]);
  return { votesPerSecond: of("votesPerSecond"), cpuMicrosPerVote: of("cpuMicrosPerVote") };
}
