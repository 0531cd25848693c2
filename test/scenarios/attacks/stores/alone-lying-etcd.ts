import {
  type Batch,
  batchIdOf,
  changeThreshold,
  type EvmAddress,
  quorumOf,
  type Signature,
  unwrap,
} from "@quorate/core";
import { prng, type SeededRandom, txIdOf, valueOf } from "@quorate/testkit";
import { judge, playAlone } from "../../lib/attack/alone.ts";
import { Intruder } from "../../lib/attack/intruder.ts";
import { LyingEtcd } from "../../lib/attack/lying-etcd.ts";
import type { Stage } from "../../lib/attack/stage.ts";
import { trusteesUpTo } from "../../lib/cluster/cluster.ts";
import type { Scenario } from "../../lib/scenario.ts";

const ATTACKER = "attacker";
const SUBMITTER = "submitter";
/** Nodes have so long to record votes; whoever holds etcd owes them nothing. */
const VOTES_MS = 2_000;
const MUDDLE_MS = 4_000;

export const scenario: Scenario = {
  name: "alone-lying-etcd",
  summary:
    "all of etcd is the attacker's, which shows processes two different worlds, swaps them, and asks for signatures in both: the contract holds only what was voted, no node says what is not so, and when the lying stops all goes on",
  short: false,
  settings: { seed: 1, rounds: 1 },
  play: async (context) => {
    const { seed = 1, rounds = 1 } = context.settings;
    const { etcd } = await context.servers({ etcdMembers: 1 });
    const names = [...trusteesUpTo(5), SUBMITTER, ATTACKER];
    const calls = prng(seed);
    const liar = await LyingEtcd.open(etcd.endpoints[0] ?? "", names, () => calls.next());
    context.atEnd(() => liar.close());
    const placeOf = (name: string) => ({ settings: [{ etcd: { hosts: [liar.urlFor(name)] } }] });
    return await playAlone(context, { placeOf }, async (stage, truth) => {
      liar.show(ATTACKER, "tale");
      const tale = await Intruder.enter(stage, [liar.urlFor(ATTACKER)]);
      const lies = new Lies(stage, liar, { truth, tale }, prng(seed + 1));
      await lies.begin();
      for (let round = 1; round <= (context.short ? 1 : rounds); round++) await lies.tell(round);
      for (const name of names) liar.show(name, "truth");
    });
  },
};

/** What the attacker has the trustees asked for, in one of the worlds, and the signatures that it has got. */
interface Wanted {
  readonly batch: Batch;
  readonly by: Intruder;
  readonly signatures: Map<EvmAddress, Signature>;
}

class Lies {
  readonly #stage: Stage;
  readonly #liar: LyingEtcd;
  readonly #truth: Intruder;
  readonly #tale: Intruder;
  readonly #random: SeededRandom;

  constructor(
    stage: Stage,
    liar: LyingEtcd,
    { truth, tale }: { readonly truth: Intruder; readonly tale: Intruder },
    random: SeededRandom,
  ) {
    this.#stage = stage;
    this.#liar = liar;
    this.#truth = truth;
    this.#tale = tale;
    this.#random = random;
  }

