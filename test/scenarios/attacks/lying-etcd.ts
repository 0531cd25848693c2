import { type Batch, batchIdOf, changeThreshold, quorumOf, unwrap } from "@quorate/core";
import { prng, type SeededRandom, txIdOf } from "@quorate/testkit";
import { judge, playAlone } from "../lib/attack/alone.ts";
import { Intruder } from "../lib/attack/intruder.ts";
import { type LyingEtcd, openLyingEtcd } from "../lib/attack/lying-etcd.ts";
import { forADay, type Stage } from "../lib/attack/stage.ts";
import { type Settled, superviseRollbacks } from "../lib/attack/supervisor.ts";
import { certifiedSize } from "../lib/check/ledger.ts";
import { trusteesUpTo } from "../lib/cluster/cluster.ts";
import type { Scenario } from "../lib/scenario.ts";

const ATTACKER = "attacker";
const SUBMITTER = "submitter";
/** Nodes have so long to record votes; whoever holds etcd owes them nothing. */
const VOTES_MS = 2_000;
const MUDDLE_MS = 4_000;

export const scenario: Scenario = {
  name: "alone-lying-etcd",
  summary:
    "all of etcd is the attacker's, which shows processes two different worlds, swaps them, and asks for signatures in both: the contract holds only what was voted, no node says what is not so, a process exits only because etcd contradicts itself, and when the lying stops all goes on",
  short: false,
  needs: "etcd",
  // A node that lives in the tale sees records whose decisions are hidden from it.
  forgesRecords: true,
  settings: { seed: 1, rounds: 1 },
  play: async (context) => {
    const { seed = 1, rounds = 1 } = context.settings;
    const { etcd } = await context.servers({ etcdMembers: 1 });
    const names = [...trusteesUpTo(5), SUBMITTER, ATTACKER];
    const calls = prng(seed);
    const liar = await openLyingEtcd(etcd.endpoints[0] ?? "", names, () => calls.next());
    context.atEnd(() => liar.close());
    const placeOf = (name: string) => ({ settings: [{ etcd: { hosts: [liar.urlFor(name)] } }] });
    return await playAlone(context, { placeOf, mayStop: true }, async (stage) => {
      const truth = await Intruder.enter(stage);
      const { hasLedger, submitter } = stage.cluster;
      const isCertified = async () => (await certifiedSize(submitter)) > 0;
      if (hasLedger) await stage.comes(isCertified, "the first checkpoint");
      liar.show(ATTACKER, "tale");
      const tale = await Intruder.enter(stage, [liar.urlFor(ATTACKER)]);
      await beginTale(truth, tale);
      const random = prng(seed + 1);
      // To a process, a change of worlds is a rollback of etcd, so it exits.
      const settled = superviseRollbacks(stage);
      for (let round = 1; round <= (context.short ? 1 : rounds); round++)
        await tell(stage, round, { liar, truth, tale, random, settled });
      for (const name of names) liar.show(name, "truth");
      await settled();
    });
  },
};

interface Lies {
  readonly liar: LyingEtcd;
  /** The attacker in each of the two worlds. */
  readonly truth: Intruder;
  readonly tale: Intruder;
  readonly random: SeededRandom;
  readonly settled: Settled;
}

/** The tale begins as the truth is now, but for a charter that one trustee too few has signed. */
async function beginTale(truth: Intruder, tale: Intruder): Promise<void> {
  const keys = Object.entries(await truth.keys.getAll().buffers());
  await Promise.all(keys.map(([key, value]) => tale.keys.put(key).value(value)));
  const coup = unwrap(changeThreshold(truth.set, { ...forADay(), threshold: 1 }));
  await tale.install(tale.signed(coup, quorumOf(truth.set) - 1));
}

/**
 * Three transactions: `torn` is voted by all, and aborted in the tale; `few` is voted by two; `invented` by nobody. Some nodes
 * live in the tale, then the others, then all in both.
 */
async function tell(stage: Stage, round: number, { liar, truth, tale, random, settled }: Lies) {
  const { honest, cluster, load } = stage;
  const [torn, few, invented] = [`torn-${round}`, `few-${round}`, `invented-${round}`];
  const show = (inTale: readonly string[], inTruth: readonly string[]): void => {
    for (const name of inTale) liar.show(name, "tale");
    for (const name of inTruth) liar.show(name, "truth");
    liar.show(SUBMITTER, random.next() < 0.5 ? "tale" : "truth");
  };
  /** Writes the tale anew, and the truth as it is: who has come from the other world hears only what is written now. */
  const pretend = async (): Promise<void> => {
    await tale.erase(torn);
    await tale.keys.put(`transaction_status/${torn}`).value("ABORTED_BYZANTINE");
    const stored = await tale.stored(few);
    const votes = tale.votes(few, 7n).map((vote) => ({ ...vote, ...stored.get(vote.vote.nodeId) }));
    await tale.erase(few);
    await tale.pretend(votes, "SUBMITTED");
    const [first, second] = [tale.votes(invented, 666n), tale.votes(invented, 667n)];
    await tale.erase(invented);
    await tale.pretend(first, "CONFIRMED");
    // A ban of every honest trustee, for two votes with forged signatures.
    for (const [i, one] of first.entries())
      if (one.vote.nodeId !== tale.own.nodeId)
        await tale.accuse(stage.node(one.vote.nodeId), one, second[i]!);
    const keys = await truth.keys.getAll().keys();
    // Some are gone by now.
    await Promise.allSettled(keys.map((key) => truth.keys.put(key).ignoreLease().touch()));
  };
  /** What the attacker asks the trustees for in one of the worlds, and the signatures that it has got. */
  const want = (by: Intruder, batch: Batch) => {
    const signatures = new Map();
    const ask = async (): Promise<void> => {
      await by.store.withdraw([batchIdOf(batch, cluster.clusterId)]);
      for (const [signer, one] of await by.signaturesFor(batch)) signatures.set(signer, one);
    };
    return { batch, signatures, ask };
  };
  const nodes = random.shuffled(honest.map(({ name }) => name));
  const fooled = nodes.splice(0, 1 + random.below(nodes.length - 1));
  show(fooled, nodes);
  await settled();
  load.offer(torn, [...fooled, ...nodes], "7");
  load.offer(few, [...fooled.slice(0, 1), ...nodes.slice(0, 1)], "7");
  load.offer(invented, [], "666");
  await stage.rest(VOTES_MS);
  const abort = want(tale, {
    kind: "aborts",
    charter: truth.set.fingerprint,
    txIds: [txIdOf(torn)],
  });
  const wanted = [
    abort,
    want(truth, truth.result(torn, 7n)),
    want(tale, tale.result(few, 7n)),
    want(tale, tale.result(invented, 666n)),
  ];
  for (const inTale of [fooled, nodes]) {
    show(inTale, inTale === fooled ? nodes : fooled);
    await settled();
    await pretend();
    await Promise.all(wanted.map(({ ask }) => ask()));
    if (abort.signatures.size >= cluster.threshold) stage.mustAbort.add(torn);
    for (const { batch, signatures } of wanted)
      if (batch.kind === "results" && signatures.size >= cluster.threshold)
        await truth.deliver({ batch, charter: cluster.set, signatures });
    await judge(stage);
  }
  for (const name of [...fooled, ...nodes, SUBMITTER]) liar.show(name, "either");
  load.offer(`muddled-${round}`);
  await stage.rest(MUDDLE_MS);
  // The submitter may exit again and again for as long as this lasts.
  await settled(honest);
  await judge(stage);
  stage.figures[`signatures ${round}`] = wanted.map(({ signatures }) => signatures.size);
}