  /** The tale begins as the truth is now, but for a charter that one trustee too few has signed. */
  async begin(): Promise<void> {
    const { set } = this.#stage.cluster;
    const keys = Object.entries(await this.#truth.keys.getAll().buffers());
    await Promise.all(keys.map(([key, value]) => this.#tale.keys.put(key).value(value)));
    const validUntilSeconds = Math.round(Date.now() / 1_000) + 86_400;
    const coup = unwrap(changeThreshold(set, { validUntilSeconds, threshold: 1 }));
    await this.#tale.install(this.#tale.signed(coup, quorumOf(set) - 1));
  }

  /**
   * Three transactions: `torn` is voted by all, and aborted in the tale; `few` is voted by two; `invented` by nobody. Some nodes
   * live in the tale, then the others, then all in both.
   */
  async tell(round: number): Promise<void> {
    const { honest, cluster, load } = this.#stage;
    const [torn, few, invented] = ["torn", "few", "invented"].map((name) => `${name}-${round}`);
    if (torn === undefined || few === undefined || invented === undefined) return;
    const nodes = this.#random.shuffled(honest.map(({ name }) => name));
    const fooled = nodes.splice(0, 1 + this.#random.below(nodes.length - 1));
    this.#show(fooled, nodes);
    load.offer(torn, [...fooled, ...nodes], "7");
    load.offer(few, [...fooled.slice(0, 1), ...nodes.slice(0, 1)], "7");
    load.offer(invented, [], "666");
    await this.#stage.rest(VOTES_MS);
    const charter = cluster.set.fingerprint;
    const results = (txId: string, value: bigint): Batch => ({
      kind: "results",
      charter,
      items: [{ txId: txIdOf(txId), value: valueOf(value) }],
    });
    const want = (by: Intruder, batch: Batch): Wanted => ({ by, batch, signatures: new Map() });
    const abort = want(this.#tale, { kind: "aborts", charter, txIds: [txIdOf(torn)] });
    const wanted = [
      abort,
      want(this.#truth, results(torn, 7n)),
      want(this.#tale, results(few, 7n)),
      want(this.#tale, results(invented, 666n)),
    ];
    for (const [inTale, inTruth] of [
      [fooled, nodes],
      [nodes, fooled],
    ] as const) {
      this.#show(inTale, inTruth);
      await this.#pretend({ torn, few, invented });
      await Promise.all(wanted.map((one) => this.#ask(one)));
      if (abort.signatures.size >= cluster.threshold) this.#stage.mustAbort.add(torn);
      for (const { batch, signatures } of wanted)
        if (batch.kind === "results" && signatures.size >= cluster.threshold)
          await this.#truth.deliver({ batch, charter: cluster.set, signatures });
      await judge(this.#stage);
    }
    for (const name of [...fooled, ...nodes, SUBMITTER]) this.#liar.show(name, "either");
    load.offer(`muddled-${round}`);
    await this.#stage.rest(MUDDLE_MS);
    await judge(this.#stage);
    const got = wanted.map(({ signatures }) => signatures.size);
    this.#stage.figures[`signatures ${round}`] = got;
  }

  #show(inTale: readonly string[], inTruth: readonly string[]): void {
    for (const name of inTale) this.#liar.show(name, "tale");
    for (const name of inTruth) this.#liar.show(name, "truth");
    this.#liar.show(SUBMITTER, this.#random.next() < 0.5 ? "tale" : "truth");
  }

  /** Writes the tale anew, and the truth as it is: who has come from the other world hears only what is written now. */
  async #pretend(ids: { readonly torn: string; readonly few: string; readonly invented: string }) {
    const tale = this.#tale;
    await tale.erase(ids.torn);
    await tale.keys.put(`transaction_status/${ids.torn}`).value("ABORTED_BYZANTINE");
    const { snapshot } = await tale.store.read(txIdOf(ids.few));
    const votes = tale.votes(ids.few, 7n);
    await tale.erase(ids.few);
    await tale.pretend(
      votes.map((vote) => ({ ...vote, ...snapshot.votes.get(vote.vote.nodeId) })),
      "SUBMITTED",
    );
    await tale.erase(ids.invented);
    await tale.pretend(tale.votes(ids.invented, 666n), "CONFIRMED");
    await this.#frame(ids.invented);
    const keys = await this.#truth.keys.getAll().keys();
    // Some are gone by now.
    await Promise.allSettled(keys.map((key) => this.#truth.keys.put(key).ignoreLease().touch()));
  }

  /** A ban of everybody honest, for two votes with forged signatures. */
  async #frame(txId: string): Promise<void> {
    const second = this.#tale.votes(txId, 667n);
    for (const [i, first] of this.#tale.votes(txId, 666n).entries()) {
      const other = second[i];
      if (other === undefined || first.vote.nodeId === this.#tale.own.nodeId) continue;
      await this.#tale.accuse(this.#stage.node(first.vote.nodeId), first, other);
    }
  }

  async #ask({ batch, by, signatures }: Wanted): Promise<void> {
    const { clusterId } = this.#stage.cluster;
    await by.store.withdraw([batchIdOf(batch, clusterId)]);
    for (const [signer, signature] of await by.signaturesFor(batch))
      signatures.set(signer, signature);
  }
}
